/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a LU's drive is slow enough for a read cache. Latency alone cannot tell, because a fast
 * drive has a long one behind a deep queue. So the drive must also be doing so little that copying
 * its data costs hardly any CPU time. Pure; times are ns.
 */
#ifndef TARGET_CACHE_DRIVE_SPEED_H
#define TARGET_CACHE_DRIVE_SPEED_H

#include <stdint.h>

enum { SEEK_NS = 2000000 }; /* plus the time for its length at 100 MB/s */

bool read_is_slow(uint64_t len, uint64_t latency_ns);

/* Running counts of what has gone to the drive. */
struct drive_work {
	uint64_t reads, requests, bytes, at_ns;
};

/* While there is no cache. All zeroes at first. */
struct slow_reads {
	struct drive_work since;
	unsigned count;
};

/* Notes a slow read. Returns whether the LU should get a cache. */
bool slow_reads_note(struct slow_reads *s, struct drive_work now);

/* While there is one. At first `slow_ns` and `since.at_ns` are the present time, and the rest 0. */
struct drive_watch {
	struct drive_work since, now;
	uint64_t slow_ns, reads_at_slow; /* of the last slow read */
};

struct ended_request {
	uint64_t len, latency_ns, at_ns;
	bool is_read;
};

/* Returns whether the drive has turned out to be fast. */
bool drive_watch_note(struct drive_watch *w, struct ended_request r);

#endif
