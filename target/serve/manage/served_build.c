/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/manage/served_build.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "target/serve/cache/page_pool.h"
#include "target/serve/cluster/cluster.h"
#include "target/config/config_buffers.h"
#include "target/config/config_lookup.h"
#include "target/runtime/base/alloc.h"
#include "target/runtime/log/log.h"
#include "target/serve/manage/admission.h"
#include "target/serve/manage/outdated_lu.h"
#include "target/serve/qos/host_rate.h"
#include "target/serve/manage/open.h"
#include "target/runtime/loop/buf.h"
#include "target/state/host_luns.h"

/*
 * On a target with data LUNs and witnesses, so much of each write may be sent unasked. A queue full
 * of writes in the initiator's socket stands in front of its next command to the witness. The rest
 * is asked for when there is room (xfer.c).
 */
enum { MIXED_FIRST_BURST = 8 << 10 };

/* ---- targets --------------------------------------------------------------------------------- */

static unsigned witnesses(const struct config_target *t)
{
	unsigned n = 0;

	for (unsigned i = 0; i < t->nluns; i++)
		n += t->luns[i].type == LUN_WITNESS;
	return n;
}

static bool is_lane(const struct config_target *t)
{
	return reactor_witness() && config_only_witnesses(t);
}

/* The target ports of a target, ascending. If several gateways serve it, it has those of all. */
static unsigned ports_of(const struct config *cfg, const struct config_target *t, uint16_t *tpgts)
{
	uint16_t others[GATEWAYS_MAX * LU_ACTIVE_MAX];
	unsigned n = 0, nothers = 0;

	for (unsigned i = 0; i < t->nportals; i++)
		groups_add(tpgts, &n, cfg->portals[t->portals[i]].group);
	if (config_target_is_shared(cfg, t))
		nothers = cluster_groups(others, GATEWAYS_MAX * LU_ACTIVE_MAX);
	for (unsigned i = 0; i < nothers; i++)
		groups_add(tpgts, &n, others[i]);
	return n;
}

/* The portals of one group are one target port. */
static struct lun_map *map_make(const struct config *cfg, const struct config_target *t)
{
	uint16_t *tpgts = calloc(t->nportals + GATEWAYS_MAX * LU_ACTIVE_MAX, sizeof(*tpgts)),
		 *luns = calloc(t->nluns + 1, sizeof(*luns));
	struct lun_map *m = NULL;

	for (unsigned i = 0; luns && i < t->nluns; i++)
		luns[i] = t->luns[i].lun;
	if (tpgts && luns)
		m = lun_map_new(t->name, tpgts, ports_of(cfg, t, tpgts), luns, t->nluns);
	free(tpgts);
	free(luns);
	return m;
}

/* ---- what hosts see -------------------------------------------------------------------------- */

/* NULL: out of memory. */
static struct lun_map *view_make(const struct lun_map *all, const struct config_target *t,
				 const struct login_grant *g)
{
	unsigned n = g->luns ? g->nluns : t->nluns;
	uint16_t *luns = calloc(n + 1, sizeof(*luns));
	struct lun_map *m;

	if (!luns)
		return NULL;
	for (unsigned i = 0; i < n; i++)
		luns[i] = g->luns ? g->luns[i].lun : t->luns[i].lun;
	m = lun_map_new(t->name, all->scsi.tpgts, all->scsi.ntpgts, luns, n);
	free(luns);
	for (unsigned i = 0; m && i < n; i++) {
		m->lus[i] = all->lus[g->luns ? config_lun_index(t, g->luns[i].name, i) : (int)i];
		m->readonly[i] = g->luns ? g->luns[i].readonly : g->readonly;
	}
	return m;
}

/* The map of the target has its LUs. */
static bool views_make(struct lun_map *all, const struct config_target *t)
{
	all->hosts = calloc(t->nhosts + 1, sizeof(struct lun_map *));
	if (!all->hosts)
		return false;
	for (all->nhosts = 0; all->nhosts < t->nhosts; all->nhosts++) {
		const struct login_grant *g = &t->hosts[all->nhosts];

		if (!g->luns && !g->readonly)
			continue;
		all->hosts[all->nhosts] = view_make(all, t, g);
		if (!all->hosts[all->nhosts])
			return false;
	}
	return true;
}

/* ---- for the login --------------------------------------------------------------------------- */

