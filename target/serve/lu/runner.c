/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/lu/runner.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "scsi/internal.h"
#include "scsi/mode.h"
#include "scsi/table.h"
#include "target/runtime/base/mutate.h"
#include "target/runtime/base/reactor_local.h"
#include "target/serve/lu/drive_queue.h"
#include "target/serve/lu/ua.h"
#include "witness/doctor.h"

enum {
	UNITS_AT_ONCE = 4,	  /* of one command, if the backend is so fast; then others run */
	LU_BUFS_LITTLE = 1 << 20, /* bytes of buffers that a LU may always have */
	OPCODE_MODE_SENSE_6 = 0x1a,
	OPCODE_MODE_SENSE_10 = 0x5a,
	OPCODE_PR_IN = 0x5e,
	OPCODE_PR_OUT = 0x5f,
};

/* runner_ops.recall, if this reactor has lent memory since it last changed a medium. */
static __thread void (*recall_loans)(void);
#define recall_loans REACTOR_LOCAL(recall_loans)

static void run(struct runner *r, enum scsi_event ev);

/* ---- buffers -------------------------------------------------------------------------------- */

/*
 * A LU may take as many buffers as are left. So when many hosts wait for a disk that hangs, half of
 * the daemon's buffers stay free for the other disks.
 */
static inline bool lu_has_room(const struct lun_gate *g, uint32_t n, bool headroom)
{
	const uint64_t bytes = g->view->bufs + n;

	return bytes <= LU_BUFS_LITTLE || g->witness ||
	       (headroom ? bytes - bytes / 3 : bytes) <= buf_left();
}

static inline bool nexus_has_room(const struct lun_gate *g, uint32_t n, bool headroom)
{
	const uint64_t share = buf_share();
	uint64_t extra = headroom ? share / 16 : 0;

	/* LUs that hang may hold all of the nexus's share. */
	if (g->view->bufs + n <= LU_BUFS_LITTLE || !g->view->bufs)
		extra = share / 8;
	return g->nexus->held[g->witness] + n <= share + extra;
}

static inline bool within_limits(const struct lun_gate *g, uint32_t n, bool headroom)
{
	return nexus_has_room(g, n, headroom) && lu_has_room(g, n, headroom);
}

/* Waiting commands take each buffer up to the limits. So those that cannot wait get headroom. */
__attribute__((noinline)) static bool has_headroom(const struct lun_gate *g, uint32_t n)
{
	return buffer_queue_moves(&g->view->buffer_queue) && within_limits(g, n, true);
}

static inline bool has_room(const struct lun_gate *g, uint32_t n)
{
	return within_limits(g, n, false) || has_headroom(g, n);
}

bool runner_has_room(const struct lun_gate *g, uint32_t n)
{
	return has_room(g, n);
}

/*
 * A nexus may have a share of the daemon's buffers, so that one that does not read its answers
 * leaves room for others. It has a second share for witnesses, whose commands do not wait for its
 * data. PERSISTENT RESERVE OUT gets its page even beyond that. A command from another gateway may
 * use the reserve: that gateway has applied its limits, and the buffer is freed within the turn.
 */
struct buf *runner_buf(struct runner *r, uint32_t n)
{
	const bool pr_out = r->cmd.scsi.cdb[0] == OPCODE_PR_OUT;
	struct lun_gate *g = r->cmd.gate;
	bool little = n <= BUF_MIN;
	struct buf *b;

	if (!g)
		return little && pr_out ? buf_need(n) : buf_get(n);
	if (g->is_proxy) {
		b = buf_need(n);
	} else if (little && (g->witness || pr_out)) {
		if (!pr_out && g->nexus->held[true] + n > buf_share())
			return NULL;
		b = buf_need(n);
	} else {
		if (!has_room(g, n))
			return NULL;
		b = buf_get(n);
	}
	if (b) {
		g->nexus->held[g->witness] += b->size;
		g->view->bufs += b->size;
	}
	return b;
}

