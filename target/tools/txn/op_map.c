/* SPDX-License-Identifier: Apache-2.0 */
/* Part of ops.h: maps LUNs to hosts and unmaps them, in the `luns` of a target's `hosts`. */
#include <string.h>

#include "target/config/config_lookup.h"
#include "target/config/config_text.h"
#include "target/tools/txn/txn_edit.h"

/* A LUN, and a host or group. The pointers lead into the configuration before the edit. */
struct pair {
	const char *host;
	struct config *cfg;
	unsigned target_at;
	const struct config_target *target;
	const struct config_lun *lun;
	const struct login_grant *own; /* the entry of that name in the target's `hosts`, or NULL */
	/* Its own entry, its group's, or one for the target's `initiators`. NULL: no login. */
	const struct login_grant *view;
};

/* ---- the state before ------------------------------------------------------------------------ */

/* For a host or group that has no entry of its own. */
static bool inherit_view(struct txn *t, struct pair *p)
{
	static const struct login_grant all_luns;
	const struct config_target *target = p->target;
	unsigned names = 0, listed = 0;

	for (unsigned i = 0; i < p->cfg->nhosts; i++) {
		const struct login_host *h = &p->cfg->hosts[i];
		const struct login_grant *g = access_grant(target->hosts, target->nhosts, h);

		if (g && !strcmp(h->name, p->host))
			p->view = g;
		if (g || !access_names_host(p->host, h))
			continue;
		names += h->ninitiators;
		listed += config_initiators_listed(target, h);
	}
	if (listed && listed < names) {
		txn_fail(&t->error, TXN_REFUSED,
			 "the target's initiators admit only some initiators of %s", p->host);
		return txn_advise(&t->error, "admit all ('holdfast initiator allow %s %s') first",
				  target->name, p->host);
	}
	if (listed)
		p->view = &all_luns;
	return true;
}

/* The caller frees p->cfg in any case. */
static bool find_pair(struct txn *t, const char *lun, const char *host, struct pair *p)
{
	struct txn_lun l;
	bool known = false;

	*p = (struct pair){ .host = host };
	if (!txn_find_lun(t, lun, &l) || !(p->cfg = txn_parse(t)))
		return false;
	p->target_at = txn_target_index(t, l.target);
	p->target = &p->cfg->targets[p->target_at];
	p->lun = &p->target->luns[config_lun_index(p->target, l.name, l.at)];
	for (unsigned i = 0; i < p->cfg->nhosts; i++)
		known |= access_names_host(host, &p->cfg->hosts[i]);
	if (!known)
		return txn_fail_advice(&t->error, TXN_NOT_FOUND,
				       "'holdfast host list' shows them, and 'holdfast host add' "
				       "gives an initiator such a name",
				       "%s has no host or group %s", t->name, host);
	if (p->target->implied_hosts) /* its first entry replaces those */
		return true;
	for (unsigned i = 0; i < p->target->nhosts; i++)
		if (!strcmp(p->target->hosts[i].name, host))
			p->own = p->view = &p->target->hosts[i];
	return p->own || inherit_view(t, p);
}

/* Whether the host sees l, and then how. */
static bool sees(const struct pair *p, const struct config_lun *l, struct login_lun *how)
{
	return p->view && config_grant_shows(p->view, l, how);
}

/* ---- edits ----------------------------------------------------------------------------------- */

/* Only if p->own is set. */
static const yaml_node_t *entry_node(const struct txn *t, const struct pair *p)
{
	return doc_item(&t->edit.doc,
			doc_get(&t->edit.doc, txn_target_at(t, p->target_at), "hosts"),
			(unsigned)(p->own - p->target->hosts));
}

/* The shortest item of a host's `luns` that says `how`. */
static json_t *item_of(const struct pair *p, const struct config_lun *l,
		       const struct login_lun *how)
{
	const bool other_access = how->readonly != (p->view && p->view->readonly);

	if (how->lun == l->lun && !other_access)
		return json_string(l->name);
	return json_pack("{s:s, s:o*, s:o*}", "name", l->name, "lun",
			 how->lun != l->lun ? json_integer(how->lun) : NULL, "readonly",
			 other_access ? json_boolean(how->readonly) : NULL);
}

/* Replaces item `at` of a list, or appends if that is negative. Takes over item. */
static bool put(struct txn *t, const yaml_node_t *map, const char *key, int at, json_t *item)
{
	const bool ok = at < 0 ? edit_append(&t->edit, map, key, item)
			       : edit_set_item(&t->edit, map, key, (unsigned)at, item);

	json_decref(item);
	return txn_edited(t, ok);
}

static bool edit_list(struct txn *t, const struct pair *p, const struct login_lun *how)
{
	const yaml_node_t *entry = entry_node(t, p);
	const int at = txn_position(t, entry, "luns", p->lun->name);

	if (how)
		return put(t, entry, "luns", at, item_of(p, p->lun, how));
	return txn_edited(t, edit_drop(&t->edit, entry, "luns", (unsigned)at));
}

