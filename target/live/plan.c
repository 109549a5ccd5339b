/* SPDX-License-Identifier: Apache-2.0 */
#include "target/live/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/trouble.h"
#include "pr/state.h"
#include "target/base/json.h"
#include "target/base/mutate.h"
#include "target/cluster/cluster.h"
#include "target/config/config_diff.h"
#include "target/config/config_read.h"
#include "target/loop/rcall.h"
#include "target/lu/lu_cmd.h"
#include "target/lu/open.h"
#include "target/state/mark.h"

/* ---- entries --------------------------------------------------------------------------------- */

/* name may be NULL. Takes over keys, which may be NULL. */
static json_t *entry(json_t *list, const char *what, const char *name, const char *action,
		     json_t *keys)
{
	json_t *o = json_object();

	json_put_string(o, "what", what);
	json_put_string(o, "name", name);
	json_put_string(o, "action", action);
	json_object_set_new(o, "keys", keys ? keys : json_array());
	json_array_append_new(list, o);
	return o;
}

static void lun_entry(struct plan *p, const char *target, const struct config_lun *l,
		      const char *action, json_t *keys)
{
	json_t *o = entry(p->changes, "lun", l->name, action, keys);

	json_put_string(o, "target", target);
	json_put_int(o, "lun", l->lun);
}

/* ---- settings -------------------------------------------------------------------------------- */

struct settings {
	struct plan *p;
	const char *section; /* NULL: the whole file */
	void *next;
	const void *now;
};

static void setting(void *arg, const struct schema_key *k)
{
	struct settings *s = arg;
	char name[128];

	if (k->type == SCHEMA_MAP && k->sub->nkeys) {
		struct settings in = { .p = s->p,
				       .section = k->name,
				       .next = (char *)s->next + k->offset,
				       .now = (const char *)s->now + k->offset };

		config_section_diff(k->sub, in.now, in.next, setting, &in);
		return;
	}
	/* These have entries of their own. */
	if (!strcmp(k->name, "targets") || !strcmp(k->name, "portals"))
		return;
	snprintf(name, sizeof(name), "%s%s%s", s->section ? s->section : "", s->section ? "." : "",
		 k->name);
	if (!k->restart) {
		entry(s->p->changes, "setting", name, "change", NULL);
		return;
	}
	config_key_copy(k, s->next, s->now);
	json_array_append_new(s->p->restart, json_pack("{s:s}", "key", name));
}

/* ---- portals --------------------------------------------------------------------------------- */

static void key_add(void *arg, const struct schema_key *k)
{
	json_array_append_new(arg, json_string(k->name));
}

static json_t *keys_of(const struct schema *s, const void *a, const void *b)
{
	json_t *keys = json_array();

	config_section_diff(s, a, b, key_add, keys);
	return keys;
}

static void portals(struct plan *p, const struct config *now, const struct config *next)
{
	for (unsigned i = 0; i < now->nportals; i++)
		if (!config_portal_named(next, now->portals[i].name))
			entry(p->changes, "portal", now->portals[i].name, "remove", NULL);
	for (unsigned i = 0; i < next->nportals; i++) {
		const struct config_portal *b = &next->portals[i],
					   *a = config_portal_named(now, b->name);
		json_t *keys = a ? keys_of(config_portal_schema(), a, b) : NULL;

		if (!a)
			entry(p->changes, "portal", b->name, "add", NULL);
		else if (json_array_size(keys))
			entry(p->changes, "portal", b->name, "change", keys);
		else
			json_decref(keys);
	}
}

/* Hosts would take the ports of two gateways for one, and so would reservations. */
static void groups_free(struct plan *p, const struct config *now, const struct config *next)
{
	struct cluster_status s;

	if (!cluster_on())
		return;
	cluster_status(&s);
	for (unsigned i = 0; i < next->nportals; i++)
		if (!config_has_group(now, next->portals[i].group) &&
		    rules_group_taken(&s.rules, next->portals[i].group, p->refused,
				      sizeof(p->refused)))
			return;
}

/* ---- whether a disk may be taken away -------------------------------------------------------- */

struct users {
	struct lu *lu;
	unsigned sessions;
	bool reserved;
};

