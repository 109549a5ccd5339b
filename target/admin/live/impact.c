/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/live/impact.h"

#include <stdlib.h>
#include <string.h>

#include "pr/state.h"
#include "target/runtime/base/mutate.h"
#include "target/config/config_diff.h"
#include "target/config/config_lookup.h"
#include "target/admin/live/impact_clones.h"
#include "target/admin/live/impact_secrets.h"
#include "target/runtime/base/alloc.h"

enum { NONE = -1 };

/* The LUNs that one grant gives. */
struct view {
	struct slot {
		int at; /* index in the target's LUNs, or NONE */
		bool readonly;
	} *slots; /* by LUN number */
	unsigned nslots;
	int *numbers; /* by index in the target's LUNs; or NONE */
};

/* A target in one of the two configurations. */
struct side {
	const struct config *cfg;
	const struct config_target *t; /* NULL: it has none of that name */
	const struct impact_lun *facts;
	struct view *views; /* of each grant, then of `initiators`; made when they are needed */
};

/* What becomes of a LUN for its hosts. */
enum fate { SAME_DISK, MOVED, OTHER_BACKING, OTHER_IDENTITY, REMOVED };

/* The evaluation of one target. */
struct run {
	const struct impact_input *in;
	impact_fn *fn;
	void *arg;
	struct side now, next;
	struct successor {
		int at; /* the same LUN in `next`, or NONE */
		enum fate fate;
	} *successors; /* by index in `now` */
};

static void emit(const struct run *r, struct impact effect)
{
	effect.target = r->now.t ? r->now.t->name : r->next.t->name;
	r->fn(r->arg, &effect);
}

/* ---- views ----------------------------------------------------------------------------------- */

static void view_make(struct view *v, const struct config_target *t, const struct login_grant *g)
{
	const bool own = g && g->luns;
	const unsigned n = own ? g->nluns : t->nluns;

	/* Both lists are sorted by number. */
	v->nslots = !n ? 0 : 1U + (own ? g->luns[n - 1].lun : t->luns[n - 1].lun);
	v->slots = must_alloc(v->nslots + 1, sizeof(*v->slots));
	v->numbers = must_alloc(t->nluns + 1, sizeof(*v->numbers));
	for (unsigned lun = 0; lun < v->nslots; lun++)
		v->slots[lun].at = NONE;
	for (unsigned i = 0; i < t->nluns; i++)
		v->numbers[i] = NONE;
	for (unsigned i = 0; i < n; i++) {
		const int at = own ? config_lun_index(t, g->luns[i].name, i) : (int)i;
		const uint16_t lun = own ? g->luns[i].lun : t->luns[i].lun;
		const bool readonly = own ? g->luns[i].readonly : g && g->readonly;

		v->slots[lun] = (struct slot){ at, readonly || t->luns[at].readonly };
		v->numbers[at] = lun;
	}
}

/* NULL: the login is refused. */
static const struct view *view_of(const struct side *s, const struct access *a)
{
	struct view *v;

	if (!s->t || a->refused)
		return NULL;
	v = &s->views[a->grant ? (unsigned)(a->grant - s->t->hosts) : s->t->nhosts];
	if (!v->slots)
		view_make(v, s->t, a->grant);
	return v;
}

static struct slot slot_of(const struct view *v, unsigned lun)
{
	return v && lun < v->nslots ? v->slots[lun] : (struct slot){ .at = NONE };
}

/* How a nexus reaches a LUN. */
struct reach {
	int lun; /* its number there, or NONE */
	bool readonly;
};

static struct reach reach_of(const struct side *s, const struct nexus *n, int at)
{
	const struct config_portal portal = { .group = n->tpgt };
	const struct access a = config_admit(s->cfg, s->t, n->initiator, &portal, NULL);
	const struct view *v = at == NONE ? NULL : view_of(s, &a);
	const int lun = v ? v->numbers[at] : NONE;

