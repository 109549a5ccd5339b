/* SPDX-License-Identifier: Apache-2.0 */
/* See unflushed.h: the views' part, opening and closing. unflushed_home.c has the home's part. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backends/trouble.h"
#include "scsi/medium.h"
#include "target/log/log.h"
#include "target/lu/unflushed_home.h"
#include "target/base/mutate.h"

enum { NAMES_LOGGED = 16 };

/* ---- views ----------------------------------------------------------------------------------- */

void unflushed_write(struct lu_cmd *c)
{
	struct lun_gate *g = c->gate;
	struct lu_view *p = g->view;
	struct unflushed *u = p->lu->unflushed;
	struct ask *a;

	if (!u || g->noted) {
		g->noted = NOTED;
		return;
	}
	if (medium_must_flush(&c->scsi, &p->value->v)) {
		c->scsi.fua = true; /* also if the write cache is turned on meanwhile */
		return;
	}
	c->scsi.fua = c->through = !MUTATION(MUT_NOTE_LATE);
	if (g->asking)
		return;
	a = malloc(sizeof(*a));
	if (!a)
		return; /* the next write tries again */
	g->asking = true;
	a->u = u;
	a->view = p;
	a->nexus = g->nexus->nexus;
	a->msg.fn = unflushed_asked;
	reactor_send(p->lu->home, &a->msg);
}

/* A view has changed the list: it is written to the file. */
static void told_arrived(struct msg *m)
{
	struct ask *a = caa_container_of(m, struct ask, msg);

	unflushed_save(a->u);
	free(a);
}

static void told_send(struct unflushed *u)
{
	struct ask *a = malloc(sizeof(*a));

	/* Without memory, a nexus may be told twice if the daemon starts again soon. */
	if (!a)
		return;
	a->u = u;
	a->msg.fn = told_arrived;
	reactor_send(u->lu->home, &a->msg);
}

static bool must_tell(struct unflushed *u, const struct nexus *n)
{
	bool tell;

	if (!__atomic_load_n(&u->lost, __ATOMIC_RELAXED) || MUTATION(MUT_LOSS_SILENT))
		return false;
	pthread_mutex_lock(&u->lock);
	tell = writers_tell(&u->list, n);
	pthread_mutex_unlock(&u->lock);
	return tell;
}

void unflushed_heard(struct lu *lu, const struct nexus *n, bool heard)
{
	struct unflushed *u = lu->unflushed;
	unsigned left;

	if (!u) /* the daemon ends; the next one reads it from the file */
		return;
	pthread_mutex_lock(&u->lock);
	writers_told(&u->list, n, heard);
	left = writers_lost(&u->list);
	__atomic_store_n(&u->lost, left, __ATOMIC_RELAXED);
	pthread_mutex_unlock(&u->lock);
	if (!heard) {
		log_warn("event=writes_lost_unheard lun=%s ini=%s msg=\"its flush failed, and the "
			 "session ended before it acknowledged that: the next one fails, too\"",
			 lu->id.name, n->initiator);
		return;
	}
	log_warn("event=writes_lost_told lun=%s ini=%s left=%u msg=\"its flush failed once: it "
		 "learns that writes were lost with the power\"",
		 lu->id.name, n->initiator, left);
	if (!left)
		trouble_set(lu->be, TROUBLE_LOST_WRITES, false);
	told_send(u);
}

int unflushed_flushed(struct lu_cmd *c)
{
	struct lu_view *p = c->gate->view;
	struct unflushed *u = p->lu->unflushed;
	struct look *l;

	/* Only flushes that the initiator asked for tell it about lost writes. */
	if (!u || c->dead || c->scsi.op->pr != PRC_WRITE || c->through || c->may_submit)
		return 0;
	if (must_tell(u, &c->gate->nexus->nexus)) {
		c->scsi.told |= SCSI_TOLD_LOSS;
		return -EOWNERDEAD;
	}
	l = &u->look[reactor_index(p->reactor)];
	if (c->gate->noted && !l->told && !__atomic_load_n(&l->on_way, __ATOMIC_ACQUIRE)) {
		l->told = l->on_way = true;
		l->writes = lu_view_changes(p);
		l->flushed.fn = unflushed_told;
		reactor_send(p->lu->home, &l->flushed);
	}
	return 0;
}

bool unflushed_lost(const struct lu *lu)
{
	return lu->unflushed && __atomic_load_n(&lu->unflushed->lost, __ATOMIC_RELAXED);
}

bool unflushed_own(const struct lu *lu, const struct io_req *io)
{
	return lu->unflushed && io == &lu->unflushed->flush;
}