static inline void release_buf(struct lun_gate *g, struct buf *b)
{
	if (!b)
		return;
	if (g) {
		g->nexus->held[g->witness] -= b->size;
		g->view->bufs -= b->size;
	}
	buf_put(b);
}

static void release_in(struct runner *r)
{
	if (!r->in)
		return;
	release_buf(r->cmd.gate, r->in);
	r->in = NULL;
	r->cmd.scsi.in = NULL;
}

void runner_pass_data(struct runner *from, struct runner *to)
{
	struct lun_gate *a = from->cmd.gate, *b = to->cmd.gate;
	struct buf *data = from->in;

	assert(from->state == RUNNER_DONE && to->state == RUNNER_NEW && !to->out);
	from->in = NULL;
	a->nexus->held[a->witness] -= data->size;
	a->view->bufs -= data->size;
	b->nexus->held[b->witness] += data->size;
	b->view->bufs += data->size;
	to->out = data;
	to->cmd.scsi.out = data->data;
}

static inline bool need_buf(struct runner *r, struct buf **b, uint8_t **data, uint32_t n)
{
	if (!n)
		return true;
	if (*data) {
		assert(!*b || (*b)->size >= n);
		return true;
	}
	*b = runner_buf(r, n);
	if (!*b)
		return false;
	*data = (*b)->data;
	return true;
}

static void refuse(struct runner *r, uint8_t status)
{
	scsi_status(&r->cmd.scsi, status);
	runner_complete(r);
}

static inline bool take_buffers(struct runner *r, bool out)
{
	struct scsi_cmd *c = &r->cmd.scsi;

	return need_buf(r, &r->in, &c->in, c->need_in) &&
	       need_buf(r, &r->scratch, &c->scratch, c->need_scratch) &&
	       (!out || need_buf(r, &r->out, &c->out, c->need_out));
}

static void gather(struct runner *r)
{
	r->state = RUNNER_GATHERING;
	r->ops->gather(r);
}

/* For a command that may wait, and so needs only one buffer. */
static enum buffer_retry take_without_headroom(struct runner *r)
{
	const uint32_t n = r->cmd.scsi.need_out ?: r->cmd.scsi.need_in;

	if (!nexus_has_room(r->cmd.gate, n, false))
		return BUFFER_NEXUS_FULL;
	return lu_has_room(r->cmd.gate, n, false) && take_buffers(r, true) ? BUFFER_TAKEN
									   : BUFFER_LU_FULL;
}

static enum buffer_retry waiter_retry(struct lu_cmd *c)
{
	struct runner *r = runner_of(c);
	const enum buffer_retry result = take_without_headroom(r);

	assert(r->state == RUNNER_NO_BUFFER);
	if (result != BUFFER_TAKEN)
		return result;
	buffer_queue_leave(c);
	if (c->scsi.need_out) {
		gather(r);
	} else {
		r->state = RUNNER_IO;
		runner_resume(r);
	}
	return BUFFER_TAKEN;
}

static uint64_t waiter_age(struct lu_cmd *c)
{
	return reactor_now() - runner_of(c)->came_ns;
}

static void waiter_give_up(struct lu_cmd *c)
{
	if (waiter_retry(c) != BUFFER_TAKEN)
		refuse(runner_of(c), SAM_TASK_SET_FULL);
}

static const struct buffer_queue_ops waiter_ops = {
	.retry = waiter_retry,
	.waited_ns = waiter_age,
	.give_up = waiter_give_up,
};

/* Whether r holds nothing that others may wait for, and lacks only the buffer for its data. */
static bool may_wait(struct runner *r, enum scsi_next next)
{
	const struct scsi_cmd *c = &r->cmd.scsi;
	const bool reads = next == SCSI_IO && c->need_in && !c->need_out;
	const bool writes = next == SCSI_GATHER && c->need_out && !c->need_in;

	if (c->in || c->out || c->need_scratch || !(reads || writes) || !r->cmd.gate)
		return false;
	return c->op->flags & OP_BLOCK && !r->cmd.gate->witness && order_is_new(&r->cmd.order) &&
	       r->ops->may_wait && !buffer_queue_is_stalled(&r->cmd.gate->view->buffer_queue);
}

