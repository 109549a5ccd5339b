/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes take turns, so that the scope and the quota that one has checked still hold when it acts.
 * A change that waits for a long job lets others run meanwhile. Its disk and its part of the quota
 * stay reserved. Any thread.
 */
#ifndef TARGET_API_TURN_H
#define TARGET_API_TURN_H

#include <urcu/list.h>

#include "target/tools/api/api.h"

/* A change that has waited longer is refused, because its caller has probably given up. */
enum { TURN_WAIT_S = 30 };

/* Blocks. Returns false after TURN_WAIT_S. */
bool turn_take(void);
void turn_give(void);
/* From turn_refuse() on, turn_is_stopping() is true. */
void turn_refuse(void);
bool turn_is_stopping(void);
/* Waits until all changes have ended, also those that have yielded. */
void turn_drain(void);

/* The rest needs the turn. */

struct turn_claim {
	const char *target, *disk; /* of the token; the disk that the change affects */
	uint64_t bytes;		   /* of the quota */
	struct cds_list_head link; /* private */
};

/* Lets other changes run for so many microseconds. */
void turn_yield(struct turn_claim *claim, unsigned us);
/*
 * Lets other changes run until none that has yielded affects one of these disks; either may be
 * NULL. Returns false after TURN_WAIT_S, or if the server is stopping.
 */
bool turn_await_disks(const char *disk, const char *other);
/* The bytes that changes which have yielded have claimed in this target. */
uint64_t turn_claimed_bytes(const char *target);

#endif
