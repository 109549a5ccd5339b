/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/txn/restore.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/hex.h"
#include "target/runtime/base/json.h"
#include "target/config/config_backup.h"
#include "target/config/config_text.h"
#include "target/state/identity.h"
#include "target/tools/txn/fill.h"
#include "target/tools/txn/in_use.h"
#include "target/tools/txn/txn_job.h"
#include "target/tools/txn/txn_request.h"

enum { ID_DIGITS = 8 }; /* of the manifest's checksum in `cloning`; random ones follow */

#define KEEPS_WWID "it keeps its own WWID. For that of the backup, "

struct sequence {
	struct txn_restore *r;
	const struct txn_options *options;
	struct txn_fill fill;
	const char *stored; /* r->lun as it was given */
	json_t *versions;   /* the given one, or all */
	json_t *manifest;   /* one of them */
	json_t *job;	    /* the last one */
	char cloning[ID_DIGITS + 2 * CONFIG_NEW_UUID_BYTES + 1];
	const char *wwid_advice; /* FILL_IN_PLACE: follows KEEPS_WWID; NULL: it has the right one */
	const char *path;	 /* of the configuration */
	json_t *former_uuid;	 /* the key, or null, before --with-wwid has replaced it; or NULL */
	char original[LU_NAME_MAX + 1]; /* the present name of the version's disk, or "" */
	json_t *watched;		/* of txn_identify_lun(), or NULL */
	bool written;
};

static const char *given_key(const struct txn_restore *r, const char *name)
{
	for (unsigned i = 0; i < r->nkeys; i++)
		if (!strcmp(r->keys[i].name, name))
			return r->keys[i].value;
	return NULL;
}

static bool is_copy(const struct txn_restore *r)
{
	return strcmp(r->name, r->lun) != 0;
}

/* ---- the daemon's jobs ----------------------------------------------------------------------- */

/* Takes over `arguments`. */
static bool run_job(struct sequence *s, const char *cmd, json_t *arguments, struct txn_error *e)
{
	json_t *rq =
		json_pack("{s:s, s:s, s:s}", "cmd", cmd, "source", s->r->source, "name", s->stored);

	if (s->manifest || s->r->version)
		json_put_string(rq, "version", s->r->version ?: json_get_text(s->manifest, "name"));
	if (s->r->with_wwid && s->manifest)
		json_put_bool(rq, "new_identity", true);
	json_object_update_new(rq, arguments);
	json_decref(s->job);
	return txn_job_run(s->options, rq, TXN_UNTIL_DONE, &s->job, e);
}

/* It is restored under its own name, and not under that of its directory. */
static void name_witness(struct sequence *s)
{
	const char *name = json_get_text(json_last(s->versions), "witness");
	struct txn_restore *r = s->r;

	if (!text_is_lun_name(name))
		return;
	snprintf(r->witness, sizeof(r->witness), "%s", name);
	if (!is_copy(r))
		s->fill.lun = r->name = r->witness;
	r->lun = r->witness;
}

static bool load_versions(struct sequence *s, bool verify, struct txn_error *e)
{
	if (run_job(s, verify ? "backup verify" : "backup versions", NULL, e))
		s->versions = json_incref(json_object_get(txn_job_output(s->job, e), "versions"));
	name_witness(s);
	return !e->kind;
}

static bool was_begun_with(const struct sequence *s, const json_t *version)
{
	return *s->cloning && !strncmp(s->cloning, json_get_text(version, "checksum"), ID_DIGITS);
}

/* That of an interrupted restore, or the newest. Only its name orders a damaged manifest. */
static bool choose_version(struct sequence *s, struct txn_error *e)
{
	json_t *v;
	size_t i;

	s->manifest = json_last(s->versions);
	json_array_foreach(s->versions, i, v)
		if (was_begun_with(s, v) ||
		    (!json_get_int(v, "sequence") &&
		     strcmp(json_get_text(v, "name"), json_get_text(s->manifest, "name")) > 0))
			s->manifest = v;
	if (*json_get_text(s->manifest, "damaged") &&
	    !(s->r->salvage && json_get_int(s->manifest, "size")))
		txn_fail_advice(
			e, TXN_REFUSED,
			json_get_int(s->manifest, "size")
				? "restore another version, or the rest of this one (--salvage). "
				  "After a repair, run 'holdfast backup verify'"
				: "restore another version, or this one with qemu-img "
				  "(docs/restore.md)",
			"version %s@%s is damaged: %s", s->r->lun,
			json_get_text(s->manifest, "name"), json_get_text(s->manifest, "damaged"));
	return !e->kind;
}

