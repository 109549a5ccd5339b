/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/pair_report.h"

#include <stdlib.h>
#include <time.h>

#include "target/runtime/base/json.h"

bool pair_report_read(json_t **report)
{
	FILE *f = fopen(getenv("HOLDFAST_PAIR_WARNINGS") ?: "/run/holdfast-pair.json", "re");
	struct timespec now;

	*report = NULL;
	if (!f)
		return false;
	*report = json_loadf(f, 0, NULL);
	(void)fclose(f);
	clock_gettime(CLOCK_MONOTONIC, &now);
	if (now.tv_sec >= (time_t)json_get_int(*report, "valid_until_s")) {
		json_decref(*report);
		*report = NULL;
	}
	return true;
}
