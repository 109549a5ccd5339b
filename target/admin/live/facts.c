/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/live/facts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/backing.h"
#include "backends/trouble.h"
#include "target/config/config_backup.h"
#include "target/config/config_lookup.h"
#include "target/config/config_shared.h"
#include "target/admin/live/probe.h"
#include "target/runtime/base/alloc.h"
#include "target/runtime/loop/rcall.h"
#include "target/serve/manage/mirror.h"
#include "target/serve/manage/open.h"
#include "target/serve/net/conn.h"
#include "target/serve/snapshot/snapshot.h"

/* ---- LUNs ------------------------------------------------------------------------------------ */

static void lun_now(struct impact_lun *f, const struct lu *lu)
{
	const uint64_t troubles = trouble_of(lu->be);
	struct snapshot_summary snapshots;

	if (lu_identified(lu_known(lu)))
		memcpy(f->uuid, lu_known(lu)->uuid, sizeof(f->uuid));
	f->open = !backend_busy(lu->be);
	f->size = f->open ? __atomic_load_n(&backend_caps(lu->be)->size, __ATOMIC_ACQUIRE) : 0;
	/* A gateway whose section differs from the owner's must be able to correct it. */
	f->standby =
		lu->share && troubles & TROUBLE_BIT(TROUBLE_ELSEWHERE) && share_is_alike(lu->share);
	f->deleted = troubles & TROUBLE_BIT(TROUBLE_DELETED);
	f->replaced = troubles & TROUBLE_BIT(TROUBLE_REPLACED);
	snapshot_set_summary(lu->snapshots, &snapshots);
	f->rolling_back = snapshots.rolling_back;
	f->moving = mirror_is_copying(lu);
}

/* The questions for the disks, and where their answers go. */
struct probes {
	struct probe *v;
	struct impact_lun **to;
	unsigned n;
};

static void ask(struct probes *p, const struct config_target *t, const struct config_lun *l,
		unsigned questions, struct impact_lun *facts)
{
	if (!questions)
		return;
	p->v[p->n] = (struct probe){
		.target = t->name, .l = l, .questions = questions, .facts = *facts
	};
	p->to[p->n++] = facts;
}

static bool is_served(const struct impact_lun *f)
{
	return f && (f->open || f->standby);
}

/* How the disk of l is checked. was, now: the present LUN of the same name, or NULL. */
static unsigned check_questions(const struct config_lun *l, const struct config_lun *was,
				const struct impact_lun *now, bool dry_run)
{
	const bool reopens = !was || impact_reopens(was, l);
	const bool other_size = was && l->size && l->size != was->size;
	const bool resized = other_size && config_backing_id(was) == config_backing_id(l) &&
			     (is_served(now) || !was->online);

	if (!l->online || (!l->path && !l->image) || (!reopens && !other_size) ||
	    (!is_served(now) && !dry_run))
		return 0;
	/* Only Ceph can tell whether an image can grow. */
	if (!reopens && is_served(now))
		return l->image ? 0 : PROBE_CHECK | PROBE_RESIZED | PROBE_STAYS_OPEN;
	return PROBE_CHECK | (resized ? PROBE_RESIZED : 0);
}

/* Whether the scheduled snapshots can need another amount of space. */
static bool schedule_differs(const struct config_lun *was, const struct config_lun *l)
{
	const struct config_snapshots *a = &was->snapshots, *b = &l->snapshots;

	return a->every != b->every || a->keep != b->keep || !a->create != !b->create ||
	       strcmp(a->dir ?: "", b->dir ?: "") != 0 ||
	       config_backing_id(was) != config_backing_id(l);
}

static bool needs_snapshots(const struct config *c, const struct config_lun *l)
{
	return l->snapshots.every || config_in_any_backup(c, l->name);
}

/* Only a change is judged, so that an old problem does not block other changes. */
static unsigned snapshot_questions(const struct config *now, const struct config_lun *was,
				   const struct config *next, const struct config_lun *l)
{
	const bool same_dir = was && !strcmp(was->snapshots.dir ?: "", l->snapshots.dir ?: "");

	if (!same_dir && l->snapshots.dir)
		return PROBE_SNAPSHOTS_DIR;
	return l->path && needs_snapshots(next, l) && !(same_dir && needs_snapshots(now, was))
		       ? PROBE_SNAPSHOTS_DIR
		       : 0;
}

