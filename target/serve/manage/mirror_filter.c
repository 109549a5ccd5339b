/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of mirror_parts.h: repeats the hosts' changes in the copy.
 *
 * A change is looked at when the disk has completed it, so each step that begins later reads it.
 * Only the step that is running at that moment may have older data.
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

enum { ZERO_PIECE = 16 << 20, WAIT_SLICE_MS = 1000 };

/* It belongs to the submitting reactor. A write to a copy that hangs outlives the host's I/O. */
struct mirror_io {
	struct io_req io; /* for the LU's disk */
	struct io_req *up;
	struct mirror *mirror; /* a reference */
	unsigned holds;	       /* `up`, and `repeat` while it runs */
	void *data;	       /* of a write */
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

/* Waits for a step that overlaps the range. Returns how far the range is copied then. */
static uint64_t await_step(struct mirror *m, uint64_t off, uint64_t end)
{
	uint64_t steps;
	bool overlaps;

	pthread_mutex_lock(&m->lock);
	steps = m->steps;
	overlaps = max_u64(off, m->copied) < min_u64(end, m->step_end);
	while (overlaps && m->steps == steps && !m->failed)
		pthread_cond_wait(&m->changed, &m->lock);
	end = min_u64(end, m->copied);
	pthread_mutex_unlock(&m->lock);
	return end;
}

static void repeat_run(struct work *w)
{
	struct mirror_io *f = container(w, struct mirror_io, repeat);
	struct mirror *m = f->mirror;
	uint64_t end;

	f->advanced_ms = reactor_now_ms();
	end = await_step(m, f->io.off, f->io.off + f->io.len);
	for (uint64_t off = f->io.off, len; off < end && !m->failed; off += len) {
		len = f->data ? end - off : min_u64(end - off, ZERO_PIECE - off % ZERO_PIECE);
		mirror_write(m, f->data, off, len);
		if (!f->data)
			f->advanced_ms = reactor_now_ms();
	}
	if (m->durable)
		mirror_sync(m);
	else if (f->data && f->io.off < end) /* hosts wait for what is left at the offer */
		store_write_behind(&m->to, f->io.off, end - f->io.off);
	m->repeated_ms = reactor_now_ms();
}

static void repeat_done(struct work *w)
{
	struct mirror_io *f = container(w, struct mirror_io, repeat);

	timer_cancel(&f->watch);
	if (f->given_up) {
		mirror_io_put(f);
		return;
	}
	f->holds--; /* the host's I/O has the other one */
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
	mirror_fail(f->mirror, "failed", "%s has not completed a write within %d s",
		    f->mirror->place.path, MIRROR_HUNG_MS / 1000);
	f->given_up = true;
	answer_change(f);
}

/* False: out of memory. */
static bool start_repeat(struct mirror_io *f)
{
	if (f->io.op == IO_WRITE) {
		f->data = malloc(f->io.len);
		if (!f->data)
			return false;
		memcpy(f->data, f->io.buf, f->io.len);
	}
	f->holds++;
	f->watch.fn = watch_repeat;
	timer_arm(&f->watch, MIRROR_HUNG_MS);
	f->repeat = (struct work){
		.class = WORK_MEDIUM, .about = f->mirror, .run = repeat_run, .done = repeat_done
	};
	work_submit(&f->repeat);
	return true;
}

static void change_done(struct io_req *io)
{
	struct mirror_io *f = container(io, struct mirror_io, io);
	struct mirror *m = f->mirror;

	/* The filter has no reflinks, so a clone does not get here. */
	assert(io->op == IO_WRITE || io->op == IO_DISCARD || io->op == IO_ZERO);
	lu_cmd_drive_ended(f->up, io->result);
	if (io->result) /* a part of it may be on the disk */
		mirror_fail(m, "backend", "a write to the old storage has failed: %s",
			    strerror(-io->result));
	else if (io->off + io->len > m->size)
		mirror_fail(m, "failed", "the LUN has grown meanwhile");
	if (!m->failed && io->off < m->step_end) {
		if (start_repeat(f))
			return;
		mirror_fail(m, "internal", "out of memory");
	}
	answer_change(f);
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