	return (struct reach){ lun, v && lun != NONE && v->slots[lun].readonly };
}

static struct side side_of(const struct config *cfg, const struct config_target *t,
			   const struct impact_lun *facts)
{
	for (const struct config_target *before = cfg->targets; t && before < t; before++)
		facts += before->nluns;
	return (struct side){ cfg, t, facts,
			      must_alloc(t ? t->nhosts + 1 : 1, sizeof(struct view)) };
}

static void side_free(struct side *s)
{
	for (unsigned i = 0; s->t && i <= s->t->nhosts; i++) {
		free(s->views[i].slots);
		free(s->views[i].numbers);
	}
	free(s->views);
}

/* ---- LUNs ------------------------------------------------------------------------------------ */

static void key_reopens(void *reopens, const struct schema_key *k)
{
	*(bool *)reopens |= !k->live;
}

bool impact_reopens(const struct config_lun *a, const struct config_lun *b)
{
	/* The snapshots are listed when the LU is opened. */
	bool reopens = strcmp(a->snapshots.dir ?: "", b->snapshots.dir ?: "") != 0;

	config_section_diff(config_lun_schema(), a, b, key_reopens, &reopens);
	return reopens;
}

static uint64_t disk_id(const struct side *s, int at)
{
	return config_disk_id(&s->t->luns[at], s->facts[at].uuid);
}

static bool is_served(const struct impact_lun *f)
{
	return f->open || f->standby;
}

static enum fate fate_of(const struct run *r, int was, int is)
{
	const struct config_lun *a = &r->now.t->luns[was], *b;

	if (!r->next.t || is == NONE)
		return REMOVED;
	b = &r->next.t->luns[is];
	if (config_format_id(a) != config_format_id(b) ||
	    memcmp(r->now.facts[was].uuid, r->next.facts[is].uuid, sizeof(a->uuid)) != 0)
		return OTHER_IDENTITY;
	if (config_backing_id(a) == config_backing_id(b) || r->next.facts[is].moved)
		return SAME_DISK;
	/* The data of a LUN that is closed can be moved, and a wrong path can be corrected. */
	return !is_served(&r->now.facts[was]) && (b->path || b->image) ? MOVED : OTHER_BACKING;
}

static void emit_lun(const struct run *r, int at, struct impact effect)
{
	effect.name = r->now.t->luns[at].name;
	effect.lun = r->now.t->luns[at].lun;
	emit(r, effect);
}

/* How a LUN that is online is taken from all its hosts, or NULL. */
static const char *taken_away(const struct run *r, int at)
{
	const struct successor *s = &r->successors[at];
	const struct config_lun *a = &r->now.t->luns[at];

	if (!r->next.t || s->fate == REMOVED)
		return "removed";
	if (a->lun != r->next.t->luns[s->at].lun)
		return "behind another number";
	if (!is_served(&r->now.facts[at]) || s->fate == SAME_DISK)
		return NULL;
	if (s->fate == OTHER_BACKING)
		return "on another disk";
	return a->block_size != r->next.t->luns[s->at].block_size ? "a disk with other blocks"
								  : "another disk for its hosts";
}

/* A LUN that hosts use has to be taken offline first, which loses nothing. */
static void check_taken_away(const struct run *r, int at)
{
	const struct impact_lun *f = &r->now.facts[at];
	const bool reserved =
		((f->pr && f->pr->type) || f->reserved6) && !MUTATION(MUT_FORCE_RESERVED);
	struct impact effect = { .kind = IMPACT_TAKEN_AWAY, .what = taken_away(r, at) };

	/* A temporary LUN has no data to lose, and the end of its host's sessions needs force. */
	if (r->now.t->luns[at].version && !r->next.t)
		return;
	if (reserved)
		effect.why = "a host has a reservation on it";
	else if (f->in_use)
		effect.why = "hosts use it";
	effect.verdict = effect.why ? IMPACT_REFUSED : IMPACT_FORCE;
	if (effect.what)
		emit_lun(r, at, effect);
}

