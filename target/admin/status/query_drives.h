/* SPDX-License-Identifier: Apache-2.0 */
/* The problems of LUNs on block devices that show only at the next start or boot. */
#ifndef TARGET_STATUS_QUERY_DRIVES_H
#define TARGET_STATUS_QUERY_DRIVES_H

#include "target/admin/status/query.h"

/* For the member "store_warnings" of the status. It waits for no disk. */
void query_drives_check(struct problem_list *problems, const struct query_lu *v, unsigned n);

#endif
