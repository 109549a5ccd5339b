/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/txn/temporary.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/runtime/base/json.h"
#include "target/config/config_lookup.h"
#include "target/config/config_text.h"
#include "target/tools/txn/txn_edit.h"
#include "target/tools/txn/txn_job.h"
#include "target/tools/txn/txn_request.h"

#define DEFAULT_PREFIX "iqn.2026-11.io.holdfast"

enum { PREFIX_MAX = 128 }; /* bytes of the target's name before its colon */

static const char restore_advice[] =
	"open it on a single server that can read the destination, or restore it under a new name "
	"('holdfast backup restore', docs/restore-vm.md)";

struct sequence {
	const struct txn_temporary *r;
	const char *destination; /* these two belong to the output of the daemon's job */
	const json_t *manifest;
	char name[2 * LU_NAME_MAX], target[ISCSI_NAME_MAX + 1];
	char original[LU_NAME_MAX + 1]; /* the present name of the version's disk, or "" */
};

static bool check_server(struct txn *t)
{
	if (t->shared || doc_get(&t->edit.doc, t->edit.doc.root, "cluster"))
		return txn_fail_advice(&t->error, TXN_REFUSED, restore_advice,
				       "a gateway cannot serve a temporary LUN");
	if (txn_is_failover(t))
		return txn_fail_advice(&t->error, TXN_REFUSED, restore_advice,
				       "a pair of servers cannot serve a temporary LUN");
	return !t->error.kind;
}

static bool check_version(struct txn *t, const struct sequence *s)
{
	if (*s->destination != '/')
		return txn_fail_advice(
			&t->error, TXN_REFUSED,
			"mount its directory read-only on this server, for example over NFS, and "
			"give the mount point in place of the job (docs/restore-vm.md)",
			"%s is behind SSH, and a temporary LUN needs a directory", s->destination);
	if (!json_get_int(s->manifest, "size"))
		return txn_fail_advice(&t->error, TXN_REFUSED, "open another version",
				       "version %s@%s is damaged: %s", s->r->lun,
				       json_get_text(s->manifest, "name"),
				       json_get_text(s->manifest, "damaged"));
	if (json_object_get(s->manifest, "witness_of"))
		return txn_fail_advice(&t->error, TXN_REFUSED, "use 'holdfast backup restore'",
				       "%s is a witness", s->r->lun);
	return true;
}

/* The copy must not be easier to reach than the original without a word. */
static bool check_host(struct txn *t, const struct sequence *s)
{
	struct config *cfg = txn_parse(t);
	const struct login_host *host = cfg ? config_host_named(cfg, s->r->host) : NULL;
	const struct config_target *original =
		host ? config_target_named(cfg, json_get_text(s->manifest, "target"), 0) : NULL;

	if (cfg && !host) {
		txn_fail_advice(&t->error, TXN_NOT_FOUND,
				"'holdfast host list' shows them, and 'holdfast host add' adds one",
				"%s has no host %s", t->name, s->r->host);
		txn_blame(&t->error, "host");
	} else if (original && config_needs_chap(&original->auth) && !host->auth.user[0]) {
		txn_confirm(t, host->name, "it has no CHAP secret, but the original needs one",
			    "give it one ('holdfast secret set') (or add --force)");
	} else if (original) {
		txn_note_no_chap(t, cfg, original, host->name);
	}
	config_free(cfg);
	return !t->error.kind;
}

/* With the version in it, a host's leftovers of an earlier temporary LUN rarely match it. */
static void name_target(const struct txn *t, struct sequence *s)
{
	const struct doc *d = &t->edit.doc;
	const char *first = doc_count(doc_get(d, d->root, "targets"))
				    ? txn_text(t, txn_target_at(t, 0), "name")
				    : NULL;
	char why[200];
	int len;

	if (!first || strncmp(first, "iqn.", 4) != 0 ||
	    !text_is_iscsi_name(first, why, sizeof(why)))
		first = DEFAULT_PREFIX;
	len = (int)strcspn(first, ":");
	(void)snprintf(s->target, sizeof(s->target), "%.*s:%.64s.%.15s",
		       len < PREFIX_MAX ? len : PREFIX_MAX, first, s->name,
		       json_get_text(s->manifest, "name"));
	for (char *c = s->target; *c; c++)
		*c = (char)(*c == '_' ? '-' : tolower((unsigned char)*c));
}

/* A destination may have to spin up, or be a slow share, and the tables are checked. */
static bool keep_if_served(struct txn *t, json_t *result)
{
	enum { POLLS = 600, POLL_US = 100000 };
	bool pending = true;

	for (unsigned i = 0; pending && i < POLLS; i++) {
		json_t *status = txn_request_lun(t, "lun list", t->goal.lun, &t->error);

		pending = txn_string_is(status, "state", "opening") ||
			  txn_string_is(status, "state", "no_answer");
		if (txn_string_is(status, "state", "hung") ||
		    txn_string_is(status, "state", "io_errors"))
			txn_fail_advice(
				&t->error, TXN_BACKEND,
				"the log says why; check the destination, or open another version",
				"this version is damaged, or cannot be read");
		json_decref(status);
		if (pending)
			usleep(POLL_US);
	}
	if (t->error.kind || !txn_verify_served(t, NULL))
		return false;
	if (pending)
		txn_note_add(t,
			     "WARNING: the version is still being checked. Log in only when "
			     "'holdfast lun list' shows %s as ready.",
			     t->goal.lun);
	return true;
}