__attribute__((noinline)) static bool need_scarce_buffers(struct runner *r, enum scsi_next next)
{
	if (!may_wait(r, next)) {
		if (take_buffers(r, next == SCSI_GATHER))
			return true;
		refuse(r, SAM_TASK_SET_FULL);
		return false;
	}
	if (!r->cmd.gate->buffer_waiters.ncmds && take_without_headroom(r) == BUFFER_TAKEN)
		return true;
	if (next == SCSI_GATHER && r->cmd.order.state == ORDER_IDLE)
		lu_cmd_announce(&r->cmd, 0);
	r->state = RUNNER_NO_BUFFER;
	buffer_queue_add(&r->cmd, &waiter_ops);
	return false;
}

/* Gets the buffers for the action `next`. False: the command waits for them, or has ended. */
static inline bool need_buffers(struct runner *r, enum scsi_next next)
{
	const struct lun_gate *g = r->cmd.gate;

	return (g && !g->view->buffer_queue.ngates && take_buffers(r, next == SCSI_GATHER)) ||
	       need_scarce_buffers(r, next);
}

static uint32_t buffer_bytes(const struct runner *r)
{
	return (r->in ? r->in->size : 0) + (r->out ? r->out->size : 0) +
	       (r->scratch ? r->scratch->size : 0);
}

void runner_free(struct runner *r)
{
	struct lun_gate *g = r->cmd.gate;

	assert(r->cmd.state == LU_CMD_IDLE && r->cmd.order.state == ORDER_IDLE);
	release_buf(g, r->in);
	release_buf(g, r->out);
	release_buf(g, r->scratch);
	if (g)
		lun_gate_put(g);
	r->ops->free(r);
}

void runner_cmd_put(struct lu_cmd *c)
{
	runner_put(runner_of(c));
}

/* ---- I/O ------------------------------------------------------------------------------------ */

static void outcome_lost(struct runner *r, const char *why)
{
	r->state = RUNNER_LOST;
	if (r->ops->lost)
		r->ops->lost(r, why);
	else
		runner_abort(r, SAM_TASK_ABORTED);
}

static inline enum runner_loan offer_loan(struct runner *r)
{
	struct scsi_cmd *c = &r->cmd.scsi;
	enum runner_loan loan;
	const uint8_t *data;

	if (c->io.op != IO_READ || c->io.area != AREA_IN || c->io.len != c->need_in)
		return LOAN_REFUSED;
	data = lu_view_lend(&r->cmd);
	/* A read with a range lock (FUA) must not wait for its initiator: others wait for it. */
	if (!r->ops->borrow || (!data && r->cmd.order.state != ORDER_IDLE))
		return LOAN_REFUSED;
	loan = r->ops->borrow(r, data);
	/* When it goes on, it gets the buffer that was freed last, which is in the CPU's cache. */
	if (loan == LOAN_LATER)
		release_in(r);
	if (loan != LOAN_TAKEN)
		return loan;
	recall_loans = r->ops->recall;
	c->in = (uint8_t *)(uintptr_t)data;
	c->io.result = 0;
	lu_view_count(r->cmd.gate->view, IO_READ, c->io.len);
	return LOAN_TAKEN;
}

/* Starts the unit in cmd.scsi.io. True, only with at_once: it has ended; SCSI_EV_IO is next. */
static inline bool submit(struct runner *r, bool at_once)
{
	r->state = RUNNER_IO;
	if (io_changes_medium(r->cmd.scsi.io.op)) {
		if (recall_loans) {
			recall_loans();
			recall_loans = NULL;
		}
	} else if (at_once) {
		const enum runner_loan loan = offer_loan(r);

		if (loan != LOAN_REFUSED)
			return loan == LOAN_TAKEN;
	}
	switch (lu_view_submit(&r->cmd, at_once)) {
	case LU_IO_ENDED:
		return true;
	case LU_IO_REFUSED:
		runner_complete(r);
		return false;
	case LU_IO_PENDING:
	case LU_IO_WAITS:
		break;
	}
	return false;
}

