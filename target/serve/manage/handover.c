/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Entries of the record: "lus" with "state_dir"; "lu" (handover_entry.h) for each LU; "host_rate"
 * with "host" and struct rate_debt. Descriptors are named "lu/NUMBER/WORD".
 */
#include "target/serve/manage/handover.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backends/trouble.h"
#include "target/config/config_lookup.h"
#include "target/runtime/log/log.h"
#include "target/runtime/loop/inherit.h"
#include "target/runtime/loop/rcall.h"
#include "target/runtime/loop/visit.h"
#include "target/serve/manage/handover_entry.h"
#include "target/serve/manage/mirror.h"
#include "target/serve/manage/openers.h"
#include "target/serve/manage/opening.h"
#include "target/serve/manage/outdated_lu.h"
#include "target/serve/qos/drive.h"
#include "target/serve/qos/host_rate.h"

enum {
	/* For I/O of sessions, which have been waited for already. All hosts wait meanwhile. */
	UNITS_MS = 20,
	BACKGROUND_MS = 3000, /* for flushes, write-behind and files in state_dir */
	COPY_MS_PER_MIB = 10, /* ten times what it takes on an idle machine */
	POLL_US = 200,
	FD_NAME_MAX = 32,
};

static const struct record_member debt_members[] = {
	RECORD_ARRAY(struct rate_debt, paid),
	RECORD_ARRAY(struct rate_debt, priced),
	{ 0 },
};

static int *fd_named(struct lu_handover *h, unsigned i, char name[FD_NAME_MAX])
{
	const char *word;
	int *fd = lu_handover_fd(h, i, &word);

	snprintf(name, FD_NAME_MAX, "lu/%u/%s", h->number, word);
	return fd;
}

/* It must be the same in every version. */
static uint32_t options_id(const struct config_lun *l)
{
	char text[4200];

	snprintf(text, sizeof(text), "%u %d %d %d %d %s", l->block_size, l->direct == DIRECT_ON,
		 l->readonly, l->preallocate, l->raw, l->backing_dir ? l->backing_dir : "");
	return state_crc(text, strlen(text));
}

bool lus_check(char *why, size_t size)
{
	const char *obstacle = NULL;
	const struct served *s;
	struct visit visit;

	visit_begin(&visit);
	s = served();
	for (unsigned i = 0; i < s->nlus && !obstacle; i++) {
		obstacle = backend_handover_obstacle(s->lus[i]->be);
		if (obstacle)
			snprintf(why, size, "LUN %s cannot be handed over: %s", s->lus[i]->id.name,
				 obstacle);
	}
	visit_end(&visit);
	return !obstacle;
}

unsigned lus_copy_ms(void)
{
	const uint64_t most = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
	uint64_t bytes = 0;

	for (unsigned i = 0; i < served()->nlus && bytes < most; i++) {
		const struct config_lun *l = opening_lun(served()->lus[i]->opening);

		if (l->online && !strcmp(l->backend, "memory"))
			bytes += l->size;
	}
	return (unsigned)((bytes < most ? bytes : most) >> 20) * COPY_MS_PER_MIB;
}

/* ---- coming to rest -------------------------------------------------------------------------- */

/* One for each of served()->lus. */
struct resting {
	bool open;
	bool at_rest;
	unsigned units;		  /* in the backend, at the last poll */
	bool frozen;		  /* home begins no further change */
	struct backend_sync sync; /* at the last poll */
	uint64_t synced_ms;	  /* since the wait began, when a sync was last seen running */
	struct lu_handover h;
};

static bool home_is_working(struct lu *lu)
{
	return lu->changing || unflushed_busy(lu) ||
	       (lu->saved_state && saved_busy(lu->saved_state));
}

static void poll_here(void *arg)
{
	struct resting *r = arg;

	for (unsigned i = 0; i < served()->nlus; i++, r++) {
		struct lu *lu = served()->lus[i];

		r->units += lu->views[reactor_index(reactor_self())].pending;
		if (lu->home != reactor_self() || r->frozen)
			continue;
		/* Its record must be removed while home may still write. */
		r->frozen = !r->sync.running && !home_is_working(lu);
		lu->changing |= r->frozen;
	}
}

