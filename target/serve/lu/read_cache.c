/* SPDX-License-Identifier: Apache-2.0 */
#include <errno.h>
#include <stdlib.h>

#include "backends/trouble.h"
#include "target/runtime/log/log.h"
#include "target/serve/lu/read_cache_parts.h"
#include "target/serve/qos/heartbeat.h"

#define MS UINT64_C(1000000)

enum {
	SEQUENTIAL_FROM = 512 << 10, /* bytes of a stream; then its hits are no reuse */
	SCAN_SHARE = 8, /* a stream that is longer than this part of the pool displaces nothing */
};

static struct read_cache *cache_of(const struct lu *lu)
{
	return __atomic_load_n(&lu->cache, __ATOMIC_ACQUIRE);
}

static struct span range_of(const struct lu_cmd *c)
{
	return (struct span){ c->io.off, c->io.len };
}

static struct lu_cmd *cmd_of(struct cache_unit *u)
{
	return caa_container_of(u, struct lu_cmd, cache);
}

/* ---- the state of the drive, with the lock --------------------------------------------------- */

static void drop_all(struct read_cache *rc)
{
	struct cache_unit *u;

	page_owner_put(rc->pages);
	rc->pages = NULL;
	cds_list_for_each_entry(u, &rc->units, link)
		u->fills = false;
}

static void suspend(struct read_cache *rc)
{
	if (rc->pages)
		log_info("event=read_cache lun=%s state=suspended why=\"its drive fails or hangs\"",
			 rc->lu->id.name);
	drop_all(rc);
	rc->suspended_until_ns = reactor_now() + READ_CACHE_SUSPENSION_MS * MS;
}

static bool is_failing(struct read_cache *rc, const struct lu_view *p)
{
	const uint64_t troubles = TROUBLE_BIT(TROUBLE_HUNG) | TROUBLE_BIT(TROUBLE_SHRUNK) |
				  TROUBLE_BIT(TROUBLE_FILE_SYSTEM) | TROUBLE_BIT(TROUBLE_READONLY);
	const struct cache_unit *oldest =
		cds_list_empty(&rc->units)
			? NULL
			: cds_list_first_entry(&rc->units, struct cache_unit, link);

	if (oldest && reactor_now() > oldest->began_ns + READ_CACHE_HUNG_MS * MS)
		return true;
	return p->value->v.failed || trouble_of(rc->lu->be) & troubles || io_errors_any(rc->lu);
}

/* Whether it knows of all changes in the backend. */
static bool is_complete(const struct read_cache *rc)
{
	return rc->on && !rc->views_asked;
}

/* Returns whether rc->pages may be used. */
static bool refresh(struct read_cache *rc, const struct lu_view *p)
{
	const uint32_t epoch = backend_cache_epoch(rc->lu->be);

	if (is_failing(rc, p))
		suspend(rc);
	else if (epoch != rc->epoch)
		drop_all(rc);
	rc->epoch = epoch;
	if (!rc->pages && is_complete(rc) && epoch && reactor_now() >= rc->suspended_until_ns)
		rc->pages = page_owner_new();
	return rc->pages;
}

static bool has_succeeded_within(const struct read_cache *rc, unsigned ms)
{
	return reactor_now() <= rc->success_ns + ms * MS;
}

static bool may_hit(struct read_cache *rc, const struct lu_view *p)
{
	return refresh(rc, p) && has_succeeded_within(rc, READ_CACHE_HUNG_MS);
}

static void track_earlier_changes(struct msg *m);

static void ask_view(struct read_cache *rc, unsigned index)
{
	struct cache_view *v = &rc->views[index];

	if (v->cache)
		return;
	v->cache = rc;
	v->msg.fn = track_earlier_changes;
	rc->views_asked++;
	reactor_send(reactor_at(index), &v->msg);
}

