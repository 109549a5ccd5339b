/* SPDX-License-Identifier: Apache-2.0 */
/* Who may log in: patterns for initiators, and hosts. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/config/config_check.h"
#include "target/config/config_lookup.h"
#include "target/config/config_text.h"
#include "target/iscsi/name.h"

/* What people write in place of the name of an initiator, and what to write instead. */
static const char *pattern_remedy(const char *pattern)
{
	struct login_network n;
	char why[300] = "";

	if (strpbrk(pattern, " ,;"))
		return "one name in each item of the list";
	if (text_network(pattern, &n, why, sizeof(why)) || *why ||
	    strspn(pattern, "0123456789.*?/") == strlen(pattern))
		return "the name of an initiator; for addresses there is the key networks";
	return "a name that begins with iqn., eui. or naa.; a Linux host has it in "
	       "/etc/iscsi/initiatorname.iscsi, Windows in the tab Configuration of the iSCSI "
	       "Initiator";
}

void check_patterns(struct check *k, const yaml_node_t *map, bool served)
{
	const yaml_node_t *list = doc_get(&k->r->doc, map, "initiators");
	size_t mark;

	if (!list || !reader_good(k->r, map, "initiators"))
		return;
	mark = path_key(k->r, "initiators");
	for (unsigned i = 0; i < doc_count(list); i++) {
		const yaml_node_t *item = doc_item(&k->r->doc, list, i);
		size_t item_mark = path_index(k->r, i);
		char found[80];

		if (!name_possible(doc_text(item)))
			(served && k->r->starts ? reader_warn : reader_error)(
				k->r, item, "no iSCSI name can match %s (expected %s)",
				doc_describe(item, found, sizeof(found)),
				pattern_remedy(doc_text(item)));
		else if (text_lookalike(doc_text(item)))
			reader_warn(
				k->r, item,
				"%s has %s (expected none, unless the host's own name has it, too)",
				doc_describe(item, found, sizeof(found)),
				text_lookalike(doc_text(item)));
		path_pop(k->r, item_mark);
	}
	path_pop(k->r, mark);
}

/* ---- everybody ------------------------------------------------------------------------------- */

static bool is_everywhere(const struct config_portal *p)
{
	return !p->nnetworks && (!strcmp(p->host, "0.0.0.0") || !strcmp(p->host, "::"));
}

/*
 * Returns whether a pattern admits machines that it does not name: it leaves the part after the
 * last colon open, or matches the name that an initiator has out of the box.
 */
static bool is_broad(const char *pattern)
{
	static const char *const stock[] = {
		"iqn.1991-05.com.microsoft:win-7q3k9x2m4tb",
		"iqn.1993-08.org.debian:01:5d3c9a7e41b2",
		"iqn.1994-05.com.redhat:5d3c9a7e41b2",
		"iqn.2004-10.com.ubuntu:01:5d3c9a7e41b2",
		"iqn.1998-01.com.vmware:localhost-5d3c9a7e",
	};
	const char *colon = strrchr(pattern, ':');
	const char *p = colon ? colon + 1 : strchrnul(pattern, '*');
	bool star = false;

	for (unsigned i = 0; i < sizeof(stock) / sizeof(stock[0]); i++)
		if (name_match(pattern, stock[i]))
			return true;
	for (; *p; p++) {
		star |= *p == '*';
		if (*p == '[' && strchr(p, ']'))
			p = strchr(p, ']');
		else if (!strchr("*?.-", *p))
			return false;
	}
	return star;
}

/* Returns the first broad pattern, or NULL. "*" in the list says that everybody is meant. */
static const char *broad_pattern(char *const *patterns, unsigned n)
{
	const char *broad = NULL;

	for (unsigned i = 0; i < n; i++) {
		if (!strcmp(patterns[i], "*"))
			return NULL;
		if (!broad && is_broad(patterns[i]))
			broad = patterns[i];
	}
	return broad;
}

/* g is NULL for those that `initiators` admits. */
static bool may_write(const struct config_target *t, const struct login_grant *g)
{
	bool writable = false;

	if (g && g->luns) {
		for (unsigned i = 0; i < g->nluns; i++)
			writable |= !g->luns[i].readonly &&
				    !t->luns[config_lun_index(t, g->luns[i].name, i)].readonly;
		return writable;
	}
	for (unsigned i = 0; i < t->nluns; i++)
		writable |= !t->luns[i].readonly;
	return writable && !(g && g->readonly);
}

static bool any_host_has_secret(const struct config *c)
{
	for (unsigned i = 0; i < c->nhosts; i++)
		if (config_needs_chap(&c->hosts[i].auth))
			return true;
	return false;
}