void runner_unit_ended(struct lu_cmd *c)
{
	struct runner *r = runner_of(c);

	assert(r->state == RUNNER_IO);
	if (c->dead)
		runner_complete(r);
	else if (c->scsi.io.result == -ENOLINK)
		outcome_lost(r, "another gateway has taken over the LUN");
	else
		run(r, SCSI_EV_IO);
}

void runner_turn(struct lu_cmd *c)
{
	struct runner *r = runner_of(c);

	if (r->state == RUNNER_SUBSCRIBING) {
		r->state = RUNNER_NEW;
		r->ops->ready(r);
	} else if (r->state == RUNNER_LOCKING) {
		run(r, SCSI_EV_LOCKED);
	} else {
		assert(r->state == RUNNER_IO);
		submit(r, false);
	}
}

void runner_resume(struct runner *r)
{
	assert(r->state == RUNNER_IO && !lu_cmd_pending(&r->cmd));
	if (need_buffers(r, SCSI_IO) && submit(r, true))
		run(r, SCSI_EV_IO);
}

/* ---- requests to the LU's home -------------------------------------------------------------- */

static void forward_answered(struct runner *r)
{
	const struct lu_change *ch = &r->change;
	struct scsi_cmd *c = &r->cmd.scsi;

	if (ch->relay.end == RELAY_UNKNOWN) {
		outcome_lost(r, "the gateway that had the LUN died with a command");
		return;
	}
	if (ch->relay.end == RELAY_AGAIN) {
		c->relayed = false;
		release_in(r); /* executed here, it may need a larger one */
		run(r, SCSI_EV_ARRIVED);
		return;
	}
	c->status = ch->status;
	c->sense = ch->sense;
	c->told |= ch->relay.told;
	c->want = ch->relay.want;
	c->in_len = ch->relay.in_len;
	run(r, SCSI_EV_RELAYED);
}

static void home_answered(struct lu_change *ch)
{
	struct runner *r = caa_container_of(ch, struct runner, change);

	if (r->cmd.dead) {
		/* Unit attentions from another gateway are reported with the next command. */
		if (ch->rq.kind == LU_CHANGE_RELAY)
			ua_requeue(r->cmd.gate, ch->relay.told);
		if (r->cmd.state == LU_CMD_DECIDING) {
			lu_cmd_decided(&r->cmd);
			runner_complete(r);
		}
	} else if (r->state == RUNNER_BEHIND_CHANGES) {
		run(r, SCSI_EV_ARRIVED);
	} else if (r->state == RUNNER_FORWARDED) {
		forward_answered(r);
	} else if (r->state == RUNNER_REPORTING) {
		runner_complete(r);
	} else {
		assert(r->state == RUNNER_CHANGING);
		r->cmd.scsi.status = ch->status;
		r->cmd.scsi.sense = ch->sense;
		run(r, SCSI_EV_CHANGED);
	}
	runner_put(r);
}

/* Prepares an empty request. It holds a reference until home_answered(). */
static struct lu_change *request_new(struct runner *r, enum runner_state state)
{
	r->state = state;
	memset(&r->change, 0, sizeof(r->change));
	r->change.done = home_answered;
	runner_get(r);
	return &r->change;
}

static void request_set_command(struct runner *r, enum lu_change_kind kind)
{
	const struct scsi_cmd *c = &r->cmd.scsi;
	struct lu_request *rq = &r->change.rq;

	rq->kind = kind;
	rq->has_nexus = true;
	rq->readonly = c->readonly;
	rq->nexus = r->cmd.gate->nexus->nexus;
	memcpy(rq->cdb, c->cdb, sizeof(rq->cdb));
	rq->cdb_len = c->cdb_len;
	rq->param = c->out;
	rq->param_len = c->need_out;
}