/* The key `version` has this name, because a directory's name can pass to another disk. */
static const char *name_in_manifest(const json_t *version)
{
	return json_get_text(version, json_object_get(version, "saved_as") ? "saved_as" : "lun");
}

static bool add_lun(struct txn *t, const struct sequence *s)
{
	const json_t *settings = json_object_get(s->manifest, "settings");
	char address[sizeof(s->target) + 2], version[NAME_MAX], overlay[NAME_MAX];
	const struct txn_key all[] = {
		{ "backend", "backup" },
		{ "destination", s->destination },
		{ "version", version },
		{ "overlay", s->r->overlay ?: overlay },
		{ "origin", *s->original ? s->original : s->r->lun },
		{ "block_size", json_get_text(settings, "block_size") },
		{ "physical_block_size", json_get_text(settings, "physical_block_size") },
	};
	struct txn_key keys[sizeof(all) / sizeof(all[0])];
	unsigned n = 0;

	(void)snprintf(address, sizeof(address), "%s/0", s->target);
	(void)snprintf(version, sizeof(version), "%s@%s", name_in_manifest(s->manifest),
		       json_get_text(s->manifest, "name"));
	(void)snprintf(overlay, sizeof(overlay), "%s" OVERLAY_SUFFIX, s->name);
	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		if (*all[i].value)
			keys[n++] = all[i];
	if (!txn_lun_add(t, address, s->name, keys, n))
		return false;
	t->goal.before_apply = txn_delete_stale_overlay;
	t->goal.keep = keep_if_served;
	return true;
}

static bool add_target(struct txn *t, void *arg)
{
	struct sequence *s = arg;

	if (!check_server(t) || !check_version(t, s))
		return false;
	if (txn_has_lun(t, s->name))
		return txn_fail_advice(&t->error, TXN_EXISTS,
				       "choose another name; 'holdfast backup close' ends a "
				       "temporary LUN",
				       "there is a LUN %s already", s->name) ||
		       txn_blame(&t->error, "name");
	name_target(t, s);
	return txn_lun_with_uuid(t, json_get_text(s->manifest, "uuid"), s->original) &&
	       check_host(t, s) &&
	       txn_target_add(t, s->target, &(struct txn_key){ "hosts", s->r->host }, 1) &&
	       add_lun(t, s);
}

static void describe_outcome(struct txn *t, const struct sequence *s)
{
	const char *version = json_get_text(s->manifest, "name");

	json_put_string(t->result, "lun", s->name);
	json_put_string(t->result, "target", s->target);
	json_put_string(t->result, "version", version);
	txn_note_add(t, "%s@%s %s the temporary LUN %s, which only %s sees", s->r->lun, version,
		     t->options.dry_run ? "would be" : "is", s->name, s->r->host);
	txn_note_add(t, "Its target is %s.", s->target);
	txn_note_add(t, "Log in there with the script from 'holdfast host script %s lun=%s'.",
		     s->r->host, s->name);
	txn_note_add(t, "No version of %s expires until you run 'holdfast backup close %s'.",
		     s->r->lun, s->name);
	if (*json_get_text(s->manifest, "damaged"))
		txn_note_add(t, "WARNING: some reads will fail: %s",
			     json_get_text(s->manifest, "damaged"));
}

bool txn_backup_open(struct txn *t, const char *path, const struct txn_options *options,
		     const struct txn_temporary *r)
{
	struct sequence s = { r };
	json_t *job = NULL, *output = NULL;

	txn_init(t, options);
	if (r->name)
		(void)snprintf(s.name, sizeof(s.name), "%s", r->name);
	else
		(void)snprintf(s.name, sizeof(s.name), "%.*s-backup", LU_NAME_MAX - 7, r->lun);
	if (!text_is_lun_name(s.name) && r->name)
		return txn_fail_field(&t->error, TXN_BAD_ARGUMENT, "name",
				      "found the name \"%s\" (expected a letter or digit, and then "
				      "letters, digits, '.', '_' and '-'; %d at most)",
				      s.name, LU_NAME_MAX);
	if (txn_job_run(options,
			json_pack("{s:s, s:s, s:s, s:s*}", "cmd", "backup versions", "source",
				  r->source, "name", r->lun, "version", r->version),
			TXN_UNTIL_DONE, &job, &t->error))
		output = txn_job_output(job, &t->error);
	if (output) {
		s.destination = json_get_text(output, "destination");
		s.manifest = json_last(json_object_get(output, "versions"));
		txn_end(t);
		if (txn_run(t, path, options, add_target, &s))
			describe_outcome(t, &s);
	}
	json_decref(job);
	return !t->error.kind;
}