void config_imply_hosts(struct config *c)
{
	const unsigned ntargets = any_host_has_secret(c) ? c->ntargets : 0;

	for (struct config_target *t = c->targets; t && t < c->targets + ntargets; t++) {
		if (config_has_acl(t) || t->nnetworks || t->auth.user[0])
			continue;
		t->implied_hosts = true;
		t->hosts = must_alloc(c->nhosts, sizeof(*t->hosts));
		for (const struct login_host *h = c->hosts; h < c->hosts + c->nhosts; h++)
			if (h->auth.user[0])
				t->hosts[t->nhosts++] =
					(struct login_grant){ .name = must_strdup(h->name),
							      .line = t->line };
	}
}

/*
 * Returns the pattern that opens the target, "" if it restricts nothing, or NULL if it is not open.
 */
static const char *opened_by(const struct config *c, const struct config_target *t)
{
	const char *pattern = NULL;
	bool exposed = false;

	for (unsigned i = 0; i < t->nportals; i++)
		exposed |= is_everywhere(&c->portals[t->portals[i]]);
	if (!exposed || t->nnetworks)
		return NULL;
	if (!config_needs_chap(&t->auth) && may_write(t, NULL))
		pattern = t->nhosts || t->ninitiators ? broad_pattern(t->initiators, t->ninitiators)
						      : "";
	for (unsigned i = 0; !pattern && i < c->nhosts; i++) {
		const struct login_host *h = &c->hosts[i];
		const struct login_grant *g = access_grant(t->hosts, t->nhosts, h);

		if (g && !config_needs_chap(h->auth.user[0] ? &h->auth : &t->auth) &&
		    may_write(t, g))
			pattern = broad_pattern(h->initiators, h->ninitiators);
	}
	return pattern;
}

bool config_is_open(const struct config *c, const struct config_target *t)
{
	return opened_by(c, t) != NULL;
}

void config_warn_open(const struct config *c, FILE *errors)
{
	for (unsigned i = 0; i < c->ntargets; i++) {
		const struct config_target *t = &c->targets[i];
		const char *pattern = opened_by(c, t);

		if (!pattern)
			continue;
		fprintf(errors,
			"%s:%u: warning: targets[%u]: everybody who reaches this server may write "
			"to these disks",
			c->file, t->line, i);
		if (*pattern)
			fprintf(errors,
				" with any name like \"%s\" (expected the names of your hosts, ",
				pattern);
		else
			fputs(" (expected initiators, hosts, ", errors);
		fprintf(errors, "networks or auth%s; if everybody is meant: initiators: [\"*\"])\n",
			t->auth.optional ? " that is not optional" : "");
	}
}

/* ---- Windows --------------------------------------------------------------------------------- */

static bool any_windows(char *const *initiators, unsigned n)
{
	for (unsigned i = 0; i < n; i++)
		if (strstr(initiators[i], "com.microsoft"))
			return true;
	return false;
}

/* What the Windows hosts of a target get. */
struct windows_use {
	bool any, target_auth;
	const char *high_lun; /* the name of a LUN whose number is too high for one, or NULL */
};

static void note_use(struct windows_use *u, const struct config_target *t,
		     const struct login_grant *g, bool target_auth)
{
	u->any = true;
	u->target_auth |= target_auth;
	/* Both lists are sorted by number. */
	if (g && g->nluns && g->luns[g->nluns - 1].lun > WINDOWS_LUN_MAX)
		u->high_lun = g->luns[g->nluns - 1].name;
	if (!(g && g->luns) && t->nluns && t->luns[t->nluns - 1].lun > WINDOWS_LUN_MAX)
		u->high_lun = t->luns[t->nluns - 1].name;
}

static void warn_secret(const struct config *c, unsigned line, const char *whose,
			const struct login_auth *auth, FILE *errors)
{
	if (strlen(auth->secret) > WINDOWS_SECRET_MAX ||
	    strlen(auth->mutual_secret) > WINDOWS_SECRET_MAX)
		fprintf(errors,
			"%s:%u: warning: Windows hosts cannot use a CHAP secret of %s (expected at "
			"most %d bytes; 'holdfast secret set --generate' makes one)\n",
			c->file, line, whose, WINDOWS_SECRET_MAX);
}