/* For a LUN that is being closed. */
static void check_data(const struct run *r, int at)
{
	const struct impact_lun *f = &r->now.facts[at];
	struct impact effect = { .kind = IMPACT_DATA_LOST, .verdict = IMPACT_FORCE };

	if (!strcmp(r->now.t->luns[at].backend, "memory"))
		effect.why = "is in memory: closing it would lose its data";
	else if (f->deleted)
		effect.why = "has a file that was deleted: closing it would lose its data. Copy it "
			     "first; the log has the command (event=lun_deleted)";
	else if (f->replaced)
		effect.why =
			"has a file or device whose name another one has now: closing it could "
			"lose its data. Copy it first; the log has the command "
			"(event=lun_replaced)";
	if (effect.why)
		emit_lun(r, at, effect);
}

/*
 * A backend that is smaller than configured is not served, and only open ones grow. Returns whether
 * it has reported something.
 */
static bool check_size(const struct run *r, int at)
{
	const struct successor *s = &r->successors[at];
	const struct config_lun *a = &r->now.t->luns[at], *b = &r->next.t->luns[s->at];
	const bool stays_open = r->now.facts[at].open && s->fate != OTHER_BACKING;
	struct impact effect = { .kind = IMPACT_CANNOT_GROW, .verdict = IMPACT_REFUSED };

	if (!b->size || a->size == b->size || (a->online ? !stays_open : !b->path && !b->image))
		return false;
	effect.size = a->online ? r->now.facts[at].size : r->next.facts[s->at].size;
	if (!effect.size) {
		effect.kind = IMPACT_SIZE_UNKNOWN;
		effect.verdict = IMPACT_FORCE;
	} else if (b->size < effect.size) {
		effect.kind = IMPACT_SMALLER;
	} else if (b->size > effect.size && !b->online) {
		effect.why = "while it is offline: bring it online first";
	} else if (b->size > effect.size && config_is_shared(r->next.cfg, b) &&
		   impact_reopens(a, b)) {
		effect.why = "while it is reopened: change the size by itself first";
	} else {
		return false;
	}
	emit_lun(r, at, effect);
	return true;
}

/*
 * Whether the disk that is open here would be reopened as the same LU, and that is known to fail.
 * Another disk may come later, and another UUID may be waiting for `lun adopt`.
 */
static bool reopen_fails(const struct run *r, int at)
{
	const int to = r->successors[at].at;
	const struct impact_lun *was = &r->now.facts[at], *is = &r->next.facts[to];
	const struct config_lun *a = &r->now.t->luns[at], *b = &r->next.t->luns[to];

	/* Withdrawing the access to backing files is meant to close an image that uses them. */
	if (strcmp(a->backing_dir ?: "", b->backing_dir ?: "") != 0)
		return false;
	if (!was->open || was->deleted || was->replaced || is->unchecked ||
	    memcmp(was->uuid, is->uuid, sizeof(is->uuid)) != 0)
		return false;
	return is->moved || config_backing_id(a) == config_backing_id(b);
}

/* Hosts would lose a disk that works: at once if it is reopened, or else at the next start. */
static void check_servable(const struct run *r, int at, bool closes)
{
	struct impact effect = { .kind = IMPACT_UNSERVED,
				 .what = closes ? "would not be served" : "cannot grow",
				 .why = r->next.facts[r->successors[at].at].problem };

	effect.verdict = closes && !reopen_fails(r, at) ? IMPACT_FORCE : IMPACT_REFUSED;
	if (effect.why && is_served(&r->now.facts[at]))
		emit_lun(r, at, effect);
}

