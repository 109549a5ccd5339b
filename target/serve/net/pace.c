/* SPDX-License-Identifier: Apache-2.0 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "scsi/medium.h"
#include "scsi/ua.h"
#include "target/runtime/base/min.h"
#include "target/runtime/base/mutate.h"
#include "target/iscsi/access.h"
#include "target/serve/lu/cmd_range.h"
#include "target/serve/net/pace.h"
#include "target/serve/net/session.h"
#include "target/serve/net/device_check.h"
#include "target/serve/qos/heartbeat.h"

enum {
	/*
	 * Hosts give up a command after 30 s or more. If those that wait need longer than this,
	 * further ones get TASK SET FULL: a host then keeps them in its own queue, and sends fewer
	 * at a time. It must not come much sooner, because a heartbeat cannot pass the host's own
	 * queue. Closing the command window would have the same effect, and also hold up the pings
	 * of libiscsi, which need a CmdSN.
	 */
	WAIT_MS = 15000,
	/* The same for those that wait already, if the limit was lowered meanwhile. */
	OVERDUE_MS = 20000,
	/* A heartbeat passes a queue that needs longer than this, but no command this old. */
	PASS_FROM_MS = 500,
	PASS_UNTIL_MS = 17000,
	/*
	 * A pass adds PASS_COST to a debt, and each command that starts pays 1. So about half of
	 * the turns are left for the others, however many commands look like heartbeats.
	 */
	PASS_COST = 2,
	PASS_DEBT_MAX = 32 * PASS_COST,
	LOOK_US = 100000, /* look at least so often whether the limits have changed */
	/* VERIFY may cover the whole disk. Then it counts as this. */
	BYTES_MAX = SCSI_MIGRATED_XFER_MAX,
	OPCODE_WRITE_SAME_10 = 0x41,
	OPCODE_WRITE_SAME_16 = 0x93,
	WRITE_SAME_UNMAP = 0x08,
	WRITE_SAME_NDOB = 0x01, /* of (16) */
};

struct pace {
	struct task_set *set;
	unsigned edition; /* of served(), when the host was looked up */
	struct rate_client limits;
	struct cds_list_head queue;  /* struct task, by cmd.wait */
	enum lu_limit by;	     /* whom the first one waits for */
	uint64_t queued[RATE_KINDS]; /* what all of them cost */
	struct timer timer;
	unsigned length;		   /* of the queue */
	unsigned pass_debt;		   /* see PASS_COST */
	const struct task *passed;	   /* the last one that passed, while it waits; or NULL */
	struct heartbeat_history *history; /* NULL before the first command of one sector */
};

/* ---- what a command costs ------------------------------------------------------------------- */

/* Zeroes take no time that depends on their number. pace_unit() counts the units. */
static bool writes_zeroes(const struct task *t, uint32_t block_size)
{
	const uint8_t *cdb = t->cmd.scsi.cdb, *out = t->cmd.scsi.out;

	if (cdb[1] & WRITE_SAME_UNMAP ||
	    (cdb[0] == OPCODE_WRITE_SAME_16 && cdb[1] & WRITE_SAME_NDOB))
		return true;
	return t->out.got >= block_size && medium_all_zero(out, block_size);
}