static void set_on(struct read_cache *rc, bool on)
{
	const uint64_t now = reactor_now();

	if (rc->on == on)
		return;
	rc->on = on;
	__atomic_store_n(&rc->lu->be->was_cached, true, __ATOMIC_RELAXED);
	drop_all(rc);
	rc->watch = (struct drive_watch){ .since.at_ns = now, .slow_ns = now };
	for (unsigned i = 0; i < reactor_count(); i++) {
		__atomic_store_n(&rc->lu->views[i].caches, on, __ATOMIC_SEQ_CST);
		if (on)
			ask_view(rc, i);
	}
	log_info("event=read_cache lun=%s state=%s", rc->lu->id.name, on ? "on" : "off");
}

/* ---- units in the backend -------------------------------------------------------------------- */

/* With the lock. */
static void invalidate(struct read_cache *rc, struct span range)
{
	struct cache_unit *u;

	cds_list_for_each_entry(u, &rc->units, link)
		if (span_meets(&u->range, &range))
			u->fills = false;
	if (rc->pages)
		page_pool_drop(rc->pages, range);
}

bool cache_is_changing(const struct read_cache *rc, struct span range)
{
	const struct cache_unit *u;

	cds_list_for_each_entry(u, &rc->units, link)
		if (u->changes && span_meets(&u->range, &range))
			return true;
	return false;
}

static void track_range(struct read_cache *rc, struct lu_cmd *c, struct span range, bool fills)
{
	struct cache_unit *u = &c->cache;

	*u = (struct cache_unit){ .range = range,
				  .began_ns = reactor_now(),
				  .changes = io_changes_medium(c->io.op),
				  .fills = fills && rc->pages };
	CDS_INIT_LIST_HEAD(&u->waiters);
	if (cache_is_changing(rc, u->range))
		u->fills = false;
	if (u->changes)
		invalidate(rc, u->range);
	cds_list_add_tail(&u->link, &rc->units);
	c->cache_role = CACHE_IN_DRIVE;
}

void cache_track(struct read_cache *rc, struct lu_cmd *c, bool fills)
{
	track_range(rc, c, range_of(c), fills);
}

/* Without the lock. These began before the cache was on, and may reach the medium at any time. */
static void track_earlier_changes(struct msg *m)
{
	struct cache_view *v = caa_container_of(m, struct cache_view, msg);
	struct read_cache *rc = v->cache;
	struct lu_view *p = &rc->lu->views[v - rc->views];
	struct lu_cmd *c;

	pthread_mutex_lock(&rc->lock);
	lu_view_for_each_active(c, p)
		if (lu_cmd_writing(c) && c->cache_role == CACHE_UNTRACKED)
			track_range(rc, c, (struct span){ c->scsi.io.off, c->scsi.io.len }, false);
	v->cache = NULL;
	rc->views_asked--;
	pthread_mutex_unlock(&rc->lock);
}

struct cache_unit *cache_find_read(const struct read_cache *rc, uint64_t off)
{
	struct cache_unit *u;

	cds_list_for_each_entry(u, &rc->units, link)
		if (u->fills && !u->changes && span_meets(&u->range, &(struct span){ off, 1 }))
			return u;
	return NULL;
}

static void waiter_woken(struct msg *m);

/* With the lock. */
static void wake(struct cache_unit *waiter)
{
	struct lu_cmd *c = cmd_of(waiter);

	cds_list_del_init(&waiter->link);
	c->io.msg.fn = waiter_woken;
	reactor_send(c->gate->view->reactor, &c->io.msg);
}

/* These mean that the request has not begun, or that the data has to be copied instead. */
static bool is_failure(const struct io_req *io)
{
	return io->result && io->result != -EAGAIN &&
	       (io->op != IO_CLONE || io->result != -EOPNOTSUPP);
}