/* A sync that stays unfinished raises a problem, so one that is only slow is waited for. */
static bool worth_waiting(const struct resting *r, const struct backend *be, uint64_t waited_ms)
{
	if (waited_ms >= BACKGROUND_MS)
		return false;
	if (r->sync.running)
		return r->sync.ms < BACKEND_SYNC_HUNG_MS;
	return !trouble_is_set(be, TROUBLE_HUNG) &&
	       (!r->units || waited_ms < r->synced_ms + UNITS_MS);
}

static void poll_syncs(struct lu *lu, struct resting *r, uint64_t waited_ms)
{
	r->sync = unflushed_sample(lu, UNFLUSHED_LATE_MS);
	if (!r->sync.running)
		return;
	r->synced_ms = waited_ms;
	if (r->units) /* their sessions are closed */
		backend_cancel_flushes(lu->be);
}

/* Returns whether it is worth waiting for a LU that is not at rest. */
static bool poll_all(struct resting *all, uint64_t waited_ms)
{
	bool wait = false;

	for (unsigned i = 0; i < served()->nlus; i++) {
		if (all[i].open && !all[i].frozen)
			poll_syncs(served()->lus[i], &all[i], waited_ms);
		all[i].units = 0;
	}
	rcall_each(poll_here, all);
	for (unsigned i = 0; i < served()->nlus; i++) {
		struct backend *be = served()->lus[i]->be;
		struct resting *r = &all[i];

		r->at_rest = !r->units && r->frozen && (!r->open || backend_rest(be));
		wait |= !r->at_rest && worth_waiting(r, be, waited_ms);
	}
	return wait;
}

static void come_to_rest(struct resting *all)
{
	const uint64_t begin_ms = reactor_now_ms();

	for (unsigned i = 0; i < served()->nlus; i++) {
		struct lu *lu = served()->lus[i];
		char why[2];

		all[i].open = !backend_busy(lu->be) && !lun_open_why(lu, why, sizeof(why));
		if (!all[i].open)
			continue;
		backend_unuse(lu->be);
		unflushed_stop(lu, false);
	}
	rcall_flush(); /* home has what the last sessions have told it */
	while (poll_all(all, reactor_now_ms() - begin_ms))
		usleep(POLL_US);
	for (unsigned i = 0; i < served()->nlus; i++) {
		if (all[i].at_rest)
			continue;
		(void)unflushed_sample(served()->lus[i], 0);
		all[i].h.writers.list.unconfirmed = unflushed_unconfirmed(served()->lus[i]);
	}
}

/* ---- saving ---------------------------------------------------------------------------------- */

static void state_save(const struct lu *lu, struct lu_handover *h)
{
	const struct lu_value *v = &lu->value->v;

	tie_save(lu->saved_state, &h->state);
	unflushed_hand_over(lu, &h->writers);
	h->has_outdated = outdated_any(opening_disk_id(lu->opening));
	h->img = (struct saved_image){
		.has_modes = memcmp(&v->saved, &v->defaults, sizeof(v->saved)) != 0,
		.saved = v->saved,
		.has_now = memcmp(&v->modes, &v->saved, sizeof(v->modes)) != 0,
		.now = v->modes,
		.wce_changed = v->wce_changed,
		.failed = v->failed_stored,
		.pr = v->pr, /* the value is frozen */
	};
}

static void values_save_here(void *arg)
{
	struct resting *r = arg;

	for (unsigned i = 0; i < served()->nlus; i++, r++) {
		const struct lu *lu = served()->lus[i];
		const struct lu_value *v;

		if (lu->home != reactor_self())
			continue;
		v = &lu_decided(lu)->v;
		r->h.failed = v->failed;
		r->h.reserved6 = v->reserved6;
		r->h.reserved6_by = v->reserved6_by;
		if (!r->open)
			r->h.was = v->away == LU_ELSEWHERE ? LU_WAS_STANDBY : LU_WAS_CLOSED;
		else
			r->h.was = r->at_rest ? LU_WAS_OPEN : LU_WAS_UNFINISHED;
		if (r->h.was == LU_WAS_OPEN && !lu->share)
			state_save(lu, &r->h);
	}
}