/* Versions keep the name that their LUN had, which another disk may have now. */
static bool identify_version(struct txn *t, struct sequence *s)
{
	return choose_version(s, &t->error) &&
	       txn_lun_with_uuid(t, json_get_text(s->manifest, "uuid"), s->original);
}

static bool write_data(struct sequence *s, struct txn_error *e)
{
	const struct txn_restore *r = s->r;

	if (s->wwid_advice && r->announce) {
		char text[256];

		snprintf(text, sizeof(text), "LUN %s gets the data, but " KEEPS_WWID "%s", r->name,
			 s->wwid_advice);
		r->announce(text);
	}
	if (txn_jobs_await_lun(s->options, r->name, e))
		run_job(s, "backup restore",
			json_pack("{s:s, s:b, s:b, s:b, s:b, s:o*, s:o*, s:o*}", "lun", r->name,
				  "force", s->options->force, "dry_run", s->options->dry_run,
				  "no_snapshot", r->no_snapshot, "new_device",
				  given_key(r, "path") != NULL, "salvage",
				  r->salvage ? json_true() : NULL, "rehearsal",
				  r->rehearsal ? json_true() : NULL, "serve_early",
				  r->serve_early ? json_true() : NULL),
			e);
	s->fill.no_data = e->kind == TXN_REFUSED || e->kind == TXN_NEEDS_FORCE;
	return !e->kind;
}

/* ---- the keys of a new LUN ------------------------------------------------------------------- */

static enum schema_restore rule_for(const char *key)
{
	const struct schema_key *k = schema_at_path(config_lun_schema(), key);

	return k ? k->restore : RESTORE_NEVER;
}

/* Returns a new object of texts, without the keys of the command. */
static json_t *default_keys(const struct sequence *s, const uint8_t new_uuid[16])
{
	const struct txn_restore *r = s->r;
	json_t *saved = json_object_get(s->manifest, "settings"), *keys = json_object(), *value;
	const bool image =
		!given_key(r, "path") &&
		(given_key(r, "image") || given_key(r, "pool") || json_object_get(saved, "image"));
	const char *key;

	json_object_foreach(saved, key, value)
		if (rule_for(key) == RESTORE_ALWAYS ||
		    rule_for(key) == (image ? RESTORE_IMAGE : RESTORE_FILE) ||
		    (rule_for(key) == RESTORE_SAME_NAME && !is_copy(r)))
			json_object_set(keys, key, value);
	json_put_string(keys, image ? "backend" : "format", image ? "rbd" : "raw");
	json_object_set_new(keys, image ? "image" : "path",
			    json_sprintf("%s%s", r->name, image ? "" : ".img"));
	json_put_string(keys, "uuid", json_get_text(s->manifest, "uuid"));
	if (is_copy(r)) {
		json_put_uuid(keys, "uuid", new_uuid);
		json_put_string(keys, "origin", *s->original ? s->original : r->lun);
	}
	for (unsigned i = 0; i < r->nkeys; i++)
		json_object_del(keys, r->keys[i].name);
	return keys;
}

static bool set_keys(struct txn *t, const struct sequence *s, const struct txn_key *keys,
		     unsigned n)
{
	static const char advice[] = "it follows from the backup";
	static const struct txn_key fixed[] = { { "name", advice },
						{ "size", advice },
						{ "online", advice },
						{ "cloning", advice },
						{ NULL } };
	struct txn_lun l;

	return txn_find_lun(t, s->r->name, &l) && txn_set_keys(t, l.map, fixed, keys, n);
}

/* ---- the first transaction ------------------------------------------------------------------- */