/* ---- open, stop, close ----------------------------------------------------------------------- */

static void loss_log(const struct unflushed *u)
{
	const char *before = "";
	unsigned hosts = 0;

	for (unsigned i = 0; i < u->list.n; i++) {
		const struct writer *w = &u->list.v[i];

		if (!(w->flags & WRITER_LOST) || !strcmp(before, w->nexus.initiator))
			continue;
		before = w->nexus.initiator;
		if (hosts++ < NAMES_LOGGED)
			log_error("event=writes_lost lun=%s ini=%s msg=\"the server lost power "
				  "before writes of this host were flushed: its next flush fails "
				  "once. If it ran on meanwhile, check its file systems on this "
				  "disk\"",
				  u->lu->id.name, before);
	}
	if (hosts > NAMES_LOGGED)
		log_error("event=writes_lost lun=%s hosts=%u msg=\"and others\"", u->lu->id.name,
			  hosts);
}

void unflushed_open(struct lu *lu, const char *state_dir)
{
	struct unflushed *u = calloc(1, sizeof(*u) + reactor_count() * sizeof(u->look[0]));
	bool lost = false;
	int err;

	if (!u)
		return;
	u->lu = lu;
	err = writers_open(state_dir, lu->id.uuid, &u->file, &u->list, &lost);
	if (!u->file) {
		free(u);
		return;
	}
	if (err)
		log_warn("event=writers_unread lun=%s err=%d msg=\"who wrote last cannot be read: "
			 "after a loss of power nobody is told of lost writes\"",
			 lu->id.name, -err);
	pthread_mutex_init(&u->lock, NULL);
	unflushed_home_init(u);
	for (unsigned i = 0; i < reactor_count(); i++) {
		u->look[i].u = u;
		u->look[i].view = &lu->views[i];
	}
	u->lost = writers_lost(&u->list);
	if (u->lost) {
		trouble_set(lu->be, TROUBLE_LOST_WRITES, true);
		loss_log(u);
	}
	lu->unflushed = u;
	/* Names that a killed daemon has left: home flushes the disk, and removes them. */
	if (u->list.n > u->lost) {
		struct look *l = &u->look[reactor_index(lu->home)];

		l->on_way = true;
		l->flushed.fn = unflushed_told;
		reactor_send(lu->home, &l->flushed);
	}
}

static void stop_here(struct msg *m)
{
	struct ask *a = caa_container_of(m, struct ask, msg);
	struct unflushed *u = a->u;

	timer_cancel(&u->timer);
	u->stopped = true;
	if (a->good && u->list.n) {
		pthread_mutex_lock(&u->lock);
		writers_flushed(&u->list);
		pthread_mutex_unlock(&u->lock);
		unflushed_save(u);
	}
	free(a);
}

void unflushed_stop(struct lu *lu, bool flushed)
{
	struct ask *a = lu->unflushed ? malloc(sizeof(*a)) : NULL;

	if (!a)
		return;
	a->u = lu->unflushed;
	a->good = flushed;
	a->msg.fn = stop_here;
	reactor_send(lu->home, &a->msg);
}

bool unflushed_busy(const struct lu *lu)
{
	const struct unflushed *u = lu->unflushed;

	return u && (u->writing || u->flush.pending || u->acks);
}

void unflushed_close(struct lu *lu)
{
	struct unflushed *u = lu->unflushed;

	/* A flush that has not ended still uses it. */
	if (!u || u->flush.pending)
		return;
	lu->unflushed = NULL;
	writers_close(u->file);
	writers_free(&u->list);
	pthread_mutex_destroy(&u->lock);
	free(u);
}

/* ---- the administrator ----------------------------------------------------------------------- */

static void forgiven(struct msg *m)
{
	struct ask *a = caa_container_of(m, struct ask, msg);
	struct unflushed *u = a->u;

	pthread_mutex_lock(&u->lock);
	writers_forgive(&u->list);
	__atomic_store_n(&u->lost, 0, __ATOMIC_RELAXED);
	pthread_mutex_unlock(&u->lock);
	trouble_set(u->lu->be, TROUBLE_LOST_WRITES, false);
	unflushed_save(u);
	free(a);
}

void unflushed_forgive(struct lu *lu)
{
	struct unflushed *u = lu->unflushed;
	struct ask *a;

	if (!u || !__atomic_load_n(&u->lost, __ATOMIC_RELAXED))
		return;
	a = malloc(sizeof(*a));
	if (!a)
		return;
	a->u = u;
	a->msg.fn = forgiven;
	reactor_send(lu->home, &a->msg);
}