void cache_untrack(struct read_cache *rc, struct lu_cmd *c)
{
	struct cache_unit *u = &c->cache, *waiter, *next;
	const struct io_req *io = &c->io;
	const uint64_t now = reactor_now();
	const bool transfers = io->op == IO_READ || io->op == IO_WRITE;

	pthread_mutex_lock(&rc->lock);
	cds_list_del(&u->link);
	if (is_failure(io) || now > u->began_ns + READ_CACHE_HUNG_MS * MS)
		suspend(rc);
	if (u->fills && !io->result && rc->pages)
		page_pool_write(rc->pages, u->range, io->buf);
	if (transfers && !io->result) {
		rc->success_ns = now;
		if (drive_watch_note(&rc->watch, (struct ended_request){ io->len, now - u->began_ns,
									 now, !u->changes }))
			set_on(rc, false);
	}
	cds_list_for_each_entry_safe(waiter, next, &u->waiters, link)
		wake(waiter);
	pthread_mutex_unlock(&rc->lock);
}

void read_cache_end_unit(struct lu_cmd *c)
{
	struct read_cache *rc = cache_of(c->gate->view->lu);
	const enum cache_role role = c->cache_role;

	c->cache_role = CACHE_UNTRACKED;
	if (role == CACHE_IN_DRIVE) {
		cache_untrack(rc, c);
		return;
	}
	if (role == CACHE_SERVES || !is_failure(&c->io))
		return;
	pthread_mutex_lock(&rc->lock);
	suspend(rc);
	pthread_mutex_unlock(&rc->lock);
}

/* ---- reads ----------------------------------------------------------------------------------- */

/* Also remembers the command. Without memory, any command may be a heartbeat. */
static bool is_heartbeat(const struct lu_cmd *c)
{
	struct lun_gate *g = c->gate;
	const uint64_t block_size = g->view->value->v.block_size;
	const struct block_access access = { c->scsi.lba * block_size, c->scsi.nblocks * block_size,
					     c->scsi.io.op == IO_WRITE };
	bool matches;

	g->cache_history = g->cache_history ?: calloc(1, sizeof(*g->cache_history));
	if (!g->cache_history)
		return true;
	matches = !access.writes && heartbeat_match(g->cache_history, access) == HEARTBEAT_LIKELY;
	if (heartbeat_is_sector(access))
		heartbeat_note(g->cache_history, access);
	return matches;
}

/* For a command whose unit reads or writes. The reads of a copy would only displace others. */
static bool has_right(struct lu_cmd *c)
{
	const struct scsi_cmd *s = &c->scsi;
	const bool is_plain =
		s->io.op == IO_READ ? s->io.area == AREA_IN && !s->fua : s->io.area == AREA_OUT;

	if (!is_plain || !(s->op->flags & OP_BLOCK) || c->may_submit)
		return false;
	if (c->cache_right == CACHE_UNDECIDED)
		c->cache_right = is_heartbeat(c) ? CACHE_BYPASSED : CACHE_ALLOWED;
	return c->cache_right == CACHE_ALLOWED;
}

static bool is_scan(const struct stream *s)
{
	return s->run > page_pool_size() / SCAN_SHARE;
}

bool read_cache_covers(struct lu_cmd *c, struct span range)
{
	struct read_cache *rc = cache_of(c->gate->view->lu);
	bool covers;

	if (!has_right(c))
		return false;
	pthread_mutex_lock(&rc->lock);
	covers = may_hit(rc, c->gate->view) &&
		 page_pool_find(rc->pages, range) == range.off + range.len;
	pthread_mutex_unlock(&rc->lock);
	return covers;
}

enum lookup { LOOKUP_HIT, LOOKUP_WAITS, LOOKUP_MISS };

/* With the lock. After a miss, c is tracked. */
static enum lookup look_up(struct read_cache *rc, struct lu_cmd *c, bool may_wait)
{
	struct lu_view *p = c->gate->view;
	const struct span range = range_of(c);
	const enum page_use use = c->cache.use;
	const bool usable = may_hit(rc, p);
	const uint64_t missing = usable ? page_pool_find(rc->pages, range) : range.off;
	struct cache_unit *awaited = NULL;