static bool add_at_address(struct txn *t, const struct sequence *s)
{
	const char *target = s->r->target ?: json_get_text(s->manifest, "target");
	char address[2 * ISCSI_NAME_MAX];

	if (s->r->target && strchr(target, '/'))
		return txn_lun_add(t, target, s->r->name, NULL, 0);
	if (!s->r->target && !txn_has_target(t, target))
		return txn_fail_advice(
			       &t->error, TXN_NOT_FOUND,
			       "add it ('holdfast target add'), or name another one (--target)",
			       "the LUN was in the target %s, which this server lacks", target) ||
		       txn_blame(&t->error, "--target");
	snprintf(address, sizeof(address), "%s/%s", target,
		 json_get_text(json_object_get(s->manifest, "settings"), "lun"));
	return txn_lun_add(t, is_copy(s->r) || txn_has_lun(t, address) ? target : address,
			   s->r->name, NULL, 0);
}

/* The daemon would wait for the other LUN to close. */
static bool check_uuid_unused(struct txn *t, const struct txn_restore *r)
{
	const char *uuid = given_key(r, "uuid");
	char other[LU_NAME_MAX + 1];

	return !uuid || (txn_lun_with_uuid(t, uuid, other) &&
			 (!*other || txn_fail_field(&t->error, TXN_EXISTS, "uuid",
						    "LUN %s has that UUID already", other)));
}

static bool add_lun(struct txn *t, struct sequence *s)
{
	json_t *keys, *value;
	uint8_t random[16];
	const char *key;

	if (identity_new(random))
		return txn_fail(&t->error, TXN_FAILED, "the kernel has no random numbers");
	if (!check_uuid_unused(t, s->r) || !add_at_address(t, s))
		return false;
	keys = default_keys(s, random);
	json_object_foreach(keys, key, value)
		if (!set_keys(t, s, &(struct txn_key){ key, json_string_value(value) ?: "" }, 1))
			break;
	json_decref(keys);
	t->goal = (struct txn_goal){ .lun = t->goal.lun, .planned = true };
	if (t->error.kind || !set_keys(t, s, s->r->keys, s->r->nkeys) || s->options->dry_run)
		return !t->error.kind;
	/* The rule for clones does not count an offline LUN, so it would refuse only at the end. */
	json_decref(txn_check(t));
	snprintf(s->cloning, sizeof(s->cloning), "%.*s", ID_DIGITS,
		 json_get_text(s->manifest, "checksum"));
	hex_put(strchr(s->cloning, '\0'), random, CONFIG_NEW_UUID_BYTES);
	return !t->error.kind && txn_fill_mark(t, s->r->name, s->cloning);
}

static bool has_given_store(const struct txn *t, const struct txn_lun *l,
			    const struct txn_restore *r)
{
	const char *store = given_key(r, "path") ?: given_key(r, "image");

	return !store || !strcmp(store, txn_backing_store(t, l->map) ?: "");
}

/* Snapshots belong to a UUID, so their files would stay behind unlisted. */
static bool check_no_snapshots(struct txn *t, const char *name)
{
	json_t *lun = txn_request_lun(t, "snapshot list", name, &t->error), *snapshot;
	size_t i;

	json_array_foreach(json_object_get(lun, "snapshots"), i, snapshot)
		if (!t->error.kind && txn_string_is(snapshot, "state", "complete"))
			txn_fail_advice(&t->error, TXN_REFUSED, "delete the LUN's snapshots first",
					"snapshot %s@%s belongs to the present WWID", name,
					json_get_text(snapshot, "name"));
	json_decref(lun);
	return !t->error.kind;
}