/* False: t reads and changes no data, or ends at once with an error. Then no limit concerns it. */
static bool cost_of(const struct task *t, uint64_t cost[RATE_KINDS], struct block_access *access)
{
	const struct lu_value *v = &t->cmd.gate->view->value->v;
	const struct gate *g = &t->cmd.gate->g;
	struct scsi_cmd c = { .op = NULL }; /* medium_span() may fail it */
	uint64_t bytes;
	bool bad_sa;

	memcpy(c.cdb, t->cmd.scsi.cdb, sizeof(c.cdb));
	c.op = scsi_op_find(c.cdb, v, &bad_sa);
	if (!c.op || c.op->flags & OP_NO_DATA || !(c.op->flags & (OP_BLOCK | OP_WRITE)) ||
	    (g->ua && ua_due(g, c.op)) || !(g->access & 1u << c.op->pr) || v->not_ready)
		return false;
	cost[RATE_COMMANDS] = 1;
	cost[RATE_BYTES] = 0;
	*access = (struct block_access){ .writes = c.op->flags & OP_WRITE };
	if (!(c.op->flags & OP_BLOCK)) /* UNMAP */
		return true;
	if (!medium_span(&c, v))
		return false;
	bytes = c.nblocks * v->block_size;
	access->off = c.lba * v->block_size;
	access->len = bytes;
	if (c.cdb[0] != OPCODE_WRITE_SAME_10 && c.cdb[0] != OPCODE_WRITE_SAME_16)
		cost[RATE_BYTES] = bytes < BYTES_MAX ? bytes : BYTES_MAX;
	else if (c.nblocks <= lu_write_same_max(v) && !writes_zeroes(t, v->block_size))
		/* rate.c multiplies it by 10^9. */
		cost[RATE_BYTES] = bytes < 16ULL << 30 ? bytes : 16ULL << 30;
	return true;
}

/* Whether a command may wait for any time, and should not be refused instead. */
static bool has_no_timeout(const struct pace *p)
{
	return nexus_is_libiscsi(&p->set->gate.nexus->nexus);
}

/* ---- the queue ------------------------------------------------------------------------------ */

static struct task *first(struct pace *p)
{
	return cds_list_empty(&p->queue) ? NULL
					 : cds_list_first_entry(&p->queue, struct task, cmd.wait);
}

/* As rate_pay(), for all limits that concern the task set. */
static uint64_t pay(struct pace *p, const uint64_t cost[RATE_KINDS])
{
	const uint64_t ns = rate_client_pay(&p->limits, cost, reactor_now());

	if (ns)
		p->by = p->limits.paid;
	return ns;
}

/* The first task goes, or another one comes before it. */
static void unpay(struct pace *p)
{
	const struct task *t = first(p);

	assert(t);
	rate_client_refund(&p->limits, t->cost);
}

/* ---- whose limits they are ------------------------------------------------------------------ */

const char *pace_host(const struct nexus *n)
{
	const struct config *cfg = daemon_cfg();
	const struct login_env env = { .hosts = cfg->hosts, .nhosts = cfg->nhosts };
	const struct login_host *h = access_host(&env, n->initiator);

	return h ? h->name : n->initiator;
}

/*
 * Finds out whose limits concern the task set. After a reload its host may have another name. What
 * there is no memory for does not limit it.
 */
static void join(struct pace *p)
{
	struct lu *lu = p->set->gate.view->lu;

	if (first(p))
		unpay(p);
	p->edition = served()->edition;
	rate_client_join(&p->limits, pace_host(&p->set->gate.nexus->nexus), &lu->rate, lu->id.name);
}

/* Call it before paying. Sessions stay logged in when a reload gives their host another limit. */
static void keep_up(struct pace *p)
{
	if (p->edition != served()->edition)
		join(p);
}

/* ---- who waits ------------------------------------------------------------------------------ */

static void dequeue(struct pace *p, struct task *t)
{
	t->paced = false;
	cds_list_del_init(&t->cmd.wait);
	for (unsigned k = 0; k < RATE_KINDS; k++)
		p->queued[k] -= t->cost[k];
	p->length--;
	p->pass_debt -= p->pass_debt > 0;
	if (t == p->passed)
		p->passed = NULL;
	if (!cds_list_empty(&p->queue))
		return;
	p->pass_debt = 0;
	rate_client_rest(&p->limits);
	timer_cancel(&p->timer);
}

static void wait_for(struct pace *p, uint64_t ns)
{
	uint64_t us = (ns + 999) / 1000;

	timer_arm_us(&p->timer, us < LOOK_US ? us : LOOK_US);
}

