/* SPDX-License-Identifier: Apache-2.0 */
/* The intervals of backup jobs and snapshot schedules. All values are seconds. Any thread. */
#ifndef TARGET_BASE_INTERVAL_H
#define TARGET_BASE_INTERVAL_H

#include <stdint.h>
#include <time.h>

enum { FIRST_SUNDAY = 3 * 86400 }; /* of 1970 */

/*
 * The start of the interval that contains `now`. Intervals count from the local time of day `at` on
 * a Sunday or, if that is -1, from 1970 in UTC.
 */
static inline int64_t interval_start(int64_t every, int at, time_t now)
{
	int64_t since = now;
	struct tm tm;

	if (at >= 0 && localtime_r(&now, &tm))
		since += tm.tm_gmtoff - FIRST_SUNDAY - at;
	return now - (since % every + every) % every;
}

#endif
