/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a job, such as a backup or a move, take turns with the hosts on a saturated drive (drive.h).
 * The job asks how many of its next requests it may make together, makes them, and ends the turn:
 *
 *	n = drive_turn_begin(&turn, backend_drive(be), pieces, count);
 *	... read or write pieces[0] to pieces[n - 1], and wait for them ...
 *	drive_turn_end(&turn);
 *
 * Neither call blocks: one request is always allowed, and it waits only behind the drive's window.
 * A job alone never gives a drive a window. Any thread.
 */
#ifndef TARGET_QOS_DRIVE_TURN_H
#define TARGET_QOS_DRIVE_TURN_H

#include "target/runtime/base/io_piece.h"
#include "target/serve/qos/drive.h"

/* All members are private. */
struct drive_turn {
	struct drive *drive; /* NULL: it has no window */
	struct drive_flow flow;
	struct drive_request requests[IO_PIECES_MAX];
	unsigned count;
};

/*
 * drive_id: from backend_drive() or backends/drive_id.h; 0 is no drive. count: 1 to IO_PIECES_MAX;
 * only the lengths of the pieces matter. Returns 1 to count.
 */
unsigned drive_turn_begin(struct drive_turn *t, uint64_t drive_id, const struct io_piece *pieces,
			  unsigned count);
void drive_turn_end(struct drive_turn *t);

#endif
