/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of ops.h: adds to and removes from a target's ACL. The guards and notes come from evaluating
 * the configuration before and after the edit, as a login would.
 */
#include <stdlib.h>
#include <string.h>

#include "target/config/config_lookup.h"
#include "target/iscsi/name.h"
#include "target/runtime/base/alloc.h"
#include "target/tools/txn/txn_edit.h"

/*
 * Who is allowed or denied: an initiator or a pattern, in the target's `initiators`; or a host or
 * group of the section `hosts`, in the target's `hosts`.
 */
struct who {
	char *name;
	bool is_host;
	const char *target_name;	 /* as the caller wrote it */
	unsigned target;		 /* its index */
	struct config *before, *after;	 /* the edit; after is NULL until there is one */
	char common[ISCSI_NAME_MAX + 1]; /* a name that two patterns match */
};

/* ---- evaluation ------------------------------------------------------------------------------ */

static struct access access_of(const struct config *cfg, const struct who *w, const char *name)
{
	return config_admit(cfg, &cfg->targets[w->target], name, NULL, NULL);
}

static bool is_named(const struct who *w, const char *initiator)
{
	const struct login_host *h = config_host_of(w->before, initiator);

	if (!w->is_host)
		return name_match(w->name, initiator);
	return h && access_names_host(w->name, h);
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
			if (w->is_host ? access_names_host(w->name, h) &&
						 overlap_passes(w, h->initiators[i], listed,
								t->ninitiators, test)
				       : overlap_passes(w, h->initiators[i],
							(const char *const *)&w->name, 1, test))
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

/* Whether the file has no list of those who may log in to the target. */
static bool is_open(const struct config *cfg, const struct who *w)
{
	return !config_has_written_acl(&cfg->targets[w->target]);
}

static const char *unlisted(const struct config *cfg, const struct who *w)
{
	return config_unlisted_hosts(&cfg->targets[w->target]);
}

static bool bypasses_secret(const struct who *w, const char *initiator)
{
	const struct login_host *h = config_host_of(w->before, initiator);

	return h && h->auth.user[0] &&
	       (access_of(w->before, w, initiator).refused || is_open(w->before, w)) &&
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

/* ---- operations ------------------------------------------------------------------------------ */

static const char *key_of(const struct who *w)
{
	return w->is_host ? "hosts" : "initiators";
}

/* The position of the name in its list, or -1. */
static int position(const struct who *w)
{
	const struct config_target *t = &w->before->targets[w->target];

	for (unsigned i = 0; !t->implied_hosts && i < (w->is_host ? t->nhosts : t->ninitiators);
	     i++)
		if (!strcmp(w->is_host ? t->hosts[i].name : t->initiators[i], w->name))
			return (int)i;
	return -1;
}

static bool allow(struct txn *t, const yaml_node_t *target, struct who *w)
{
	const bool locks_out_others = is_open(w->before, w) && strcmp(w->name, "*") != 0;
	const char *found;
	json_t *item;

	if (!w->is_host &&
	    !txn_check_initiator(t, w->name, "the section hosts has no such host or group either"))
		return false;
	if (locks_out_others && !t->options.force && !t->options.dry_run) {
		txn_fail(&t->error, TXN_NEEDS_FORCE, "%s may log in to %s now",
			 unlisted(w->before, w), w->target_name);
		return txn_advise(
			&t->error,
			"If only %s should, confirm it (--force): the others lose their disks",
			w->name);
	}
	found = find_initiator(w, is_missing) ? NULL : find_initiator(w, is_admitted);
	if (position(w) >= 0 || (found && !is_open(w->before, w))) {
		txn_note(t, "%s may log in already: \"%s\" allows it", w->name,
			 position(w) >= 0 ? w->name : admitted_by(w, found));
		return true;
	}
	item = json_string(w->name);
	if (!item)
		return txn_fail(&t->error, TXN_BAD_ARGUMENT, "the name is not valid UTF-8");
	w->after = txn_append(t, target, key_of(w), item) ? txn_parse(t) : NULL;
	found = w->after ? find_initiator(w, bypasses_secret) : NULL;
	if (found && !t->options.force && !is_open(w->before, w))
		return txn_fail_advice(
			&t->error, TXN_NEEDS_FORCE,
			"allow that host by its name, or confirm this (--force)",
			"%s would log in without the CHAP secret of its entry in the section hosts",
			found);
	if (found)
		txn_note(t,
			 "WARNING: %s logs in without the CHAP secret of its entry in the "
			 "section hosts",
			 found);
	else
		txn_note_no_chap(t, w->before, &w->before->targets[w->target], w->name);
	return w->after;
}

static bool drop(struct txn *t, const yaml_node_t *target, struct who *w)
{
	const bool last = doc_count(doc_get(&t->edit.doc, target, key_of(w))) == 1;

	if (!(last ? edit_unset(&t->edit, target, key_of(w))
		   : edit_drop(&t->edit, target, key_of(w), (unsigned)position(w))))
		return txn_edited(t, false);
	w->after = txn_parse(t);
	if (w->after && is_open(w->after, w))
		return txn_fail_advice(&t->error, TXN_REFUSED,
				       "allow another one first, or remove the target",
				       "%s is the only one that may log in to %s, and without any "
				       "name %s could",
				       w->name, w->target_name, unlisted(w->after, w));
	return w->after;
}

/* by: the entry of the ACL that still admits the pattern. Returns false. */
static bool advise_deny(struct txn *t, const struct who *w, const char *pattern, const char *by)
{
	char name[ISCSI_NAME_MAX + 1];
	const struct login_host *h;

	name_sample(pattern, name);
	h = config_host_of(w->before, name);
	if (h && h->group && by && !strcmp(h->group, by))
		return txn_advise(
			&t->error,
			"take it out of the group, and so off all its targets ('holdfast host set "
			"%s group='), or remove the host ('holdfast host remove %s')",
			h->name, h->name);
	return txn_advise(&t->error, "allow those by their names, then deny \"%s\"", by);
}

static bool deny(struct txn *t, const yaml_node_t *target, struct who *w)
{
	const char *still, *by;

	if (is_open(w->before, w))
		return txn_fail_advice(
			&t->error, TXN_REFUSED,
			"name those that may ('holdfast initiator allow'), then the others may not",
			"%s may log in to %s", unlisted(w->before, w), w->target_name);
	if (position(w) < 0 && !w->is_host &&
	    !txn_check_initiator(t, w->name, "the section hosts has no such host or group either"))
		return false;
	if (position(w) >= 0 && !drop(t, target, w))
		return false;
	t->goal.intended = "shut_out";
	t->goal.must_finish = true;
	still = find_initiator(w, is_admitted);
	by = still ? admitted_by(w, still) : NULL;
	/* This is how a pattern is replaced by the names of its hosts. */
	if (still && w->after && !w->is_host && still != w->name) {
		txn_note(t, "%s may still log in: \"%s\" allows it", still, by);
	} else if (still) {
		txn_fail(&t->error, TXN_REFUSED, "\"%s\" allows %s, too, and perhaps others", by,
			 still);
		return advise_deny(t, w, still, by);
	} else if (!w->after) {
		txn_note(t, "%s may not log in anyway", w->name);
	}
	return true;
}

static bool run(struct txn *t, const char *target_name, const char *name,
		bool (*op)(struct txn *t, const yaml_node_t *target, struct who *w))
{
	const yaml_node_t *target = txn_find_target(t, target_name);
	struct who w = { .target_name = target_name, .before = target ? txn_parse(t) : NULL };
	bool ok;

	if (!w.before)
		return false;
	w.name = must_strdup(name);
	w.target = txn_target_index(t, target);
	for (unsigned i = 0; i < w.before->nhosts; i++)
		w.is_host |= access_names_host(name, &w.before->hosts[i]);
	/* The daemon compares initiator names in lower case. */
	for (char *p = w.name; *p && !w.is_host; p++)
		if (*p >= 'A' && *p <= 'Z')
			*p |= 0x20;
	ok = op(t, target, &w);
	config_free(w.before);
	config_free(w.after);
	free(w.name);
	return ok;
}

bool txn_allow(struct txn *t, const char *target, const char *who)
{
	return run(t, target, who, allow);
}

bool txn_deny(struct txn *t, const char *target, const char *who)
{
	return run(t, target, who, deny);
}

bool txn_allow_readonly(struct txn *t, const char *target, const char *who, bool readonly)
{
	const struct txn_key key = { "readonly", readonly ? "on" : "" };
	const yaml_node_t *map = txn_find_target(t, target), *entry;
	const int at = txn_position(t, map, "hosts", who);
	json_t *item;
	bool ok;

	if (at < 0)
		return txn_fail(&t->error, TXN_REFUSED,
				"%s has no entry of its own in the hosts of %s (expected a host or "
				"group that has)",
				who, target);
	t->goal.must_finish = true;
	entry = doc_item(&t->edit.doc, doc_get(&t->edit.doc, map, "hosts"), (unsigned)at);
	if (doc_is_map(entry))
		return txn_set_keys(t, entry, &(const struct txn_key){ NULL }, &key, 1);
	item = json_pack("{s:s, s:b}", "name", who, "readonly", true);
	ok = !readonly || txn_edited(t, edit_set_item(&t->edit, map, "hosts", (unsigned)at, item));
	json_decref(item);
	return ok;
}