static void users_here(void *arg)
{
	struct users *u = arg;
	struct lu_view *p = &u->lu->views[reactor_index(reactor_self())];
	struct lun_gate *g;

	cds_list_for_each_entry(g, &p->gates, link)
		u->sessions += !g->orphan;
	if (u->lu->home == reactor_self())
		u->reserved = u->lu->value->v.pr->type || u->lu->value->v.reserved6;
}

/*
 * A disk that hosts use is not taken from them by a slip in a file: the administrator takes it
 * offline first, which loses nothing.
 */
static void guard(struct plan *p, struct lu *lu, const char *what, bool force)
{
	struct users u = { .lu = lu };

	if (p->refused[0] || !opening_lun(lu->opening)->online)
		return;
	rcall_each(users_here, &u);
	if ((u.reserved && !MUTATION(MUT_FORCE_RESERVED)) || u.sessions) {
		snprintf(p->refused, sizeof(p->refused),
			 "LUN %s would be %s, but %s: take it offline first, while the file still "
			 "has it as it was ('holdfast lun offline %s')",
			 lu->id.name, what,
			 u.reserved ? "a host has a reservation on it" : "hosts use it",
			 lu->id.name);
		return;
	}
	if (force)
		return;
	snprintf(p->refused, sizeof(p->refused), "LUN %s would be %s", lu->id.name, what);
	p->forcible = true;
}

/* Why a disk has its data in no other place than in the open LUN; or NULL. */
static const char *only_open(const struct lu *lu, const char *backend)
{
	const uint32_t is = trouble_of(lu->be);

	if (!strcmp(backend, "memory"))
		return "is in memory: closing it would lose its data";
	if (is & 1u << TROUBLE_DELETED)
		return "has a file that was deleted: closing it would lose its data. Copy it "
		       "first; the log has the command (event=lun_deleted)";
	if (is & 1u << TROUBLE_REPLACED)
		return "has a file or device whose name another one has now: closing it could lose "
		       "its data. Copy it first; the log has the command (event=lun_replaced)";
	return NULL;
}

/* Whoever thinks about force has to know this before anything else. */
static void not_lost(struct plan *p, const struct lu *lu, const char *backend, bool force)
{
	const char *why = only_open(lu, backend);

	if (!why || (p->refused[0] && !p->forcible) || force || !opening_lun(lu->opening)->online)
		return;
	snprintf(p->refused, sizeof(p->refused), "LUN %s %s", lu->id.name, why);
	p->forcible = true;
}

/* What is behind the new end would be lost, and only its hosts know what that is. */
static void not_smaller(struct plan *p, const struct lu *lu)
{
	if (!p->refused[0])
		snprintf(
			p->refused, sizeof(p->refused),
			"LUN %s would get smaller, which the daemon never does: it has size: %llu. "
			"To shorten it, take it offline, shorten its file or device yourself, and "
			"bring it online",
			lu->id.name, (unsigned long long)backend_caps(lu->be)->size);
}

/* ---- LUNs ------------------------------------------------------------------------------------ */

struct lun_diff {
	json_t *keys;
	bool reopen, size, number;
	bool moved;	  /* it is the same file with another path */
	const char *disk; /* why it is another disk for hosts; NULL: it is not */
};

/* Keys whose change puts another disk before hosts that use it. */
static const struct {
	const char *key, *what;
} other_disk[] = {
	{ "path", "on another disk" },
	{ "backend", "on another disk" },
	{ "handler", "on another disk" },
	{ "config", "on another disk" },
	{ "pool", "on another disk" },
	{ "namespace", "on another disk" },
	{ "image", "on another disk" },
	{ "lun", "behind another number" },
	{ "block_size", "a disk with other blocks" },
	{ "uuid", "another disk for its hosts" },
	{ "naa", "another disk for its hosts" },
	{ "serial", "another disk for its hosts" },
	{ "t10_id", "another disk for its hosts" },
};

static void lun_key(void *arg, const struct schema_key *k)
{
	struct lun_diff *d = arg;

	key_add(d->keys, k);
	d->size |= !strcmp(k->name, "size");
	for (unsigned i = 0; i < sizeof(other_disk) / sizeof(other_disk[0]); i++)
		if (!strcmp(k->name, other_disk[i].key) &&
		    !(d->moved && !strcmp(k->name, "path")) &&
		    !(MUTATION(MUT_RELOAD_BLOCK_SIZE) && !strcmp(k->name, "block_size")))
			d->disk = other_disk[i].what;
	d->number |= !strcmp(k->name, "lun");
	d->reopen |= !k->live;
}