/* Counts a command that had to wait for so long, or was refused. */
static void count(const struct pace *p, uint64_t ns, bool refused)
{
	struct delays *of[] = { &p->set->gate.view->delays[p->by], &p->set->session->delays };

	for (unsigned i = 0; i < 2; i++) {
		of[i]->commands += ns > 0;
		of[i]->ns += ns;
		of[i]->refused += refused;
	}
}

static void refuse_full(struct task *t)
{
	t->full_reason = FULL_RATE_LIMIT;
	task_refuse(t, SAM_TASK_SET_FULL);
}

/* Starts the commands whose time has come, or all. */
static void pace_start(struct pace *p, bool all)
{
	struct task *t;

	keep_up(p);
	while ((t = first(p))) {
		uint64_t held = reactor_now() - t->held_ns, now[RATE_KINDS];
		struct block_access access;
		/* It may have lost its reservation meanwhile: then it ends without any I/O. */
		bool costs = !all && cost_of(t, now, &access),
		     overdue = held > OVERDUE_MS * 1000000ull && !has_no_timeout(p);
		uint64_t ns = costs && !overdue ? pay(p, t->cost) : 0;

		if (ns) {
			wait_for(p, ns);
			return;
		}
		if (!costs || overdue)
			unpay(p);
		dequeue(p, t);
		count(p, held, overdue);
		t->run.came_ns += held; /* from here on its age says how slow the disk is */
		if (overdue)
			refuse_full(t);
		else
			task_start(t);
	}
}

static void pace_run(struct timer *timer)
{
	pace_start(caa_container_of(timer, struct pace, timer), false);
}

void pace_release(struct session *s)
{
	for (unsigned i = 0; s->ntasks && s->map && i < s->map->scsi.nluns; i++) {
		struct task_set *ts = session_task_set_peek(s, s->map->scsi.luns[i]);

		if (ts && ts->pace && first(ts->pace))
			pace_start(ts->pace, true);
	}
}

void pace_forget(struct task *t)
{
	struct pace *p = t->set->pace;

	if (t == first(p))
		unpay(p);
	if (MUTATION(MUT_ABORTED_COUNTED))
		memset(t->cost, 0, sizeof(t->cost));
	dequeue(p, t);
}

/* How long the commands that wait will take. */
static uint64_t backlog_ms(const struct pace *p)
{
	return max_u64(rate_ms(&p->limits.hands[LU_LIMIT_HOST], p->queued),
		       rate_ms(&p->limits.hands[LU_LIMIT_LUN], p->queued));
}

/* ---- heartbeats ----------------------------------------------------------------------------- */

/* Without memory there is no history. */
static void remember(struct pace *p, struct block_access access)
{
	if (!heartbeat_is_sector(access))
		return;
	if (!p->history)
		p->history = calloc(1, sizeof(*p->history));
	if (p->history)
		heartbeat_note(p->history, access);
}

/* Whether the command goes before those that wait. It pays the limits like them. */
static bool may_pass(const struct pace *p, struct block_access access)
{
	const bool others_are_longer = p->queued[RATE_BYTES] >= 2 * access.len * p->length;
	enum heartbeat_match match;

	if (backlog_ms(p) <= PASS_FROM_MS)
		return false;
	match = p->history ? heartbeat_match(p->history, access) : HEARTBEAT_NO;
	if (match == HEARTBEAT_LIKELY)
		return p->pass_debt < PASS_DEBT_MAX;
	/* It may be the first heartbeat. Half of the passes are kept for the known ones. */
	if (match == HEARTBEAT_POSSIBLE || (heartbeat_is_sector(access) && others_are_longer))
		return p->pass_debt < PASS_DEBT_MAX / 2;
	return false;
}

static bool changes_same_blocks(const struct task *a, const struct task *b)
{
	const struct lu_value *v = &a->cmd.gate->view->value->v;
	struct span x, y;

	return cmd_range_expected(&x, &a->cmd.scsi, a->out.got, v) &&
	       cmd_range_expected(&y, &b->cmd.scsi, b->out.got, v) && x.off < y.off + y.len &&
	       y.off < x.off + x.len;
}

