/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Unit attentions that initiators have not heard yet, as the saved state of a LU keeps them over a
 * restart of the daemon. They are written with the change that causes them, in the same write.
 */
#ifndef TARGET_STATE_UA_SAVED_H
#define TARGET_STATE_UA_SAVED_H

#include "scsi/change.h"

/* About the nexus itself. Unlike a new capacity, no other command shows them. */
enum {
	UA_OWN = 1 << UA_NEXUS_LOSS | 1 << UA_RESERVATIONS_PREEMPTED |
		 1 << UA_RESERVATIONS_RELEASED | 1 << UA_REGISTRATIONS_PREEMPTED
};

/* What one nexus is owed, as 1 << enum ua. */
struct owed {
	struct nexus to;
	uint32_t ua;  /* nobody has told it yet */
	uint32_t out; /* its session has it: to be reported, or not acknowledged */
};

/* A list as it is written: what was owed before, and the orders of the change in hand. */
struct owed_list {
	const struct owed *v;
	uint32_t n;
	const struct ua_order *orders;
	uint32_t norders;
};

/*
 * Writes the part of a slot with this sequence. Returns its length, or 0 without entries. What does
 * not fit is left out: the oldest first, and those of UA_OWN last.
 */
size_t owed_put(const struct owed_list *l, uint64_t seq, uint8_t *out, size_t cap);
/*
 * Reads such a part into a new array (free() it), with everything in `ua`. Returns false if it is
 * damaged, or memory is out.
 */
bool owed_get(const uint8_t *in, size_t len, uint64_t seq, struct owed **v, uint32_t *n);

#endif
