/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies the disk of a LU that is served to another file or device, and keeps the copy current.
 *
 * The owner copies one step at a time, from the start to the end. Meanwhile a filter above the
 * LU's backend repeats each change of the copied part, after the disk has made it and before it
 * completes. So order/, drains and barriers cover both copies. A change that meets the present step
 * waits for its end, and is then repeated. The copy itself never waits for a host, but
 * leaves the drive to them for half of the time.
 *
 * Reads come from the LU's disk, which stays the true one. Any error of the copy only ends the
 * mirror, and so does a change that the copy has not taken within MIRROR_HUNG_MS.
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

enum { MIRROR_HUNG_MS = 5000, MIRROR_LUN_MAX = 128 };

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
 * One thread calls this until the mirror has ended. It makes the next step of the copy. After the
 * last one it flushes the copy, and waits for a moment.
 */
void mirror_step(struct mirror *m);
/*
 * next: the LUN's section with the copy's final path; data_dir: as it will be. No snapshot can be
 * taken from now on. -EBUSY: a snapshot job is running, and nothing has changed.
 */
int mirror_offer(struct mirror *m, const struct config_lun *next, const char *data_dir,
		 struct error *e);
bool mirror_is_offered(const struct lu *lu); /* does not block */
/* Whether any copy is offered. Then it writes the name of its LUN. Does not block. */
bool mirror_find_offered(char lun[MIRROR_LUN_MAX]);
/* Ends a mirror that was not handed over. After an error the offer stands: call it again. */
int mirror_stop(struct mirror *m);
/* After that, on the copying thread: removes a file that still has the name of a partial copy. */
void mirror_discard(struct mirror *m);

/* The LU has no I/O any more. Precedes snapshot_set_close(). */
void mirror_lu_closed(struct lu *lu);

#endif
