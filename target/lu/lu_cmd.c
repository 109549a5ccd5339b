/* SPDX-License-Identifier: Apache-2.0 */
/* Commands on a view: which of them have to wait, and how their I/O goes to the backend. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "scsi/failure.h"
#include "scsi/table.h"
#include "target/base/mutate.h"
#include "target/log/log.h"
#include "target/order/write_map.h"
#include "target/lu/unflushed.h"
#include "target/lu/view.h"

/* ---- the range lock of a command ------------------------------------------------------------ */

static void lock_granted(struct range_lock *l)
{
	struct lu_cmd *c = caa_container_of(l, struct lu_cmd, lock);

	c->gate->ops->turn(c);
}

static void lock_released(struct range_lock *l)
{
	struct lu_cmd *c = caa_container_of(l, struct lu_cmd, lock);

	l->state = RANGE_LOCK_NONE;
	spans_free(&l->spans);
	c->gate->ops->put(c);
}

static void lock_ask(struct lu_cmd *c, const struct spans *s, bool reads)
{
	assert(c->lock.state == RANGE_LOCK_NONE);
	c->lock = (struct range_lock){
		.view = c->gate->view,
		.spans = *s,
		.reads = reads,
		.granted = lock_granted,
		.released = lock_released,
		.notes = c->lock.notes,
	};
	c->refs++; /* until lock_released() */
	range_lock_ask(&c->lock);
}

void lu_cmd_lock(struct lu_cmd *c)
{
	const struct spans s = { .all = { c->scsi.lock_off, c->scsi.lock_len } };

	lock_ask(c, &s, false);
}

static inline void lock_give_back(struct lu_cmd *c)
{
	if (c->lock.state == RANGE_LOCK_ASKED || c->lock.state == RANGE_LOCK_GRANTED)
		range_lock_release(&c->lock);
}

/* ---- the end -------------------------------------------------------------------------------- */

/* It reads and changes nothing more. This may end drains. */
static void busy_leave(struct lu_cmd *c)
{
	if (!c->in_busy)
		return;
	drains_step(c->gate->view, c, true);
	cds_list_del(&c->busy);
	c->in_busy = false;
	if (c->in_marks) {
		uint32_t block_size = c->gate->view->value->v.block_size;

		marks_clear(c->gate->view->lu->number, c->scsi.lba * block_size,
			    c->scsi.nblocks * block_size);
		c->in_marks = false;
	}
}

void lu_cmd_end(struct lu_cmd *c)
{
	if (c->waiting.listed)
		overtaken_forget(c);
	busy_leave(c);
	lock_give_back(c);
}

void lu_cmd_leave(struct lu_cmd *c, uint32_t bytes)
{
	c->left = bytes + 1;
	lun_gate_leave(c->gate, c->left);
	if (io_changes_medium(c->io.op))
		return;
	busy_leave(c);
	lock_give_back(c);
}

void lu_cmd_deciding(struct lu_cmd *c)
{
	struct lu_view *p = c->gate->view;

	c->deciding = true;
	c->seq = ++p->seq;
	cds_list_add_tail(&c->busy, &p->deciding);
}

void lu_cmd_decided(struct lu_cmd *c)
{
	drains_step(c->gate->view, c, false);
	cds_list_del(&c->busy);
	c->deciding = false;
}

/* ---- the end of a unit ---------------------------------------------------------------------- */

/* The initiator gets a sense code, which its administrator may never see. So it is logged here. */
static void unit_failed(const struct lu_cmd *c)
{
	const struct io_req *io = &c->io;
	const struct lu *lu = c->gate->view->lu;
	const char *err = strerrorname_np(-io->result), *what = strerrordesc_np(-io->result);
	char why[48];

	c->gate->view->rare[LU_RARE_IO_FAILED + io->op]++;
	/* Failed writes must not be lost among reads that have failed for long. */
	snprintf(why, sizeof(why), "%s %s", io_op_name(io->op), err ? err : "?");
	log_about(LOG_LEVEL_WARN, (NULL, NULL, lu->id.name, why),
		  "event=io_failed lun=%s op=%s off=%llu len=%llu err=%s msg=\"%s\" ini=%s",
		  lu->id.name, io_op_name(io->op), (unsigned long long)io->off,
		  (unsigned long long)io->len, err ? err : "?", what ? what : "?",
		  c->gate->nexus->nexus.initiator);
}

