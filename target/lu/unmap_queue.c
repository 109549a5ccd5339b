/* SPDX-License-Identifier: Apache-2.0 */
#include "target/lu/unmap_queue.h"

#include <assert.h>

#include "target/lu/runner.h"

enum { POLL_MS = 50 }; /* how soon a waiting command notices a quiesce or its deadline */

static bool yielding; /* atomic: unmap_queues_yield() */

void unmap_queues_yield(bool on)
{
	__atomic_store_n(&yielding, on, __ATOMIC_RELAXED);
}

static uint64_t age_ms(struct lu_cmd *c)
{
	return (reactor_now() - runner_of(c)->came_ns) / 1000000;
}

static bool must_end(struct lu_cmd *c)
{
	const uint64_t ms = age_ms(c);

	if (ms <= SCSI_LATE_MS)
		return false;
	return ms >= (c->unmap_place == UNMAP_RUNNING ? UNMAP_RUN_MS : UNMAP_WAIT_MS) ||
	       __atomic_load_n(&yielding, __ATOMIC_RELAXED) ||
	       order_view_held(&c->gate->view->order);
}

/* Aborted commands do not count, because their last unit may hang. */
static bool has_turn(const struct unmap_queue *q, const struct lu_cmd *c)
{
	struct lu_cmd *older;
	unsigned late = 0;

	cds_list_for_each_entry(older, &q->cmds, unmap_link) {
		if (older == c || late == UNMAP_QUEUE_DEPTH)
			break;
		late += !older->dead && age_ms(older) > SCSI_LATE_MS;
	}
	return late < UNMAP_QUEUE_DEPTH;
}

/* Resumes one command at a time, because that may end others. */
static void resume_next(struct timer *t)
{
	struct unmap_queue *q = caa_container_of(t, struct unmap_queue, timer);
	struct lu_cmd *c;

	cds_list_for_each_entry(c, &q->cmds, unmap_link) {
		if (c->unmap_place != UNMAP_WAITING)
			continue;
		if (has_turn(q, c) || must_end(c)) {
			timer_arm(t, 0);
			c->gate->ops->turn(c);
			return;
		}
		timer_arm(t, POLL_MS);
	}
}

void unmap_queue_init(struct unmap_queue *q)
{
	CDS_INIT_LIST_HEAD(&q->cmds);
	q->timer.fn = resume_next;
}

enum unmap_verdict unmap_queue_admit(struct lu_cmd *c)
{
	struct unmap_queue *q = &c->gate->view->unmaps;

	assert(c->order.state == ORDER_ACTIVE && !c->dead);
	if (c->unmap_place == UNMAP_NOT_QUEUED)
		cds_list_add_tail(&c->unmap_link, &q->cmds);
	c->unmap_place = has_turn(q, c) ? UNMAP_RUNNING : UNMAP_WAITING;
	if (must_end(c)) {
		scsi_status(&c->scsi, SAM_BUSY);
		return UNMAP_BUSY;
	}
	if (c->unmap_place == UNMAP_RUNNING)
		return UNMAP_GO;
	if (!timer_armed(&q->timer))
		timer_arm(&q->timer, POLL_MS);
	return UNMAP_WAIT;
}

void unmap_queue_leave(struct lu_cmd *c)
{
	struct unmap_queue *q = &c->gate->view->unmaps;

	assert(c->unmap_place != UNMAP_NOT_QUEUED);
	c->unmap_place = UNMAP_NOT_QUEUED;
	cds_list_del(&c->unmap_link);
	if (cds_list_empty(&q->cmds))
		timer_cancel(&q->timer);
	else
		timer_arm(&q->timer, 0);
}
