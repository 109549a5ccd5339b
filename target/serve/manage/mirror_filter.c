/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of mirror_parts.h: repeats the hosts' changes in the copy.
 *
 * A change is looked at when the disk has completed it, so each piece that begins later reads it.
 * Only the pieces that are being read at that moment may have older data.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "backends/impl.h"
#include "target/runtime/base/completion.h"
#include "target/runtime/base/min.h"
#include "target/runtime/loop/rcall.h"
#include "target/serve/lu/lu_cmd.h"
#include "target/serve/manage/mirror_parts.h"

enum { ZERO_PIECE = 16 << 20, BUFFER_ALIGN = 65536, WAIT_SLICE_MS = 1000 };

/* It belongs to the submitting reactor. A write to a copy that hangs outlives the host's I/O. */
struct mirror_io {
	struct io_req io; /* for the LU's disk */
	struct io_req *up;
	struct mirror *mirror; /* a reference */
	unsigned holds;	       /* `up`, and `repeat` while it runs */
	uint64_t off, len;     /* the range that is being repeated */
	void *data;	       /* for that range; NULL: zeroes */
	struct io_req reread;  /* a change that has failed is repeated from the disk, in parts */
	struct work repeat, withdrawal;
	struct timer watch;
	bool given_up;
	_Atomic uint64_t advanced_ms; /* when `repeat` began, or ended a piece; 0: it is queued */
	int withdrawal_error;
};

static void mirror_io_put(struct mirror_io *f)
{
	if (--f->holds)
		return;
	mirror_put(f->mirror);
	free(f->data);
	free(f);
}

/* ---- the answer ------------------------------------------------------------------------------ */

static void complete(struct mirror_io *f, int result)
{
	f->up->answer = f->io.answer;
	backend_complete(f->up, result);
	mirror_io_put(f);
}

static void withdrawal_run(struct work *w)
{
	struct mirror_io *f = container(w, struct mirror_io, withdrawal);

	f->withdrawal_error = mirror_withdraw(f->mirror);
}

static void withdrawal_done(struct work *w)
{
	struct mirror_io *f = container(w, struct mirror_io, withdrawal);

	complete(f, f->withdrawal_error ? -EIO : f->io.result);
}

static void answer_change(struct mirror_io *f)
{
	struct mirror *m = f->mirror;

	if (!m->failed || !m->durable) {
		complete(f, f->io.result);
		return;
	}
	f->withdrawal = (struct work){ .class = WORK_STORE,
				       .about = &m->offer_lock,
				       .run = withdrawal_run,
				       .done = withdrawal_done };
	work_submit(&f->withdrawal);
}

/* ---- repeating a change ---------------------------------------------------------------------- */

static bool overlaps(const struct mirror_piece *p, const struct mirror_io *f)
{
	return p->state != PIECE_FREE && p->off < f->off + f->len && f->off < p->off + p->len;
}

/* With the lock. False: out of memory. */
static bool note_change(struct mirror_piece *p, const struct mirror_io *f)
{
	const uint64_t off = max_u64(p->off, f->off), at = off - p->off;
	const uint64_t len = min_u64(p->off + p->len, f->off + f->len) - off;

	assert(!((off | len) % MIRROR_SECTOR));
	p->changes = p->changes ?: malloc(IO_UNIT_MAX);
	if (!p->changes)
		return false;
	if (f->data)
		memcpy(p->changes + at, (const uint8_t *)f->data + (off - f->off), len);
	else
		memset(p->changes + at, 0, len);
	memset(&p->changed[at / MIRROR_SECTOR], true, len / MIRROR_SECTOR);
	return true;
}

void mirror_piece_merge(struct mirror_piece *p)
{
	if (!p->changes)
		return;
	for (uint64_t at = 0; at < p->len; at += MIRROR_SECTOR)
		if (p->changed[at / MIRROR_SECTOR])
			memcpy(p->data + at, p->changes + at, MIRROR_SECTOR);
	memset(p->changed, false, sizeof(p->changed));
	free(p->changes);
	p->changes = NULL;
}

