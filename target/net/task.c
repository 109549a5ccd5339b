/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks: they carry out what the step function says, and end. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "scsi/table.h"
#include "scsi/wire.h"
#include "target/base/mutate.h"
#include "target/observe/witness.h"
#include "target/net/conn.h"
#include "target/net/pace.h"
#include "target/net/reply.h"
#include "target/net/task.h"
#include "target/net/xfer.h"

enum {
	UNITS_AT_ONCE = 4, /* of one command, if the store is so fast; then others come */
	OPCODE_UNMAP = 0x42,
};

/* ---- buffers -------------------------------------------------------------------------------- */

static bool need_buf(struct task *t, struct buf **b, uint8_t **p, uint32_t n)
{
	if (!n || *b) {
		assert(!n || (*b)->size >= n);
		return true;
	}
	*b = task_buf(t, n);
	if (!*b)
		return false;
	*p = (*b)->data;
	return true;
}

static bool need_buffers(struct task *t, bool out)
{
	struct scsi_cmd *c = &t->cmd.scsi;

	return need_buf(t, &t->bin, &c->in, c->need_in) &&
	       need_buf(t, &t->bscratch, &c->scratch, c->need_scratch) &&
	       (!out || need_buf(t, &t->bout, &c->out, c->need_out));
}

/* ---- another gateway has the LUN ------------------------------------------------------------- */

/*
 * Whether t was carried out is not known, so it gets no answer. Hosts know how to go on after a
 * lost connection.
 */
__attribute__((noinline)) static void task_leave_open(struct task *t, const char *why)
{
	struct conn *c = t->session->conn;

	t->state = TASK_IO;
	c->why = why;
	c->close_after_tx = true;
	timer_arm(&c->timer, 0);
}

/* ---- I/O ------------------------------------------------------------------------------------ */

/*
 * A read that is one unit can go from the store's memory to the socket without a copy. Nothing may
 * come between: while the memory is lent no other command gets a range lock (there is none now, and
 * asking for one takes a message), and conn_lent_copy() comes before what this reactor changes.
 * True: no unit is to be submitted. Then it has ended, or (t->lent is NULL) it waits for room in
 * its socket.
 */
static bool task_lend(struct task *t)
{
	struct scsi_cmd *c = &t->cmd.scsi;

	if (c->io.op != IO_READ || c->io.area != AREA_IN || c->io.len != c->need_in || !t->session)
		return false;
	t->lent = lu_view_lend(&t->cmd);
	if (!t->lent)
		return false;
	if (!conn_lend(t->session->conn)) {
		t->lent = NULL;
		return conn_later(t->session->conn, t);
	}
	c->in = (uint8_t *)(uintptr_t)t->lent;
	c->io.result = 0;
	lu_view_count(t->cmd.gate->view, IO_READ, c->io.len);
	return true;
}

/* Makes the unit in cmd.scsi.io. True, only with at_once: it has ended; SCSI_EV_IO is next. */
static bool task_submit(struct task *t, bool at_once)
{
	if (io_changes_medium(t->cmd.scsi.io.op))
		conn_lent_copy();
	else if (at_once && task_lend(t))
		return t->lent;
	t->state = TASK_IO;
	switch (lu_view_submit(&t->cmd, at_once)) {
	case LU_IO_ENDED:
		return true;
	case LU_IO_REFUSED:
		task_complete(t);
		return false;
	case LU_IO_PENDING:
	case LU_IO_WAITS:
		break;
	}
	return false;
}

void task_io_ended(struct lu_cmd *c)
{
	struct task *t = caa_container_of(c, struct task, cmd);

	if (c->dead)
		task_complete(t);
	else if (c->scsi.io.result == -ENOLINK)
		task_leave_open(t, "another gateway has taken over the LUN");
	else
		task_run(t, SCSI_EV_IO);
}

void task_turn(struct lu_cmd *c)
{
	struct task *t = caa_container_of(c, struct task, cmd);

	switch (t->state) {
	case TASK_STARTING:
		task_deliver(t);
		return;
	case TASK_LOCKING:
		task_run(t, SCSI_EV_LOCKED);
		return;
	default:
		task_submit(t, false);
	}
}

void task_cmd_put(struct lu_cmd *c)
{
	task_put(caa_container_of(c, struct task, cmd));
}

/* ---- changes of the LU's value -------------------------------------------------------------- */