static void unit_ended(struct lu_cmd *c)
{
	const struct io_req *io = &c->io;

	drains_step(c->gate->view, c, false);
	c->pending = false;
	c->gate->view->pending--;
	c->marked = false;
	c->scsi.io.result = io->result;
	c->scsi.io.answer = io->answer;
	if (MUTATION(MUT_DURABLE_ASSUMED) && io->flags & IO_F_DURABLE)
		c->scsi.io.answer.durable = true;
	/* With -EBADRQC the store has refused what the initiator asked for. */
	if (io->result && io->result != -EBADRQC)
		unit_failed(c);
	else if (io->op == IO_FLUSH && !io->result && !c->dead)
		c->scsi.io.result = unflushed_flushed(c);
	/* Between the units of a VERIFY nobody has to wait for it. */
	if (io->op == IO_READ && c->scsi.io.area == AREA_SCRATCH &&
	    c->lock.state == RANGE_LOCK_NONE)
		busy_leave(c);
}

/* The command was over for its initiator before. */
static void unit_left(struct lu_cmd *c)
{
	struct lu_view *p = c->gate->view;

	lun_gate_left(c->gate, c->left);
	c->left = 0;
	busy_leave(c);
	lu_view_unpark(p);
}

static void unit_done(struct io_req *io)
{
	struct lu_cmd *c = caa_container_of(io, struct lu_cmd, io);

	unit_ended(c);
	/* A failed flush concerns all initiators, also if this one has given up the command. */
	if (c->dead && io->op == IO_FLUSH && io->result && failure_sticks(io->result))
		c->scsi.flush_failed = true;
	if (c->left)
		unit_left(c);
	c->gate->ops->ended(c);
	c->gate->ops->put(c);
}

/* ---- who waits for whom --------------------------------------------------------------------- */

/* Whether a range lock that was asked for before keeps c back. */
static bool locked_out(const struct lu_view *p, const struct lu_cmd *c)
{
	const struct range_lock_note *n;

	cds_list_for_each_entry(n, &p->locks, link)
		if (n->lock != &c->lock && (!c->in_busy || n->drain.seq < c->first_seq) &&
		    lu_cmd_meets(c, n->lock))
			return true;
	return false;
}

/*
 * Whether an earlier session of the same nexus still changes the same blocks in the backend. After
 * the nexus has logged in again, what it reads must not change once more by itself.
 */
static bool behind_old_self(struct lu_view *p, const struct lu_cmd *c)
{
	const struct lu_cmd *old;

	cds_list_for_each_entry(old, &p->busy, busy)
		if (old->left && io_changes_medium(old->io.op) && lu_cmds_meet(old, c) &&
		    nexus_eq(&old->gate->nexus->nexus, &c->gate->nexus->nexus))
			return true;
	return false;
}

/* Asks for a range lock: c goes on when older changes of the same blocks have ended. */
static enum lu_io change_waits(struct lu_cmd *c)
{
	const struct scsi_cmd *s = &c->scsi;
	uint32_t block_size = c->gate->view->value->v.block_size;
	struct spans range = { .all = { s->lba * block_size, s->nblocks * block_size } };

	if (!(s->op->flags & OP_BLOCK) &&
	    !spans_of_unmap(&range, s->out, s->need_out, block_size)) {
		scsi_status(&c->scsi, SAM_BUSY);
		return LU_IO_REFUSED;
	}
	c->gate->view->parks++;
	c->parked = true;
	overtaken_watch(c, &range); /* before the other views know of the lock */
	lock_ask(c, &range, true);
	return LU_IO_WAITS;
}

/*
 * Marks what c changes, unless another change of the same blocks is in the backend (false): what
 * was sent first must not land last. A store that has written when backend_submit() returns
 * (caps.prompt) needs no marks for writes. Ranges that are too long for marks get a range lock at
 * once, and so does UNMAP, whose descriptors may be anywhere.
 */