/* Whether hosts could write to a file or device for the first time. was, lu: may be NULL. */
static bool exposes_new_store(const struct config_lun *l, const struct config_lun *was,
			      const struct lu *lu)
{
	if (!l->path || l->handler || l->readonly || l->cloning)
		return false;
	if (!was)
		return true;
	/* A clone, move or restore has the data of a raw disk. */
	if (was->cloning)
		return false;
	if (was->handler || was->readonly)
		return true;
	/* Its file may have come after it was added. */
	if (!was->online && l->online && !lu_identified(lu_known(lu)))
		return true;
	/* With the LUN's very size it is a copy, which may have lost its mark. */
	if (l->size && l->size == was->size)
		return false;
	return config_backing_id(was) != config_backing_id(l);
}

/*
 * Hosts can write any header to a raw disk. But an image also gets a mark, from a handler or by
 * being copied over a served file, so the mark counts only for a LUN that continues a raw one.
 */
static unsigned image_questions(const struct config_lun *l, const struct config_lun *was,
				const struct lu *lu)
{
	const bool continues_raw_disk = was ? !was->handler : l->uuid_given;

	if (l->raw || !exposes_new_store(l, was, lu))
		return 0;
	return continues_raw_disk ? PROBE_IMAGE | PROBE_RAW_IF_MARKED : PROBE_IMAGE;
}

/* was, lu, now: of the present LUN of the same name, or NULL. Returns the open questions. */
static unsigned lun_next(struct impact_lun *f, const struct config *next,
			 const struct config_lun *l, const struct config_lun *was,
			 const struct lu *lu, const struct impact_lun *now, bool dry_run)
{
	unsigned questions =
		(was ? 0 : PROBE_FILE | PROBE_ADDED) | check_questions(l, was, now, dry_run);

	if (l->uuid_given)
		memcpy(f->uuid, l->uuid, sizeof(f->uuid));
	else if (was && (!was->uuid_given || config_is_shared(next, l)))
		memcpy(f->uuid, now->uuid, sizeof(f->uuid));
	else if (!config_is_shared(next, l))
		questions |= PROBE_UUID;
	/* Until the probe answers, nothing vouches for the file. */
	f->unmarked = was && l->path && backend_busy(lu->be) &&
		      (config_backing_id(was) != config_backing_id(l) ||
		       (!was->online && l->online && config_has_mark(l)));
	if (f->unmarked || (was && trouble_is_set(lu->be, TROUBLE_MOVED)))
		questions |= PROBE_MARK;
	if (was && config_backing_id(was) != config_backing_id(l) && mirror_is_offered(lu))
		questions |= PROBE_MARK;
	if (was && !was->online && was->size != l->size)
		questions |= PROBE_FILE;
	if (was && !was->online && l->online)
		questions |= PROBE_ONLINE;
	if (l->snapshots.every && (!was || schedule_differs(was, l)))
		questions |= PROBE_SCHEDULE;
	return questions | image_questions(l, was, lu);
}

static void ask_now(struct facts *f, struct probes *p, const struct served *now)
{
	const struct config *c = now->cfg;
	unsigned at = 0;

	for (const struct config_target *t = c->targets; t && t < c->targets + c->ntargets; t++)
		for (const struct config_lun *l = t->luns; l && l < t->luns + t->nluns; l++, at++) {
			lun_now(&f->now_luns[at], now->lus[at]);
			/* A LUN that is offline has not read its reservations. */
			if (!l->online && !config_is_shared(c, l) &&
			    lu_identified(lu_known(now->lus[at])))
				ask(p, t, l, PROBE_PR, &f->now_luns[at]);
		}
}

static void ask_next(struct facts *f, struct probes *p, const struct served *now,
		     const struct config *next, bool dry_run)
{
	struct impact_lun *to = f->next_luns;

	for (unsigned i = 0; i < next->ntargets; i++) {
		const struct config_target *t = &next->targets[i];
		const struct config_target *was = config_target_named(now->cfg, t->name, i);
		unsigned first = 0; /* the index of its first LUN in now->lus */

		for (const struct config_target *o = now->cfg->targets; was && o < was; o++)
			first += o->nluns;
		for (const struct config_lun *l = t->luns; l && l < t->luns + t->nluns; l++, to++) {
			const int at = config_lun_before(next, was, t, (unsigned)(l - t->luns));
			const struct config_lun *old = was && at >= 0 ? &was->luns[at] : NULL;
			const unsigned questions =
				old ? lun_next(to, next, l, old, now->lus[first + at],
					       &f->now_luns[first + at], dry_run)
				    : lun_next(to, next, l, NULL, NULL, NULL, dry_run);

			ask(p, t, l, questions | snapshot_questions(now->cfg, old, next, l), to);
		}
	}
}

struct backing_search {
	const struct probe *probe;
	bool found;
};

static void backing_file_compare(void *arg, const struct backing_file *f)
{
	struct backing_search *s = arg;

	s->found |= f->device == s->probe->device && f->inode == s->probe->inode;
}

