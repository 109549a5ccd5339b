/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies the disk of a LU that is served to another file or device, and keeps the copy current.
 *
 * A thread copies several pieces at a time, from the start to the end (move_pace.h). Meanwhile a
 * filter above the LU's backend repeats each change of the part that the copy has reached, after
 * the disk has made it and before it completes. So order/, drains and barriers cover both copies. A
 * change is also merged into the pieces that are being read, so it never waits for the LU's disk.
 *
 * Reads come from the LU's disk, which stays the true one. Any error of the copy only ends the
 * mirror, and so does a change that the copy has not taken within MIRROR_HUNG_MS.
 *
 * A mirror that is suspended copies nothing, but keeps its part current. It can then resume in the
 * next daemon, if that finds the disk unchanged (state/move_note.h).
 *
 * After mirror_offer() the copy is the LU's successor (state/successor.h), and each change is
 * durable there before it completes. A reload can then reopen the LU with the copy's path. If the
 * mirror ends before, the offer is withdrawn before a change completes that the copy lacks.
 *
 * Offsets are bytes. Functions with a result return 0 or -errno, and may block unless they say
 * otherwise. Any thread but a reactor's.
 */
#ifndef TARGET_MANAGE_MIRROR_H
#define TARGET_MANAGE_MIRROR_H

#include "backends/store.h"
#include "target/serve/snapshot/snapshot.h"
#include "target/state/move_note.h"

enum {
	MIRROR_HUNG_MS = 5000,
	MIRROR_COPY_HUNG_MS = 30000, /* of a write or flush for which no host waits */
	MIRROR_LUN_MAX = 128,
};

struct mirror;

enum mirror_state {
	MIRROR_COPYING,
	MIRROR_CURRENT, /* all is copied */
	MIRROR_OFFERED,
	MIRROR_HANDED_OVER, /* the LU was closed while the copy was offered */
	MIRROR_FAILED,
};

/*
 * The caller keeps lu alive during these two, which do not block. Both return a reference. `to` is
 * overwritten: a device, or a file whose name ends with CONFIG_MOVING_SUFFIX.
 */
int mirror_new(struct lu *lu, struct store_place to, struct mirror **out, struct error *e);
struct mirror *mirror_of(const struct lu *lu); /* NULL: it has none */
/* These two also on a reactor. */
void mirror_get(struct mirror *m);
void mirror_put(struct mirror *m); /* also NULL */

/* These do not block. The job is for the owner's use. */
const char *mirror_path(const struct mirror *m);
void mirror_set_job(struct mirror *m, uint64_t job);
uint64_t mirror_job(const struct mirror *m);
/* e gets the reason for MIRROR_FAILED. Its code is "backend" if the LU's disk is to blame. */
enum mirror_state mirror_state(struct mirror *m, struct error *e);
/* done reaches total only with MIRROR_CURRENT. */
void mirror_progress(struct mirror *m, uint64_t *done, uint64_t *total);

/*
 * These two do not block. The thread ends when the mirror has ended or is suspended. After a
 * failure it first removes a file that still has the name of a partial copy.
 */
void mirror_run(struct mirror *m);
void mirror_suspend(struct mirror *m);
bool mirror_await_end(struct mirror *m, unsigned ms); /* of that thread */
/* For how long that thread has been waiting for the copy. These two do not block. */
uint64_t mirror_stalled_ms(const struct mirror *m);
void mirror_check_hang(struct mirror *m); /* ends the mirror after MIRROR_COPY_HUNG_MS */
/*
 * next: the LUN's section with the copy's final path; data_dir: as it will be. No snapshot can be
 * taken from now on. -EBUSY: a snapshot job is running, and nothing has changed.
 */
int mirror_offer(struct mirror *m, const struct config_lun *next, const char *data_dir,
		 struct error *e);
/* These two do not block. The second: it has a mirror that is not offered yet. */
bool mirror_is_offered(const struct lu *lu);
bool mirror_is_copying(const struct lu *lu);
/* Whether any copy is offered. Then it writes the name of its LUN. Does not block. */
bool mirror_find_offered(char lun[MIRROR_LUN_MAX]);
/* Ends a mirror that was not handed over. After an error the offer stands: call it again. */
int mirror_stop(struct mirror *m);
/* Calls fn, which must not block, for each mirror that has a LU. Does not block. */
void mirrors_each(void (*fn)(struct mirror *m, struct snapshot_set *lun, void *arg), void *arg);

/* For a handover, when the LU is at rest: writes the note of a suspended mirror. Does not block. */
void mirror_save(const struct lu *lu, char text[MOVE_NOTE_MAX]);
/* For a clean stop, after the last flush. disk: its status. Returns whether a note was stored. */
bool mirror_note_stop(const struct lu *lu, const struct stat *disk);
/* Before the LU, whose disk is open at `path`, is served. A failure ends only the move. */
void mirror_resume(struct lu *lu, const char *path, const struct move_note *n);

/* The LU has no I/O any more. Precedes snapshot_set_close(). */
void mirror_lu_closed(struct lu *lu);

#endif