static void change_done(struct lu_change *c)
{
	struct task *t = caa_container_of(c, struct task, change);

	if (!t->cmd.dead) {
		t->cmd.scsi.status = c->status;
		t->cmd.scsi.sense = c->sense;
		task_run(t, SCSI_EV_CHANGED);
	} else if (t->cmd.deciding) {
		lu_cmd_decided(&t->cmd);
		task_complete(t);
	}
	task_put(t);
}

static void task_change(struct task *t)
{
	const struct scsi_cmd *c = &t->cmd.scsi;
	struct lu_request *rq = &t->change.rq;

	t->state = TASK_CHANGING;
	if (c->op->pr == PRC_RESERVE)
		t->set->reserve6 = true;
	memset(&t->change, 0, sizeof(t->change));
	rq->kind = LU_CHANGE_CMD;
	rq->has_nexus = true;
	rq->readonly = c->readonly;
	rq->nexus = t->cmd.gate->nexus->nexus;
	memcpy(rq->cdb, c->cdb, sizeof(rq->cdb));
	rq->cdb_len = c->cdb_len;
	rq->param = c->out;
	rq->param_len = c->need_out;
	t->change.done = change_done;
	task_get(t);
	lu_change_submit(t->cmd.gate->view->lu, &t->change);
}

static void failed_told(struct lu_change *c)
{
	struct task *t = caa_container_of(c, struct task, change);

	if (!t->cmd.dead)
		task_complete(t);
	task_put(t);
}

/*
 * A flush of t has failed. Home learns of it before the initiator does: from the answer on all
 * writes to the LU fail, also after a restart.
 */
static void task_tell_failed(struct task *t)
{
	t->told_failed = true;
	memset(&t->change, 0, sizeof(t->change));
	t->change.rq.kind = LU_CHANGE_FAILED;
	t->change.done = failed_told;
	task_get(t);
	lu_change_submit(t->cmd.gate->view->lu, &t->change);
}

/* ---- commands for another gateway ------------------------------------------------------------ */

static void relay_done(struct lu_change *c)
{
	struct task *t = caa_container_of(c, struct task, change);
	struct scsi_cmd *s = &t->cmd.scsi;

	if (t->cmd.dead) {
		/* The host does not hear it now, so it hears it with the next command. */
		ua_requeue(t->cmd.gate, c->relay.told);
		if (t->cmd.deciding) {
			lu_cmd_decided(&t->cmd);
			task_complete(t);
		}
	} else if (c->relay.end == RELAY_UNKNOWN) {
		task_leave_open(t, "the gateway that had the LUN died with a command");
	} else if (c->relay.end == RELAY_AGAIN) {
		s->relayed = false;
		task_buf_drop(t, &t->bin); /* the command itself may need a larger one */
		task_run(t, SCSI_EV_ARRIVED);
	} else {
		s->status = c->status;
		s->sense = c->sense;
		s->told |= c->relay.told;
		s->want = c->relay.want;
		s->in_len = c->relay.in_len;
		task_run(t, SCSI_EV_RELAYED);
	}
	task_put(t);
}

__attribute__((noinline)) static void task_relay(struct task *t)
{
	const struct scsi_cmd *c = &t->cmd.scsi;
	struct lu_request *rq = &t->change.rq;
	struct lun_gate *g = t->cmd.gate;

	t->state = TASK_CHANGING;
	memset(&t->change, 0, sizeof(t->change));
	rq->kind = LU_CHANGE_RELAY;
	rq->has_nexus = true;
	rq->readonly = c->readonly;
	rq->nexus = g->nexus->nexus;
	memcpy(rq->cdb, c->cdb, sizeof(rq->cdb));
	rq->cdb_len = c->cdb_len;
	rq->param = c->out;
	rq->param_len = c->need_out;
	t->change.relay = (struct lu_relay){
		.fresh = !g->guest,
		.dir_in = c->dir_in,
		.dir_out = c->dir_out,
		.edtl = c->edtl,
		.in = c->in,
		.room = c->need_in,
	};
	if (!g->guest)
		g->guest = reactor_now() << 8 | reactor_index(reactor_self());
	t->change.relay.guest = g->guest;
	t->change.done = relay_done;
	task_get(t);
	lu_change_submit(g->view->lu, &t->change);
}

/* ---- waiting -------------------------------------------------------------------------------- */

/*
 * The CDB of an UNMAP does not say what it changes. Its parameter list does, which mostly comes
 * with it. Without that it counts as a change of the whole LU, and any newer write overtakes it.
 */