__attribute__((noinline)) static void change(struct runner *r)
{
	struct lu_change *ch = request_new(r, RUNNER_CHANGING);

	if (r->cmd.scsi.op->pr == PRC_RESERVE)
		r->cmd.gate->reserve6 = true;
	if (r->cmd.scsi.op->pr == PRC_RESERVE || r->cmd.scsi.cdb[0] == OPCODE_PR_OUT)
		r->cmd.gate->pr_ms = reactor_now_ms();
	request_set_command(r, LU_CHANGE_CMD);
	lu_change_submit(r->cmd.gate->view->lu, ch);
}

__attribute__((noinline)) static void forward(struct runner *r)
{
	const struct scsi_cmd *c = &r->cmd.scsi;
	struct lun_gate *g = r->cmd.gate;
	struct lu_change *ch;

	/* It was forwarded to us, and the LU has just left. Its sender finds the new owner. */
	if (c->standby) {
		refuse(r, SAM_BUSY);
		return;
	}
	ch = request_new(r, RUNNER_FORWARDED);
	request_set_command(r, LU_CHANGE_RELAY);
	ch->relay = (struct lu_relay){
		.fresh = !g->proxy_id,
		.dir_in = c->dir_in,
		.dir_out = c->dir_out,
		.edtl = c->edtl,
		.in = c->in,
		.room = c->need_in,
	};
	if (!g->proxy_id)
		g->proxy_id = reactor_now() << 8 | reactor_index(reactor_self());
	ch->relay.proxy_id = g->proxy_id;
	lu_change_submit(g->view->lu, ch);
}

/*
 * Home learns of a failed flush before the initiator does: from the answer on, all writes to the LU
 * fail, also after a restart.
 */
__attribute__((noinline)) static void report_failed_flush(struct runner *r)
{
	struct lu_change *ch = request_new(r, RUNNER_REPORTING);

	ch->rq.kind = LU_CHANGE_FAILED;
	lu_change_submit(r->cmd.gate->view->lu, ch);
}

static bool is_mode_sense(uint8_t opcode)
{
	return opcode == OPCODE_MODE_SENSE_6 || opcode == OPCODE_MODE_SENSE_10;
}

/*
 * r has a reservation conflict. If a host cannot read the caching page at a scan, it assumes that
 * there is no cache, and never flushes. True: r waits until home has saved that.
 */
__attribute__((noinline)) static bool report_unread_wce(struct runner *r)
{
	struct lun_gate *g = r->cmd.gate;

	if (!g || !mode_asks_for_cache(r->cmd.scsi.cdb) || !g->view->value->v.modes.wce)
		return false;
	/* The doctor draws no conclusion from it, and must not slow the hosts down. */
	if (witness_doctor_isid(g->nexus->nexus.isid))
		return false;
	g->g.flushes = 0;
	g->g.write_through = true;
	if (g->view->value->v.wce_changed)
		return false;
	request_new(r, RUNNER_REPORTING)->rq.kind = LU_CHANGE_WCE_UNREAD;
	lu_change_submit(g->view->lu, &r->change);
	return true;
}

/*
 * An initiator may have given up a change, perhaps with its session, and now asks what became of
 * it. The answer must not change a moment later. True: r waits for such changes.
 */
__attribute__((noinline)) static bool await_own_changes(struct runner *r)
{
	struct lun_gate *g = r->cmd.gate;

	if (g && r->cmd.scsi.cdb[0] == OPCODE_PR_IN)
		g->pr_ms = reactor_now_ms();
	if (!g || !lu_change_asked(g->view->lu, &g->nexus->nexus) || MUTATION(MUT_LOOK_EARLY))
		return false;
	lu_change_await(g->view->lu, request_new(r, RUNNER_BEHIND_CHANGES));
	return true;
}