/* at: in `next`. A directory may be mounted later, but a denial does not end by itself. */
static void check_snapshots_dir(const struct run *r, unsigned at)
{
	const struct impact_lun *f = &r->next.facts[at];
	struct impact effect = { .kind = IMPACT_UNSERVED,
				 .verdict = IMPACT_REFUSED,
				 .name = r->next.t->luns[at].name,
				 .lun = r->next.t->luns[at].lun,
				 .what = "would have no snapshots or backups",
				 .why = f->snapshots_denied };

	if (!effect.why && f->snapshots_dir_error) {
		effect.verdict = IMPACT_FORCE;
		effect.what = "would have no snapshots or backups, because the daemon cannot write "
			      "to snapshots.dir";
		effect.why = strerror(f->snapshots_dir_error);
	}
	if (effect.why)
		emit(r, effect);
}

/* at: in `next`. Force is no way out, because `format: raw` says the same and lasts. */
static void check_image(const struct run *r, unsigned at)
{
	const struct image_kind *image = r->next.facts[at].image;

	if (image)
		emit(r, (struct impact){ .kind = IMPACT_IMAGE,
					 .verdict = IMPACT_REFUSED,
					 .name = r->next.t->luns[at].name,
					 .lun = r->next.t->luns[at].lun,
					 .what = image->name,
					 .why = image->way });
}

/* The LUN of `next` that has the saved state of LUN `at`, or NONE. */
static int heir_of(const struct run *r, int at)
{
	for (unsigned i = 0; r->next.t && i < r->next.t->nluns; i++)
		if (!memcmp(r->now.facts[at].uuid, r->next.facts[i].uuid,
			    sizeof(r->now.facts->uuid)))
			return (int)i;
	return NONE;
}

/*
 * What becomes of a registration that its nexus cannot reach any more. `pr clear` is advised only
 * where no host can write anyway, because it also ends the others' registrations and every fence.
 */
static const char *claim_left_behind(const struct pr_state *pr, bool holds)
{
	if (!holds)
		return "its path loses the LUN. Once that is logged out, you can remove the stale "
		       "registration ('holdfast pr prune')";
	if (pr_type_registrants(pr->type))
		return "its path loses the LUN. Registered hosts can still write, and others "
		       "cannot. Clear the reservation ('holdfast pr clear') only if the whole "
		       "cluster is gone";
	return "its path loses the LUN, so nobody can write until a host preempts the reservation. "
	       "If no cluster does, clear it ('holdfast pr clear')";
}

/* A registration or reservation of nexus n on LUN `at`, which goes on in LUN `heir` or NONE. */
static void check_claim(const struct run *r, const struct nexus *n, bool holds, int at, int heir)
{
	const struct reach was = reach_of(&r->now, n, at), is = reach_of(&r->next, n, heir);
	struct impact effect = { .verdict = IMPACT_FORCE,
				 .initiator = n->initiator,
				 .name = r->now.t->luns[at].name,
				 .lun = (uint16_t)was.lun };

	if (was.lun == NONE) /* it is out of reach already, or on a port of another gateway */
		return;
	if (is.lun == NONE) {
		effect.kind = holds ? IMPACT_LOSES_RESERVATION : IMPACT_LOSES_REGISTRATION;
		/* RESERVE (6) ends with the session. */
		if (heir != NONE && !r->now.facts[at].reserved6)
			effect.why = claim_left_behind(r->now.facts[at].pr, holds);
		emit(r, effect);
	} else if (holds && is.readonly && !was.readonly) {
		effect.kind = IMPACT_READ_ONLY;
		effect.why = "the reservation stays, and may keep all others from writing";
		emit(r, effect);
	}
}

/* A registration is lost when its nexus cannot reach it any more, logged in or not. */
static void check_reservations(const struct run *r, int at, bool closes)
{
	const struct impact_lun *f = &r->now.facts[at];
	const unsigned nregs = f->pr ? f->pr->nregs : 0;
	const int heir = nregs || f->reserved6 ? heir_of(r, at) : NONE;
	struct nexus n;

	for (unsigned i = 0; i < nregs; i++) {
		pr_nexus(f->pr, i, &n);
		check_claim(r, &n, pr_is_holder(f->pr, i), at, heir);
	}
	if (f->reserved6) /* it is not saved */
		check_claim(r, &f->reserved6_by, true, at, closes ? NONE : heir);
}

