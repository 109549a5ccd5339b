/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A quiesce holds new I/O of several LUs, and reports when their earlier I/O has drained. From then
 * until its release there is one instant for all of them.
 *
 *	quiesce_new, quiesce_add...	choose the LUs
 *	quiesce_start			hold; done() or quiesce_wait() reports the drain
 *	quiesce_release			at any time, so it also cancels; held commands continue
 *
 * The hold is a range lock over all of each LU (order_hold()). So it costs nothing while there is
 * none, it covers every source of commands, and it never waits for an initiator: a command is held
 * just before its first unit of I/O, when it has its data. A command that has begun runs to its
 * end.
 *
 * An abort ends a held command at once, and a fence does not wait for it. After the release a write
 * passes the gate again. If the LU has left the session meanwhile, the command was answered BUSY
 * (task_turn_away()). Flushes, reservations and commands that do not use the medium are never held,
 * and neither is any command to a witness. Held commands leave a part of their session's command
 * window free (net/request.c).
 *
 * Quiesces with a LU in common take turns, in the order of their start. A LU that is being closed
 * stays until they are released. The functions may be called on any thread, one at a time for each
 * quiesce. Without memory the daemon aborts, because a close or a stop has no other way.
 */
#ifndef TARGET_LU_QUIESCE_H
#define TARGET_LU_QUIESCE_H

struct lu;
struct quiesce;

enum quiesce_scope {
	/*
	 * Holds and drains changes of the medium, and reads that need a range lock. Not for
	 * witnesses.
	 */
	QUIESCE_WRITES,
	/*
	 * Holds and drains reads, too. Then it waits for the flushes that the backend has, and for
	 * the changes of the LU's value that were submitted. For a witness it only does the latter.
	 */
	QUIESCE_ALL,
};

/*
 * Called once on a reactor, unless the release gets there first. err is 0 if all LUs have drained,
 * -ETIMEDOUT or -EAGAIN. In all cases commands are held until the release, which it may call.
 */
typedef void quiesce_done_fn(void *arg, int err);

/* For up to max_lus LUs; 0 is allowed. Never NULL. */
struct quiesce *quiesce_new(enum quiesce_scope scope, unsigned max_lus);
/* Each LU once, before the start. It must still be served, or be closed by the caller. */
void quiesce_add(struct quiesce *q, struct lu *lu);
/*
 * Before the start, for QUIESCE_WRITES. If some LUs have drained after ms and others have not, the
 * former continue until the others have drained, and are then held again. If another quiesce has
 * come to one of them meanwhile, the two could wait for each other, so this one reports -EAGAIN.
 */
void quiesce_spare(struct quiesce *q, unsigned ms);
/* Does not block. timeout_ms: 0 for none. done may be NULL. */
void quiesce_start(struct quiesce *q, unsigned timeout_ms, quiesce_done_fn *done, void *arg);

/* Waits up to ms. Returns whether the quiesce has reported. Not on a reactor. */
bool quiesce_wait(struct quiesce *q, unsigned ms);
/* Whether the LU that was added as number `index`, from 0, has drained. */
bool quiesce_drained(const struct quiesce *q, unsigned index);
/* Whether the quiesce still waits for that LU, which it does not while it spares the LU. */
bool quiesce_awaits(const struct quiesce *q, unsigned index);

/* Ends a quiesce that was started, and frees it. Does not block. */
void quiesce_release(struct quiesce *q);
/*
 * The same, and returns when no command is held any more. That never takes a disk. Not on a
 * reactor.
 */
void quiesce_release_wait(struct quiesce *q);

#endif
