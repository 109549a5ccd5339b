/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/lu/drive_queue.h"

#include <stdlib.h>

#include "target/runtime/base/mutate.h"
#include "target/serve/lu/read_cache.h"
#include "target/serve/lu/runner.h"
#include "target/serve/qos/heartbeat.h"

/* Tiny commands are heartbeats, leases and labels. Longer heartbeats show by their addresses. */
enum flow_class { CLASS_TINY, CLASS_HEARTBEAT, CLASS_SHORT, CLASS_LONG, CLASSES };

enum {
	TINY_BELOW = 4096, /* bytes */
	FLOWS = 2 * CLASSES,
	RETRY_MS = 50, /* how soon a flow notices a larger share */
};

struct gate_flow {
	struct drive_flow share;
	struct lun_gate *gate;
	const struct drive_queue_ops *ops;
	struct cds_list_head waiting; /* by lu_cmd.wait, oldest first */
	struct timer timer;	      /* armed only while commands wait */
};

/* What lun_gate.flows points to. */
struct gate_flows {
	struct gate_flow flows[FLOWS]; /* those of reads, then those of writes */
	struct heartbeat_history history;
};

/* ---- the view's drive ----------------------------------------------------------------------- */

static uint64_t drive_of_view(const struct lu_view *p)
{
	return p->lu->id.witness ? 0 : backend_drive(p->be);
}

/* A store that was opened again may be on another drive. */
static void forget_former_drive(struct lu_view *p, uint64_t id)
{
	if (!p->drive || p->drive->id == id || p->drive_commands)
		return;
	drive_put(p->drive);
	p->drive = NULL;
}

void drive_queue_attach(struct lu_view *p)
{
	const uint64_t id = drive_of_view(p), window = p->lu->inherited_window;

	if (id && !p->drive)
		p->drive = window ? drive_get(id, window) : drive_find(id);
}

static void measure(struct lu_cmd *c, uint64_t latency_ns)
{
	struct lu_view *p = c->gate->view;
	const uint64_t id = drive_of_view(p);

	if (!id)
		return;
	forget_former_drive(p, id);
	if (!p->drive)
		p->drive = drive_get(id, 0);
	if (p->drive)
		drive_measure(p->drive, c->io.len, latency_ns, reactor_now());
}

void drive_queue_measure(struct lu_cmd *c, uint64_t latency_ns)
{
	const struct lu_view *p = c->gate->view;
	const bool is_moving = p->be != p->lu->be;

	if (c->cache_role == CACHE_SERVES)
		return;
	/* A store that fails requests at once has not become fast. */
	if (!c->io.result && (c->io.op == IO_READ || (c->io.op == IO_WRITE && !is_moving)))
		measure(c, latency_ns);
}

void drive_queue_write_stored(struct lu_cmd *c, uint64_t latency_ns)
{
	if (drive_queue_measures(c, latency_ns))
		measure(c, latency_ns);
}

/* ---- flows ---------------------------------------------------------------------------------- */

static struct span range_of(const struct lu_cmd *c)
{
	const uint64_t block_size = c->gate->view->value->v.block_size;

	return (struct span){ c->scsi.lba * block_size, c->scsi.nblocks * block_size };
}

static bool has_overlapping_waiter(const struct gate_flow *f, struct span range)
{
	struct lu_cmd *c;

	cds_list_for_each_entry(c, &f->waiting, wait) {
		const struct span other = range_of(c);

		if (range.off < other.off + other.len && other.off < range.off + range.len)
			return true;
	}
	return false;
}

/* Also remembers the command. */
static enum flow_class classify(const struct lu_cmd *c, struct span range)
{
	struct heartbeat_history *history = &((struct gate_flows *)c->gate->flows)->history;
	const struct block_access access = { .off = range.off,
					     .len = range.len,
					     .writes = c->scsi.io.op == IO_WRITE };
	const bool is_heartbeat = heartbeat_match(history, access) == HEARTBEAT_LIKELY;

	if (heartbeat_is_sector(access))
		heartbeat_note(history, access);
	if (range.len < TINY_BELOW)
		return CLASS_TINY;
	if (is_heartbeat)
		return CLASS_HEARTBEAT;
	return range.len < BULK_MIN ? CLASS_SHORT : CLASS_LONG;
}

/* A write joins a waiting one of another class for the same blocks, so as not to overtake it. */
static struct gate_flow *flow_for(const struct lu_cmd *c)
{
	const struct span range = range_of(c);
	const enum flow_class class = classify(c, range);
	struct gate_flow *reads = c->gate->flows, *writes = reads + CLASSES;

	if (c->scsi.io.op == IO_READ)
		return &reads[class];
	for (unsigned i = 0; i < CLASSES; i++)
		if (i != class && has_overlapping_waiter(&writes[i], range))
			return &writes[i];
	return &writes[class];
}

static bool admit(struct lu_cmd *c)
{
	return drive_admit(c->gate->view->drive, &c->flow->share, &c->drive_request, reactor_now());
}

static void stop_waiting(struct lu_cmd *c)
{
	struct lun_gate *g = c->gate;

	assert(g->drive_waiters);
	cds_list_del_init(&c->wait);
	g->drive_waiters--;
	g->view->drive_delays.commands++;
	g->view->drive_delays.ns += reactor_now() - c->queued_ns;
}