static void check_lun(const struct run *r, int at)
{
	const struct config_lun *a = &r->now.t->luns[at];
	const bool stays = r->next.t && r->successors[at].at != NONE;
	const bool closes = !stays || impact_reopens(a, &r->next.t->luns[r->successors[at].at]);

	if (a->online && closes)
		check_data(r, at);
	if (r->now.facts[at].moving &&
	    (closes || a->size < r->next.t->luns[r->successors[at].at].size))
		emit_lun(r, at,
			 (struct impact){ .kind = IMPACT_MOVE_ENDS, .verdict = IMPACT_NAMED });
	if (closes && r->now.facts[at].rolling_back)
		emit_lun(r, at,
			 (struct impact){
				 .kind = IMPACT_DATA_LOST,
				 .verdict = IMPACT_REFUSED,
				 .why = "is being rolled back, and this change would interrupt "
					"that: wait for its end (see 'holdfast snapshot list')" });
	if (!stays && r->now.facts[at].pr_unread)
		emit_lun(r, at,
			 (struct impact){
				 .kind = IMPACT_TAKEN_AWAY,
				 .verdict = IMPACT_FORCE,
				 .what = "removed, but its saved reservations cannot be read" });
	if (a->online)
		check_taken_away(r, at);
	if (stays && !check_size(r, at))
		check_servable(r, at, closes);
	check_reservations(r, at, closes);
}

/* ---- the LUN numbers of a host --------------------------------------------------------------- */

/* One number of one host, before and after. */
struct number {
	const struct impact_host *host;
	uint16_t lun;
	struct slot was, is;
	bool withheld; /* none of the host's sessions may gain a right */
};

static void emit_number(const struct run *r, const struct number *n, enum impact_kind kind,
			enum impact_verdict verdict)
{
	const bool gone = kind == IMPACT_LOSES_DISK;

	emit(r, (struct impact){ .kind = kind,
				 .verdict = verdict,
				 .initiator = n->host->seen->initiator,
				 .name = gone ? r->now.t->luns[n->was.at].name
					      : r->next.t->luns[n->is.at].name,
				 .lun = n->lun });
}

/* What becomes of the disk behind the number. REMOVED also if there was none. */
static enum fate number_fate(const struct run *r, const struct number *n)
{
	if (n->was.at == NONE || n->is.at == NONE)
		return REMOVED;
	if (r->successors[n->was.at].at == n->is.at)
		return r->successors[n->was.at].fate;
	/* A LUN that is renamed keeps its identity through `uuid`, or through its RBD image. */
	if (!disk_id(&r->now, n->was.at) ||
	    disk_id(&r->now, n->was.at) != disk_id(&r->next, n->is.at))
		return REMOVED;
	return r->now.t->luns[n->was.at].image ? SAME_DISK : fate_of(r, n->was.at, n->is.at);
}

/* For a number that gets a disk which it does not have now. */
static bool has_used_other(const struct run *r, const struct number *n, enum fate fate)
{
	const uint64_t seen = host_luns_disk(n->host->seen, n->lun);
	const bool served = n->was.at != NONE && is_served(&r->now.facts[n->was.at]);

	if (MUTATION(MUT_NUMBER_FORGOTTEN) && n->was.at == NONE)
		return false;
	if (served && n->host->nsessions)
		return true;
	/* The ID misses another path under the same UUID, and another UUID for the same image. */
	if (fate != REMOVED && (served || !r->now.t->luns[n->was.at].online))
		return seen;
	return seen && seen != disk_id(&r->next, n->is.at);
}

static enum impact_verdict other_disk_verdict(const struct impact_host *h)
{
	if (h->nsessions && !MUTATION(MUT_NUMBER_REUSED))
		return IMPACT_REFUSED;
	return h->seen->attached && !MUTATION(MUT_NUMBER_REUSED) ? IMPACT_FORCE : IMPACT_NAMED;
}

