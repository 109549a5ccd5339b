/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the queue of a saturated drive in the daemon, where commands can be aborted and shared
 * fairly. The drive gets only as many reads and writes as keep it busy (qos/drive.h).
 *
 * In each direction, a gate has flows for three classes of length, and one for heartbeats
 * (qos/heartbeat.h). So these do not wait behind their own host's load. A command keeps its place
 * in the window until it ends, or only waits for a flush.
 *
 * A waiting command has no range and no unit, and a read has no buffer. So neither a fence nor a
 * quiesce waits for it, and an abort ends it at once. A waiting write is announced to order/.
 *
 * These never wait: commands of a witness, HEAD OF QUEUE, commands that hold a range lock, the
 * pieces of a copy, which has a deadline, reads whose data the read cache has, and units
 * other than reads and writes.
 *
 * A view learns of its drive at its first slow unit, when a gate opens, or when the LU becomes
 * ready. Without a drive, or while that has no window, a command pays only for the inline checks
 * here.
 *
 * Functions run on the view's reactor.
 */
#ifndef TARGET_LU_DRIVE_QUEUE_H
#define TARGET_LU_DRIVE_QUEUE_H

#include "target/serve/lu/lu_cmd.h"
#include "target/serve/qos/drive.h"

struct drive_queue_ops {
	void (*resume)(struct lu_cmd *c); /* it may go to the drive */
	void (*end)(struct lu_cmd *c);	  /* it is refused, and has its status */
};

/* A new gate of p must not flood a drive that is known to be saturated. */
void drive_queue_attach(struct lu_view *p);

bool drive_queue_enter(struct lu_cmd *c, const struct drive_queue_ops *ops);
/* Before each unit. True: c waits, and one of the ops follows unless it ends before. */
static inline bool drive_queue_holds(struct lu_cmd *c, const struct drive_queue_ops *ops)
{
	const struct lun_gate *g = c->gate;
	const struct drive *d = g->view->drive;

	return d && (drive_has_window(d) || g->drive_waiters) && drive_queue_enter(c, ops);
}
/* c has a flow, and has ended, is over for its initiator, or begins a flush. */
void drive_queue_leave(struct lu_cmd *c);

static inline bool drive_queue_measures(const struct lu_cmd *c, uint64_t latency_ns)
{
	const struct drive *d = c->gate->view->drive;

	return latency_ns > WINDOW_SLOW_NS || (d && drive_has_window(d));
}

void drive_queue_measure(struct lu_cmd *c, uint64_t latency_ns);
/* The backend has ended a unit of c. */
static inline void drive_queue_unit_ended(struct lu_cmd *c, uint64_t latency_ns)
{
	if (drive_queue_measures(c, latency_ns))
		drive_queue_measure(c, latency_ns);
}
/* While the LU is being moved, this measures its writes: the old drive has ended one. */
void drive_queue_write_stored(struct lu_cmd *c, uint64_t latency_ns);

/* How long c has waited here, if it has a flow. */
static inline uint64_t drive_queue_waited_ns(const struct lu_cmd *c)
{
	return c->flow ? c->drive_request.admitted_ns - c->queued_ns : 0;
}

/* The gates of p have a new value: ends the waiting commands that it does not allow. */
void drive_queue_recheck(struct lu_view *p);
/*
 * For a handover. If the drive needs limit_ms or more for its queue, the gate's waiting commands
 * that arrived at before_ns or earlier end with BUSY.
 */
void drive_queue_shorten(struct lun_gate *g, unsigned limit_ms, uint64_t before_ns);

#endif
