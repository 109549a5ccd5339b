/* SPDX-License-Identifier: Apache-2.0 */
/* See unflushed.h: the views' part, opening and closing. unflushed_home.c has the home's part. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backends/trouble.h"
#include "scsi/medium.h"
#include "target/runtime/base/event.h"
#include "target/runtime/log/log.h"
#include "target/serve/lu/sync_table.h"
#include "target/serve/lu/unflushed_home.h"
#include "target/runtime/base/mutate.h"
#include "witness/doctor.h"

enum { NAMES_LOGGED = 16 };

/* ---- views ----------------------------------------------------------------------------------- */

/* Whether the file still has the nexus from before a handover. */
static bool is_inherited(struct unflushed *u, const struct lun_gate *g)
{
	bool inherited;

	if (!__atomic_load_n(&u->inherited, __ATOMIC_RELAXED))
		return false;
	pthread_mutex_lock(&u->lock);
	inherited = writers_is_inherited(&u->list, &g->nexus->nexus);
	pthread_mutex_unlock(&u->lock);
	return inherited;
}

void unflushed_write(struct lu_cmd *c)
{
	struct lun_gate *g = c->gate;
	struct lu_view *p = g->view;
	struct unflushed *u = p->lu->unflushed;
	struct ask *a;

	g->wrote = true;
	/* The doctor borrows the name of a host. Neither may be told of the other's lost writes. */
	if (!u || g->noted || is_inherited(u, g) || witness_doctor_isid(g->nexus->nexus.isid)) {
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

	if (!__atomic_load_n(&u->lost, __ATOMIC_RELAXED) || witness_doctor_isid(n->isid) ||
	    MUTATION(MUT_LOSS_SILENT))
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
	if (!l->told && (c->gate->noted || is_inherited(u, c->gate)) &&
	    !__atomic_load_n(&l->on_way, __ATOMIC_ACQUIRE)) {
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

/* ---- syncs whose result is unknown ----------------------------------------------------------- */

/* Returns whether the file has to be written. Locked. */
static bool unconfirmed_update(struct unflushed *u)
{
	const bool was = u->list.unconfirmed;

	u->list.unconfirmed = u->in_doubt || u->found;
	return u->list.unconfirmed != was;
}

struct backend_sync unflushed_sample(struct lu *lu, unsigned late_ms)
{
	/* It is set when the store stays open, so this sample cannot meet a backend_drop(). */
	struct unflushed *u = __atomic_load_n(&lu->unflushed, __ATOMIC_ACQUIRE);
	struct backend_sync sync = { 0 };
	bool at_risk, changed;

	if (!u)
		return sync;
	sync = backend_sync_sample(lu->be);
	pthread_mutex_lock(&u->lock);
	at_risk = (sync.running || sync.failed) && writers_any(&u->list);
	/* A failure counts, too: the saved state may get it late, behind a change that waits. */
	u->in_doubt = at_risk && (sync.failed || sync.ms >= late_ms);
	changed = unconfirmed_update(u);
	pthread_mutex_unlock(&u->lock);
	if (changed)
		told_send(u);
	sync.running &= at_risk;
	return sync;
}

bool unflushed_unconfirmed(const struct lu *lu)
{
	struct unflushed *u = __atomic_load_n(&lu->unflushed, __ATOMIC_ACQUIRE);
	bool is;

	if (!u)
		return false;
	pthread_mutex_lock(&u->lock);
	is = u->list.unconfirmed;
	pthread_mutex_unlock(&u->lock);
	return is;
}

static void unconfirmed_found(struct unflushed *u)
{
	u->found = true;
	trouble_set(u->lu->be, TROUBLE_UNCONFIRMED, true);
	log_error("event=flush_unconfirmed lun=%s msg=\"an earlier daemon has not seen a flush "
		  "succeed: if the kernel log has errors of its disk, writes may be lost\"",
		  u->lu->id.name);
}

/* notes: NULL ends the noting. */
static void notes_attach(struct unflushed *u, struct sync_notes *notes)
{
	u->notes = notes;
	for (struct backend *be = u->lu->be; be; be = be->next)
		__atomic_store_n(&be->sync_notes, notes, __ATOMIC_RELEASE);
}

/* Starts noting the syncs. Returns whether an earlier daemon has left one in doubt. */
static bool notes_start(struct unflushed *u)
{
	bool cut_off;

	notes_attach(u, sync_table_take(u->lu->id.uuid, &cut_off));
	return cut_off;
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

/* Without its file and list. NULL: out of memory. */
static struct unflushed *unflushed_new(struct lu *lu)
{
	struct unflushed *u = calloc(1, sizeof(*u) + reactor_count() * sizeof(u->look[0]));

	if (!u)
		return NULL;
	u->lu = lu;
	unflushed_home_init(u);
	for (unsigned i = 0; i < reactor_count(); i++) {
		u->look[i].u = u;
		u->look[i].view = &lu->views[i];
	}
	return u;
}

/* look: home flushes the disk after a quiet moment, and removes the names. */
static void unflushed_start(struct unflushed *u, bool look)
{
	struct look *l = &u->look[reactor_index(u->lu->home)];
	/* A handover or the notes of a killed daemon may bring a record that the file lacks. */
	const bool save = u->list.unconfirmed && u->behind;

	pthread_mutex_init(&u->lock, NULL);
	u->lost = writers_lost(&u->list);
	if (u->lost) {
		trouble_set(u->lu->be, TROUBLE_LOST_WRITES, true);
		loss_log(u);
	}
	if (u->list.unconfirmed)
		unconfirmed_found(u);
	__atomic_store_n(&u->lu->unflushed, u, __ATOMIC_RELEASE);
	if (save)
		told_send(u);
	if (!look)
		return;
	l->on_way = true;
	l->flushed.fn = unflushed_told;
	reactor_send(u->lu->home, &l->flushed);
}

void unflushed_open(struct lu *lu, const char *state_dir)
{
	struct unflushed_found f;

	f.err = writers_open(state_dir, lu->id.uuid, &f.file, &f.list, &f.lost);
	unflushed_take(lu, &f);
}

void unflushed_take(struct lu *lu, struct unflushed_found *found)
{
	struct unflushed *u = found->file ? unflushed_new(lu) : NULL;

	if (!u) {
		writers_close(found->file);
		writers_free(&found->list);
		return;
	}
	u->file = found->file;
	u->list = found->list;
	if (notes_start(u) && writers_any(&u->list))
		u->list.unconfirmed = u->behind = true;
	if (found->err)
		log_warn("event=writers_unread lun=%s err=%d msg=\"who wrote last cannot be read: "
			 "after a loss of power nobody is told of lost writes\"",
			 lu->id.name, -found->err);
	if (found->lost)
		event_report(EVENT("incident", "lost_writes", lu->id.name,
				   "check the file systems of hosts that did not restart"),
			     "%s: unflushed writes may be lost, so the next flush from each "
			     "affected host fails once",
			     lu->id.name);
	/* A killed daemon may have left names. */
	unflushed_start(u, u->list.n > writers_lost(&u->list));
}

void unflushed_hand_over(const struct lu *lu, struct unflushed_handover *h)
{
	const struct unflushed *u = lu->unflushed;

	*h = (struct unflushed_handover){ .kept = u, .file.fd = -1 };
	if (!u)
		return;
	h->file = writers_save(u->file);
	h->list = u->list;
	h->behind = u->behind;
	h->looking = u->looking;
}

void unflushed_inherit(struct lu *lu, const char *state_dir, struct unflushed_handover *h)
{
	struct unflushed *u = unflushed_new(lu);

	if (u)
		u->file = writers_inherit(state_dir, lu->id.uuid, &h->file);
	if (!u || !u->file) {
		free(u);
		return;
	}
	u->list = h->list;
	h->list = (struct writers){ .n = 0 };
	(void)notes_start(u); /* the handover has the results of the syncs */
	u->behind = h->behind;
	u->inherited = !h->behind;
	writers_set_inherited(&u->list, u->inherited);
	if (h->looking) /* the pause of the handover is no quiet moment */
		u->moment_ms = MOMENT_MAX_MS;
	unflushed_start(u, h->looking);
}

bool unflushed_end_flushes(struct lu *lu)
{
	struct unflushed *u = lu->unflushed;

	if (!u)
		return false;
	timer_cancel(&u->timer);
	u->stopped = true;
	return u->flush.pending;
}

static void stop_here(struct msg *m)
{
	struct ask *a = caa_container_of(m, struct ask, msg);
	struct unflushed *u = a->u;

	(void)unflushed_end_flushes(u->lu);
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
	struct sync_notes *notes;

	/* A flush that has not ended still uses it. */
	if (!u || u->flush.pending)
		return;
	lu->unflushed = NULL;
	notes = u->notes;
	notes_attach(u, NULL);
	sync_table_put(notes);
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
	u->lu->losses += u->found;
	u->in_doubt = u->found = u->list.unconfirmed = false;
	pthread_mutex_unlock(&u->lock);
	trouble_set(u->lu->be, TROUBLE_UNCONFIRMED, false);
	trouble_set(u->lu->be, TROUBLE_LOST_WRITES, false);
	unflushed_save(u);
	free(a);
}

void unflushed_forgive(struct lu *lu)
{
	struct unflushed *u = lu->unflushed;
	struct ask *a;

	if (!u || (!unflushed_lost(lu) && !unflushed_unconfirmed(lu)))
		return;
	a = malloc(sizeof(*a));
	if (!a)
		return;
	a->u = u;
	a->msg.fn = forgiven;
	reactor_send(lu->home, &a->msg);
}