/* While a LUN is closed, its path can be changed or its file be replaced. */
static void check_storage(const struct run *r, const struct number *n, enum fate fate)
{
	struct impact effect = { .kind = IMPACT_MOVED,
				 .initiator = n->host->seen->initiator,
				 .name = r->next.t->luns[n->is.at].name,
				 .lun = n->lun };

	if (r->next.facts[n->is.at].unmarked && host_luns_disk(n->host->seen, n->lun)) {
		effect.why = "its file or device lacks the LUN's mark. That is expected for a "
			     "copy or a restore of this disk. Otherwise hosts would write to the "
			     "wrong disk";
		effect.verdict = fate == MOVED ? IMPACT_FORCE : IMPACT_NAMED;
	}
	if (fate == MOVED || effect.why)
		emit(r, effect);
}

/* Returns whether the host gains a right. */
static bool check_same_disk(const struct run *r, const struct number *n, enum fate fate)
{
	const bool gains = n->was.readonly && !n->is.readonly;

	if (gains && !n->withheld)
		emit_number(r, n, IMPACT_WRITABLE, IMPACT_NAMED);
	if (!n->host->seen->attached)
		return gains;
	check_storage(r, n, fate);
	if (!n->was.readonly && n->is.readonly)
		emit_number(r, n, IMPACT_READ_ONLY, IMPACT_NAMED);
	if (r->now.t->luns[n->was.at].online && !r->next.t->luns[n->is.at].online)
		emit_number(r, n, IMPACT_OFFLINE, IMPACT_NAMED);
	return gains;
}

/* Returns whether the host gains a right. */
static bool check_number(const struct run *r, const struct number *n)
{
	const enum fate fate = number_fate(r, n);
	const bool logged_in = n->host->nsessions;

	if (fate == SAME_DISK || fate == MOVED)
		return check_same_disk(r, n, fate);
	if (n->is.at != NONE && has_used_other(r, n, fate))
		emit_number(r, n, IMPACT_OTHER_DISK, other_disk_verdict(n->host));
	else if (n->is.at != NONE && logged_in && !n->withheld)
		emit_number(r, n, IMPACT_GETS_DISK, IMPACT_NAMED);
	else if (n->is.at == NONE && n->was.at != NONE && n->host->seen->attached)
		emit_number(r, n, IMPACT_LOSES_DISK,
			    logged_in && is_served(&r->now.facts[n->was.at]) ? IMPACT_FORCE
									     : IMPACT_NAMED);
	return n->is.at != NONE;
}

/* ---- hosts ----------------------------------------------------------------------------------- */

static void emit_host(const struct run *r, const struct impact_host *h, struct impact effect)
{
	effect.initiator = h->seen->initiator;
	emit(r, effect);
}

/* The portal that a host finds at the address of this one, or NULL. */
static const struct config_portal *portal_at(const struct config *c, const struct config_portal *p)
{
	for (unsigned i = 0; i < c->nportals; i++)
		if (!strcmp(c->portals[i].listen, p->listen))
			return &c->portals[i];
	return NULL;
}

/* Why a session ends although its host can log in again, or NULL. */
static const char *why_reconnect(const struct run *r, const struct impact_session *s,
				 const struct config_portal *portal)
{
	if (!config_same_listener(s->portal, portal))
		return "its portal is opened again";
	if (r->in->witness_reactor && r->now.t && r->next.t &&
	    config_only_witnesses(r->now.t) != config_only_witnesses(r->next.t))
		return "its target moves to or from the thread for witnesses";
	return NULL;
}

static bool could_log_in(const struct run *r, const struct impact_session *s)
{
	const struct access a =
		config_admit(r->next.cfg, r->next.t, s->nexus.initiator, NULL, NULL);

	return access_proven(&a, &s->proof) && !(s->stale && config_needs_chap(a.auth));
}

