/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A drain waits for writes that one view has already handed to the backend. Fences and task
 * management drain before they are answered.
 *
 * Neither waits for a disk that is saturated or hangs: hosts would lose the arbitration, or give up
 * the session and its other LUNs. After DRAIN_LIMIT_MS each write that is left gets a barrier
 * (order_barrier()), leaves its session if it was aborted, and the drain ends. Nobody can read or
 * write those blocks until the write has ended, so nobody sees them change. Aborted reads and
 * flushes are never waited for.
 *
 * The fencing guarantee: once any host can see the fence, no host sees a block change through a
 * write of the fenced host. So a fence drains before it is published (view.c). Meanwhile the views
 * keep the old value, and further writes of the fenced host wait. The limit only decides between
 * two ways that are both safe.
 *
 * A barrier exists only in this process. Whoever uses the store without order/ must first wait for
 * all writes, fenced or not: snapshots and the closing of a LU with a quiesce, the next daemon with
 * the store's lock. Another gateway blocklists this one instead.
 *
 * All functions: on the view's reactor.
 */
#ifndef TARGET_LU_DRAIN_H
#define TARGET_LU_DRAIN_H

#include <stdint.h>
#include <urcu/list.h>

struct lu_cmd;
struct lu_view;
struct nexus;

enum { DRAIN_LIMIT_MS = 1000 };

enum drain_kind {
	DRAIN_MARKED, /* the commands that the current change has put into LU_CMD_MARKED */
	/*
	 * Units that change the medium, of one nexus (also of its earlier sessions) or of one
	 * command. And changes of the LU's value that home had begun when they were aborted.
	 */
	DRAIN_NEXUS,
	DRAIN_CMD,
	DRAIN_ALL, /* all units, also reads and flushes; for a quiesce, and without the limit */
};

/* The caller owns it, sets the first four fields, and keeps it until done(). */
struct drain {
	enum drain_kind kind;
	const struct nexus *nexus;     /* DRAIN_NEXUS */
	const struct lu_cmd *cmd;      /* DRAIN_CMD: compared, never followed */
	void (*done)(struct drain *d); /* may be called before the start returns */

	uint64_t seq;  /* only units submitted before the drain count */
	unsigned left; /* of them, not ended yet */
	struct drain_limit *limit;
	struct cds_list_head link; /* view->drains */
};

void drain_start(struct lu_view *p, struct drain *d);
/*
 * The same with a limit. It does not apply to a change that home has begun, while nobody may write
 * to the LU, or while memory is short.
 */
void drain_start_within(struct lu_view *p, struct drain *d, unsigned limit_ms);

static inline void drain_start_limited(struct lu_view *p, struct drain *d)
{
	drain_start_within(p, d, DRAIN_LIMIT_MS);
}

/* The unit or the change of c has ended; c is still in that state. This may end drains. */
void drains_step(struct lu_view *p, const struct lu_cmd *c);

#endif
