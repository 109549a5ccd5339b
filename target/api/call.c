/* SPDX-License-Identifier: Apache-2.0 */
#include "target/api/api.h"

void api_call(const struct api_daemon *d, const struct api_request *rq, struct api_response *rs)
{
	api_fail(rs, 404, "not_found", NULL, "no such call");
}