/* With the lock. Otherwise the piece's older data could land last. */
static bool waits_for_copy(const struct mirror *m, const struct mirror_io *f)
{
	for (const struct mirror_piece *p = m->pieces; p < m->pieces + MIRROR_PIECES; p++)
		if (p->state == PIECE_WRITING && overlaps(p, f))
			return true;
	return !m->is_open;
}

/* Tells the copying thread of the change. Returns the end of the part that is to be repeated. */
static uint64_t announce_change(struct mirror *m, const struct mirror_io *f)
{
	uint64_t end = f->off + f->len;
	bool noted = true;

	pthread_mutex_lock(&m->lock);
	while (!m->failed && waits_for_copy(m, f))
		pthread_cond_wait(&m->changed, &m->lock);
	for (struct mirror_piece *p = m->pieces; !m->failed && p < m->pieces + MIRROR_PIECES; p++)
		noted &= !overlaps(p, f) || note_change(p, f);
	if (end > m->reached)
		m->probed = min_u64(m->probed, max_u64(f->off, m->reached));
	end = min_u64(end, m->reached);
	pthread_mutex_unlock(&m->lock);
	if (!noted)
		mirror_fail(m, ERROR_INTERNAL, "out of memory");
	return end;
}

static void repeat_run(struct work *w)
{
	struct mirror_io *f = container(w, struct mirror_io, repeat);
	struct mirror *m = f->mirror;
	uint64_t end;

	f->advanced_ms = reactor_now_ms();
	end = announce_change(m, f);
	for (uint64_t off = f->off, len; off < end && !m->failed; off += len) {
		len = f->data ? end - off : min_u64(end - off, ZERO_PIECE - off % ZERO_PIECE);
		mirror_write(m, f->data, off, len);
		if (!f->data)
			f->advanced_ms = reactor_now_ms();
	}
	if (m->durable)
		mirror_sync(m);
	else if (f->data && f->off < end && !m->failed) /* hosts wait for the rest at the offer */
		store_write_behind(&m->to, f->off, end - f->off);
	m->repeated_ms = reactor_now_ms();
}

static void reread_next(struct mirror_io *f);

static void repeat_done(struct work *w)
{
	struct mirror_io *f = container(w, struct mirror_io, repeat);

	timer_cancel(&f->watch);
	if (f->given_up) {
		mirror_io_put(f);
		return;
	}
	f->holds--; /* the host's I/O has the other one */
	if (f->io.result)
		reread_next(f);
	else
		answer_change(f);
}

static void watch_repeat(struct timer *t)
{
	struct mirror_io *f = container(t, struct mirror_io, watch);
	/* A long queue of repeats is no hang. */
	const uint64_t due = (f->advanced_ms ?: f->mirror->repeated_ms) + MIRROR_HUNG_MS;
	const uint64_t now = reactor_now_ms();

	if (now < due) {
		timer_arm(t, due - now);
		return;
	}
	mirror_fail(f->mirror, ERROR_FAILED, "%s has not completed a write within %d s",
		    f->mirror->place.path, MIRROR_HUNG_MS / 1000);
	f->given_up = true;
	answer_change(f);
}

static void start_repeat(struct mirror_io *f)
{
	f->holds++;
	f->advanced_ms = 0;
	f->watch.fn = watch_repeat;
	timer_arm(&f->watch, MIRROR_HUNG_MS);
	f->repeat = (struct work){
		.class = WORK_MEDIUM, .about = f->mirror, .run = repeat_run, .done = repeat_done
	};
	work_submit(&f->repeat);
}

static void give_up(struct mirror_io *f, int err)
{
	if (err == -ENOMEM)
		mirror_fail(f->mirror, ERROR_INTERNAL, "out of memory");
	else
		mirror_fail(f->mirror, ERROR_BACKEND, "cannot read the old storage: %s",
			    strerror(-err));
	answer_change(f);
}

static void reread_done(struct io_req *io)
{
	struct mirror_io *f = container(io, struct mirror_io, reread);

	if (io->result)
		give_up(f, io->result);
	else
		start_repeat(f);
}

