/* SPDX-License-Identifier: Apache-2.0 */
/* Part of ops.h: sets a CHAP secret. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "target/config/config_lookup.h"
#include "target/runtime/base/alloc.h"
#include "target/tools/txn/txn_edit.h"

#define PREVIOUS "previous_secret"

/* Which of the two secrets of a section. */
static const struct names {
	const char *user, *secret, *file;
} names[] = { { "user", "secret", "secret_file" },
	      { "mutual_user", "mutual_secret", "mutual_secret_file" } };

static bool is_discovery(const struct txn_secret *which)
{
	return !strcmp(which->owner, "discovery");
}

static const char *section_key(const struct txn_secret *which)
{
	return is_discovery(which) ? "discovery_auth" : "auth";
}

/* The mapping that has the section: a target, a host, or the whole file. */
static const yaml_node_t *holder(struct txn *t, const struct txn_secret *which)
{
	if (is_discovery(which))
		return t->edit.doc.root;
	return txn_host(t, which->owner) ?: txn_find_target(t, which->owner);
}

static const yaml_node_t *section(struct txn *t, const struct txn_secret *which)
{
	return doc_get(&t->edit.doc, holder(t, which), section_key(which));
}

/* Sets a key of the section, which is made if there is none. */
static bool set(struct txn *t, const struct txn_secret *which, const char *key, const char *text)
{
	const yaml_node_t *auth = section(t, which);
	json_t *value = json_string(text);

	if (!value)
		return txn_fail(&t->error, TXN_BAD_ARGUMENT, "%s is not valid UTF-8", key);
	if (doc_is_map(auth) && doc_count(auth))
		return txn_set(t, auth, key, value);
	return txn_set(t, holder(t, which), section_key(which), json_pack("{s:o}", key, value));
}

static void path_of(const struct txn *t, const char *file, char path[2 * PATH_MAX])
{
	snprintf(path, 2 * PATH_MAX, "%s%s%s", *file == '/' ? "" : t->file.home,
		 *file == '/' ? "" : "/", file);
}

/* The other users of a secret file. */
struct sharers {
	const yaml_node_t *own; /* the value that names it in the section to be changed */
	char path[PATH_MAX];
	char names[256];
};

/* False: it does not exist, or t has the error. */
static bool resolve(struct txn *t, const char *path, char real[PATH_MAX])
{
	if (realpath(path, real))
		return true;
	return errno != ENOENT && txn_fail(&t->error, TXN_FILE, "%s: %s", path, strerror(errno));
}

static void sharers_add(struct txn *t, struct sharers *s, const yaml_node_t *auth, const char *name)
{
	char path[2 * PATH_MAX], real[PATH_MAX];

	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		const yaml_node_t *value = doc_get(&t->edit.doc, auth, names[i].file);
		const size_t len = strlen(s->names);

		if (!doc_text(value) || value == s->own)
			continue;
		path_of(t, doc_text(value), path);
		if (resolve(t, path, real) && !strcmp(real, s->path))
			snprintf(s->names + len, sizeof(s->names) - len, "%s%s", len ? ", " : "",
				 name);
	}
}

/* Returns whether there are any. */
static bool sharers_find(struct txn *t, const struct txn_secret *which, struct sharers *s)
{
	static const char *const lists[] = { "hosts", "targets" };
	const struct doc *d = &t->edit.doc;
	char path[2 * PATH_MAX];

	s->own = doc_get(d, section(t, which), names[which->mutual].file);
	s->names[0] = '\0';
	if (!doc_text(s->own))
		return false;
	path_of(t, doc_text(s->own), path);
	if (!resolve(t, path, s->path))
		return false;
	sharers_add(t, s, doc_get(d, d->root, "discovery_auth"), "discovery");
	for (unsigned i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		const yaml_node_t *list = doc_get(d, d->root, lists[i]);

		for (unsigned k = 0; k < doc_count(list); k++)
			sharers_add(t, s, doc_get(d, doc_item(d, list, k), "auth"),
				    txn_text(t, doc_item(d, list, k), "name"));
	}
	return s->names[0];
}

/* Stages the secret's file, and makes the text name the temporary file for the daemon's check. */
static bool set_file(struct txn *t, const struct txn_secret *which, const char *file,
		     const char *secret)
{
	struct atomic_file *f = &t->secret_file;
	const size_t size = strlen(secret) + 2;
	char path[2 * PATH_MAX], *line = must_alloc(size, 1);
	bool ok;

	path_of(t, file, path);
	snprintf(line, size, "%s\n", secret);
	t->changed = f;
	ok = atomic_file_open(f, path, false, &t->error) &&
	     atomic_file_stage(f, line, size - 1, &t->error);
	explicit_bzero(line, size);
	free(line);
	return ok && set(t, which, names[which->mutual].file, atomic_file_staged(f));
}

