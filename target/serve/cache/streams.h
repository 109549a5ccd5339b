/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the sequential streams among the commands of a LU, over all its sessions, and says how far
 * to read ahead of one. It learns how long the LU's streams get, and reads only as far as most of
 * them have gone. Pure; ranges are bytes. All zeroes is an empty table.
 */
#ifndef TARGET_CACHE_STREAMS_H
#define TARGET_CACHE_STREAMS_H

#include <stdint.h>

#include "target/serve/order/span.h"

enum {
	STREAMS = 64,
	STREAM_LEVELS = 8, /* a stream of 2^n to 2^(n+1) - 1 commands is at level n */
	READ_AHEAD_MAX = 4 << 20,
};

struct stream {
	uint64_t next;		/* where it has got to */
	uint64_t ahead;		/* the caller has read up to here; at least `next` */
	uint64_t run;		/* bytes so far */
	uint64_t passed, asked; /* recent bytes, with and without the gaps */
	uint64_t commands, expires;
};

struct streams {
	struct stream v[STREAMS];
	uint64_t clock;
	struct {
		uint8_t went_on, ended;
	} levels[STREAM_LEVELS];
};

/* Returns the stream of this command, which may be a new one. */
struct stream *streams_note(struct streams *all, struct span range);
/* How many bytes from s->ahead on are worth a request now; perhaps 0. */
uint64_t streams_wanted(const struct streams *all, const struct stream *s);

#endif