static bool prepare_in_place(struct txn *t, struct sequence *s, const struct txn_lun *l,
			     bool set_uuid)
{
	const struct txn_restore *r = s->r;
	static const char image_advice[] =
		"take the LUN out of its job, delete it, and restore it from the destination";
	const char *uuid = json_get_text(s->manifest, "uuid");
	const bool local = txn_text(t, l->map, "path");
	bool offline, unknown, differs;
	json_t *status;

	if (json_object_get(s->manifest, "witness_of"))
		return txn_fail_advice(
			&t->error, TXN_EXISTS,
			"delete or remove that LUN first, or give the name of a new LUN",
			"LUN %s exists, and a witness cannot be restored in place", r->name);
	if (r->target || r->nkeys > (given_key(r, "path") != NULL) || !has_given_store(t, l, r))
		return txn_fail_advice(
			&t->error, TXN_EXISTS,
			"change it ('holdfast lun set'), or give the name of a new LUN",
			"LUN %s exists, and keeps its target and settings", r->name);
	status = txn_request_lun(t, "lun list", r->name, &t->error);
	offline = txn_string_is(status, "state", "offline");
	unknown = !*json_get_text(status, "uuid");
	differs = !unknown && strcmp(json_get_text(status, "uuid"), uuid) != 0;
	json_decref(status);
	if (t->error.kind)
		return false;
	if (differs && !r->with_wwid)
		s->wwid_advice = local ? "add --with-wwid" : image_advice;
	if (differs && r->with_wwid && !local)
		return txn_fail_advice(&t->error, TXN_REFUSED, image_advice,
				       "LUN %s is not a file or device, so its WWID cannot change",
				       r->name);
	if (!s->options->force && !s->options->dry_run)
		return txn_fail_advice(
			&t->error, TXN_NEEDS_FORCE,
			r->online ? "confirm that (--force), or give the name of a new LUN"
				  : "unmount it on all hosts and confirm that (--force --online), "
				    "or give the name of a new LUN",
			"this replaces all data of LUN %s%s%s", r->name,
			s->wwid_advice ? ", but " KEEPS_WWID : "", s->wwid_advice ?: "");
	if (!local || !(unknown || (differs && r->with_wwid && check_no_snapshots(t, r->name))))
		return !t->error.kind;
	if (!offline || !set_uuid)
		return true;
	if (differs && !s->former_uuid)
		s->former_uuid = json_pack("s?", txn_text(t, l->map, "uuid"));
	return txn_set(t, l->map, "uuid", json_text(uuid));
}

/* The LUN may be the version's disk, a copy of it, or the successor of one that is gone. */
static bool check_same_disk(struct txn *t, const struct sequence *s, const struct txn_lun *l)
{
	const bool is_copy_of_it = !strcmp(txn_text(t, l->map, "origin") ?: "", s->original);

	if (!*s->original || !strcmp(s->original, l->name) || is_copy_of_it)
		return true;
	return txn_fail_advice(&t->error, TXN_REFUSED,
			       "give the name of a new LUN, or give that disk its old name again "
			       "('holdfast lun rename')",
			       "%s@%s is a backup of the disk that is now LUN %s, and LUN %s is "
			       "another disk",
			       s->r->lun, json_get_text(s->manifest, "name"), s->original, l->name);
}

static bool take_offline(struct txn *t, struct sequence *s)
{
	json_t *status = txn_request_lun(t, "lun list", s->r->name, &t->error);

	s->fill.online = true;
	s->fill.was_online = status && !txn_string_is(status, "state", "offline");
	json_decref(status);
	t->options.force = false; /* --force confirms the restore, and overrides no other guard */
	return !t->error.kind && txn_require_unused(t, s->r->name) &&
	       txn_lun_set_online(t, s->r->name, false);
}

static bool may_complete(const struct txn *t, const struct sequence *s, const struct txn_lun *l)
{
	if (!config_is_lost(s->cloning))
		return was_begun_with(s, s->manifest);
	return s->r->rehearsal ||
	       txn_string_is(s->manifest, "uuid", txn_text(t, l->map, "uuid") ?: "");
}

static bool prepare_lun(struct txn *t, void *arg)
{
	struct sequence *s = arg;
	const struct txn_restore *r = s->r;
	struct txn_lun l;

	if (r->with_wwid && is_copy(r))
		return txn_fail(
			&t->error, TXN_BAD_ARGUMENT,
			"a copy gets a new WWID (expected either --with-wwid or a new name)");
	s->fill.mode = FILL_ADDED;
	if (!txn_require_same_disk(t, r->name, s->watched))
		return false;
	if (!txn_has_lun(t, r->name))
		return identify_version(t, s) && add_lun(t, s);
	txn_find_lun(t, r->name, &l);
	snprintf(s->cloning, sizeof(s->cloning), "%s", txn_text(t, l.map, "cloning") ?: "");
	s->fill.mode = *s->cloning ? FILL_RESUMED : FILL_IN_PLACE;
	if (!identify_version(t, s))
		return false;
	/* With --online, the version's own disk may be meant, under its new name. */
	if (s->fill.mode == FILL_IN_PLACE && is_copy(r) &&
	    !(r->online && !strcmp(s->original, r->name)))
		return txn_fail_advice(&t->error, TXN_EXISTS, "choose another name",
				       "there is a LUN %s already", r->name) ||
		       txn_blame(&t->error, "name");
	if (s->fill.mode == FILL_IN_PLACE)
		return check_same_disk(t, s, &l) && prepare_in_place(t, s, &l, !r->online) &&
		       (r->online ? take_offline(t, s) : txn_require_uninterrupted(t));
	return (may_complete(t, s, &l) && has_given_store(t, &l, r)) ||
	       txn_fail_advice(&t->error, TXN_EXISTS,
			       "repeat that command, or remove the LUN ('holdfast lun remove')",
			       "LUN %s is an incomplete clone or restore of other data", r->name);
}