/* The user to set, or NULL if it stays. */
static const char *new_user(struct txn *t, const struct txn_secret *which)
{
	const char *user = txn_text(t, section(t, which), names[which->mutual].user);

	if (!user && !which->user && which->owner_is_user)
		return which->owner;
	return which->user && user && !strcmp(which->user, user) ? NULL : which->user;
}

static bool check_owner(struct txn *t, const struct txn_secret *which)
{
	const bool is_target = txn_has_target(t, which->owner);
	const bool is_other = is_discovery(which) || txn_host(t, which->owner);

	/* With legacy_name, a target can have any name. */
	if (is_target && is_other) {
		txn_fail(&t->error, TXN_REFUSED, "%s also names a target", which->owner);
		return txn_advise(&t->error, "change the secret in %s yourself", t->name);
	}
	if (!is_other && !txn_check_unambiguous(t, which->owner, strlen(which->owner)))
		return false;
	if (!holder(t, which)) {
		txn_error_free(&t->error);
		return txn_fail(&t->error, TXN_NOT_FOUND, "%s has no target or host %s", t->name,
				which->owner);
	}
	return true;
}

/* The hosts that a target's ACL names use their own secrets in place of the target's. */
static bool check_target_secret_applies(struct txn *t, const struct txn_secret *which)
{
	struct config *cfg = txn_parse(t);
	const struct config_target *target;
	const char *own = NULL;
	bool applies;

	if (!cfg)
		return false;
	target = &cfg->targets[txn_target_index(t, holder(t, which))];
	applies = target->ninitiators;
	for (unsigned i = 0; i < cfg->nhosts; i++) {
		const struct login_host *h = &cfg->hosts[i];

		if (access_grant(target->hosts, target->nhosts, h)) {
			own = own ?: h->auth.user[0] ? h->name : NULL;
			applies |= !h->auth.user[0];
		}
	}
	if (own && !applies && !t->options.force) {
		txn_fail(&t->error, TXN_REFUSED,
			 "each host of %s has its own secret, so that of the target would have no "
			 "effect",
			 target->name);
		txn_advise(&t->error,
			   "change that of each host, such as 'holdfast secret set %s --generate "
			   "--keep-previous'",
			   own);
	} else if (own) {
		txn_note_add(t, "hosts with their own secret, such as %s, do not use this one",
			     own);
	}
	config_free(cfg);
	return !t->error.kind;
}

static bool check_can_keep(struct txn *t, const struct txn_secret *which)
{
	if (which->mutual || (which->user && new_user(t, which)))
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"--keep-previous keeps only the initiators' secret (expected "
				"neither --mutual nor another --user)");
	if (txn_text(t, section(t, which), names[0].file)) {
		txn_fail(&t->error, TXN_REFUSED, "the secret has a file of its own");
		return txn_advise(&t->error,
				  "copy it to the key " PREVIOUS
				  " in %s, reload, and repeat this (without --keep-previous)",
				  t->name);
	}
	return txn_text(t, section(t, which), names[0].secret) ||
	       txn_fail(&t->error, TXN_REFUSED, "%s has no secret that could be kept",
			which->owner);
}

static bool check(struct txn *t, const struct txn_secret *which, struct sharers *others)
{
	const struct names *n = &names[which->mutual];

	if (!check_owner(t, which) || (which->keep_previous && !check_can_keep(t, which)))
		return false;
	if (!is_discovery(which) && !txn_host(t, which->owner) &&
	    !check_target_secret_applies(t, which))
		return false;
	if (!new_user(t, which) && !txn_text(t, section(t, which), n->user))
		return txn_fail_advice(&t->error, TXN_BAD_ARGUMENT, "name one (--user)",
				       "there is no %s yet", n->user);
	if (sharers_find(t, which, others) && !t->options.force && !t->options.dry_run) {
		txn_fail(&t->error, TXN_NEEDS_FORCE, "%s is also the secret of %s", others->path,
			 others->names);
		return txn_advise(
			&t->error,
			"give %s a secret_file of its own (or add --force to change it for all)",
			which->owner);
	}
	if (t->error.kind)
		return false;
	/* One transaction replaces one file. */
	if (new_user(t, which) && txn_text(t, section(t, which), n->file)) {
		txn_fail(&t->error, TXN_REFUSED, "the secret has a file of its own");
		return txn_advise(&t->error, "change %s in %s yourself", n->user, t->name);
	}
	return true;
}

bool txn_secret_check(struct txn *t, const struct txn_secret *which)
{
	struct sharers others;

	return check(t, which, &others);
}

static bool drop_previous(struct txn *t, const struct txn_secret *which)
{
	return !txn_text(t, section(t, which), PREVIOUS) ||
	       txn_edited(t, edit_unset(&t->edit, section(t, which), PREVIOUS));
}

