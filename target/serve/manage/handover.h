/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The handover of LUs. A LU at rest gives the next program the locked descriptor of its disk, the
 * descriptors of its files in state_dir, and what these contain. The next program opens it without
 * reading, writing or syncing any of them. An RBD image is opened as at a start.
 *
 * A LU with unfinished I/O gives no locked descriptor. Its lock keeps the next program off the disk
 * until that I/O has ended (lu/drain.h), and its state is read as at a start. What exists only in
 * memory is kept in either case: RESERVE(6), a failure that is not stored or not reported yet, and
 * the debt of rate limits. So is the record of an unfinished sync (lu/unflushed.h). Unit attentions
 * go with the sessions (net/handover.h). No write waits at a handover, so order/ has nothing to
 * keep.
 *
 * All functions but lus_check(): main thread.
 */
#ifndef TARGET_MANAGE_HANDOVER_H
#define TARGET_MANAGE_HANDOVER_H

#include "target/runtime/base/record.h"

enum { LUS_RESTORE_MS = 5000 }; /* how long sessions wait for their LUs to be open again */

/* Whether all LUs can be handed over. If not, why has a sentence. Not on a reactor. */
bool lus_check(char *why, size_t size);
/* How many ms lus_save() may need to copy the data of LUs in memory, besides its waits. */
unsigned lus_copy_ms(void);
/*
 * Saves all LUs, when no session and no job submits I/O any more. They cannot be served again:
 * backends refuse I/O, values do not change, and nothing is opened or closed. It waits for
 * background work, unless that hangs. Returns how many LUs have unfinished work.
 */
unsigned lus_save(struct record_out *out);

/*
 * Gives the served LUs what the record has for them, and closes the descriptors of all others.
 * Right after daemon_build(), before any reactor uses a LU. rec may be NULL.
 */
void lus_restore(const struct record_in *rec);
/*
 * Waits until the LUs that were open, or in standby, have published that they are so again, or have
 * failed. It does not wait for a disk with unfinished I/O, or for a temporary LUN. False: ms have
 * passed.
 */
bool lus_wait_restored(bool witnesses_only, unsigned ms);
/*
 * Ends each RESERVE(6) that no restored session holds. When all sessions are restored, and no host
 * can log in yet. With apply_lock().
 */
void lus_end_orphaned_reservations(void);

#endif