/* Whether the LUN's file is served in `next`, under any name. */
static bool stays_online(const struct config *next, const struct config_lun *was)
{
	for (const struct config_target *t = next->targets; t < next->targets + next->ntargets; t++)
		for (unsigned i = 0; i < t->nluns; i++)
			if (t->luns[i].online &&
			    config_backing_id(&t->luns[i]) == config_backing_id(was))
				return true;
	return false;
}

/* The image's lock holds off such a LUN only until the next start, when either may open first. */
static void find_backing_file(struct probe *p, const struct served *now, const struct config *next)
{
	for (unsigned i = 0; p->inode && i < now->nlus; i++) {
		struct backing_search s = { .probe = p };

		backing_each(now->lus[i]->be, backing_file_compare, &s);
		if (s.found && stays_online(next, config_lun_named(now->cfg, now->lus[i]->id.name)))
			probe_fail(p, p->l->readonly
					      ? "is the backing file of another LUN "
						"(expected only one of the two to be online)"
					      : "is the backing file of another LUN, which a "
						"write would damage");
	}
}

static void take_problem(struct impact_lun *to, const struct probe *p)
{
	if (!*p->problem)
		return;
	free((void *)to->problem);
	to->problem = must_strdup(p->problem);
	to->advisory = (p->questions & (PROBE_ONLINE | PROBE_FILE)) == PROBE_ONLINE;
}

/*
 * Whether the LUNs in p that are new or come online conflict with others. This is a second round,
 * so that a large image or the hung disk of another LUN delays no other answer.
 */
static void probe_conflicts(struct probes *p, const struct served *now, const struct config *next,
			    void (*alive)(void))
{
	unsigned n = 0;

	for (unsigned i = 0; i < p->n; i++) {
		const struct config_lun *l = p->v[i].l;
		const bool comes_online = p->v[i].questions & PROBE_ONLINE;
		const bool is_new = !comes_online && p->v[i].questions & PROBE_FILE;

		if ((!is_new && !comes_online) || !l->online || !l->path ||
		    (p->to[i]->problem && !p->to[i]->advisory))
			continue;
		p->v[n] =
			(struct probe){ .l = l,
					.target = p->v[i].target,
					.questions = PROBE_BACKING | (is_new ? PROBE_OVERLAP : 0) };
		p->to[n++] = p->to[i];
	}
	probes_run(now->cfg, next, p->v, n, alive);
	for (unsigned i = 0; i < n; i++) {
		find_backing_file(&p->v[i], now, next);
		take_problem(p->to[i], &p->v[i]);
	}
}

static void luns_gather(struct facts *f, const struct served *now, const struct config *next,
			bool dry_run, void (*alive)(void))
{
	struct probes p = { .n = 0 };
	unsigned nnext = 0, answered;

	for (unsigned i = 0; i < next->ntargets; i++)
		nnext += next->targets[i].nluns;
	f->nnow = now->nlus;
	f->nnext = nnext;
	f->now_luns = must_alloc(now->nlus + 1, sizeof(*f->now_luns));
	f->next_luns = must_alloc(nnext + 1, sizeof(*f->next_luns));
	p.v = must_alloc(now->nlus + nnext + 1, sizeof(*p.v));
	p.to = (struct impact_lun **)must_alloc(now->nlus + nnext + 1, sizeof(*p.to));
	ask_now(f, &p, now);
	ask_next(f, &p, now, next, dry_run);
	answered = probes_run(now->cfg, next, p.v, p.n, alive);
	for (unsigned i = 0; i < p.n; i++) {
		*p.to[i] = p.v[i].facts;
		if (p.v[i].questions & PROBE_FILE)
			find_backing_file(&p.v[i], now, next);
		p.to[i]->unchecked = i >= answered && p.v[i].questions & PROBE_CHECK;
		if (p.to[i]->unchecked)
			(void)snprintf(p.v[i].problem, sizeof(p.v[i].problem),
				       "its disk, another disk of this change or state_dir does "
				       "not answer");
		take_problem(p.to[i], &p.v[i]);
	}
	if (dry_run)
		probe_conflicts(&p, now, next, alive);
	free(p.v);
	free((void *)p.to);
}

/* ---- on the reactors ------------------------------------------------------------------------- */

static void lu_here(struct impact_lun *f, struct lu *lu, const struct config *next)
{
	const struct lu_view *view = &lu->views[reactor_index(reactor_self())];
	const struct lu_value *v;
	struct lun_gate *g;

	/* Hosts scan each LUN that they see, which must not keep it from being deleted. */
	if (opening_is_deleted_by(lu->opening, next) ||
	    config_shared_file(next->text.shared, CONFIG_DELETING, lu->id.name))
		f->in_use |= view->pending != 0;
	else
		cds_list_for_each_entry(g, &view->gates, link)
			f->in_use |= !g->orphan;
	if (lu->home != reactor_self() || f->pr)
		return;
	v = &lu->value->v;
	f->pr = memcpy(must_alloc(1, pr_state_size(v->pr)), v->pr, pr_state_size(v->pr));
	f->reserved6 = v->reserved6;
	f->reserved6_by = v->reserved6_by;
}

