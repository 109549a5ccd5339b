/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A rate limit for each client address, in constant memory: addresses with the same hash share a
 * budget. It reads no clock and takes no lock.
 */
#ifndef TARGET_API_RATE_LIMIT_H
#define TARGET_API_RATE_LIMIT_H

#include <stdint.h>

enum { API_RATE_SLOTS = 4093, API_RATE_BURST_S = 5 }; /* an unused budget accumulates for so long */

struct api_rate_limit {
	unsigned per_second; /* at least 1 */
	uint64_t
		spent_ns[API_RATE_SLOTS]; /* the time up to which the budget is used; initially 0 */
};

/* Returns whether one more event is allowed now, and then counts it. now_ns: a monotonic clock. */
bool api_rate_take(struct api_rate_limit *l, const char *address, uint64_t now_ns);

#endif
