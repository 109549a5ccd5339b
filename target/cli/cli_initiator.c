/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `holdfast initiator allow` and `deny`. What they report comes from evaluating the configuration
 * before and after the edit, as a login would.
 */
#include <stdlib.h>
#include <string.h>

#include "target/cli/cli_find.h"
#include "target/config/config_lookup.h"
#include "target/config/config_read.h"
#include "target/iscsi/name.h"

/*
 * Who is allowed or denied: an initiator or a pattern, in the target's `initiators`; or a host or
 * group of the section `hosts`, in the target's `hosts`.
 */
struct who {
	const char *name;
	bool is_host;
	unsigned target;		 /* its index */
	struct config *before, *after;	 /* the edit; after is NULL until there is one */
	char common[ISCSI_NAME_MAX + 1]; /* a name that two patterns match */
};

/* ---- evaluation ------------------------------------------------------------------------------ */

/* NULL after a message. */
static struct config *parse(struct cli_change *c)
{
	char *said = NULL;
	size_t len = 0;
	FILE *errors = open_memstream(&said, &len);
	struct config *cfg;

	if (!errors)
		abort();
	cfg = config_parse(c->file.path, c->edit.text.data, c->edit.text.len, errors);
	(void)fclose(errors);
	if (!cfg)
		cli_change_fail(c, 1, "%.*s", (int)len - 1, said);
	free(said);
	return cfg;
}

static struct access access_of(const struct config *cfg, const struct who *w, const char *name)
{
	return config_admit(cfg, &cfg->targets[w->target], name, NULL, NULL);
}

static bool is_meant(const struct who *w, const struct login_host *h)
{
	return !strcmp(h->name, w->name) || (h->group && !strcmp(h->group, w->name));
}

static bool is_named(const struct who *w, const char *initiator)
{
	const struct login_host *h = config_host_of(w->before, initiator);

	if (!w->is_host)
		return name_match(w->name, initiator);
	return h && is_meant(w, h);
}

static bool common_name(const char *a, const char *b, char name[ISCSI_NAME_MAX + 1])
{
	struct name_step *steps = must_alloc((strlen(a) + 1) * (strlen(b) + 1), sizeof(*steps));
	const bool found = name_common(a, b, steps, name);

	free(steps);
	return found;
}

typedef bool initiator_test(const struct who *w, const char *initiator);

static bool passes(const struct who *w, const char *pattern, initiator_test *test)
{
	char name[ISCSI_NAME_MAX + 1];

	name_sample(pattern, name);
	return is_named(w, name) && test(w, name);
}

/* Tests a name that a pattern has in common with each of a list. Leaves it in w->common. */
static bool overlap_passes(struct who *w, const char *pattern, const char *const *others,
			   unsigned n, initiator_test *test)
{
	for (unsigned i = 0; i < n && strpbrk(pattern, "*?["); i++)
		if (strpbrk(others[i], "*?[") && common_name(pattern, others[i], w->common) &&
		    is_named(w, w->common) && test(w, w->common))
			return true;
	return false;
}

/* The same for all patterns that may overlap with those that the command is about. */
static bool any_overlap_passes(struct who *w, initiator_test *test)
{
	const struct config_target *t = &w->before->targets[w->target];
	const char *const *listed = (const char *const *)t->initiators;

	for (const struct login_host *h = w->before->hosts;
	     h && h < w->before->hosts + w->before->nhosts; h++)
		for (unsigned i = 0; i < h->ninitiators; i++)
			if (w->is_host
				    ? is_meant(w, h) && overlap_passes(w, h->initiators[i], listed,
								       t->ninitiators, test)
				    : overlap_passes(w, h->initiators[i], &w->name, 1, test))
				return true;
	return !w->is_host && overlap_passes(w, w->name, listed, t->ninitiators, test);
}

/*
 * Tests the initiators that the command is about: one for each name and pattern that decides their
 * access, and one for each overlap of two patterns. Returns the first name or pattern that passes,
 * which is valid until the next call; or NULL.
 */
static const char *find_initiator(struct who *w, initiator_test *test)
{
	const struct config_target *t = &w->before->targets[w->target];

	if (!w->is_host && passes(w, w->name, test))
		return w->name;
	for (const struct login_host *h = w->before->hosts;
	     h && h < w->before->hosts + w->before->nhosts; h++)
		for (unsigned i = 0; i < h->ninitiators; i++)
			if (passes(w, h->initiators[i], test))
				return h->initiators[i];
	for (unsigned i = 0; i < t->ninitiators; i++)
		if (passes(w, t->initiators[i], test))
			return t->initiators[i];
	return any_overlap_passes(w, test) ? w->common : NULL;
}

static bool is_admitted(const struct who *w, const char *initiator)
{
	return !access_of(w->after ?: w->before, w, initiator).refused;
}

/* A host that only a pattern admits still lacks its own secret and its own LUNs. */
static bool is_missing(const struct who *w, const char *initiator)
{
	const struct access a = access_of(w->before, w, initiator);

	return a.refused || (w->is_host && !a.grant);
}

static bool bypasses_secret(const struct who *w, const char *initiator)
{
	const struct login_host *h = config_host_of(w->before, initiator);

	return h && h->auth.user[0] && access_of(w->before, w, initiator).refused &&
	       !access_of(w->after, w, initiator).grant;
}

/* The item of the target's `hosts` or `initiators` that admits a name or pattern; NULL: none. */
static const char *admitted_by(const struct who *w, const char *pattern)
{
	const struct config *cfg = w->after ?: w->before;
	const struct config_target *t = &cfg->targets[w->target];
	char name[ISCSI_NAME_MAX + 1];
	struct access a;

	name_sample(pattern, name);
	a = access_of(cfg, w, name);
	if (a.grant)
		return a.grant->name;
	for (unsigned i = 0; i < t->ninitiators; i++)
		if (name_match(t->initiators[i], name))
			return t->initiators[i];
	return NULL;
}