static bool change_alone(struct lu_cmd *c)
{
	struct lu_view *p = c->gate->view;
	uint32_t block_size = p->value->v.block_size;
	uint64_t len = c->scsi.nblocks * block_size;

	if (!(c->scsi.op->flags & OP_BLOCK) || (!cds_list_empty(&p->locks) && locked_out(p, c)))
		return false;
	if (p->be->caps.prompt && c->scsi.io.op == IO_WRITE)
		return true;
	if (p->be->caps.prompt || len > MARK_MAX)
		return false;
	if (MUTATION(MUT_OVERTAKEN))
		return true;
	c->in_marks = marks_set(p->lu->number, c->scsi.lba * block_size, len);
	return c->in_marks;
}

/*
 * Before the first unit that reads or changes the medium. LU_IO_PENDING: it may go to the backend.
 * A read that has to wait is in `busy` already: later range locks wait for it, so that it cannot be
 * passed over for ever.
 */
static enum lu_io cmd_enters(struct lu_cmd *c, bool changes)
{
	struct lu_view *p = c->gate->view;

	if (changes && c->lock.state != RANGE_LOCK_GRANTED && !change_alone(c))
		return change_waits(c);
	if (!c->in_busy) {
		cds_list_add_tail(&c->busy, &p->busy);
		c->first_seq = ++p->seq;
	}
	if (!changes && (!cds_list_empty(&p->locks) || p->left) &&
	    c->lock.state != RANGE_LOCK_GRANTED &&
	    (locked_out(p, c) || (p->left && behind_old_self(p, c)))) {
		c->in_busy = true;
		c->parked = true;
		p->parks++;
		cds_list_add_tail(&c->wait, &p->parked);
		return LU_IO_WAITS;
	}
	c->in_busy = true;
	if (c->scsi.op->flags & OP_WRITE && overtaken_any(&p->lu->waiting) && overtaken_enter(c)) {
		scsi_status(&c->scsi, SAM_BUSY);
		return LU_IO_REFUSED;
	}
	return LU_IO_PENDING;
}

/*
 * The data is in the store, and only a flush follows: other changes need not wait for that, however
 * long it takes. COMPARE AND WRITE and the like keep their lock to the end.
 */
static void changes_over(struct lu_cmd *c)
{
	if (!c->in_busy || (c->lock.state == RANGE_LOCK_GRANTED && !c->lock.reads))
		return;
	busy_leave(c);
	if (c->lock.state == RANGE_LOCK_GRANTED)
		range_lock_release(&c->lock);
}

enum lu_io lu_view_submit(struct lu_cmd *c, bool at_once)
{
	struct lun_gate *g = c->gate;
	struct lu_view *p = g->view;
	const struct scsi_io *sio = &c->scsi.io;
	struct io_req *io = &c->io;
	const bool changes = io_changes_medium(sio->op);
	uint8_t *area = sio->area == AREA_IN	? c->scsi.in
			: sio->area == AREA_OUT ? c->scsi.out
						: c->scsi.scratch;

	/* The gate may have changed since the last unit, or while c waited. */
	if (changes && !MUTATION(MUT_GATE_ONCE) && !(MUTATION(MUT_PARKED_PASS) && c->parked) &&
	    !scsi_recheck(&c->scsi, &g->g))
		return LU_IO_REFUSED;
	if (changes && g->noted != NOTED)
		unflushed_write(c);
	/* Who has still to learn that writes were lost is told by a flush. */
	if (sio->flags & IO_F_DURABLE && !MUTATION(MUT_LOSS_DURABLE) && unflushed_lost(p->lu))
		c->scsi.io.flags &= ~(uint32_t)IO_F_DURABLE;
	if (sio->op == IO_FLUSH) {
		changes_over(c);
	} else if ((!c->in_busy || c->parked) && (changes || sio->op == IO_READ)) {
		enum lu_io way = cmd_enters(c, changes);

		if (way != LU_IO_PENDING)
			return way;
	}
	c->parked = false;
	c->pending = true;
	p->pending++;
	c->seq = ++p->seq;
	lu_view_count(p, sio->op, sio->len);
	io->op = sio->op;
	io->flags = sio->flags;
	io->off = sio->off;
	io->cdb = c->scsi.cdb;
	io->len = sio->len;
	io->buf = sio->area == AREA_NONE ? NULL : area + sio->area_off;
	io->done = unit_done;
	io->at_once = at_once;
	if (!backend_submit(p->be, io)) {
		c->refs++; /* until unit_done() */
		return LU_IO_PENDING;
	}
	unit_ended(c);
	return LU_IO_ENDED;
}
