/* SPDX-License-Identifier: Apache-2.0 */
/* Part of ops.h: adds, changes and removes the entries of the section `hosts`. */
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "target/config/config_backup.h"
#include "target/config/config_lookup.h"
#include "target/config/config_read.h"
#include "target/config/config_text.h"
#include "target/iscsi/name.h"
#include "target/tools/txn/txn_edit.h"

static const yaml_node_t *find_host(struct txn *t, const char *name)
{
	const yaml_node_t *map = txn_host(t, name);

	if (!map)
		txn_fail_field(&t->error, TXN_NOT_FOUND, "host",
			       "%s has no host %s ('holdfast host list' shows them)", t->name,
			       name);
	return map;
}

/* Another host in the group of h, or NULL. with_secret: only one that has its own. */
static const struct login_host *peer_of(const struct config *cfg, const struct login_host *h,
					bool with_secret)
{
	for (unsigned i = 0; h->group && i < cfg->nhosts; i++) {
		const struct login_host *peer = &cfg->hosts[i];

		if (peer != h && access_names_host(h->group, peer) &&
		    (!with_secret || peer->auth.user[0]))
			return peer;
	}
	return NULL;
}

/* ---- guards ---------------------------------------------------------------------------------- */

/* The change to one host, which is missing on one side if it is added or removed. */
struct host_change {
	const char *name;
	const struct config *before, *after; /* with the same targets */
};

static void confirm(struct txn *t, const char *initiator, const struct config_target *target,
		    const char *how, const char *advice)
{
	if (t->options.force || t->options.dry_run)
		txn_note_add(t, "WARNING: %s logs in to %s %s", initiator, target->name, how);
	else
		txn_fail_advice(&t->error, TXN_NEEDS_FORCE, advice, "%s would log in to %s %s",
				initiator, target->name, how);
}

/* The host whose entry or group admits the initiator; "" if none does. */
static const char *granted_as(const struct config *cfg, const struct access *a,
			      const char *initiator)
{
	return a->grant ? config_host_of(cfg, initiator)->name : "";
}

static void check_login(struct txn *t, const struct host_change *c, unsigned at,
			const char *pattern)
{
	const struct config_target *target = &c->after->targets[at];
	char name[ISCSI_NAME_MAX + 1];
	const char *was_as, *is_as;
	struct access was, is;

	name_sample(pattern, name);
	was = config_admit(c->before, &c->before->targets[at], name, NULL, NULL);
	is = config_admit(c->after, target, name, NULL, NULL);
	if (is.refused)
		return;
	was_as = granted_as(c->before, &was, name);
	is_as = granted_as(c->after, &is, name);
	if (strcmp(is_as, c->name) != 0 && (was.refused || (*was_as && strcmp(was_as, is_as) != 0)))
		confirm(t, pattern, target, "through another entry, with its secret and its LUNs",
			"see 'holdfast target show'; add --force if you mean it");
	else if (!config_needs_chap(is.auth) &&
		 (was.refused ? peer_of(c->after, config_host_of(c->after, name), true) != NULL
			      : config_needs_chap(was.auth)))
		confirm(t, pattern, target, "without CHAP",
			"give it a secret ('holdfast host add --generate' or 'holdfast secret "
			"set') (or add --force)");
}

/* Checks the initiators of h, except those that `done` has, too. Either may be NULL. */
static void check_logins(struct txn *t, const struct host_change *c, const struct login_host *h,
			 const struct login_host *done)
{
	for (unsigned k = 0; h && k < h->ninitiators; k++) {
		bool checked = false;

		for (unsigned i = 0; done && i < done->ninitiators; i++)
			checked |= !strcmp(done->initiators[i], h->initiators[k]);
		for (unsigned i = 0; !checked && i < c->after->ntargets; i++)
			check_login(t, c, i, h->initiators[k]);
	}
}

bool txn_check_first_secret(struct txn *t, const struct config *before, const struct config *after)
{
	const struct login_host *lacking = NULL;

	for (unsigned i = 0; i < after->nhosts; i++)
		if (!after->hosts[i].auth.user[0])
			lacking = &after->hosts[i];
	for (unsigned i = 0; i < after->ntargets; i++) {
		const struct config_target *target = &after->targets[i];

		if (!target->implied_hosts || before->targets[i].implied_hosts)
			continue;
		if (lacking && target->nluns && !t->options.force && !t->options.dry_run)
			return txn_fail_advice(
				&t->error, TXN_NEEDS_FORCE,
				"name its hosts ('holdfast initiator allow') (or add --force)",
				"%s names no hosts, so it would admit only those with "
				"a secret; %s has none",
				target->name, lacking->name);
		txn_note_add(t, "WARNING: %s names no hosts, so it admits only those with a secret",
			     target->name);
	}
	return true;
}

void txn_note_unnamed(struct txn *t, const struct config *cfg, const struct login_host *h)
{
	for (unsigned i = 0; i < cfg->ntargets; i++)
		if (access_grant(cfg->targets[i].hosts, cfg->targets[i].nhosts, h))
			return;
	txn_note_add(t,
		     "no target names %s: give it all LUNs of one ('holdfast initiator allow "
		     "TARGET %s'), or a single LUN ('holdfast lun map LUN %s')",
		     h->name, h->name, h->name);
}

