/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How many reads a move may have in the drive from which it copies.
 *
 *  - Without other I/O in the daemon: MOVE_IDLE_READS.
 *  - Otherwise one, and after each the hosts get the drive for as long as it took.
 *  - On a saturated drive a read mostly waits in the queue, so one at a time would leave an array
 *    almost to the hosts. There the move also gets a sixth of the work that the drive completes.
 *
 * Pure; one thread. Work is measured as cost (qos/drive_window.h), and times are ms.
 */
#ifndef TARGET_MANAGE_MOVE_PACE_H
#define TARGET_MANAGE_MOVE_PACE_H

#include <stdint.h>

enum { MOVE_IDLE_READS = 4 };

/* All zeroes at the start. */
struct move_pace {
	uint64_t transfers, completed; /* as last seen */
	uint64_t own;		       /* reads that are not among those transfers yet */
	uint64_t credit;	       /* cost */
	uint64_t others_ms;	       /* when other I/O was last seen */
	uint64_t rest_until_ms;
};

/* Running counts. */
struct move_sample {
	uint64_t now_ms;
	uint64_t transfers; /* the daemon's reads and writes of files and devices */
	uint64_t completed; /* cost, by the drive while it has a window */
};

/* Whether another read may begin beside `reading` ones. If not, sets when to ask again. */
bool move_pace_allows(struct move_pace *p, struct move_sample s, unsigned reading,
		      unsigned *wait_ms);
void move_pace_began(struct move_pace *p, uint64_t len);
void move_pace_ended(struct move_pace *p, uint64_t now_ms, uint64_t took_ms);

#endif