/* ---- the data -------------------------------------------------------------------------------- */

static bool set_identity(struct txn *t, void *arg)
{
	struct sequence *s = arg;
	struct txn_lun l;

	return txn_find_lun(t, s->r->name, &l) && prepare_in_place(t, s, &l, true);
}

static bool reset_identity(struct txn *t, void *arg)
{
	const struct sequence *s = arg;
	struct txn_lun l;

	if (!txn_find_lun(t, s->r->name, &l))
		return false;
	return json_is_null(s->former_uuid)
		       ? txn_edited(t, edit_unset(&t->edit, l.map, "uuid"))
		       : txn_set(t, l.map, "uuid", json_incref(s->former_uuid));
}

/* An earlier error in `e` stays. */
static void run_edit(struct sequence *s, bool (*edit)(struct txn *t, void *arg),
		     struct txn_error *e)
{
	struct txn t;

	txn_run(&t, s->path, s->options, edit, s);
	txn_error_move(e, &t.error);
	txn_end(&t);
}

static bool fill_lun(struct txn_error *e, void *arg)
{
	struct sequence *s = arg;

	/* A new UUID needs --force, which must not apply to taking the LUN offline. */
	if (s->fill.online)
		run_edit(s, set_identity, e);
	/* The old data is not served under the new UUID. */
	if (!e->kind && !write_data(s, e) && s->fill.no_data && s->former_uuid)
		run_edit(s, reset_identity, e);
	if (e->kind == TXN_TIMEOUT && !e->advice && s->fill.mode == FILL_IN_PLACE &&
	    !s->options->dry_run)
		txn_advise(e, "the LUN stays offline. When the restore has succeeded (see "
			      "'holdfast history'), bring it online ('holdfast lun online')");
	s->written = !e->kind && !s->options->dry_run;
	return !e->kind;
}

/* ---- the second transaction ------------------------------------------------------------------ */

static bool is_same_lun(struct txn *t, const struct txn_lun *l, void *arg)
{
	const struct sequence *s = arg;

	return !strcmp(txn_text(t, l->map, "cloning") ?: "", s->cloning) ||
	       txn_fail(&t->error, TXN_CONFLICT, "LUN %s was changed during the restore",
			s->r->name);
}

static bool finish_lun(struct txn *t, void *arg)
{
	const struct sequence *s = arg;

	return set_keys(t, s, s->r->keys, s->r->nkeys) &&
	       (s->r->stay_offline || txn_lun_set_online(t, s->r->name, true));
}

static void describe_loss(struct txn *t, const struct sequence *s)
{
	enum { SHOWN_MAX = 20 };
	const json_t *output = json_object_get(s->job, "output");
	const bool uncertain = json_is_true(json_object_get(output, "uncertain"));
	const uint64_t bytes = json_get_int(output, "lost_bytes");
	json_t *lost = json_object_get(output, "lost");

	if (!lost) {
		txn_note_add(t, "WARNING: any damaged blocks become zeroes (%s)",
			     *json_get_text(s->manifest, "damaged")
				     ? json_get_text(s->manifest, "damaged")
				     : "none are known");
		return;
	}
	json_object_set(t->result, "lost", lost);
	json_put_int(t->result, "lost_bytes", bytes);
	json_put_bool(t->result, "uncertain", uncertain);
	if (bytes)
		txn_note_add(t, "WARNING: %" PRIu64 " bytes are damaged, and %s zeroes:", bytes,
			     s->options->dry_run ? "would be" : "are now");
	for (size_t i = 0; i < json_array_size(lost) && i < SHOWN_MAX; i++)
		txn_note_add(t, "  %" PRIu64 " bytes at byte %" PRIu64,
			     json_get_int(json_array_get(lost, i), "length"),
			     json_get_int(json_array_get(lost, i), "offset"));
	if (json_array_size(lost) > SHOWN_MAX)
		txn_note_add(t, "  and more, which --json lists");
	if (uncertain)
		txn_note_add(t, "WARNING: tables of this version are damaged, so other ranges may "
				"have zeroes or older data");
}