void config_warn_windows(const struct config *c, FILE *errors)
{
	bool any = false;

	for (const struct config_target *t = c->targets; t && t < c->targets + c->ntargets; t++) {
		struct windows_use u = { .any = false };

		if (any_windows(t->initiators, t->ninitiators))
			note_use(&u, t, NULL, true);
		for (unsigned i = 0; t->nhosts && i < c->nhosts; i++) {
			const struct login_host *h = &c->hosts[i];
			const struct login_grant *g = any_windows(h->initiators, h->ninitiators)
							      ? access_grant(t->hosts, t->nhosts, h)
							      : NULL;

			if (g)
				note_use(&u, t, g, !h->auth.user[0]);
		}
		if (u.target_auth)
			warn_secret(c, t->line, t->name, &t->auth, errors);
		if (u.high_lun)
			fprintf(errors,
				"%s:%u: warning: Windows hosts cannot see LUN %s (expected a "
				"number "
				"of at most %d; 'holdfast lun map' gives a host its own)\n",
				c->file, t->line, u.high_lun, WINDOWS_LUN_MAX);
		any |= u.any;
	}
	for (unsigned i = 0; i < c->nhosts; i++)
		if (any_windows(c->hosts[i].initiators, c->hosts[i].ninitiators))
			warn_secret(c, c->hosts[i].line, c->hosts[i].name, &c->hosts[i].auth,
				    errors);
	if (any)
		warn_secret(c, 1, "discovery_auth", &c->discovery_auth, errors);
}

/* ---- hosts ----------------------------------------------------------------------------------- */

/* A name or pattern of an initiator, and the host that has it. */
struct owned {
	const char *pattern;
	unsigned host, item; /* indices as in the document */
};

static int owned_compare(const void *a, const void *b)
{
	const struct owned *x = a, *y = b;
	int diff = strcmp(x->pattern, y->pattern);

	if (diff)
		return diff;
	return x->host != y->host ? (x->host < y->host ? -1 : 1) : x->item < y->item ? -1 : 1;
}

/* An initiator is one host only, so two of them must not have the same name for it. */
static void check_owners(struct check *k, const yaml_node_t *list)
{
	const struct config *c = k->c;
	struct owned *all;
	unsigned n = 0;

	for (unsigned i = 0; i < c->nhosts; i++)
		n += c->hosts[i].ninitiators;
	all = must_alloc(n, sizeof(*all));
	n = 0;
	for (unsigned i = 0; i < c->nhosts; i++) {
		if (!reader_good(k->r, doc_item(&k->r->doc, list, i), "initiators"))
			continue;
		for (unsigned j = 0; j < c->hosts[i].ninitiators; j++)
			all[n++] = (struct owned){ c->hosts[i].initiators[j], i, j };
	}
	qsort(all, n, sizeof(*all), owned_compare);
	for (unsigned i = 1, first = 0; i < n; i++) {
		const yaml_node_t *map;
		size_t mark;

		if (strcmp(all[i].pattern, all[first].pattern)) {
			first = i;
			continue;
		}
		map = doc_item(&k->r->doc, list, all[i].host);
		mark = path_key(k->r, "hosts");
		path_index(k->r, all[i].host);
		path_key(k->r, "initiators");
		path_index(k->r, all[i].item);
		reader_error(
			k->r,
			doc_item(&k->r->doc, doc_get(&k->r->doc, map, "initiators"), all[i].item),
			"\"%s\" belongs to hosts[%u] on line %u already (expected it once)",
			all[i].pattern, all[first].host, c->hosts[all[first].host].line);
		path_pop(k->r, mark);
	}
	free(all);
}

static bool is_host(const struct config *c, const char *name)
{
	for (unsigned i = 0; i < c->nhosts; i++)
		if (c->hosts[i].name && !strcmp(c->hosts[i].name, name))
			return true;
	return false;
}

static bool is_group(const struct config *c, const char *name)
{
	for (unsigned i = 0; i < c->nhosts; i++)
		if (c->hosts[i].group && !strcmp(c->hosts[i].group, name))
			return true;
	return false;
}

static bool is_used(const struct config *c, const struct login_host *h)
{
	for (unsigned i = 0; i < c->ntargets; i++)
		for (unsigned j = 0; j < c->targets[i].nhosts; j++) {
			const char *name = c->targets[i].hosts[j].name;

			if (name && access_names_host(name, h))
				return true;
		}
	return false;
}

void check_hosts(struct check *k)
{
	const struct doc *d = &k->r->doc;
	const yaml_node_t *list = doc_get(d, d->root, "hosts");
	struct config *c = k->c;
	struct check_unique *names = must_alloc(c->nhosts, sizeof(*names));
	unsigned n = 0;

	for (unsigned i = 0; i < c->nhosts; i++) {
		const yaml_node_t *map = doc_item(d, list, i);
		struct login_host *h = &c->hosts[i];
		size_t mark = path_key(k->r, "hosts"), auth_mark;

		path_index(k->r, i);
		check_patterns(k, map, false);
		check_burst(k, map);
		auth_mark = path_key(k->r, "auth");
		check_auth(k, doc_get(d, map, "auth"), &h->auth);
		path_pop(k->r, auth_mark);
		if (h->group && is_host(c, h->group))
			reader_error_key(k->r, map, "group",
					 "\"%s\" is the name of a host (expected another name, as "
					 "targets name both hosts and groups)",
					 h->group);
		if (k->look && h->name && !is_used(c, h))
			reader_warn_key(k->r, map, "name",
					"no target has \"%s\"%s in its hosts (expected one, or the "
					"host sees no more than others)",
					h->name, h->group ? " or its group" : "");
		path_pop(k->r, mark);
		if (h->name)
			names[n++] = (struct check_unique){ .text = must_strdup(h->name),
							    .target = i,
							    .map = map };
	}
	check_unique(k, names, n, "name", "the name", "hosts", false);
	free(names);
	check_owners(k, list);
}

