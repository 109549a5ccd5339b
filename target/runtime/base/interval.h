/* SPDX-License-Identifier: Apache-2.0 */
/* The intervals of backup jobs and snapshot schedules. All values are seconds. Any thread. */
#ifndef TARGET_BASE_INTERVAL_H
#define TARGET_BASE_INTERVAL_H

#include <stdint.h>

enum { FIRST_SUNDAY = 3 * 86400 }; /* of 1970 */

struct interval {
	int64_t start, end; /* the end is the start of the next one */
};

/*
 * The interval that contains `now`. Intervals count from the local time of day `at` on a Sunday or,
 * if that is -1, from 1970 in UTC. Those of more than an hour follow the local clock: if daylight
 * saving time repeats their start, the first one counts, and if it skips it, they start late.
 */
struct interval interval_around(int64_t every, int at, int64_t now);

static inline bool interval_has(struct interval i, int64_t time)
{
	return time >= i.start && time < i.end;
}

#endif
