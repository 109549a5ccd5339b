/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When the server loses power and its hosts do not, writes that were answered but not flushed are
 * gone, and the hosts rely on them. So a file names the nexuses that have written since everything
 * was last on the medium (state/writers.h). If it names any after the server has booted again, or
 * when another server takes over the disk, the next flush of each of them fails once. So does a
 * write with FUA.
 *
 * This costs one load for each write. The first write of a nexus is flushed before it is answered,
 * and so are those that follow until its name is in the file: no write waits for the state
 * directory. When a flush has ended and no write has come for a moment, the names are removed:
 *
 *	home                               every view
 *	look ----------------------------> any writes since the last look?
 *	forget --------------------------> no writes; the next one has to ask home again
 *	flush the disk, then write the empty list, unless a view has asked meanwhile
 *
 * A LU that others always write to has no such moment. There home asks every few seconds who
 * writes, flushes the disk, and removes the names of the others.
 *
 * An orderly stop removes all names. After kill -9 the kernel still has the written data: the boot
 * is the same, and no flush fails. A handover keeps the list as it is, and the nexuses in it go on
 * writing without a flush.
 *
 * A sync that fails also loses their writes, and the kernel tells only the thread that waits for
 * it. If the daemon ends before, the next flush succeeds. So the file also records a sync that is
 * late, or unfinished at a stop, a handover or a close, until it has succeeded. That record comes
 * from samples, seconds late, and state_dir may hang, too. So sync_table.h notes each sync in
 * memory. A daemon that finds either serves the LU, because the disk may only have been slow, and
 * sets TROUBLE_UNCONFIRMED until unflushed_forgive().
 */
#ifndef TARGET_UNFLUSHED_H
#define TARGET_UNFLUSHED_H

#include "target/serve/lu/lu_cmd.h"
#include "target/state/writers.h"

struct unflushed;

/*
 * Reads and logs who may have lost writes; sets lu->unflushed. To be called when we have the LU's
 * lock, before it is ready, on a thread that may block. Without memory nothing is kept for this LU.
 */
void unflushed_open(struct lu *lu, const char *state_dir);

/* The results of writers_open(). */
struct unflushed_found {
	struct writers_file *file;
	struct writers list;
	bool lost;
	int err;
};
/* In place of unflushed_open(), for a caller that has read the list. Takes over file and list. */
void unflushed_take(struct lu *lu, struct unflushed_found *found);

enum { UNFLUSHED_LATE_MS = 2000 };
/*
 * Samples the syncs of the LU's store. Has one recorded that has run for late_ms while hosts have
 * unflushed writes, and has that record removed afterwards. Returns the sample; `running` only with
 * such writes. No I/O. Not on a reactor, and not during unflushed_close().
 */
struct backend_sync unflushed_sample(struct lu *lu, unsigned late_ms);
/* Whether the file has that record, or is about to get it. Any thread. */
bool unflushed_unconfirmed(const struct lu *lu);

/* Begins no more flushes of its own. Returns whether one is still running. On the LU's home. */
bool unflushed_end_flushes(struct lu *lu);
/* The daemon stops. flushed: all written data is on the medium. rcall_flush() has to follow. */
void unflushed_stop(struct lu *lu, bool flushed);
/* Whether its files or the disk are being written. On the LU's home. */
bool unflushed_busy(const struct lu *lu);
/* When it is not busy, and after unflushed_stop(). On a thread that may block. */
void unflushed_close(struct lu *lu);

struct unflushed_handover {
	bool kept; /* the LU has a list; otherwise the rest does not count */
	struct slot_handover file;
	struct writers list;
	bool behind;  /* the file may lack some of it */
	bool looking; /* a host has flushed, so names are to be removed */
};
/* After unflushed_stop(), when it is not busy. h->list remains the LU's. On the LU's home. */
void unflushed_hand_over(const struct lu *lu, struct unflushed_handover *h);
/* In place of unflushed_open(). Takes the list and the descriptor out of h. No I/O. */
void unflushed_inherit(struct lu *lu, const char *state_dir, struct unflushed_handover *h);

/*
 * c is about to change the medium, and its gate is not NOTED. Has c flushed before its answer, and
 * asks home to note its nexus. On the view's reactor.
 */
void unflushed_write(struct lu_cmd *c);
/*
 * A flush of c has succeeded. Returns 0, or -EOWNERDEAD: its nexus has to learn that earlier writes
 * may be lost. On the view's reactor.
 */
int unflushed_flushed(struct lu_cmd *c);
/*
 * The initiator has acknowledged that answer; or (!heard) its session ended before, and the next
 * flush of the nexus fails, too. Any thread.
 */
void unflushed_heard(struct lu *lu, const struct nexus *n, bool heard);

/* Whether somebody has still to learn it, so that durable writes must end with a flush. */
bool unflushed_lost(const struct lu *lu);

/* Whether io is home's own flush, and not that of a command. */
bool unflushed_own(const struct lu *lu, const struct io_req *io);

/* The administrator knows: no further flush fails, and TROUBLE_UNCONFIRMED ends. Any thread. */
void unflushed_forgive(struct lu *lu);

#endif