/* Before the secret in the configuration is replaced. */
static bool update_previous(struct txn *t, const struct txn_secret *which, const char *secret)
{
	const char *old = txn_text(t, section(t, which), names[0].secret);

	if (!which->keep_previous)
		return which->mutual || drop_previous(t, which);
	/* Sessions do not show that a host that is switched off still needs the oldest secret. */
	if (txn_text(t, section(t, which), PREVIOUS) && strcmp(old, secret) != 0 &&
	    !t->options.force) {
		txn_fail(&t->error, TXN_NEEDS_FORCE,
			 "the last rotation of %s is not finished, and its previous secret would "
			 "end",
			 which->owner);
		return txn_advise(
			&t->error,
			"a new script has the current secret ('holdfast host script'); when all "
			"hosts use it, retire the previous one ('holdfast secret retire %s')",
			which->owner);
	}
	txn_note_add(
		t,
		"the previous secret stays valid until you retire it ('holdfast secret retire %s')",
		which->owner);
	/* A repeated command must not replace the secret that hosts still use. */
	return !strcmp(old, secret) || set(t, which, PREVIOUS, old);
}

static bool check_host_secret(struct txn *t, const struct config *before, const char *name)
{
	struct config *after = txn_parse(t);
	const bool ok = after && txn_check_first_secret(t, before, after);

	if (ok) {
		txn_note_unnamed(t, after, config_host_named(after, name));
		txn_note_add(t,
			     "'holdfast host script %s' prints the script that gives it the secret",
			     name);
	}
	config_free(after);
	return ok;
}

static bool set_inline(struct txn *t, const struct txn_secret *which, const char *secret)
{
	const struct names *n = &names[which->mutual];

	return update_previous(t, which, secret) &&
	       (!new_user(t, which) || set(t, which, n->user, new_user(t, which))) &&
	       set(t, which, n->secret, secret);
}

bool txn_secret_set(struct txn *t, const struct txn_secret *which, const char *secret)
{
	struct sharers others = { .own = NULL };
	struct config *before = NULL;
	const char *file;
	bool ok;

	if (!check(t, which, &others))
		return false;
	if (!*secret || strchr(secret, '\n'))
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"the secret is empty or has several lines (expected one line)");
	txn_note_secret(t, secret);
	if (txn_host(t, which->owner) && !(before = txn_parse(t)))
		return false;
	file = txn_text(t, section(t, which), names[which->mutual].file);
	ok = file ? set_file(t, which, file, secret) : set_inline(t, which, secret);
	ok = ok && (!before || check_host_secret(t, before, which->owner));
	config_free(before);
	if (ok && file)
		txn_note_add(t, "the secret is in %s%s%s", t->secret_file.path,
			     *others.names ? ", and is also that of " : "", others.names);
	return ok;
}

/* Otherwise a success would suggest that the target accepts no old secret any more. */
static bool check_no_host_rotates(struct txn *t, const struct txn_secret *which)
{
	struct config *cfg = txn_parse(t);
	const struct config_target *target;

	if (!cfg)
		return false;
	target = &cfg->targets[txn_target_index(t, holder(t, which))];
	for (unsigned i = 0; i < cfg->nhosts && !t->error.kind; i++) {
		const struct login_host *h = &cfg->hosts[i];

		if (!h->auth.previous_secret[0] || !access_grant(target->hosts, target->nhosts, h))
			continue;
		txn_fail(&t->error, TXN_REFUSED, "%s has no previous secret, but its host %s has",
			 which->owner, h->name);
		txn_advise(&t->error, "use 'holdfast secret retire %s'", h->name);
	}
	config_free(cfg);
	return !t->error.kind;
}

bool txn_secret_retire(struct txn *t, const char *owner)
{
	const struct txn_secret which = { .owner = owner };

	if (!check_owner(t, &which))
		return false;
	if (txn_text(t, section(t, &which), PREVIOUS))
		return drop_previous(t, &which);
	if (!is_discovery(&which) && !txn_host(t, owner) && !check_no_host_rotates(t, &which))
		return false;
	txn_note(t, "%s has no previous secret", owner);
	return true;
}

const char *txn_secret_user(struct txn *t, const struct txn_secret *which)
{
	return txn_text(t, section(t, which), names[which->mutual].user);
}

void txn_secret_generate(char secret[TXN_SECRET_LEN + 1])
{
	/* A shell needs no quotes for these. Initiators may read "0x..." as hexadecimal: no '0'. */
	static const char letters[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz123456789_.+";
	static_assert(sizeof(letters) == 64 + 1, "6 bits for each letter");

	if (TEMP_FAILURE_RETRY(getrandom(secret, TXN_SECRET_LEN, 0)) != TXN_SECRET_LEN)
		abort();
	for (unsigned i = 0; i < TXN_SECRET_LEN; i++)
		secret[i] = letters[secret[i] & 63];
	secret[TXN_SECRET_LEN] = '\0';
}