static bool login_make(struct login_target *lt, const struct config *cfg,
		       const struct config_target *t)
{
	struct login_portal *lp = calloc(t->nportals + 1, sizeof(*lp));

	if (!lp)
		return false;
	*lt = (struct login_target){
		.grants = t->hosts,
		.ngrants = t->nhosts,
		.initiators = (const char *const *)t->initiators,
		.ninitiators = t->ninitiators,
		.networks = t->networks,
		.nnetworks = t->nnetworks,
		.auth = t->auth,
		.portals = lp,
		.nportals = t->nportals,
		.first_burst =
			reactor_witness() && witnesses(t) && !is_lane(t) ? MIXED_FIRST_BURST : 0,
		.other_portals = config_target_is_shared(cfg, t) ? portals_of_others : NULL,
	};
	snprintf(lt->name, sizeof(lt->name), "%s", t->name);
	snprintf(lt->alias, sizeof(lt->alias), "%s", t->alias ? t->alias : "");
	for (unsigned i = 0; i < t->nportals; i++) {
		const struct config_portal *p = &cfg->portals[t->portals[i]];

		config_portal_address(p, lp[i].address);
		lp[i].tpgt = p->group;
		lp[i].ipv4 = p->ipv4;
	}
	return true;
}

/* ---- all of it ------------------------------------------------------------------------------- */

static struct lu *lu_open_sized(const struct config *cfg, struct node *node, struct lun_map *map,
				struct config_lun l, uint64_t size)
{
	if (size)
		l.size = size;
	return lun_open(cfg, node, map, &l);
}

/* Both maps are of the same section of the configuration. */
static bool map_unchanged(const struct lun_map *a, const struct lun_map *b)
{
	return a->scsi.ntpgts == b->scsi.ntpgts &&
	       !memcmp(a->scsi.tpgts, b->scsi.tpgts, a->scsi.ntpgts * sizeof(a->scsi.tpgts[0])) &&
	       !memcmp(a->lus, b->lus, a->scsi.nluns * sizeof(struct lu *));
}

static bool target_make(struct served *s, const struct config_target *t, lu_chooser *choose,
			const void *arg)
{
	const unsigned at = s->nnodes;
	struct node *old = served_node(served(), t->name, at);
	struct node *n = old ? node_get(old) : node_new(t->name);
	struct lun_map *m = n ? map_make(s->cfg, t) : NULL;

	if (!n)
		return false;
	s->nodes[s->nnodes++] = n;
	s->maps[at] = m;
	if (!m || !login_make(&s->login_targets[at], s->cfg, t))
		return false;
	for (unsigned i = 0; i < t->nluns; i++) {
		const struct lu_choice c = choose ? choose(arg, s->nlus) : (struct lu_choice){ 0 };
		struct lu *lu = c.keep ? c.keep : lu_open_sized(s->cfg, n, m, t->luns[i], c.size);

		if (!lu)
			return false;
		if (c.drive_window)
			lu->inherited_window = c.drive_window;
		s->lus[s->nlus++] = m->lus[i] = lu;
	}
	if (s->cfg != served()->cfg || !map_unchanged(m, served()->maps[at]))
		return views_make(m, t);
	lun_map_put(m);
	s->maps[at] = lun_map_get(served()->maps[at]);
	return true;
}

static bool is_served(const struct served *s, const struct lu *lu)
{
	for (unsigned i = 0; i < s->nlus; i++)
		if (s->lus[i] == lu)
			return true;
	return false;
}

void daemon_take_back(struct served *s)
{
	for (unsigned i = 0; i < s->nlus; i++)
		if (!is_served(served(), s->lus[i]))
			opening_end(s->lus[i]->opening);
	s->cfg = NULL;
	daemon_forget(s);
}

struct served *daemon_next(struct config *cfg, lu_chooser *choose, const void *arg)
{
	struct served *s = calloc(1, sizeof(*s));
	unsigned nluns = 0;

	if (!s)
		return NULL;
	for (unsigned i = 0; i < cfg->ntargets; i++)
		nluns += cfg->targets[i].nluns;
	s->cfg = cfg;
	s->edition = served()->edition + 1;
	s->nodes = calloc(cfg->ntargets + 1, sizeof(struct node *));
	s->maps = calloc(cfg->ntargets + 1, sizeof(struct lun_map *));
	s->login_targets = calloc(cfg->ntargets + 1, sizeof(*s->login_targets));
	s->lus = calloc(nluns + 1, sizeof(struct lu *));
	if (!s->nodes || !s->maps || !s->login_targets || !s->lus) {
		daemon_take_back(s);
		return NULL;
	}
	for (unsigned i = 0; i < cfg->ntargets; i++)
		if (!target_make(s, &cfg->targets[i], choose, arg)) {
			daemon_take_back(s);
			return NULL;
		}
	return s;
}