void task_watch(struct task *t)
{
	const struct scsi_cmd *c = &t->cmd.scsi;
	const struct lu_ref *ref = t->cmd.gate->view->value;
	uint32_t len = get_be16(&c->cdb[7]);
	struct spans range = { .n = 0 };
	bool known = c->cdb[0] == OPCODE_UNMAP && ref && !t->out.bad && t->out.got >= len &&
		     span_of_unmap(&range.all, c->out, len, &ref->v);

	overtaken_watch(&t->cmd, known ? &range : NULL);
}

/* ---- step by step --------------------------------------------------------------------------- */

static void task_busy(struct task *t)
{
	scsi_status(&t->cmd.scsi, SAM_TASK_SET_FULL);
	task_complete(t);
}

/* A unit has ended that may have taken long. */
static void long_unit_ended(struct task *t)
{
	t->cmd.scsi.late = reactor_now() - t->came_ns > SCSI_LATE_MS * 1000000ull;
	if (rate_any())
		pace_unit(t);
}

void task_run(struct task *t, enum scsi_event ev)
{
	struct lun_gate *g = t->cmd.gate;
	unsigned units = 0;

	for (;;) {
		const struct lu_value *v = g ? &g->view->value->v : NULL;

		if (ev == SCSI_EV_IO && t->cmd.scsi.io.op >= IO_DISCARD)
			long_unit_ended(t);
		switch (scsi_step(&t->cmd.scsi, v, g ? &g->g : NULL, ev)) {
		case SCSI_COMPLETE:
			task_complete(t);
			return;
		case SCSI_BUFFERS:
			if (!need_buffers(t, false)) {
				task_busy(t);
				return;
			}
			ev = SCSI_EV_READY;
			continue;
		case SCSI_GATHER:
			if (!need_buffers(t, true)) {
				task_busy(t);
				return;
			}
			t->state = TASK_GATHERING;
			t->out.wanted = true;
			task_data(t);
			return;
		case SCSI_IO:
			if (!need_buffers(t, false)) {
				task_busy(t);
				return;
			}
			if (!task_submit(t, units++ < UNITS_AT_ONCE))
				return;
			ev = SCSI_EV_IO;
			continue;
		case SCSI_LOCK:
			t->state = TASK_LOCKING;
			lu_cmd_lock(&t->cmd);
			return;
		case SCSI_CHANGE:
			task_change(t);
			return;
		case SCSI_RELAY:
			task_relay(t);
			return;
		}
	}
}

void task_resume(struct task *t)
{
	if (task_submit(t, true))
		task_run(t, SCSI_EV_IO);
}

void task_data(struct task *t)
{
	if (t->state != TASK_GATHERING || t->cmd.dead)
		return;
	if ((t->out.bad || t->refuse) && !t->out.unsol_open && !t->out.r2ts) {
		if (t->refuse)
			scsi_status(&t->cmd.scsi, t->refuse);
		else
			scsi_fail(&t->cmd.scsi, t->fault);
		task_complete(t);
		return;
	}
	if (t->out.got >= t->cmd.scsi.need_out && !t->out.unsol_open && !t->out.r2ts) {
		t->out.wanted = false;
		task_run(t, SCSI_EV_READY);
		return;
	}
	if (!t->out.bad)
		xfer_ask(t);
}

/* ---- the end -------------------------------------------------------------------------------- */

static void task_count_bad(struct lu_view *p, const struct scsi_cmd *c)
{
	p->conflicts += c->status == SAM_RESERVATION_CONFLICT;
	p->rare[LU_RARE_UNIT_ATTENTION] +=
		c->status == SAM_CHECK_CONDITION && c->sense.key == SK_UNIT_ATTENTION;
}

/* What was refused, as by a reservation, says nothing about the disk. */
static inline void task_time(struct task *t)
{
	const struct scsi_cmd *c = &t->cmd.scsi;
	uint64_t ns = reactor_now() - t->came_ns;

	if (c->status != SAM_GOOD && c->status != SAM_CHECK_CONDITION)
		return;
	latency_add(&t->cmd.gate->view->latency[c->op->dir].times, ns);
	t->session->timed++;
	t->session->timed_ns += ns;
}

/*
 * Whether the answer comes from what this gateway knows of a LU that another one may have changed.
 * The backend has confirmed what it did (backends/rbd/rbd.c), and home what it says of a change.
 */