static void session_take(struct conn *c, void *arg)
{
	struct facts *f = arg;
	struct session *s = c->session;
	const struct config_target *t =
		s && s->node ? config_target_named(f->in.now, s->node->name, s->node->at) : NULL;
	struct impact_session *to;

	if (!t)
		return;
	session_record_luns(s);
	if (f->nsessions == f->room) {
		struct impact_session *old = f->sessions;

		f->room *= 2;
		f->sessions =
			memcpy(must_alloc(f->room, sizeof(*old)), old, f->nsessions * sizeof(*old));
		explicit_bzero(old, f->nsessions * sizeof(*old));
		free(old);
	}
	to = &f->sessions[f->nsessions++];
	*to = (struct impact_session){ .nexus = s->nexus->nexus,
				       .target = t->name,
				       .portal = c->portal,
				       .proof = s->proof,
				       .stale = s->stale,
				       .restricted = s->restricted };
	memcpy(to->peer, c->from, sizeof(to->peer));
}

static void gather_here(void *arg)
{
	struct facts *f = arg;

	for (unsigned i = 0; i < f->nnow; i++)
		lu_here(&f->now_luns[i], served()->lus[i], f->in.next);
	conn_each(session_take, f);
}

/* ---- hosts ----------------------------------------------------------------------------------- */

static int session_order(const void *a, const void *b)
{
	const struct impact_session *x = a, *y = b;

	return strcmp(x->target, y->target) ?: strcmp(x->nexus.initiator, y->nexus.initiator);
}

static int host_order(const void *a, const void *b)
{
	const struct host_luns *x = a, *y = b;

	return strcmp(x->target, y->target) ?: strcmp(x->initiator, y->initiator);
}

static int session_to_host(const struct impact_session *s, const struct host_luns *h)
{
	return strcmp(s->target, h->target) ?: strcmp(s->nexus.initiator, h->initiator);
}

static bool hosts_gather(struct facts *f)
{
	const struct impact_session *s = f->sessions, *end = s + f->nsessions;

	f->seen = host_luns_copy(&f->in.nhosts);
	if (!f->seen)
		return false;
	qsort(f->sessions, f->nsessions, sizeof(*f->sessions), session_order);
	qsort(f->seen, f->in.nhosts, sizeof(*f->seen), host_order);
	f->hosts = must_alloc(f->in.nhosts + 1, sizeof(*f->hosts));
	for (unsigned i = 0; i < f->in.nhosts; i++) {
		struct impact_host *h = &f->hosts[i];

		h->seen = &f->seen[i];
		while (s < end && session_to_host(s, h->seen) < 0)
			s++;
		for (h->sessions = s; s < end && !session_to_host(s, h->seen); s++)
			h->nsessions++;
	}
	return true;
}

/* ---- all of it ------------------------------------------------------------------------------- */

bool facts_gather(struct facts *f, const struct served *now, const struct config *next,
		  bool dry_run, void (*alive)(void))
{
	*f = (struct facts){ .in = { .now = now->cfg, .next = next },
			     .sessions = must_alloc(1, sizeof(*f->sessions)),
			     .room = 1 };
	/* Without a LUN, nothing else has loaded it. */
	if (!now->nlus)
		host_luns_load(daemon_state.state_dir);
	f->seen_error = host_luns_complete();
	/* What may block comes first, so that sessions and reservations are up to date. */
	luns_gather(f, now, next, dry_run, alive);
	rcall_each(gather_here, f);
	if (!hosts_gather(f))
		return false;
	f->in.now_luns = f->now_luns;
	f->in.next_luns = f->next_luns;
	f->in.hosts = f->hosts;
	f->in.witness_reactor = reactor_witness();
	return true;
}

void facts_free(struct facts *f)
{
	for (unsigned i = 0; i < f->nnow; i++)
		free((void *)f->now_luns[i].pr);
	for (unsigned i = 0; i < f->nnext; i++) {
		free((void *)f->next_luns[i].problem);
		free((void *)f->next_luns[i].snapshots_denied);
	}
	if (f->sessions)
		explicit_bzero(f->sessions, f->nsessions * sizeof(*f->sessions));
	free(f->now_luns);
	free(f->next_luns);
	free(f->sessions);
	free(f->seen);
	free(f->hosts);
	*f = (struct facts){ .nnow = 0 };
}