/* ---- steps ---------------------------------------------------------------------------------- */

static void long_unit_ended(struct runner *r)
{
	r->cmd.scsi.late = reactor_now() - r->came_ns > SCSI_LATE_MS * 1000000ull;
	if (r->ops->long_unit)
		r->ops->long_unit(r);
}

static void drive_waiter_resume(struct lu_cmd *c)
{
	runner_resume(runner_of(c));
}

static void drive_waiter_end(struct lu_cmd *c)
{
	runner_complete(runner_of(c));
}

static const struct drive_queue_ops drive_waiter_ops = { .resume = drive_waiter_resume,
							 .end = drive_waiter_end };

static void run(struct runner *r, enum scsi_event ev)
{
	struct lun_gate *g = r->cmd.gate;
	unsigned units = 0;

	for (;;) {
		enum scsi_next next;

		if (ev == SCSI_EV_IO && r->cmd.scsi.io.op >= IO_DISCARD)
			long_unit_ended(r);
		next = scsi_step(&r->cmd.scsi, g ? &g->view->value->v : NULL, g ? &g->g : NULL, ev);
		switch (next) {
		case SCSI_COMPLETE:
			if (r->cmd.scsi.status != SAM_RESERVATION_CONFLICT || !report_unread_wce(r))
				runner_complete(r);
			return;
		case SCSI_BUFFERS:
			if (!need_buffers(r, SCSI_BUFFERS))
				return;
			ev = SCSI_EV_READY;
			continue;
		case SCSI_GATHER:
			if (need_buffers(r, SCSI_GATHER))
				gather(r);
			return;
		case SCSI_IO:
			assert(g);
			if (drive_queue_holds(&r->cmd, &drive_waiter_ops)) {
				r->state = RUNNER_IO;
				return;
			}
			if (!need_buffers(r, SCSI_IO) || !submit(r, units++ < UNITS_AT_ONCE))
				return;
			ev = SCSI_EV_IO;
			continue;
		case SCSI_LOCK:
			r->state = RUNNER_LOCKING;
			if (!lu_cmd_lock(&r->cmd))
				runner_complete(r);
			return;
		case SCSI_CHANGE:
			assert(g);
			change(r);
			return;
		case SCSI_RELAY:
			assert(g);
			forward(r);
			return;
		case SCSI_COPY:
			r->state = RUNNER_COPYING;
			if (!r->ops->copy(r))
				runner_complete(r);
			return;
		}
	}
}

/* PERSISTENT RESERVE IN shows only what all reactors enforce. True: r waits for that. */
__attribute__((noinline)) static bool await_publish(struct runner *r)
{
	const struct lun_gate *g = r->cmd.gate;

	if (!g || !lu_publishes_reservations(g->view->lu) || MUTATION(MUT_PR_IN_EARLY))
		return false;
	lu_publish_await(g->view->lu, request_new(r, RUNNER_BEHIND_CHANGES));
	return true;
}

void runner_start(struct runner *r)
{
	const uint8_t opcode = r->cmd.scsi.cdb[0];

	assert(r->state == RUNNER_NEW);
	if ((opcode == OPCODE_PR_IN || is_mode_sense(opcode)) && await_own_changes(r))
		return;
	if (opcode == OPCODE_PR_IN && await_publish(r))
		return;
	run(r, SCSI_EV_ARRIVED);
}

void runner_start_internal(struct runner *r, enum io_op op, uint64_t off, uint64_t len)
{
	const struct lun_gate *g = r->cmd.gate;

	assert(r->state == RUNNER_NEW && g->view->state == VIEW_LIVE);
	if (scsi_internal_begin(&r->cmd.scsi, &g->view->value->v, &g->g, op, off, len))
		run(r, SCSI_EV_READY);
	else
		runner_complete(r);
}

void runner_copied(struct runner *r)
{
	assert(r->state == RUNNER_COPYING);
	if (r->cmd.state == LU_CMD_DECIDING)
		lu_cmd_decided(&r->cmd);
	runner_complete(r);
}

