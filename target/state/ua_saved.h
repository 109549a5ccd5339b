/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored form of unit attentions that initiators have not acknowledged (lu/ua.h). They are part
 * of a LU's saved state, and are written in the same write as the change that causes them.
 * ua_saved.c has the format and its version. These functions do no I/O; any thread.
 */
#ifndef TARGET_STATE_UA_SAVED_H
#define TARGET_STATE_UA_SAVED_H

#include "scsi/change.h"

/* About the nexus itself. Unlike a new capacity, no other command shows them. */
enum {
	UA_OWN = 1 << UA_NEXUS_LOSS | 1 << UA_RESERVATIONS_PREEMPTED |
		 1 << UA_RESERVATIONS_RELEASED | 1 << UA_REGISTRATIONS_PREEMPTED
};

/* The unit attentions of one nexus, as masks of 1 << enum ua. Both kinds are stored alike. */
struct ua_entry {
	struct nexus to;
	uint32_t waiting;   /* no session has them */
	uint32_t delivered; /* its session has them: to be reported, or not acknowledged */
};

/* What is stored: the LU's table, oldest first, and the orders of the current change. */
struct ua_saved {
	const struct ua_entry *v;
	uint32_t n;
	const struct ua_order *orders;
	uint32_t norders;
};

/*
 * Writes the part of a slot with this sequence. Returns its length, or 0 without entries. What does
 * not fit is left out: the oldest first, and those of UA_OWN last.
 */
size_t ua_saved_put(const struct ua_saved *l, uint64_t seq, uint8_t *out, size_t cap);
/*
 * Reads such a part into a new array (free() it), with everything in `waiting`. Returns false if it
 * is damaged, or memory is out.
 */
bool ua_saved_get(const uint8_t *in, size_t len, uint64_t seq, struct ua_entry **v, uint32_t *n);

#endif
