/* SPDX-License-Identifier: Apache-2.0 */
/* Part of ops.h: adds, changes and removes the entries of the section `hosts`. */
#include <stdlib.h>
#include <string.h>

#include "target/config/config_lookup.h"
#include "target/config/config_read.h"
#include "target/iscsi/name.h"
#include "target/txn/txn_edit.h"

static const yaml_node_t *find_host(struct txn *t, const char *name)
{
	const yaml_node_t *map = txn_host(t, name);

	if (!map)
		txn_fail(&t->error, TXN_NOT_FOUND,
			 "%s has no host %s ('holdfast host list' shows them)", t->file.path, name);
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

/* ---- add and set ----------------------------------------------------------------------------- */

static bool has_key(const struct txn_key *keys, unsigned nkeys, const char *name)
{
	for (unsigned i = 0; i < nkeys; i++)
		if (!strcmp(keys[i].name, name))
			return true;
	return false;
}

/* A group whose members have their own secrets must not silently get one that needs none. */
static bool check_group_secret(struct txn *t, const struct config *cfg, const struct login_host *h)
{
	const struct login_host *peer = h->auth.user[0] ? NULL : peer_of(cfg, h, true);

	for (unsigned i = 0; peer && i < cfg->ntargets; i++) {
		const struct config_target *target = &cfg->targets[i];

		if (!access_grant(target->hosts, target->nhosts, h) ||
		    (target->auth.user[0] && !target->auth.optional))
			continue;
		if (t->options.force || t->options.dry_run) {
			txn_note_add(t, "WARNING: %s logs in to %s without CHAP", h->name,
				     target->name);
			return true;
		}
		return txn_fail_advice(
			&t->error, TXN_NEEDS_FORCE,
			"give it a secret first ('host add --generate' or 'secret set'), or add "
			"--force",
			"%s would log in to %s without CHAP, although %s of its group has a secret",
			h->name, target->name, peer->name);
	}
	return true;
}

/* For a host that is new, or has another group now. */
static bool check_access(struct txn *t, const char *name)
{
	struct config *cfg = txn_parse(t);
	const struct login_host *h = cfg ? config_host_named(cfg, name) : NULL;
	bool admitted = false, ok = h && check_group_secret(t, cfg, h);

	for (unsigned i = 0; ok && i < cfg->ntargets; i++)
		admitted |= access_grant(cfg->targets[i].hosts, cfg->targets[i].nhosts, h) != NULL;
	if (ok && !admitted)
		txn_note_add(t,
			     "no target names %s: use 'holdfast initiator allow TARGET %s' for all "
			     "LUNs, or 'holdfast lun map LUN %s' for one",
			     name, name, name);
	config_free(cfg);
	return ok;
}

bool txn_host_add(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys,
		  const char *secret)
{
	json_t *item;

	if (txn_host(t, name))
		return txn_fail(&t->error, TXN_EXISTS, "there is a host %s already", name);
	item = json_pack("{s:s}", "name", name);
	if (!item)
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"the name of the host is not valid UTF-8");
	if (secret)
		json_object_set_new(item, "auth",
				    json_pack("{s:s, s:s}", "user", name, "secret", secret));
	item = txn_item(t, config_host_schema(), item, keys, nkeys);
	if (item && !json_object_get(item, "initiators")) {
		json_decref(item);
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"a host needs the name of its initiator (expected initiators=IQN)");
	}
	return item && txn_append(t, t->edit.doc.root, "hosts", item) && check_access(t, name);
}

bool txn_host_set(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys)
{
	static const struct txn_key fixed[] = { { "name", "remove the host, and add it again" },
						{ NULL } };
	const yaml_node_t *map = find_host(t, name);

	t->goal.must_finish = true;
	return map && txn_set_keys(t, map, fixed, keys, nkeys) &&
	       (!has_key(keys, nkeys, "group") || check_access(t, name));
}

/* ---- remove ---------------------------------------------------------------------------------- */

static const yaml_node_t *target_node(const struct txn *t, unsigned at)
{
	const struct doc *d = &t->edit.doc;

	return doc_item(d, doc_get(d, d->root, "targets"), at);
}

/* Removes a host or group from the ACL of each target. */
static bool drop_entries(struct txn *t, const struct config *cfg, const char *name)
{
	for (unsigned i = 0; i < cfg->ntargets; i++) {
		const yaml_node_t *target = target_node(t, i);
		const int at = txn_position(t, target, "hosts", name);
		const bool last = doc_count(doc_get(&t->edit.doc, target, "hosts")) == 1;

		if (at < 0)
			continue;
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

/* A pattern may admit its initiators afterwards, with other LUNs and another secret. */
static bool check_shut_out(struct txn *t, const struct config *before, const struct login_host *h)
{
	struct config *after = txn_parse(t);
	char name[ISCSI_NAME_MAX + 1];

	for (unsigned i = 0; after && i < after->ntargets; i++) {
		const struct config_target *was = &before->targets[i];

		for (unsigned k = 0; k < h->ninitiators; k++) {
			name_sample(h->initiators[k], name);
			if (config_admit(after, &after->targets[i], name, NULL, NULL).refused ||
			    !(config_admit(before, was, name, NULL, NULL).refused ||
			      access_grant(was->hosts, was->nhosts, h)))
				continue;
			if (t->options.force || t->options.dry_run)
				txn_note_add(t, "WARNING: another entry admits %s to %s",
					     h->initiators[k], was->name);
			else
				txn_fail_advice(&t->error, TXN_NEEDS_FORCE,
						"see 'holdfast target show'; add --force if you "
						"mean it",
						"another entry would admit %s to %s, without the "
						"secret and the restrictions of %s",
						h->initiators[k], was->name, h->name);
		}
	}
	config_free(after);
	return !t->error.kind;
}

static bool remove_host(struct txn *t, const struct config *cfg, const struct login_host *h)
{
	t->goal.must_finish = true;
	/* A group exists only through its members. */
	return drop_entries(t, cfg, h->name) &&
	       (!h->group || peer_of(cfg, h, false) || drop_entries(t, cfg, h->group)) &&
	       txn_edited(t, edit_drop(&t->edit, t->edit.doc.root, "hosts",
				       (unsigned)(h - cfg->hosts))) &&
	       check_shut_out(t, cfg, h);
}

bool txn_host_remove(struct txn *t, const char *name)
{
	struct config *cfg = find_host(t, name) ? txn_parse(t) : NULL;
	const bool ok = cfg && remove_host(t, cfg, config_host_named(cfg, name));

	config_free(cfg);
	return ok;
}