void runner_gathered(struct runner *r)
{
	assert(r->state == RUNNER_GATHERING);
	run(r, SCSI_EV_READY);
}

/* ---- the end -------------------------------------------------------------------------------- */

static inline void answer(struct runner *r)
{
	if (r->abort_status) {
		scsi_status(&r->cmd.scsi, r->abort_status);
		r->cmd.scsi.in_len = 0;
	}
	r->answered = true;
	r->ops->answer(r);
}

void runner_complete(struct runner *r)
{
	const bool attached = !r->answered;

	assert(r->state != RUNNER_DONE && !lu_cmd_pending(&r->cmd));
	if (r->cmd.scsi.flush_failed && r->cmd.gate && r->state != RUNNER_REPORTING) {
		report_failed_flush(r);
		if (!r->cmd.dead)
			return;
	}
	if (r->state == RUNNER_NO_BUFFER)
		buffer_queue_leave(&r->cmd);
	else if (!cds_list_empty(&r->cmd.wait))
		cds_list_del_init(&r->cmd.wait);
	if (attached)
		answer(r);
	r->state = RUNNER_DONE;
	r->cmd.dead = true;
	if (r->cmd.gate)
		lu_cmd_end(&r->cmd);
	if (attached && r->ops->detach)
		r->ops->detach(r);
	runner_put(r);
}

/* The owner is done with an aborted command on which the backend or the LU's home still works. */
void runner_leave(struct lu_cmd *c)
{
	struct runner *r = runner_of(c);

	assert(c->dead && !r->answered);
	answer(r);
	if (lu_cmd_pending(c))
		lu_cmd_leave(c, buffer_bytes(r));
	if (r->ops->detach)
		r->ops->detach(r);
}

/* Drains wait for an aborted copy while it waits for its writes, which may be on another LU. */
static void cancel_copy(struct runner *r, bool abandon)
{
	const bool deciding = r->cmd.state == LU_CMD_DECIDING;

	if (r->ops->copy_abort(r, abandon) == deciding)
		return;
	if (deciding)
		lu_cmd_decided(&r->cmd);
	else
		lu_cmd_deciding(&r->cmd);
}

/* Only what the backend or the LU's home has begun goes on. Returns whether there is any. */
static bool cancel(struct runner *r, bool abandon)
{
	r->cmd.dead = true;
	if (r->state == RUNNER_COPYING) {
		cancel_copy(r, abandon);
		/* Its host must not take BUSY to mean that nothing was written. */
		if (r->abort_status)
			r->abort_status = SAM_TASK_ABORTED;
	}
	if ((r->state == RUNNER_CHANGING || r->state == RUNNER_FORWARDED) &&
	    r->cmd.state != LU_CMD_DECIDING && !lu_change_cancel(&r->change) &&
	    !MUTATION(MUT_ABORT_CHANGE))
		lu_cmd_deciding(&r->cmd);
	return r->cmd.state != LU_CMD_IDLE;
}

void runner_abort(struct runner *r, uint8_t status)
{
	if (r->cmd.dead) {
		if (!status) /* another nexus aborted it first; its own wants no answer now */
			r->abort_status = 0;
		return;
	}
	r->abort_status = status;
	if (!cancel(r, false)) {
		runner_complete(r);
		return;
	}
	if (status && (r->cmd.state == LU_CMD_DECIDING || r->cmd.scsi.op->flags & OP_WRITE))
		r->abort_status = SAM_TASK_ABORTED;
	if (r->cmd.state != LU_CMD_DECIDING && !io_changes_medium(r->cmd.io.op) &&
	    !MUTATION(MUT_ABORT_KEPT))
		runner_leave(&r->cmd);
}

void runner_abandon(struct runner *r)
{
	assert(!r->answered);
	r->abort_status = 0;
	if (cancel(r, true))
		runner_leave(&r->cmd);
	else
		runner_complete(r);
}
