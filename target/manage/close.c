/* SPDX-License-Identifier: Apache-2.0 */
#include "target/manage/close.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/log/log.h"
#include "target/loop/rcall.h"
#include "target/manage/daemon_state.h"
#include "target/proxy/proxy.h"
#include "target/manage/last_flush.h"
#include "target/manage/open.h"
#include "target/lu/unflushed.h"
#include "target/loop/visit.h"
#include "target/state/saved.h"

enum {
	POLL_US = 500,
	POLL_MAX_US = 50000,
	SAY_MS = 5000, /* then the log says that a disk does not let go */
};

/* ---- no new commands ------------------------------------------------------------------------- */

static void begun(struct lu_change *c)
{
	__atomic_store_n(&c->lu->closing, LU_CLOSING_QUIET, __ATOMIC_RELEASE);
	free(c);
}

/* At home, because the value is there. */
static void begin_here(struct msg *m)
{
	struct lu_change *c = caa_container_of(m, struct lu_change, msg);
	const enum lu_away away = c->rq.away;

	lu_change_caps(c);
	c->rq.not_ready = true;
	c->rq.away = away;
	c->rq.soon = away == LU_AWAY;
	c->done = begun;
	lu_change_submit(c->lu, c);
}

void closing_begin(struct lu *lu, bool away)
{
	struct lu_change *c = calloc(1, sizeof(*c));

	if (!c)
		abort(); /* otherwise nobody would know when it can be closed */
	__atomic_store_n(&lu->closing, LU_CLOSING_BEGUN, __ATOMIC_RELEASE);
	c->lu = lu;
	/* With a disk that is away, no reset waits for its lock. */
	c->rq.away = away ? LU_AWAY_MANUAL : LU_AWAY;
	c->msg.fn = begin_here;
	reactor_send(lu->home, &c->msg);
}

struct look {
	struct lu *lu;
	bool busy, used;
};

/* What commands still have to do with the disk, and who still has the LU. */
static void look_here(void *arg)
{
	struct look *l = arg;
	struct lu *lu = l->lu;
	struct lu_view *p = &lu->views[reactor_index(reactor_self())];

	l->busy |= p->pending || !cds_list_empty(&p->order.active) || !cds_list_empty(&p->deciding);
	l->used |=
		!cds_list_empty(&p->gates) || !cds_list_empty(&p->drains) || p->state == VIEW_ASKED;
	if (lu->home != reactor_self())
		return;
	l->busy |= lu->changing || !cds_list_empty(&lu->order.locks) || unflushed_busy(lu) ||
		   (lu->saved_state && saved_busy(lu->saved_state));
	l->used |= !cds_list_empty(&lu->changes) || !cds_list_empty(&lu->unready) ||
		   proxy_client_busy(lu);
}

static void still_here(void *arg)
{
	struct lu *lu = arg;

	if (lu->home == reactor_self())
		proxy_client_end(lu);
}

static void guests_here(void *arg)
{
	struct lu *lu = arg;

	if (lu->home == reactor_self())
		guests_end(lu);
}

static struct look look_at(struct lu *lu)
{
	struct look l = { .lu = lu };

	rcall_each(look_here, &l);
	return l;
}

bool closing_quiet(struct lu *lu)
{
	return __atomic_load_n(&lu->closing, __ATOMIC_ACQUIRE) == LU_CLOSING_QUIET &&
	       !look_at(lu).busy;
}

/* ---- the disk -------------------------------------------------------------------------------- */

/* Waits a little longer each time. Says once that a LU does not get on. */
struct patience {
	const struct lu *lu;
	const char *for_what;
	uint64_t since;
	unsigned us;
	bool said;
};