__attribute__((noinline)) static bool is_outdated(const struct task *t)
{
	const struct lu *lu = t->cmd.gate->view->lu;
	const struct lu_value *v = &t->cmd.gate->view->value->v;
	const struct scsi_cmd *c = &t->cmd.scsi;

	if (!c->op || c->relayed || (c->op->flags & (OP_NOT_READY | OP_PORTS)) == OP_NOT_READY ||
	    (c->status == SAM_GOOD && c->op->flags & OP_BLOCK) ||
	    (t->state == TASK_CHANGING && t->change.done == change_done))
		return false;
	return !v->not_ready && lu_outdated(lu);
}

static inline void task_answer(struct task *t)
{
	struct lun_gate *g = t->cmd.gate;
	struct scsi_cmd *c = &t->cmd.scsi;

	if (!t->session || (t->cmd.dead && !t->tell))
		return;
	if (g && g->view->lu->share && is_outdated(t))
		scsi_status(c, SAM_BUSY);
	if (t->cmd.dead) {
		scsi_status(c, t->tell);
		c->in_len = 0;
	}
	if (g && c->status != SAM_GOOD)
		task_count_bad(g->view, c);
	t->state = TASK_SENDING;
	if (g && c->op && c->op->flags & OP_TIMED)
		task_time(t);
	if (g && g->watched)
		witness_ended(&t->cmd);
	reply_task(t);
}

void task_complete(struct task *t)
{
	assert(!t->cmd.pending);
	if (t->cmd.scsi.flush_failed && t->cmd.gate && !t->told_failed) {
		task_tell_failed(t);
		if (!t->cmd.dead)
			return;
	}
	task_answer(t);
	t->cmd.dead = true;
	if (!cds_list_empty(&t->cmd.wait))
		cds_list_del_init(&t->cmd.wait);
	xfer_forget(t);
	if (t->set)
		lu_cmd_end(&t->cmd);
	if (t->session)
		session_del_task(t->session, t);
	if (t->set)
		task_set_leave(t);
	task_put(t);
}

/* Only what the backend, or the LU's home, has begun goes on. */
static void task_kill(struct task *t, uint8_t tell)
{
	t->cmd.dead = true;
	t->tell = tell;
	if (t->state == TASK_PACED)
		pace_forget(t);
	if (t->state == TASK_CHANGING && !t->cmd.deciding && !lu_change_cancel(&t->change) &&
	    !MUTATION(MUT_ABORT_CHANGE))
		lu_cmd_deciding(&t->cmd);
}

static uint32_t task_bytes(const struct task *t)
{
	return (t->bin ? t->bin->size : 0) + (t->bout ? t->bout->size : 0) +
	       (t->bscratch ? t->bscratch->size : 0);
}

/* Leaves its session, while the backend or the LU's home still works on it. */
static void task_leave(struct task *t)
{
	if (t->cmd.pending)
		lu_cmd_leave(&t->cmd, task_bytes(t));
	xfer_forget(t);
	session_del_task(t->session, t);
	t->session = NULL;
	task_set_leave(t);
}

/* t is dead. It ends now, if nothing of it can change anything any more. */
static void task_end_killed(struct task *t)
{
	if (!t->cmd.pending && !t->cmd.deciding) {
		task_complete(t);
		return;
	}
	if (t->cmd.deciding || io_changes_medium(t->cmd.io.op) || MUTATION(MUT_ABORT_KEPT))
		return;
	task_answer(t);
	task_leave(t);
}

void task_abort(struct task *t, bool tell)
{
	if (!t->cmd.dead) {
		task_kill(t, tell ? SAM_TASK_ABORTED : 0);
		task_end_killed(t);
	} else if (!tell) { /* another nexus has aborted it before; its own wants no answer now */
		t->tell = 0;
	}
}

void task_turn_away(struct task *t)
{
	if (t->cmd.dead)
		return;
	if (t->state == TASK_GATHERING) {
		t->refuse = SAM_BUSY;
		t->out.wanted = false;
		task_data(t);
		return;
	}
	task_kill(t, SAM_BUSY);
	if (t->cmd.deciding || (t->cmd.pending && t->cmd.scsi.op->flags & OP_WRITE))
		t->tell = SAM_TASK_ABORTED;
	task_end_killed(t);
}

void task_cmd_leave(struct lu_cmd *c)
{
	struct task *t = caa_container_of(c, struct task, cmd);

	task_answer(t);
	task_leave(t);
}

void task_orphan(struct task *t)
{
	task_kill(t, 0);
	if (t->cmd.pending || t->cmd.deciding)
		task_leave(t);
	else
		task_complete(t);
}