/* New limits hold for LUs and hosts that stay, too. */
static void serve_limits(const struct served *s)
{
	unsigned at = 0;

	for (unsigned i = 0; i < s->cfg->ntargets; i++)
		for (unsigned k = 0; k < s->cfg->targets[i].nluns; k++)
			rate_set(&s->lus[at++]->rate, &s->cfg->targets[i].luns[k].rate);
	for (unsigned i = 0, next = 0; i < s->nlus; i++) {
		struct lu *lu = s->lus[i];
		struct lu *old =
			rate_on(&lu->rate) ? served_lu(served(), lu->id.name, &next) : NULL;

		if (old)
			rate_inherit(&lu->rate, &old->rate);
	}
	if (!host_rates_set(s->cfg->hosts, s->cfg->nhosts))
		log_error("event=limits_failed msg=\"out of memory: some hosts have no limits\"");
}

static void serve_settings(const struct served *s)
{
	const struct config_lun **luns;
	struct share **shares;
	unsigned at = 0, n = 0;

	if (!s->cfg->cluster.name)
		return;
	luns = (const struct config_lun **)must_alloc(s->nlus + 1, sizeof(*luns));
	shares = (struct share **)must_alloc(s->nlus + 1, sizeof(*shares));
	for (unsigned i = 0; i < s->cfg->ntargets; i++) {
		const struct config_target *t = &s->cfg->targets[i];

		for (unsigned k = 0; k < t->nluns; k++) {
			luns[n] = &t->luns[k];
			shares[n] = s->lus[at++]->share;
			lun_settings_set(shares[n], t, luns[n]);
			n += shares[n] != NULL;
		}
	}
	lun_groups_set(s->cfg, shares, luns, n);
	free((void *)shares);
	free((void *)luns);
}

void daemon_serve(struct served *s)
{
	const struct served *old = served();

	for (unsigned i = 0; i < old->nnodes; i++)
		__atomic_store_n(&old->nodes[i]->at, UINT_MAX, __ATOMIC_RELAXED);
	for (unsigned i = 0; i < s->nnodes; i++) {
		struct node *n = s->nodes[i];

		__atomic_store_n(&n->at, i, __ATOMIC_RELAXED);
		__atomic_store_n(&n->lane, is_lane(&s->cfg->targets[i]), __ATOMIC_RELAXED);
		__atomic_store_n(&n->map, s->maps[i], __ATOMIC_RELEASE);
	}
	buf_budget_with(config_buffers(s->cfg, daemon_state.memory), config_buffers(s->cfg, 0));
	if (!getenv("HOLDFAST_NO_READ_CACHE"))
		page_pool_set_size(page_pool_size_for(daemon_state.memory));
	serve_limits(s);
	serve_settings(s);
	__atomic_store_n(&daemon_state.served, s, __ATOMIC_RELEASE);
}

void daemon_forget(struct served *s)
{
	for (unsigned i = 0; i < s->nnodes; i++) {
		node_put(s->nodes[i]);
		lun_map_put(s->maps[i]);
		free((void *)(uintptr_t)s->login_targets[i].portals);
	}
	free(s->nodes);
	free(s->maps);
	free(s->login_targets);
	free(s->lus);
	config_free((struct config *)(uintptr_t)s->cfg);
	free(s);
}

int daemon_build(struct daemon *d, struct config *cfg)
{
	struct served *s;

	d->state_dir = strdup(cfg->state_dir);
	s = d->state_dir ? daemon_next(cfg, NULL, NULL) : NULL;
	if (!s) {
		config_free(cfg);
		return -1;
	}
	daemon_serve(s);
	return 0;
}

void daemon_teardown(struct daemon *d, void (*closed)(void))
{
	struct served *s = d->served;

	/* Backwards, because backends search lists that have the newest store first. */
	for (unsigned i = s ? s->nlus : 0; i--;) {
		opening_end(s->lus[i]->opening);
		if (closed)
			closed();
	}
	host_rates_set(NULL, 0);
	host_luns_end();
	admission_end();
	outdated_end();
	page_pool_end();
	if (s)
		daemon_forget(s);
	free(d->state_dir);
	/* `stopping` stays set: a detached thread may still come to apply_lock(). */
	d->state_dir = NULL;
	d->reopen = NULL;
	d->cut = NULL;
	__atomic_store_n(&d->served, NULL, __ATOMIC_RELEASE);
}