/* The LUNs that a target has now. */
struct present {
	const struct config_target *t; /* NULL: it is new */
	const struct lun_map *map;     /* in the same order */
	bool *stays;		       /* the next configuration has a LUN of that name */
	unsigned at;		       /* where the next one probably is */
};

static struct present present_of(const struct served *now, const struct config_target *t)
{
	return (struct present){
		.t = t,
		.map = t ? now->maps[t - now->cfg->targets] : NULL,
		.stays = must_alloc(t ? t->nluns : 0, sizeof(bool)),
	};
}

/* Returns its place, or -1. */
static int present_find(struct present *now, const struct config_lun *l)
{
	const unsigned n = now->t ? now->t->nluns : 0;

	for (unsigned i = 0; i < n; i++) {
		const unsigned k = (now->at + i) % n;

		if (strcmp(now->t->luns[k].name, l->name) != 0)
			continue;
		now->at = k + 1;
		now->stays[k] = true;
		return (int)k;
	}
	return -1;
}

static void end_add(struct plan *p, struct lu *lu, bool replaced)
{
	p->ends[p->nends++] = (struct plan_end){ .lu = lu, .replaced = replaced };
}

/*
 * Whether the file of a LU has got another name, and the next configuration has that. The mark of
 * the file tells.
 */
static bool is_moved(const struct lu *lu, const struct config_lun *next)
{
	struct disk_mark m;
	bool copied;

	return trouble_of(lu->be) & 1u << TROUBLE_MOVED && next->path &&
	       !mark_get(next->path, daemon_state.state_dir, &m, &copied) && !copied &&
	       !memcmp(m.uuid, lu->id.uuid, sizeof(m.uuid));
}

/* Another gateway has it open, and this one could take over. A mistake may always be corrected. */
static bool is_standby(const struct lu *lu)
{
	return lu->share && trouble_of(lu->be) & 1u << TROUBLE_ELSEWHERE &&
	       share_is_alike(lu->share);
}

static void lun_next(struct plan *p, struct present *now, const struct config_target *t,
		     const struct config_lun *l, bool force)
{
	const int at = present_find(now, l);
	struct lu *lu = at < 0 ? NULL : now->map->lus[at];
	struct plan_lun *to = &p->luns[p->nluns++];
	struct lun_diff d = { 0 };
	bool fenced;
	char why[8];

	*to = (struct plan_lun){ .l = l };
	if (!lu) {
		lun_entry(p, t->name, l, "add", NULL);
		return;
	}
	d.keys = json_array();
	d.moved = is_moved(lu, l);
	config_section_diff(config_lun_schema(), &now->t->luns[at], l, lun_key, &d);
	/* One that did not get its size is asked again. */
	d.size |= l->size != opening_lun(lu->opening)->size && lun_grow_why(lu, why, sizeof(why));
	/* One that could not be opened is tried anew, with its new size. */
	d.reopen |= d.size && backend_busy(lu->be);
	/* Another server has taken over its image: only a new client of Ceph can have it again. */
	fenced = trouble_of(lu->be) & 1u << TROUBLE_FENCED || opening_lost(lu->opening);
	d.reopen |= fenced;
	if (!d.reopen)
		to->keep = lu;
	else
		end_add(p, lu, true);
	to->resize = to->keep && d.size;
	/* No host has had the disk of one that is not open, but its number. */
	if (d.disk && (d.number || !backend_busy(lu->be) || is_standby(lu)))
		guard(p, lu, d.disk, force);
	if (d.reopen)
		not_lost(p, lu, now->t->luns[at].backend, force);
	if (to->resize && l->size && l->size < backend_caps(lu->be)->size)
		not_smaller(p, lu);
	if (json_array_size(d.keys) || fenced)
		lun_entry(p, t->name, l, d.reopen ? "replace" : "change", d.keys);
	else
		json_decref(d.keys);
}

