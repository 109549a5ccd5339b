/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of read_cache_parts.h: the reads that the cache makes by itself. Hosts never see their
 * errors.
 */
#include <stdatomic.h>
#include <stdlib.h>

#include "target/runtime/base/min.h"
#include "target/runtime/loop/buf.h"
#include "target/serve/lu/read_cache_parts.h"

enum {
	LEAST_ALIGN = 4096,
	BUFFER_SHARE = 16, /* all read-ahead together takes at most this part of the buffers */
};

struct read_ahead {
	struct lu_cmd cmd; /* it has no gate */
	struct read_cache *cache;
	struct lu_view *view;
	struct buf *buf;
	struct drive_flow *flow; /* NULL: it has no place in a window */
};

static _Atomic uint64_t buffered_bytes;

static void leave_window(const struct read_ahead *a)
{
	if (!a->flow)
		return;
	drive_leave(a->view->drive, a->flow, &a->cmd.drive_request, reactor_now());
	a->view->drive_commands--;
}

/* It never waits for the window, because the hosts' own reads would be there first. */
static bool enter_window(struct read_ahead *a, uint64_t len)
{
	struct drive *d = a->view->drive;

	if (!d || !drive_has_window(d))
		return true;
	a->flow = &a->cache->views[reactor_index(a->view->reactor)].flow;
	a->view->drive_commands++;
	drive_enter(d, a->flow, &a->cmd.drive_request, len);
	return drive_admit(d, a->flow, &a->cmd.drive_request, reactor_now());
}

static void release(struct read_ahead *a)
{
	leave_window(a);
	if (a->buf)
		buffered_bytes -= a->buf->size;
	buf_put(a->buf);
	free(a);
}

static void read_ended(struct io_req *io)
{
	struct read_ahead *a = caa_container_of(io, struct read_ahead, cmd.io);
	struct lu_view *p = a->view;
	const uint64_t now = reactor_now();

	if (a->flow && !io->result)
		drive_measure(p->drive, io->len, now - a->cmd.cache.began_ns, now);
	cache_untrack(a->cache, &a->cmd);
	leave_window(a);
	a->flow = NULL;
	drains_step(p, &a->cmd);
	p->pending--;
	release(a);
}

static struct read_ahead *read_ahead_new(struct read_cache *rc, struct lu_view *p,
					 struct span range, bool fills)
{
	struct read_ahead *a;

	if (buffered_bytes + range.len > buf_limit() / BUFFER_SHARE || p->buffer_queue.ngates)
		return NULL;
	a = calloc(1, sizeof(*a));
	if (!a)
		return NULL;
	a->cache = rc;
	a->view = p;
	a->buf = enter_window(a, range.len) ? buf_get((uint32_t)range.len) : NULL;
	if (!a->buf) {
		release(a);
		return NULL;
	}
	buffered_bytes += a->buf->size;
	a->cmd.io = (struct io_req){ .op = IO_READ,
				     .flags = a->flow ? IO_F_IN_WINDOW : 0,
				     .off = range.off,
				     .len = range.len,
				     .buf = a->buf->data,
				     .done = read_ended };
	cache_track(rc, &a->cmd, fills);
	return a;
}

struct read_ahead *read_ahead_of(struct read_cache *rc, struct lu_view *p, struct stream *s)
{
	const struct lu_value *v = &p->value->v;
	const uint64_t align = max_u64(LEAST_ALIGN, v->block_size), size = v->caps.size;
	const uint64_t wanted = streams_wanted(&rc->reads, s) / align * align;
	const uint64_t end = min_u64(s->ahead + wanted, size);
	struct read_ahead *a = NULL;
	struct span range;

	if (end <= s->ahead)
		return NULL;
	range.off = page_pool_find(rc->pages, (struct span){ s->ahead, end - s->ahead });
	range.len = end - range.off;
	if (range.len && !cache_find_read(rc, range.off) && !cache_is_changing(rc, range)) {
		a = read_ahead_new(rc, p, range, true);
		if (!a)
			return NULL;
	}
	s->ahead = end;
	return a;
}

struct read_ahead *read_ahead_probe(struct read_cache *rc, struct lu_view *p, uint64_t off)
{
	return read_ahead_new(rc, p, (struct span){ off, p->value->v.block_size }, false);
}

void read_ahead_submit(struct read_ahead *a)
{
	struct lu_view *p = a->view;

	a->cmd.state = LU_CMD_SUBMITTED;
	a->cmd.seq = ++p->seq;
	p->pending++;
	backend_submit(p->be, &a->cmd.io);
}