/* Why a session ends and cannot log in again, or NULL. portal: from portal_at(). */
static const char *why_shut_out(const struct run *r, const struct impact_session *s,
				const struct config_portal *portal)
{
	const char *why;

	if (!portal)
		return "its portal was removed from the configuration";
	if (portal->group != s->portal->group) /* initiators have stored the tag */
		return "its target is not served by this portal group any more";
	why = config_admit(r->next.cfg, r->next.t, s->nexus.initiator, portal, s->peer).refused;
	if (!why && why_reconnect(r, s, portal) && !could_log_in(r, s))
		return "it has to reconnect, and its CHAP credentials have changed";
	return why;
}

/* The number of portals through which the host keeps a session. */
static unsigned count_paths_left(const struct run *r, const struct impact_host *h)
{
	bool *counted = must_alloc(r->next.cfg->nportals + 1, sizeof(*counted));
	unsigned paths = 0;

	for (unsigned i = 0; i < h->nsessions; i++) {
		const struct config_portal *portal = portal_at(r->next.cfg, h->sessions[i].portal);

		if (why_shut_out(r, &h->sessions[i], portal))
			continue;
		paths += !counted[portal - r->next.cfg->portals];
		counted[portal - r->next.cfg->portals] = true;
	}
	free(counted);
	return paths;
}

/* Returns whether the session stays. */
static bool check_session(const struct run *r, const struct impact_host *h,
			  const struct impact_session *s, unsigned paths_left)
{
	const struct config_portal *portal = portal_at(r->next.cfg, s->portal);
	struct impact effect = { .kind = IMPACT_SHUT_OUT,
				 .verdict = IMPACT_FORCE,
				 .paths_left = paths_left,
				 .why = why_shut_out(r, s, portal) };

	if (!effect.why)
		effect = (struct impact){ .kind = IMPACT_RECONNECTS,
					  .why = why_reconnect(r, s, portal) };
	if (!effect.why)
		return true;
	emit_host(r, h, effect);
	/* RESERVE (6) ends with its session. */
	for (unsigned at = 0; r->now.t && at < r->now.t->nluns; at++)
		if (r->now.facts[at].reserved6 &&
		    nexus_eq(&r->now.facts[at].reserved6_by, &s->nexus))
			check_claim(r, &s->nexus, true, (int)at, NONE);
	return false;
}

static bool needs_chap(const struct access *a)
{
	return !access_proven(a, &(const struct login_proof){ .user = "" });
}

/* A host that uses mutual CHAP would reject the target. One without a session may use it. */
static bool mutual_changes(const struct login_auth *was, const struct login_auth *is)
{
	return was->mutual_user[0] && (strcmp(was->mutual_user, is->mutual_user) != 0 ||
				       strcmp(was->mutual_secret, is->mutual_secret) != 0);
}

/* Whether the host may be one that logs in with CHAP, or without. Only sessions tell for sure. */
static bool may_log_in(const struct impact_host *h, const struct access *a, bool chap)
{
	if (!a->auth->optional)
		return chap == needs_chap(a);
	for (unsigned i = 0; i < h->nsessions; i++)
		if (chap == (h->sessions[i].proof.user[0] != '\0'))
			return true;
	return !h->nsessions;
}

static void check_credentials(const struct run *r, const struct impact_host *h,
			      const struct access *was, const struct access *is)
{
	const struct login_auth *old = was->auth, *new = is->auth;
	const bool with_chap = h->seen->attached && may_log_in(h, was, true);
	const bool without = h->seen->attached && may_log_in(h, was, false);
	const bool secret_stays =
		!strcmp(old->secret, new->secret) || !strcmp(old->secret, new->previous_secret);
	const bool other =
		strcmp(old->user, new->user) != 0 || !secret_stays || mutual_changes(old, new);

	if (needs_chap(was) && !needs_chap(is))
		emit_host(r, h, (struct impact){ .kind = IMPACT_NO_CHAP });
	else if (with_chap && !new->user[0])
		emit_host(r, h,
			  (struct impact){ .kind = IMPACT_NO_CHAP,
					   .why = "it does not offer CHAP either, so a host that "
						  "insists on it cannot log in again" });
	if ((with_chap && new->user[0] && other) || (without && needs_chap(is)))
		emit_host(r, h, (struct impact){ .kind = IMPACT_OTHER_CREDENTIALS });
}