/* Whether the target has no list of those who may log in, and so everybody may. */
static bool is_open(const struct config *cfg, const struct who *w)
{
	return !cfg->targets[w->target].ninitiators && !cfg->targets[w->target].nhosts;
}

/* ---- the commands ---------------------------------------------------------------------------- */

static const char *key_of(const struct who *w)
{
	return w->is_host ? "hosts" : "initiators";
}

/* The position of the name in its list, or -1. */
static int position(const struct who *w)
{
	const struct config_target *t = &w->before->targets[w->target];

	for (unsigned i = 0; i < (w->is_host ? t->nhosts : t->ninitiators); i++)
		if (!strcmp(w->is_host ? t->hosts[i].name : t->initiators[i], w->name))
			return (int)i;
	return -1;
}

static bool allow(struct cli_change *c, const yaml_node_t *target, struct who *w)
{
	const char *found;
	json_t *item;
	bool good;

	if (!w->is_host &&
	    !cli_is_initiator(c, w->name, "the section hosts has no such host or group either"))
		return false;
	if (is_open(w->before, w) && !c->args->force && !c->args->dry_run)
		return cli_change_fail(
			c, 1,
			"every host may log in to %s now. If only %s should, confirm "
			"it with --force: the others lose their disks",
			c->args->v[0], w->name);
	found = find_initiator(w, is_missing) ? NULL : find_initiator(w, is_admitted);
	if (position(w) >= 0 || (found && !is_open(w->before, w))) {
		cli_change_note(c, "%s may log in already: \"%s\" allows it", w->name,
				position(w) >= 0 ? w->name : admitted_by(w, found));
		return true;
	}
	item = json_string(w->name);
	if (!item)
		return cli_change_fail(c, 2, "the name is not valid UTF-8");
	good = edit_append(&c->edit, target, key_of(w), item) || cli_change_odd(c);
	json_decref(item);
	w->after = good ? parse(c) : NULL;
	found = w->after ? find_initiator(w, bypasses_secret) : NULL;
	if (found && !c->args->force)
		return cli_change_fail(
			c, 1,
			"%s would log in without the CHAP secret of its entry in the "
			"section hosts: allow that host by its name, or confirm this "
			"with --force",
			found);
	if (found)
		cli_change_note(c,
				"WARNING: %s logs in without the CHAP secret of its entry in the "
				"section hosts",
				found);
	return w->after;
}

static bool drop(struct cli_change *c, const yaml_node_t *target, struct who *w)
{
	const bool last = doc_count(doc_get(&c->edit.doc, target, key_of(w))) == 1;

	if (!(last ? edit_unset(&c->edit, target, key_of(w))
		   : edit_drop(&c->edit, target, key_of(w), (unsigned)position(w))))
		return cli_change_odd(c);
	w->after = parse(c);
	if (w->after && is_open(w->after, w))
		return cli_change_fail(
			c, 1,
			"%s is the only one that may log in to %s, and without any name "
			"every host could: allow another one first, or remove the target",
			w->name, c->args->v[0]);
	return w->after;
}

static bool deny(struct cli_change *c, const yaml_node_t *target, struct who *w)
{
	const char *still, *by;

	if (is_open(w->before, w))
		return cli_change_fail(c, 1,
				       "every host may log in to %s: name those that may with "
				       "'holdfast initiator allow', then the others may not",
				       c->args->v[0]);
	if (position(w) < 0 && !w->is_host &&
	    !cli_is_initiator(c, w->name, "the section hosts has no such host or group either"))
		return false;
	if (position(w) >= 0 && !drop(c, target, w))
		return false;
	c->ends_sessions = c->must_finish = true;
	still = find_initiator(w, is_admitted);
	by = still ? admitted_by(w, still) : NULL;
	/* This is how a pattern is replaced by the names of its hosts. */
	if (still && w->after && !w->is_host && still != w->name)
		cli_change_note(c, "%s may still log in: \"%s\" allows it", still, by);
	else if (still)
		return cli_change_fail(c, 1,
				       "\"%s\" allows %s, too, and perhaps others: allow those by "
				       "their names, then deny \"%s\"",
				       by, still, by);
	else if (!w->after)
		cli_change_note(c, "%s may not log in anyway", w->name);
	return true;
}

static bool run(struct cli_change *c,
		bool (*command)(struct cli_change *c, const yaml_node_t *target, struct who *w))
{
	const struct doc *d = &c->edit.doc;
	const yaml_node_t *target = cli_find_target(c, c->args->v[0]);
	struct who w = { .name = c->args->v[1], .before = target ? parse(c) : NULL };
	bool good;

	if (!w.before)
		return false;
	while (doc_item(d, doc_get(d, d->root, "targets"), w.target) != target)
		w.target++;
	for (unsigned i = 0; i < w.before->nhosts; i++)
		w.is_host |= is_meant(&w, &w.before->hosts[i]);
	/* The daemon compares initiator names in lower case. */
	for (char *p = c->args->v[1]; *p && !w.is_host; p++)
		if (*p >= 'A' && *p <= 'Z')
			*p |= 0x20;
	good = command(c, target, &w);
	config_free(w.before);
	config_free(w.after);
	return good;
}

bool cli_initiator_allow(struct cli_change *c)
{
	return run(c, allow);
}

bool cli_initiator_deny(struct cli_change *c)
{
	return run(c, deny);
}