/* ---- hosts of a target ----------------------------------------------------------------------- */

static bool is_first_of_group(const struct config *c, unsigned at)
{
	const char *group = c->hosts[at].group;

	for (unsigned i = 0; group && i < at; i++)
		if (c->hosts[i].group && !strcmp(c->hosts[i].group, group))
			return false;
	return group;
}

static void unknown_host(struct check *k, const yaml_node_t *item, const char *name)
{
	char list[256] = "";
	size_t n = 0;

	for (unsigned i = 0; i < k->c->nhosts && n < sizeof(list); i++)
		if (is_first_of_group(k->c, i))
			n += (size_t)snprintf(list + n, sizeof(list) - n, "%s%s", n ? ", " : "",
					      k->c->hosts[i].group);
	for (unsigned i = 0; i < k->c->nhosts && n < sizeof(list); i++)
		if (k->c->hosts[i].name)
			n += (size_t)snprintf(list + n, sizeof(list) - n, "%s%s", n ? ", " : "",
					      k->c->hosts[i].name);
	reader_error(k->r, item, "no host or group is called \"%s\" (expected %s%s)", name,
		     n ? "one of the section hosts: "
		       : "one of the section hosts, which is missing",
		     list);
}

/* ---- LUNs of a host -------------------------------------------------------------------------- */

static int seen_compare(const void *a, const void *b)
{
	return (int)((const struct login_lun *)a)->lun - (int)((const struct login_lun *)b)->lun;
}

/* Completes and checks what a host sees, and sorts it by number. The path is that of the host. */
static void check_seen(struct check *k, const yaml_node_t *map, const struct config_target *t,
		       struct login_grant *g)
{
	const yaml_node_t *list = doc_get(&k->r->doc, map, "luns");
	const char *owner[LUN_MAX + 1] = { NULL }; /* by the number for the host */
	bool seen[LUN_MAX + 1] = { false };	   /* by the target's number */
	size_t mark = path_key(k->r, "luns");

	for (unsigned i = 0; i < g->nluns; i++) {
		const yaml_node_t *item = doc_item(&k->r->doc, list, i);
		struct login_lun *l = &g->luns[i];
		const int at = l->name ? config_lun_index(t, l->name, 0) : -1;
		const struct config_lun *of = at < 0 ? NULL : &t->luns[at];
		size_t item_mark = path_index(k->r, i);

		if (l->name && !of)
			reader_error(k->r, item,
				     "the target has no LUN \"%s\" (expected one of its names)",
				     l->name);
		if (of && !reader_has(k->r, item, "lun"))
			l->lun = of->lun;
		if (!reader_has(k->r, item, "readonly"))
			l->readonly = g->readonly;
		if (of && seen[of->lun])
			reader_error(k->r, item, "\"%s\" a second time (expected once)", l->name);
		else if (of && owner[l->lun])
			reader_error(k->r, item,
				     "LUN %u is \"%s\" for this host already (expected another "
				     "number)",
				     l->lun, owner[l->lun]);
		if (of) {
			owner[l->lun] = l->name;
			seen[of->lun] = true;
		}
		path_pop(k->r, item_mark);
	}
	path_pop(k->r, mark);
	if (g->nluns)
		qsort(g->luns, g->nluns, sizeof(*g->luns), seen_compare);
}

void check_grants(struct check *k, const yaml_node_t *map, const struct config_target *t)
{
	const yaml_node_t *list = doc_get(&k->r->doc, map, "hosts");
	size_t mark = path_key(k->r, "hosts");

	for (unsigned i = 0; i < t->nhosts; i++) {
		const yaml_node_t *item = doc_item(&k->r->doc, list, i);
		const char *name = t->hosts[i].name;
		size_t item_mark = path_index(k->r, i);
		unsigned first = 0;

		while (name && t->hosts[first].name != name &&
		       (!t->hosts[first].name || strcmp(t->hosts[first].name, name)))
			first++;
		if (name && !is_host(k->c, name) && !is_group(k->c, name))
			unknown_host(k, item, name);
		else if (name && first < i)
			reader_error(k->r, item, "\"%s\" a second time (expected once)", name);
		check_seen(k, item, t, &t->hosts[i]);
		path_pop(k->r, item_mark);
	}
	path_pop(k->r, mark);
}