/* Gives the host a list of its own, with what else it sees now. */
static bool write_list(struct txn *t, const struct pair *p, const struct login_lun *how)
{
	json_t *luns = json_array(), *entry;
	struct login_lun other;

	for (unsigned i = 0; i < p->target->nluns; i++) {
		const struct config_lun *l = &p->target->luns[i];
		const struct login_lun *seen = l == p->lun	    ? how
					       : sees(p, l, &other) ? &other
								    : NULL;

		if (seen)
			json_array_append_new(luns, item_of(p, l, seen));
	}
	if (p->view)
		txn_note_add(t, "%s has its own list of LUNs now: new ones need 'holdfast lun map'",
			     p->host);
	if (p->own && doc_is_map(entry_node(t, p)))
		return txn_set(t, entry_node(t, p), "luns", luns);
	entry = json_pack("{s:s, s:o*, s:o}", "name", p->host, "readonly",
			  p->view && p->view->readonly ? json_true() : NULL, "luns", luns);
	return put(t, txn_target_at(t, p->target_at), "hosts",
		   p->own ? (int)(p->own - p->target->hosts) : -1, entry);
}

/* how NULL: the host does not see the LUN. */
static bool edit(struct txn *t, const struct pair *p, const struct login_lun *how)
{
	return p->own && p->own->luns ? edit_list(t, p, how) : write_list(t, p, how);
}

/* ---- operations ------------------------------------------------------------------------------ */

/* A change for a group does not reach members with entries of their own. */
static void note_exceptions(struct txn *t, const struct pair *p, bool mapped)
{
	for (unsigned i = 0; i < p->cfg->nhosts; i++) {
		const struct login_host *h = &p->cfg->hosts[i];
		const struct login_grant *g = access_grant(p->target->hosts, p->target->nhosts, h);
		struct login_lun how;

		if (g && g != p->own && h->group && !strcmp(h->group, p->host) &&
		    config_grant_shows(g, p->lun, &how) != mapped)
			txn_note_add(t, "WARNING: %s has an entry of its own, and %s LUN %s",
				     h->name, mapped ? "does not see" : "still sees", p->lun->name);
	}
}

static bool choose_number(struct txn *t, const struct pair *p, const char *text, uint16_t *lun)
{
	const uint64_t max = schema_find(config_lun_schema(), "lun")->max;
	struct login_lun other;
	uint64_t n = *lun;

	if (text && (!text_number(text, &n) || n > max))
		return txn_fail_field(&t->error, TXN_BAD_ARGUMENT, "lun",
				      "found LUN number \"%s\" (expected 0 to %u)", text,
				      (unsigned)max);
	*lun = (uint16_t)n;
	for (unsigned i = 0; i < p->target->nluns; i++) {
		const struct config_lun *l = &p->target->luns[i];

		if (l != p->lun && sees(p, l, &other) && other.lun == n)
			return txn_fail_advice(&t->error, TXN_EXISTS, "choose another number",
					       "%s sees %s as LUN %u already", p->host, l->name,
					       *lun);
	}
	return true;
}

static bool map(struct txn *t, const struct pair *p, const struct txn_mapping *m)
{
	struct login_lun was = { .lun = p->lun->lun, .readonly = p->view && p->view->readonly };
	const bool seen = sees(p, p->lun, &was);
	struct login_lun how = was;

	if (!config_has_written_acl(p->target) && !t->options.force && !t->options.dry_run) {
		txn_fail(&t->error, TXN_NEEDS_FORCE, "%s sees all LUNs of %s now",
			 config_unlisted_hosts(p->target), p->target->name);
		return txn_advise(&t->error,
				  "With --force, %s sees only %s, and the others lose their disks",
				  p->host, p->lun->name);
	}
	if (!choose_number(t, p, m->number, &how.lun))
		return false;
	if (m->access != TXN_ACCESS_KEEP)
		how.readonly = m->access == TXN_READ_ONLY;
	t->goal.must_finish = how.readonly;
	note_exceptions(t, p, true);
	txn_note_number(t, how.lun);
	if (!p->view)
		txn_note_no_chap(t, p->cfg, p->target, p->host);
	if (!seen || how.lun != was.lun || how.readonly != was.readonly)
		return edit(t, p, &how);
	txn_note_add(t, "%s sees %s already, as LUN %u%s", p->host, p->lun->name, how.lun,
		     how.readonly ? ", read-only" : "");
	return true;
}

static bool unmap(struct txn *t, const struct pair *p)
{
	struct login_lun was;

	if (!config_has_written_acl(p->target))
		return txn_fail_advice(&t->error, TXN_REFUSED,
				       "name those that may ('holdfast initiator allow') first",
				       "%s may log in to %s", config_unlisted_hosts(p->target),
				       p->target->name);
	note_exceptions(t, p, false);
	t->goal.must_finish = true;
	if (sees(p, p->lun, &was))
		return edit(t, p, NULL);
	txn_note_add(t, "LUN %s is not mapped to %s anyway", p->lun->name, p->host);
	return true;
}

bool txn_lun_map(struct txn *t, const struct txn_mapping *m)
{
	struct pair p;
	const bool ok = find_pair(t, m->lun, m->host, &p) && map(t, &p, m);

	config_free(p.cfg);
	return ok;
}

bool txn_lun_unmap(struct txn *t, const char *lun, const char *host)
{
	struct pair p;
	const bool ok = find_pair(t, lun, host, &p) && unmap(t, &p);

	config_free(p.cfg);
	return ok;
}