/* Returns the entry of the queue that t follows when it has passed all that it may. */
static struct cds_list_head *pass(struct pace *p, const struct task *t)
{
	const struct task *previous = p->passed;
	struct task *other;

	p->passed = t;
	p->pass_debt += PASS_COST;
	cds_list_for_each_entry_reverse(other, &p->queue, cmd.wait) {
		const bool is_old = reactor_now() - other->held_ns > PASS_UNTIL_MS * 1000000ull &&
				    !has_no_timeout(p);
		const bool is_urgent =
			other == previous || other->cmd.scsi.attr == ATTR_HEAD_OF_QUEUE;

		if (is_old || is_urgent || changes_same_blocks(t, other))
			return &other->cmd.wait;
	}
	return &p->queue;
}

/* ---- who is accepted ------------------------------------------------------------------------ */

/*
 * Whether t has to stay in its host's queue. A session that uses several LUNs also needs room for
 * commands to the others.
 */
static bool too_many(const struct pace *p, const struct task *t, bool passes)
{
	const struct session *s = t->session;

	if (s->nsets > 1 && s->inuse > session_lun_window(s))
		return true;
	return !passes && !has_no_timeout(p) && backlog_ms(p) > WAIT_MS;
}

static void enqueue(struct pace *p, struct task *t, bool passes)
{
	struct cds_list_head *after = p->queue.prev;

	t->paced = true;
	t->held_ns = reactor_now();
	for (unsigned k = 0; k < RATE_KINDS; k++)
		p->queued[k] += t->cost[k];
	p->length++;
	task_watch(t);
	if (t->cmd.scsi.attr == ATTR_HEAD_OF_QUEUE)
		after = &p->queue;
	else if (passes)
		after = pass(p, t);
	if (after == &p->queue && first(p))
		unpay(p);
	cds_list_add(&t->cmd.wait, after);
}

/* ---- life ----------------------------------------------------------------------------------- */

void pace_free(struct pace *p)
{
	if (!p)
		return;
	timer_cancel(&p->timer);
	rate_client_leave(&p->limits);
	free(p->history);
	free(p);
}

static struct pace *pace_new(struct task_set *ts)
{
	struct pace *p = calloc(1, sizeof(*p));

	if (!p)
		return NULL;
	p->set = ts;
	p->timer.fn = pace_run;
	CDS_INIT_LIST_HEAD(&p->queue);
	join(p);
	return p;
}

bool pace_holds(struct task *t)
{
	struct task_set *ts = t->set;
	struct pace *p = ts->pace;
	struct block_access access;
	uint64_t ns;
	bool passes;

	if (ts->gate.witness)
		return false;
	if (!p)
		p = ts->pace = pace_new(ts);
	else
		keep_up(p);
	/* Without memory it is not limited. */
	if (!p || (!rate_on(p->limits.host) && !rate_on(&ts->gate.view->lu->rate)) ||
	    !cost_of(t, t->cost, &access))
		return false;
	if (!first(p)) {
		remember(p, access);
		ns = pay(p, t->cost);
		if (!ns)
			return false;
		enqueue(p, t, false);
		wait_for(p, ns);
		return true;
	}
	passes = may_pass(p, access);
	if (!too_many(p, t, passes)) {
		/* Not before, because the repeat of a refused command is no heartbeat. */
		remember(p, access);
		enqueue(p, t, passes);
		if (t == first(p))
			wait_for(p, 0);
		return true;
	}
	count(p, 0, true);
	refuse_full(t);
	return true;
}

void pace_unit(struct task *t)
{
	static const uint64_t one[RATE_KINDS] = { [RATE_COMMANDS] = 1 };
	const struct scsi_cmd *c = &t->cmd.scsi;

	/* The first one was paid for. */
	if (!t->set->pace || !io_changes_medium(c->io.op) || (!c->pos && !c->index) ||
	    MUTATION(MUT_UNITS_FREE))
		return;
	for (unsigned i = 0; i < LU_LIMITS; i++)
		rate_owe(&t->set->pace->limits.hands[i], one, reactor_now());
}