static void describe_outcome(struct txn *t, const struct sequence *s)
{
	s->r->serve_early &=
		!json_is_true(json_object_get(json_object_get(s->job, "output"), "complete"));
	const char *name = s->r->name, *kept = json_get_text(s->job, "result"), *key;
	const char *done = s->r->serve_early ? "began to restore" : "restored";
	const bool dry_run = s->options->dry_run;
	json_t *value;

	json_put_string(t->result, "version", json_get_text(s->manifest, "name"));
	json_put_string(t->result, "snapshot", *kept ? kept : NULL);
	txn_note(t, "%s LUN %s from %s@%s", dry_run ? "would restore" : done, name, s->r->lun,
		 json_get_text(s->manifest, "name"));
	if (s->r->salvage)
		describe_loss(t, s);
	if (*kept)
		txn_note_add(t, "its previous data %s in %s@%s", dry_run ? "would be" : "is", name,
			     kept);
	if (s->wwid_advice)
		txn_note_add(t, "WARNING: " KEEPS_WWID "%s", s->wwid_advice);
	if (s->fill.mode == FILL_IN_PLACE && !dry_run && !s->r->online)
		txn_note_add(t,
			     "Make sure that every host has detached it, then bring it online "
			     "('holdfast lun online %s').",
			     name);
	json_object_foreach(json_object_get(s->manifest, "settings"), key, value)
		if (s->fill.mode != FILL_IN_PLACE && !is_copy(s->r) &&
		    rule_for(key) == RESTORE_NEVER && !given_key(s->r, key) &&
		    !key[strspn(key, "abcdefghijklmnopqrstuvwxyz0123456789._")])
			txn_note_add(t,
				     "the key %s is not restored; 'holdfast --json backup list' "
				     "shows it",
				     key);
}

/* The last transaction's own advice may say that nothing was changed. */
static void advise_on_state(struct txn_error *e, const struct sequence *s)
{
	if (!e->kind || !s->fill.online || !s->written)
		return;
	free(e->advice);
	e->advice = NULL;
	txn_advise(e, "the data is restored, but the LUN %s",
		   e->kind == TXN_NEEDS_FORCE
			   ? "stays offline: if you accept this, bring it online ('holdfast lun "
			     "online --force')"
			   : "may still be offline: bring it online ('holdfast lun online')");
}

static bool await_hosts(struct sequence *s, struct txn_error *e)
{
	s->watched = txn_identify_lun(s->options, s->r->name, e);
	return !e->kind && txn_await_unused(s->options, s->r->name, e);
}

bool txn_restore(struct txn *t, const char *path, const struct txn_options *options,
		 struct txn_restore *r)
{
	struct sequence s = { r,
			      options,
			      { r->name, &s, prepare_lun, fill_lun, is_same_lun, finish_lun },
			      .stored = r->lun,
			      .path = path };
	const bool takes_offline = r->online && (options->force || options->dry_run);

	txn_init(t, options);
	if (load_versions(&s, options->dry_run && !r->serve_early, &t->error) &&
	    (!takes_offline || await_hosts(&s, &t->error)) && txn_fill(t, path, options, &s.fill) &&
	    (s.fill.mode == FILL_IN_PLACE || options->dry_run || r->stay_offline ||
	     txn_verify_served(t, "its data is restored")))
		describe_outcome(t, &s);
	advise_on_state(&t->error, &s);
	r->incomplete = s.fill.incomplete;
	json_decref(s.versions);
	json_decref(s.job);
	json_decref(s.former_uuid);
	json_decref(s.watched);
	return !t->error.kind;
}