/* Any part of a change that has failed may be on the disk, where hosts can read it. */
static void reread_next(struct mirror_io *f)
{
	struct mirror *m = f->mirror;

	f->off += f->len;
	f->len = min_u64(f->io.off + f->io.len - f->off, IO_UNIT_MAX);
	if (!f->len || m->failed || f->off >= m->probed) {
		answer_change(f);
		return;
	}
	f->data = f->data ?: aligned_alloc(BUFFER_ALIGN, IO_UNIT_MAX);
	if (!f->data) {
		give_up(f, -ENOMEM);
		return;
	}
	f->reread = (struct io_req){
		.op = IO_READ, .off = f->off, .len = f->len, .buf = f->data, .done = reread_done
	};
	backend_submit(m->filter.next, &f->reread);
}

static void change_done(struct io_req *io)
{
	struct mirror_io *f = container(io, struct mirror_io, io);
	struct mirror *m = f->mirror;

	/* The filter has no reflinks, so a clone does not get here. */
	assert(io->op == IO_WRITE || io->op == IO_DISCARD || io->op == IO_ZERO);
	lu_cmd_drive_ended(f->up, io->result);
	if (io->off + io->len > m->size)
		mirror_fail(m, ERROR_FAILED, "the LUN has grown meanwhile");
	f->off = io->off;
	if (m->failed || io->off >= m->probed) {
		answer_change(f);
		return;
	}
	if (io->result) {
		reread_next(f);
		return;
	}
	f->len = io->len;
	f->data = io->op == IO_WRITE ? malloc(io->len) : NULL;
	if (io->op == IO_WRITE && !f->data) {
		give_up(f, -ENOMEM);
		return;
	}
	if (f->data)
		memcpy(f->data, io->buf, io->len);
	start_repeat(f);
}

static void query_done(struct io_req *io)
{
	complete(container(io, struct mirror_io, io), io->result);
}

static void filter_submit(struct backend *be, struct io_req *up)
{
	struct mirror_io *f = calloc(1, sizeof(*f));

	if (!f) {
		backend_complete_later(up, -ENOMEM);
		return;
	}
	f->io = (struct io_req){ .op = up->op,
				 .flags = up->flags,
				 .off = up->off,
				 .len = up->len,
				 .buf = up->buf,
				 .done = io_changes_medium(up->op) ? change_done : query_done };
	f->up = up;
	f->holds = 1;
	f->mirror = container(be, struct mirror, filter);
	mirror_get(f->mirror);
	backend_submit(be->next, &f->io);
}

/* ---- in and out ------------------------------------------------------------------------------ */

struct insertion {
	struct mirror *mirror;
	struct msg msg;
	struct drain drain;
	struct completion drained;
};

static struct lu_view *view_here(const struct mirror *m)
{
	return &m->lu->views[reactor_index(reactor_self())];
}

static void view_drained(struct drain *d)
{
	completion_signal(&container(d, struct insertion, drain)->drained);
}

/* The drain includes writes that an abort or a fence has left behind a barrier. */
static void insert_here(struct msg *msg)
{
	struct insertion *i = container(msg, struct insertion, msg);
	struct lu_view *view = view_here(i->mirror);

	view->be = &i->mirror->filter;
	i->drain = (struct drain){ .kind = DRAIN_ALL, .done = view_drained };
	drain_start(view, &i->drain);
}

void mirror_insert_filter(struct mirror *m)
{
	static const struct backend_ops ops = { .type = "mirror", .submit = filter_submit };

	m->filter = (struct backend){ .ops = &ops,
				      .next = m->lu->be,
				      .caps = m->lu->be->caps,
				      .drive = backend_drive(m->lu->be) };
	m->filter.caps.size = INT64_MAX; /* the disk may grow, and checks each range itself */
	for (unsigned index = 0; index < reactor_count(); index++) {
		struct insertion i = { .mirror = m, .msg.fn = insert_here };

		completion_init(&i.drained);
		reactor_send(reactor_at(index), &i.msg);
		while (!completion_wait(&i.drained, WAIT_SLICE_MS))
			;
	}
}

static void remove_here(void *mirror)
{
	const struct mirror *m = mirror;

	view_here(m)->be = m->lu->be;
}

void mirror_remove_filter(struct mirror *m)
{
	rcall_each(remove_here, m);
}