	c->cache_role = CACHE_SERVES;
	if (missing < range.off + range.len) {
		awaited = usable && may_wait ? cache_find_read(rc, missing) : NULL;
	} else if (page_pool_read(rc->pages, range, c->io.buf, use)) {
		p->cache_hits++;
		c->io.result = 0;
		return LOOKUP_HIT;
	}
	if (awaited) {
		cds_list_add_tail(&c->cache.link, &awaited->waiters);
		return LOOKUP_WAITS;
	}
	p->cache_misses++;
	cache_track(rc, c, use != PAGE_USED_UP);
	return LOOKUP_MISS;
}

static void waiter_continue(struct lu_cmd *c, bool may_wait)
{
	struct lu_view *p = c->gate->view;
	struct read_cache *rc = cache_of(p->lu);
	struct timer *timeout = &c->cache.timeout;
	enum lookup result;

	timer_cancel(timeout);
	if (c->dead) { /* nobody gets its data */
		c->io.result = 0;
		c->io.done(&c->io);
		return;
	}
	pthread_mutex_lock(&rc->lock);
	result = look_up(rc, c, may_wait);
	pthread_mutex_unlock(&rc->lock);
	if (result == LOOKUP_WAITS) {
		timer_arm(timeout, READ_CACHE_WAIT_MS - (reactor_now() - c->submitted_ns) / MS);
	} else if (result == LOOKUP_HIT) {
		c->io.done(&c->io);
	} else {
		c->io.at_once = false;
		c->submitted_ns = reactor_now();
		backend_submit(p->be, &c->io);
	}
}

static void waiter_woken(struct msg *m)
{
	struct lu_cmd *c = caa_container_of(m, struct lu_cmd, io.msg);

	waiter_continue(c, reactor_now() < c->submitted_ns + READ_CACHE_WAIT_MS * MS);
}

/* The other read may hang at blocks that this one does not need. */
static void waiter_gives_up(struct timer *t)
{
	struct lu_cmd *c = caa_container_of(t, struct lu_cmd, cache.timeout);
	struct read_cache *rc = cache_of(c->gate->view->lu);
	bool is_woken;

	pthread_mutex_lock(&rc->lock);
	is_woken = cds_list_empty(&c->cache.link);
	cds_list_del_init(&c->cache.link);
	pthread_mutex_unlock(&rc->lock);
	if (!is_woken)
		waiter_continue(c, false);
}

static void hit_ended(struct msg *m)
{
	struct io_req *io = caa_container_of(m, struct io_req, msg);

	io->done(io);
}

static enum page_use use_in(const struct stream *s)
{
	if (is_scan(s))
		return PAGE_USED_UP;
	return s->run < SEQUENTIAL_FROM ? PAGE_REUSED : PAGE_PASSED;
}

/* With the lock. What the cache reads after this lookup, or NULL. */
static struct read_ahead *follow_up(struct read_cache *rc, struct lu_cmd *c, struct stream *s,
				    enum lookup result)
{
	struct lu_view *p = c->gate->view;
	struct read_ahead *a;

	if (!rc->pages)
		return NULL;
	/* What was read ahead is gone, so the stream begins with a small window again. */
	if (result == LOOKUP_MISS && s->ahead > s->next && c->io.off + c->io.len == s->next) {
		s->ahead = s->next;
		s->run = c->io.len;
	}
	a = read_ahead_of(rc, p, s);
	if (a || !cds_list_empty(&rc->units) || has_succeeded_within(rc, READ_CACHE_PROBE_MS))
		return a;
	return read_ahead_probe(rc, p, c->io.off);
}

