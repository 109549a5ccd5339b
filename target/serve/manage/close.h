/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Closes LUs while the daemon keeps running.
 *
 *	closing_begin	 quiesces them, and makes them NOT READY
 *	(the caller)	 serves a value without them; sessions leave them, and their held commands
 *			 get BUSY. Then it releases the quiesce
 *	closing_run	 for each: drains what is left, flushes the disk, closes all files
 *	closing_end	 frees it
 *
 * The last two run on a thread of openers.h. All functions may block, and are not for reactors.
 */
#ifndef TARGET_MANAGE_CLOSE_H
#define TARGET_MANAGE_CLOSE_H

#include "scsi/lu.h"

struct config_lun;
struct lu;
struct opening;
struct quiesce;

/* A LU that is to be closed. */
struct closing {
	struct lu *lu;
	bool replaced; /* another LU takes its place, so hosts get BUSY instead of NOT READY */
	bool renamed;  /* that one has another name */
	/* Copies for the time when the LU is gone. */
	unsigned number;
	char name[LU_NAME_MAX + 1];
};

/*
 * Holds new I/O of n LUs, and waits until their running commands have ended, for up to timeout_ms
 * (not 0). A witness is not held: it is NOT READY from the start. It does not wait for a disk that
 * only other gateways reach, and closes the connections that have commands for it. alive is called
 * while it waits, and may be NULL. Returns the quiesce, which the caller releases.
 */
struct quiesce *closing_begin(const struct closing *lus, unsigned n, unsigned timeout_ms,
			      void (*alive)(void));

/*
 * Closes the files of a LU that served() and sessions no longer have. It waits for the disk without
 * a limit, and logs after 5 s what it waits for. removed: no LU of its name takes its place.
 * Returns false if the last flush failed.
 */
bool closing_run(struct opening *o, bool removed);
/* After that: frees the LU, as soon as no command, gate or visit refers to it. */
void closing_end(struct opening *o);
/*
 * Whether a LU before the end of closing_run() may have the disk, or the files in state_dir, of one
 * that is to be opened. Does not block.
 */
bool closing_holds(const struct config_lun *old, const struct config_lun *next);

/*
 * The daemon stops, and has no sessions: ends the commands that served LUs have forwarded to other
 * gateways. Such a command may wait for seconds, and holds its task.
 */
void closing_end_forwarded(void);

#endif
