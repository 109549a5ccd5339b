/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The I_T nexuses that have used a target, whether or not they have a session now. An initiator
 * keeps what it knows of a disk over a reconnect, so these are the ones to tell of a change.
 * presence.c fills the table from logins, logouts and, at the start, its journal.
 *
 * host_luns.h is a different table: it is by initiator name instead of nexus, has a file of its
 * own, and never drops a host that is logged in.
 *
 * Any thread. There is one lock, and no I/O.
 */
#ifndef TARGET_STATE_KNOWN_NEXUS_H
#define TARGET_STATE_KNOWN_NEXUS_H

#include "scsi/nexus.h"

struct record_in;
struct record_out;

/* Of all targets. Beyond it, the one that logged in or out longest ago is forgotten. */
enum { KNOWN_NEXUS_MAX = 16384 };

/* Checksums of the LUN numbers that a nexus sees, and of those that it may only read. */
struct lun_digest {
	uint32_t luns; /* 0: both are unknown */
	uint32_t readonly;
};

/*
 * Makes the nexus the most recent one and stores `seen`, unless that is unknown. Returns what was
 * stored before. Without memory a new nexus is not remembered.
 */
struct lun_digest known_nexus_put(const char *target, const struct nexus *n,
				  struct lun_digest seen);

/*
 * Calls fn for the `max` most recent nexuses of the target, the oldest of them first. fn must not
 * use this table.
 */
void known_nexus_each(const char *target, unsigned max,
		      void (*fn)(void *arg, const struct nexus *n), void *arg);

/* Over a handover, for whose pause the journal is too long to read. */
void known_nexus_save(struct record_out *out);
void known_nexus_restore(const struct record_in *rec);

/* Forgets all, and frees their memory. */
void known_nexus_clear(void);

#endif