static bool submit_read(struct read_cache *rc, struct lu_cmd *c)
{
	struct lu_view *p = c->gate->view;
	struct read_ahead *ahead;
	enum lookup result;
	struct stream *s;
	bool ended;

	pthread_mutex_lock(&rc->lock);
	s = streams_note(&rc->reads, range_of(c));
	c->cache = (struct cache_unit){ .use = use_in(s), .timeout.fn = waiter_gives_up };
	result = look_up(rc, c, true);
	ahead = follow_up(rc, c, s, result);
	pthread_mutex_unlock(&rc->lock);
	ended = result == LOOKUP_HIT && c->io.at_once;
	if (result == LOOKUP_MISS) {
		ended = backend_submit(p->be, &c->io);
	} else if (result == LOOKUP_WAITS) {
		timer_arm(&c->cache.timeout, READ_CACHE_WAIT_MS);
	} else if (!ended) {
		c->io.msg.fn = hit_ended;
		reactor_send(p->reactor, &c->io.msg);
	}
	if (ahead)
		read_ahead_submit(ahead);
	return ended;
}

bool read_cache_submit(struct lu_cmd *c)
{
	struct lu_view *p = c->gate->view;
	struct read_cache *rc = cache_of(p->lu);
	const enum io_op op = c->io.op;
	const bool allowed = (op == IO_READ || op == IO_WRITE) && has_right(c);

	if (op == IO_READ && allowed)
		return submit_read(rc, c);
	if (op == IO_READ || io_changes_medium(op)) {
		pthread_mutex_lock(&rc->lock);
		(void)refresh(rc, p);
		cache_track(rc, c, allowed && !is_scan(streams_note(&rc->writes, range_of(c))));
		pthread_mutex_unlock(&rc->lock);
	}
	return backend_submit(p->be, &c->io);
}

/* ---- life ------------------------------------------------------------------------------------ */

static struct read_cache *cache_make(struct lu *lu)
{
	struct read_cache *rc = calloc(1, sizeof(*rc) + reactor_count() * sizeof(*rc->views));
	struct read_cache *other = NULL;

	if (!rc)
		return NULL;
	rc->lu = lu;
	pthread_mutex_init(&rc->lock, NULL);
	CDS_INIT_LIST_HEAD(&rc->units);
	if (__atomic_compare_exchange_n(&lu->cache, &other, rc, false, __ATOMIC_ACQ_REL,
					__ATOMIC_ACQUIRE))
		return rc;
	free(rc);
	return other;
}

void read_cache_switch(struct lu *lu, bool on)
{
	struct read_cache *rc = cache_of(lu) ?: cache_make(lu);

	if (!rc)
		return;
	pthread_mutex_lock(&rc->lock);
	set_on(rc, on);
	pthread_mutex_unlock(&rc->lock);
}

void read_cache_note_latency(const struct lu_cmd *c, uint64_t latency_ns)
{
	struct lu_view *p = c->gate->view;
	const struct drive_work work = {
		.reads = p->count[IO_READ].ios,
		.requests = p->count[IO_READ].ios + p->count[IO_WRITE].ios,
		.bytes = p->count[IO_READ].bytes + p->count[IO_WRITE].bytes,
		.at_ns = reactor_now(),
	};

	if (c->io.op != IO_READ || c->io.result || !read_is_slow(c->io.len, latency_ns))
		return;
	if (read_cache_is_on(p) || p->lu->id.witness || !backend_cache_epoch(p->lu->be))
		return;
	if (slow_reads_note(&p->slow_reads, work) && page_pool_size())
		read_cache_switch(p->lu, true);
}

uint64_t read_cache_bytes(const struct lu *lu)
{
	struct read_cache *rc = cache_of(lu);
	uint64_t bytes;

	if (!rc)
		return 0;
	pthread_mutex_lock(&rc->lock);
	bytes = rc->pages && rc->epoch == backend_cache_epoch(lu->be) ? page_owner_bytes(rc->pages)
								      : 0;
	pthread_mutex_unlock(&rc->lock);
	return bytes;
}

void read_cache_free(struct lu *lu)
{
	if (!lu->cache)
		return;
	page_owner_put(lu->cache->pages);
	pthread_mutex_destroy(&lu->cache->lock);
	free(lu->cache);
}
