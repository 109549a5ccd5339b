/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The load of the last hour, for the charts of the status page: a ring of points, each the
 * difference between two samples of the counters. It does no I/O and reads no clock. One thread
 * at a time.
 */
#ifndef TARGET_WEB_LOAD_HISTORY_H
#define TARGET_WEB_LOAD_HISTORY_H

#include <jansson.h>

#include "target/base/latency.h"

enum { LOAD_STEP_MS = 5000, LOAD_POINTS = 720 };
enum load_way { LOAD_READ, LOAD_WRITE, LOAD_WAYS };

/* The counters of all LUNs together. */
struct load_sample {
	uint64_t at_ms; /* monotonic */
	unsigned luns;
	uint64_t bytes[LOAD_WAYS];
	struct latency latency[LOAD_WAYS];
};

struct load_point {
	uint64_t at_ms, span_ms; /* the end and the length of its interval */
	struct {
		uint64_t commands, bytes, sum_us, p99_us;
	} way[LOAD_WAYS];
};

/* All zeroes is an empty history. */
struct load_history {
	struct load_sample last;
	uint64_t count; /* of all points so far */
	struct load_point points[LOAD_POINTS];
};

/* Adds a sample. An interval in which a LUN has taken its counters away gets no point. */
void load_history_add(struct load_history *h, const struct load_sample *s);

/*
 * Returns a new object with "step_ms" and "points", oldest first. A point is an array: its age and
 * its length in ms, then for reads and for writes an array with the members of load_point.way.
 */
json_t *load_history_json(const struct load_history *h, uint64_t now_ms);

#endif