bool txn_may_have_portal_in(const struct config *cfg, const struct login_network *network)
{
	struct login_network own;
	char why[200];

	for (unsigned i = 0; i < cfg->nportals; i++) {
		const struct config_portal *p = &cfg->portals[i];

		if (p->address || !strcmp(p->host, "0.0.0.0") || !strcmp(p->host, "::") ||
		    !text_network(p->host, &own, why, sizeof(why)) ||
		    access_from(network, 1, own.address))
			return true;
	}
	return cfg->cluster.name != NULL;
}

/* No refusal, because the portal may be added next. */
static void warn_of_script_networks(struct txn *t, const struct config *cfg,
				    const struct login_host *h)
{
	char text[INET6_ADDRSTRLEN];

	for (unsigned i = 0; h && i < h->nscript_networks; i++) {
		const int bits = text_of_network(&h->script_networks[i], text);

		if (!txn_may_have_portal_in(cfg, &h->script_networks[i]))
			txn_note_add(t,
				     "WARNING: no portal is in %s/%d, so %s gets no login script "
				     "(expected the server's storage networks in script_networks)",
				     text, bits, h->name);
	}
}

/*
 * After the edit of a host: none of its old or new initiators may silently fall back to a pattern,
 * lose the need for CHAP, or join a group that uses CHAP without a secret.
 */
static bool check_host(struct txn *t, const struct config *before, const char *name)
{
	struct config *after = txn_parse(t);
	const struct host_change c = { name, before, after };
	const struct login_host *was = config_host_named(before, name), *is;

	if (!after)
		return false;
	is = config_host_named(after, name);
	check_logins(t, &c, was, NULL);
	check_logins(t, &c, is, was);
	warn_of_script_networks(t, after, is);
	txn_check_first_secret(t, before, after);
	if (is && (!was || strcmp(was->group ?: "", is->group ?: "") != 0))
		txn_note_unnamed(t, after, is);
	config_free(after);
	return !t->error.kind;
}

/* ---- add and set ----------------------------------------------------------------------------- */

bool txn_host_add(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys,
		  const char *secret)
{
	struct config *before;
	json_t *item;
	bool ok;

	if (txn_host(t, name))
		return txn_fail_field(&t->error, TXN_EXISTS, "name", "there is a host %s already",
				      name);
	item = json_pack("{s:s}", "name", name);
	if (!item)
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"the name of the host is not valid UTF-8");
	if (secret)
		json_object_set_new(item, "auth",
				    json_pack("{s:s, s:s}", "user", name, "secret", secret));
	item = txn_item(t, config_host_schema(), item, keys, nkeys);
	before = item ? txn_parse(t) : NULL;
	ok = before && txn_append(t, t->edit.doc.root, "hosts", json_incref(item)) &&
	     check_host(t, before, name);
	if (ok)
		txn_note_add(t, "'holdfast host script %s' prints the host's login script", name);
	json_decref(item);
	config_free(before);
	return ok;
}

bool txn_host_set(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys)
{
	static const struct txn_key fixed[] = { { "name", "remove the host, and add it again" },
						{ NULL } };
	const yaml_node_t *map = find_host(t, name);
	struct config *before = map ? txn_parse(t) : NULL;
	const bool ok =
		before && txn_set_keys(t, map, fixed, keys, nkeys) && check_host(t, before, name);

	t->goal.must_finish = true;
	config_free(before);
	return ok;
}

/* ---- remove ---------------------------------------------------------------------------------- */

/* Removes a host or group from the ACL of each target. */
static bool drop_entries(struct txn *t, const struct config *cfg, const char *name)
{
	for (unsigned i = 0; i < cfg->ntargets; i++) {
		const yaml_node_t *target = txn_target_at(t, i);
		const int at = txn_position(t, target, "hosts", name);
		const bool last = doc_count(doc_get(&t->edit.doc, target, "hosts")) == 1;

		if (at < 0)
			continue;
		if (last && config_is_temporary(&cfg->targets[i]))
			return txn_fail_advice(&t->error, TXN_REFUSED,
					       "close it first ('holdfast backup close')",
					       "%s still has the temporary LUN %s", name,
					       cfg->targets[i].luns->name);
		if (last && !cfg->targets[i].ninitiators)
			return txn_fail_advice(&t->error, TXN_REFUSED,
					       "allow another one first, or remove the target",
					       "%s is the only one that may log in to %s, and "
					       "without any name every host could",
					       name, cfg->targets[i].name);
		if (!txn_edited(t, last ? edit_unset(&t->edit, target, "hosts")
					: edit_drop(&t->edit, target, "hosts", (unsigned)at)))
			return false;
	}
	return true;
}

static bool remove_host(struct txn *t, const struct config *cfg, const struct login_host *h)
{
	t->goal.must_finish = true;
	/* A group exists only through its members. */
	return drop_entries(t, cfg, h->name) &&
	       (!h->group || peer_of(cfg, h, false) || drop_entries(t, cfg, h->group)) &&
	       txn_edited(t, edit_drop(&t->edit, t->edit.doc.root, "hosts",
				       (unsigned)(h - cfg->hosts))) &&
	       check_host(t, cfg, h->name);
}

bool txn_host_remove(struct txn *t, const char *name)
{
	struct config *cfg = find_host(t, name) ? txn_parse(t) : NULL;
	const bool ok = cfg && remove_host(t, cfg, config_host_named(cfg, name));

	config_free(cfg);
	return ok;
}