static void wait_on(struct patience *p)
{
	p->us = !p->us ? POLL_US : p->us * 2 < POLL_MAX_US ? p->us * 2 : POLL_MAX_US;
	if (!p->since)
		p->since = reactor_now_ms();
	if (!p->said && reactor_now_ms() >= p->since + SAY_MS) {
		p->said = true;
		log_warn("event=lun_closing lun=%s msg=\"it is served no more, but not closed yet: "
			 "%s\"",
			 p->lu->id.name, p->for_what);
	}
	usleep(p->us);
}

static void unseen(void *arg)
{
	__atomic_store_n((bool *)arg, true, __ATOMIC_RELEASE);
}

/* Questions of people may still read its journals; with `all` they may still find it. */
static void wait_unseen(const struct lu *lu, bool all)
{
	struct patience p = { .lu = lu, .for_what = "a question about it is not answered" };
	bool over = false;

	visit_retire(unseen, &over, all ? NULL : lu);
	while (!__atomic_load_n(&over, __ATOMIC_ACQUIRE))
		wait_on(&p);
}

static void wait_idle(struct lu *lu)
{
	struct patience p = { .lu = lu, .for_what = "its disk has not ended all I/O" };
	bool cut = false;

	while (look_at(lu).busy) {
		wait_on(&p);
		/* Nobody can tell hosts what becomes of their commands, and another path works. */
		if (!cut && opening_is_gone(lu->opening)) {
			cut = true;
			daemon_state.cut(lu);
		}
	}
}

struct flushing {
	struct last_flush f;
	bool left;
};

static void flush_here(void *arg)
{
	struct flushing *f = arg;

	f->left |= last_flush_step(&f->f);
}

/* False: it failed. If it could not begin, as without its plugin, the kernel has the data. */
static bool flush(struct lu *lu)
{
	struct patience p = { .lu = lu, .for_what = "its last flush has not ended" };
	struct flushing f = { .f = { .lu = lu, .whole = true } };
	bool told = false;

	do {
		f.left = false;
		rcall_each(flush_here, &f);
		if (f.left)
			wait_on(&p);
	} while (f.left);
	last_flush_over(&f.f, &told);
	rcall_flush();
	wait_idle(lu);
	return !f.f.ended || !f.f.io.result;
}

bool closing_run(struct opening *o, bool removed)
{
	struct lu *lu = (struct lu *)(uintptr_t)opening_lu(o);
	bool flushed;

	if (removed)
		opening_retire(o);
	/* No warning about space comes while its history is closed. */
	for (struct backend *be = lu->be; be; be = be->next) {
		__atomic_store_n(&be->warn, NULL, __ATOMIC_RELEASE);
		__atomic_store_n(&be->lost, NULL, __ATOMIC_RELEASE);
	}
	wait_unseen(lu, false);
	rcall_each(guests_here, lu);
	wait_idle(lu);
	flushed = flush(lu);
	opening_release(o);
	log_info("event=lun_closed lun=%s", lu->id.name);
	return flushed;
}

void closing_end(struct opening *o)
{
	struct lu *lu = (struct lu *)(uintptr_t)opening_lu(o);
	struct patience p = { .lu = lu, .for_what = "a session still has commands for it" };

	wait_unseen(lu, true);
	while (look_at(lu).used)
		wait_on(&p);
	rcall_each(still_here, lu);
	/* What reactors said to each other about it has arrived, and so has what that caused. */
	rcall_flush();
	rcall_flush();
	opening_end(o);
}

static bool same_image(const struct config_lun *a, const struct config_lun *b)
{
	return a->image && b->image && !strcmp(a->image, b->image) && !strcmp(a->pool, b->pool) &&
	       !strcmp(a->rbd_namespace ?: "", b->rbd_namespace ?: "");
}

bool closing_holds(const struct config_lun *old, const struct config_lun *next)
{
	return !strcmp(old->name, next->name) ||
	       !memcmp(old->uuid, next->uuid, sizeof(old->uuid)) ||
	       (old->path && next->path && !strcmp(old->path, next->path)) || same_image(old, next);
}