static void check_host(const struct run *r, const struct impact_host *h)
{
	const char *name = h->seen->initiator;
	const struct access was = config_admit(r->now.cfg, r->now.t, name, NULL, NULL);
	const struct access is = config_admit(r->next.cfg, r->next.t, name, NULL, NULL);
	const struct view *before = view_of(&r->now, &was), *after = view_of(&r->next, &is);
	const unsigned paths_left = count_paths_left(r, h);
	unsigned staying = 0, unproven = 0;
	bool gains = false;

	for (const struct impact_session *s = h->sessions; s && s < h->sessions + h->nsessions;
	     s++) {
		if (!check_session(r, h, s, paths_left))
			continue;
		staying++;
		unproven += !access_proven(&is, &s->proof);
		if (before && access_uses_previous(&was, &s->proof) &&
		    !access_proven(&is, &s->proof))
			emit_host(r, h,
				  (struct impact){ .kind = IMPACT_PREVIOUS_SECRET,
						   .verdict = IMPACT_FORCE });
		gains |= s->restricted;
	}
	if (before && !after && h->seen->attached && !h->nsessions)
		emit_host(r, h, (struct impact){ .kind = IMPACT_SHUT_OUT, .why = is.refused });
	if (!after)
		return;
	for (unsigned lun = 0; lun < after->nslots || (before && lun < before->nslots); lun++)
		gains |= check_number(r, &(struct number){ h, (uint16_t)lun, slot_of(before, lun),
							   slot_of(after, lun),
							   staying && unproven == staying });
	if (gains && unproven)
		emit_host(r, h, (struct impact){ .kind = IMPACT_WITHHELD });
	if (before)
		check_credentials(r, h, &was, &is);
}

/* ---- targets --------------------------------------------------------------------------------- */

/* One of the two may be NULL. */
static void check_target(struct run *r, const struct config_target *was,
			 const struct config_target *is)
{
	const char *name = was ? was->name : is->name;
	const unsigned nluns = was ? was->nluns : 0;

	r->now = side_of(r->in->now, was, r->in->now_luns);
	r->next = side_of(r->in->next, is, r->in->next_luns);
	r->successors = must_alloc(nluns + 1, sizeof(*r->successors));
	for (unsigned at = 0; at < nluns; at++) {
		r->successors[at].at = config_lun_after(r->in->next, was, is, at);
		r->successors[at].fate = fate_of(r, (int)at, r->successors[at].at);
		check_lun(r, (int)at);
	}
	for (unsigned at = 0; is && at < is->nluns; at++) {
		check_snapshots_dir(r, at);
		check_image(r, at);
	}
	for (unsigned i = 0; i < r->in->nhosts; i++)
		if (!strcmp(r->in->hosts[i].seen->target, name))
			check_host(r, &r->in->hosts[i]);
	free(r->successors);
	side_free(&r->now);
	side_free(&r->next);
}

void impact_each(const struct impact_input *in, impact_fn *fn, void *arg)
{
	struct run r = { .in = in, .fn = fn, .arg = arg };

	for (unsigned i = 0; i < in->now->ntargets; i++)
		check_target(&r, &in->now->targets[i],
			     config_target_named(in->next, in->now->targets[i].name, i));
	for (unsigned i = 0; i < in->next->ntargets; i++)
		if (!config_target_named(in->now, in->next->targets[i].name, i))
			check_target(&r, NULL, &in->next->targets[i]);
	impact_clones(in, fn, arg);
	impact_secrets(in, fn, arg);
}