static void flow_serve(struct timer *t)
{
	struct gate_flow *f = caa_container_of(t, struct gate_flow, timer);
	struct lun_gate *g = f->gate;

	g->refs++;
	while (!cds_list_empty(&f->waiting)) {
		struct lu_cmd *c = cds_list_first_entry(&f->waiting, struct lu_cmd, wait);

		if (!admit(c))
			break;
		stop_waiting(c);
		f->ops->resume(c);
	}
	if (cds_list_empty(&f->waiting))
		timer_cancel(t);
	else
		timer_arm(t, RETRY_MS);
	lun_gate_put(g);
}

static struct gate_flow *flows_new(struct lun_gate *g, const struct drive_queue_ops *ops)
{
	struct gate_flows *all = calloc(1, sizeof(*all));

	if (!all)
		return NULL;
	for (struct gate_flow *f = all->flows; f < all->flows + FLOWS; f++) {
		*f = (struct gate_flow){ .gate = g, .ops = ops, .timer.fn = flow_serve };
		CDS_INIT_LIST_HEAD(&f->waiting);
	}
	return all->flows;
}

static bool may_wait(const struct lu_cmd *c)
{
	const enum io_op op = c->scsi.io.op;

	if ((op != IO_READ && op != IO_WRITE) || !(c->scsi.op->flags & OP_BLOCK))
		return false;
	return !c->may_submit && c->scsi.attr != ATTR_HEAD_OF_QUEUE && order_is_new(&c->order);
}

bool drive_queue_enter(struct lu_cmd *c, const struct drive_queue_ops *ops)
{
	struct lun_gate *g = c->gate;
	struct gate_flow *f;

	if (c->flow || !may_wait(c))
		return false;
	if (c->scsi.io.op == IO_READ && read_cache_is_on(g->view) &&
	    read_cache_covers(c, range_of(c)))
		return false;
	if (!g->flows)
		g->flows = flows_new(g, ops);
	if (!g->flows)
		return false;
	f = c->flow = flow_for(c);
	c->queued_ns = reactor_now();
	g->view->drive_commands++;
	drive_enter(g->view->drive, &f->share, &c->drive_request, range_of(c).len);
	if (cds_list_empty(&f->waiting) && admit(c))
		return false;
	if (c->scsi.io.op == IO_WRITE && !MUTATION(MUT_QUEUED_UNANNOUNCED))
		order_announce(&c->order, &g->order, range_of(c));
	cds_list_add_tail(&c->wait, &f->waiting);
	g->drive_waiters++;
	if (!timer_armed(&f->timer))
		timer_arm(&f->timer, RETRY_MS);
	return true;
}

void drive_queue_leave(struct lu_cmd *c)
{
	struct gate_flow *f = c->flow;
	struct lu_view *p = c->gate->view;

	if (!c->drive_request.admitted)
		stop_waiting(c);
	drive_leave(p->drive, &f->share, &c->drive_request, reactor_now());
	p->drive_commands--;
	c->flow = NULL;
	if (cds_list_empty(&f->waiting))
		timer_cancel(&f->timer);
	else
		timer_arm(&f->timer, 0);
}

/* ---- refusals ------------------------------------------------------------------------------- */

/* Ends the waiting commands to which refuses() gives a status. */
static void end_waiters(struct lun_gate *g, bool (*refuses)(struct lu_cmd *c, uint64_t arg),
			uint64_t arg)
{
	for (unsigned i = 0; g->drive_waiters && i < FLOWS; i++) {
		struct gate_flow *f = &g->flows[i];
		struct lu_cmd *c, *next;
		CDS_LIST_HEAD(refused);

		/* The end of a command may start or end others, so choose them first. */
		cds_list_for_each_entry_safe(c, next, &f->waiting, wait) {
			if (!refuses(c, arg))
				continue;
			cds_list_del(&c->wait);
			cds_list_add_tail(&c->wait, &refused);
		}
		while (!cds_list_empty(&refused))
			f->ops->end(cds_list_first_entry(&refused, struct lu_cmd, wait));
	}
}

static bool has_lost_access(struct lu_cmd *c, uint64_t unused)
{
	(void)unused;
	if (c->scsi.io.op == IO_WRITE)
		return !scsi_recheck(&c->scsi, &c->gate->g);
	if (c->gate->g.access & 1U << c->scsi.op->pr)
		return false;
	/* It has passed its check (SPC-4 5.13.1), so only its repeat may get the conflict. */
	scsi_status(&c->scsi, SAM_BUSY);
	return true;
}

void drive_queue_recheck(struct lu_view *p)
{
	struct cds_list_head *at = p->gates.next;

	while (p->drive_commands && at != &p->gates) {
		struct lun_gate *g = cds_list_entry(at, struct lun_gate, link);

		g->refs++;
		end_waiters(g, has_lost_access, 0);
		at = at->next;
		lun_gate_put(g);
	}
}

static bool came_before(struct lu_cmd *c, uint64_t before_ns)
{
	/* A write gets here only when it has a buffer and its data, which may be much later. */
	if (runner_of(c)->came_ns > before_ns)
		return false;
	/* Hosts would answer TASK SET FULL with a lower queue depth, for minutes. */
	scsi_status(&c->scsi, SAM_BUSY);
	return true;
}

void drive_queue_shorten(struct lun_gate *g, unsigned limit_ms, uint64_t before_ns)
{
	if (g->drive_waiters && drive_state(g->view->drive, reactor_now()).backlog_ms >= limit_ms)
		end_waiters(g, came_before, before_ns);
}