static void lu_save(struct record_out *out, struct lu *lu, struct resting *r)
{
	const struct config_lun *l = opening_lun(lu->opening);
	struct lu_handover *h = &r->h;
	char name[FD_NAME_MAX];

	h->number = lu->number;
	snprintf(h->target, sizeof(h->target), "%s", lu->node->name);
	memcpy(h->name, lu->id.name, sizeof(h->name));
	memcpy(h->configured_uuid, l->uuid, sizeof(h->configured_uuid));
	memcpy(h->uuid, lu_known(lu)->uuid, sizeof(h->uuid));
	h->backing = config_backing_id(l);
	h->options = options_id(l);
	h->epoch = __atomic_load_n(&lu->epoch, __ATOMIC_ACQUIRE);
	h->since = lu->opening->since;
	h->debt = rate_debt(&lu->rate);
	/* Without it, the commands of the pause would all go to the drive at once. */
	h->drive_window = drive_state_of(backend_drive(lu->be), reactor_now()).window;
	if (r->open)
		backend_save(lu->be, r->at_rest, &h->disk);
	else
		opening_inherit_pass_on(lu->opening, h);
	if (h->disk.fd < 0) /* its state may change while it has no lock */
		h->state.file.fd = h->writers.file.fd = -1;
	if (h->state.file.fd >= 0)
		mirror_save(lu, h->move);
	lu_handover_put(out, h);
	for (unsigned i = 0; i < LU_HANDOVER_FDS; i++) {
		const int fd = *fd_named(h, i, name);

		if (fd >= 0)
			inherit_give(name, fd);
	}
	if (!r->at_rest)
		log_warn("event=lun_unfinished lun=%s msg=\"its disk or state_dir has not ended "
			 "all I/O: the new program waits for that before it uses the disk\"",
			 lu->id.name);
}

static void host_rates_save(struct record_out *out)
{
	const struct config *cfg = daemon_cfg();

	for (unsigned i = 0; i < cfg->nhosts; i++) {
		struct rate *rate = host_rate_get(cfg->hosts[i].name);

		if (rate_on(rate)) {
			const struct rate_debt debt = rate_debt(rate);

			record_begin(out, "host_rate");
			record_put_text(out, "host", cfg->hosts[i].name);
			record_put_members(out, debt_members, &debt);
		}
		host_rate_put(rate);
	}
}

unsigned lus_save(struct record_out *out)
{
	unsigned unfinished = openers_halt();
	struct resting *all = calloc(served()->nlus + 1, sizeof(*all));

	if (!all) {
		out->failed = true;
		return unfinished;
	}
	for (unsigned i = 0; i < served()->nlus; i++) {
		all[i].h.img.pr = pr_none;
		for (unsigned k = 0; k < LU_HANDOVER_FDS; k++)
			*lu_handover_fd(&all[i].h, k, NULL) = -1;
	}
	come_to_rest(all);
	rcall_each(values_save_here, all);
	record_begin(out, "lus");
	record_put_text(out, "state_dir", daemon_state.state_dir);
	for (unsigned i = 0; i < served()->nlus; i++) {
		lu_save(out, served()->lus[i], &all[i]);
		unfinished += !all[i].at_rest;
		served()->lus[i]->handed_over = all[i].h.was == LU_WAS_OPEN;
	}
	host_rates_save(out);
	free(all);
	return unfinished;
}

/* ---- restoring ------------------------------------------------------------------------------- */

static bool is_same_lu(const struct lu *lu, const struct lu_handover *h)
{
	const struct config_lun *l = opening_lun(lu->opening);

	if (strcmp(lu->id.name, h->name) != 0 || strcmp(lu->node->name, h->target) != 0)
		return false;
	return memcmp(l->uuid, h->configured_uuid, sizeof(l->uuid)) == 0 ||
	       (l->uuid_given && memcmp(l->uuid, h->uuid, sizeof(l->uuid)) == 0);
}

/* A disk with a name of its own keeps its lock also as another LUN. */
static bool is_same_disk(const struct lu *lu, const struct lu_handover *h)
{
	const struct config_lun *l = opening_lun(lu->opening);

	return !lu->opening->handover && l->online && config_backing_id(l) == h->backing &&
	       (((l->path || l->handler) && h->was != LU_WAS_CLOSED) || is_same_lu(lu, h));
}