static void luns_removed(struct plan *p, const struct present *now, bool force)
{
	for (unsigned i = 0; now->t && i < now->t->nluns; i++) {
		struct lu *lu = now->map->lus[i];

		if (now->stays[i])
			continue;
		end_add(p, lu, false);
		lun_entry(p, now->t->name, &now->t->luns[i], "remove", NULL);
		guard(p, lu, "removed", force);
		not_lost(p, lu, now->t->luns[i].backend, force);
	}
}

/* ---- targets --------------------------------------------------------------------------------- */

static const struct config_target *target_of(const struct config *c, const char *name, unsigned at)
{
	for (unsigned i = 0; i < c->ntargets; i++) {
		const struct config_target *t = &c->targets[(at + i) % c->ntargets];

		if (!strcmp(t->name, name))
			return t;
	}
	return NULL;
}

static void target_key(void *arg, const struct schema_key *k)
{
	if (strcmp(k->name, "luns") != 0)
		key_add(arg, k);
}

static bool same_portals(const struct config *a, const struct config_target *ta,
			 const struct config *b, const struct config_target *tb)
{
	if (ta->nportals != tb->nportals)
		return false;
	for (unsigned i = 0; i < ta->nportals; i++)
		if (strcmp(a->portals[ta->portals[i]].name, b->portals[tb->portals[i]].name) != 0)
			return false;
	return true;
}

static void target_next(struct plan *p, const struct served *now, const struct config *next,
			const struct config_target *t, bool force)
{
	const unsigned i = (unsigned)(t - next->targets);
	const struct config_target *was = target_of(now->cfg, t->name, i);
	struct present luns = present_of(now, was);
	json_t *keys = json_array();
	bool hosts = false;

	if (was)
		config_section_diff(config_target_schema(), was, t, target_key, keys);
	for (size_t k = 0; k < json_array_size(keys); k++)
		hosts |= !strcmp(json_string_value(json_array_get(keys, k)), "hosts");
	if (was && !same_portals(now->cfg, was, next, t))
		json_array_append_new(keys, json_string("portals"));
	if (!was || json_array_size(keys))
		entry(p->changes, "target", t->name, was ? "change" : "add", keys);
	else
		json_decref(keys);
	for (unsigned k = 0; k < t->nluns; k++) {
		lun_next(p, &luns, t, &t->luns[k], force);
		p->luns[p->nluns - 1].look = hosts && p->luns[p->nluns - 1].keep;
	}
	luns_removed(p, &luns, force);
	free(luns.stays);
}

static void targets_removed(struct plan *p, const struct served *now, const struct config *next,
			    bool force)
{
	for (unsigned i = 0; i < now->nnodes; i++) {
		struct present luns;

		if (target_of(next, now->nodes[i]->name, i))
			continue;
		entry(p->changes, "target", now->nodes[i]->name, "remove", NULL);
		luns = present_of(now, &now->cfg->targets[i]);
		luns_removed(p, &luns, force);
		free(luns.stays);
	}
}

/* ---- all of it ------------------------------------------------------------------------------- */

bool plan_make(struct plan *p, const struct served *now, struct config *next, bool force)
{
	struct settings all = { .p = p, .next = next, .now = now->cfg };
	unsigned nluns = 0;

	memset(p, 0, sizeof(*p));
	for (unsigned i = 0; i < next->ntargets; i++)
		nluns += next->targets[i].nluns;
	p->luns = calloc(nluns + 1, sizeof(*p->luns));
	p->ends = calloc(now->nlus + 1, sizeof(*p->ends));
	p->changes = json_array();
	p->restart = json_array();
	if (!p->luns || !p->ends || !p->changes || !p->restart) {
		plan_free(p);
		return false;
	}
	config_section_diff(&config_schema, now->cfg, next, setting, &all);
	portals(p, now->cfg, next);
	groups_free(p, now->cfg, next);
	for (unsigned i = 0; i < next->ntargets; i++)
		target_next(p, now, next, &next->targets[i], force);
	targets_removed(p, now, next, force);
	return true;
}

void plan_free(struct plan *p)
{
	free(p->luns);
	free(p->ends);
	json_decref(p->changes);
	json_decref(p->restart);
	memset(p, 0, sizeof(*p));
}