/* Searches from *at on, because the record has the LUs in their order. NULL: there is none. */
static struct lu *heir_find(const struct lu_handover *h, unsigned *at)
{
	const struct served *s = served();

	for (unsigned i = 0; i < s->nlus; i++, *at = (*at + 1) % s->nlus)
		if (is_same_disk(s->lus[*at], h))
			return s->lus[*at];
	return NULL;
}

/* The inherited reservations of RESERVE(6), until the sessions are restored. */
static struct holder {
	struct holder *next;
	unsigned lu; /* its number */
	struct nexus nexus;
	bool has_session;
} *holders;

static void holder_add(const struct lu *lu, const struct nexus *nexus)
{
	struct holder *holder = malloc(sizeof(*holder));

	if (!holder)
		return;
	*holder = (struct holder){ .next = holders, .lu = lu->number, .nexus = *nexus };
	holders = holder;
}

static void lu_restore(struct record_entry *e, bool same_state_dir, unsigned *at)
{
	struct lu_handover *h = lu_handover_get(e);
	struct lu *lu = h ? heir_find(h, at) : NULL;
	char name[FD_NAME_MAX];

	if (!h)
		log_error("event=lun_not_restored lun=%s msg=\"its entry in the handover record "
			  "cannot be read: it is opened as at a start\"",
			  LOG_Q(record_text(e, "name")));
	if (!lu) {
		lu_handover_free(h);
		return;
	}
	for (unsigned i = 0; i < LU_HANDOVER_FDS; i++) {
		int *fd = fd_named(h, i, name);

		*fd = inherit_take(name);
	}
	h->same_lu = same_state_dir && is_same_lu(lu, h);
	h->disk.reconfigured = options_id(opening_lun(lu->opening)) != h->options;
	if (h->same_lu && h->reserved6)
		holder_add(lu, &h->reserved6_by);
	opening_inherit(lu->opening, h);
}

static void host_rates_restore(const struct record_in *rec)
{
	for (struct record_entry e = { 0 }; record_next(rec, "host_rate", &e);) {
		struct rate *rate = host_rate_get(record_text(&e, "host"));
		struct rate_debt debt;

		record_get_members(&e, debt_members, &debt);
		if (rate_on(rate) && !e.bad)
			rate_assume(rate, &debt);
		host_rate_put(rate);
	}
}

void lus_restore(const struct record_in *rec)
{
	struct record_entry e = { 0 };
	const bool same_state_dir =
		record_next(rec, "lus", &e) &&
		strcmp(record_text(&e, "state_dir"), daemon_state.state_dir) == 0;
	unsigned at = 0;

	for (e = (struct record_entry){ 0 }; record_next(rec, "lu", &e);)
		lu_restore(&e, same_state_dir, &at);
	inherit_close("lu/");
	host_rates_restore(rec);
}

bool lus_wait_restored(bool witnesses_only, unsigned ms)
{
	return opening_inherit_wait(witnesses_only, ms);
}

/* NULL: it is not served any more. */
static struct lu *holder_lu(const struct holder *holder)
{
	for (unsigned i = 0; i < served()->nlus; i++)
		if (served()->lus[i]->number == holder->lu)
			return served()->lus[i];
	return NULL;
}

static void find_sessions_here(void *arg)
{
	for (struct holder *holder = holders; holder; holder = holder->next) {
		const struct lu *lu = holder_lu(holder);
		const struct lun_gate *g;

		if (!lu)
			continue;
		cds_list_for_each_entry(g, &lu->views[reactor_index(reactor_self())].gates, link)
			holder->has_session |=
				g->reserve6 && nexus_eq(&g->nexus->nexus, &holder->nexus);
	}
}

/*
 * The end of the holder's session may have waited behind a change that hung, or the session may
 * have lost the LU through an edit. Nothing else would end such a reservation.
 */
void lus_end_orphaned_reservations(void)
{
	if (holders)
		rcall_each(find_sessions_here, NULL);
	while (holders) {
		struct holder *holder = holders;
		struct lu *lu = holder_lu(holder);

		if (lu && !holder->has_session)
			lu_tell_nexus_lost(lu, &holder->nexus);
		holders = holder->next;
		free(holder);
	}
}
