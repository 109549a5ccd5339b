/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/history.h"

#include <errno.h>
#include <stdlib.h>

#include "target/backup/policy.h"
#include "target/base/hex.h"
#include "target/base/interval.h"
#include "target/base/json.h"
#include "target/config/config_backup.h"
#include "target/log/log.h"
#include "target/state/state_json.h"

#define HISTORY_FILE "%s/backups.json"

enum { FORMAT = 1, DAMAGED_LUNS_MAX = 16 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* never held across I/O */
static json_t *entries;

/* Its LUNs may have versions, so a run must not take an empty destination for a new one. */
static json_t *entry_of_lost_history(const struct config_backup *b, const char *why)
{
	json_t *luns = json_array();
	char text[SNAPSHOT_TEXT_MAX];

	for (unsigned i = 0; i < b->nluns; i++)
		json_array_append_new(luns, json_string(b->luns[i]));
	snprintf(text, sizeof(text), "its last result is not known, because %.400s", why);
	return json_pack("{s:s, s:o, s:o}", "to", b->to, "luns", luns, "error", json_text(text));
}

void backup_history_lost(const struct config_backup *b, const char *why)
{
	pthread_mutex_lock(&lock);
	json_object_set_new(entries, b->name, entry_of_lost_history(b, why));
	pthread_mutex_unlock(&lock);
}

void backup_history_load(const struct config *cfg)
{
	char path[PATH_MAX], why[SNAPSHOT_TEXT_MAX];
	json_t *file = NULL;
	int err;

	snprintf(path, sizeof(path), HISTORY_FILE, cfg->state_dir);
	err = cfg->nbackups ? state_json_load(path, "holdfast_backups", FORMAT, &file) : -ENOENT;
	if (!err && !json_is_object(json_object_get(file, "jobs")))
		err = -EBADMSG;
	entries = json_object();
	json_object_update(entries, json_object_get(file, "jobs"));
	json_decref(file);
	if (!err || err == -ENOENT)
		return;
	log_warn("event=backup_history path=%s errno=%d msg=\"it %s\"", LOG_Q(path), -err,
		 state_json_problem(err));
	snprintf(why, sizeof(why), "%.300s %s", path, state_json_problem(err));
	for (unsigned i = 0; i < cfg->nbackups; i++)
		backup_history_lost(&cfg->backups[i], why);
}

void backup_history_save(const struct config *cfg)
{
	static pthread_mutex_t file_lock = PTHREAD_MUTEX_INITIALIZER;
	char path[PATH_MAX];
	json_t *file;
	int err;

	snprintf(path, sizeof(path), HISTORY_FILE, cfg->state_dir);
	pthread_mutex_lock(&file_lock);
	pthread_mutex_lock(&lock);
	file = json_pack("{s:i, s:o}", "holdfast_backups", FORMAT, "jobs", json_deep_copy(entries));
	pthread_mutex_unlock(&lock);
	err = state_json_store(path, file);
	pthread_mutex_unlock(&file_lock);
	if (err)
		log_warn("event=backup_history path=%s msg=\"cannot write it: %s\"", LOG_Q(path),
			 strerror(-err));
	json_decref(file);
}

/* Takes the lock. Returns NULL if the job has not run with this destination, unless `create`. */
static json_t *lock_entry(const struct config_backup *b, bool create)
{
	pthread_mutex_lock(&lock);
	if (strcmp(json_get_text(json_object_get(entries, b->name), "to"), b->to) &&
	    (!create || json_object_set_new(entries, b->name, json_pack("{s:s}", "to", b->to))))
		return NULL;
	return json_object_get(entries, b->name);
}

/* ---- the LUNs -------------------------------------------------------------------------------- */

/* With the lock. Returns a copy of the items of "skipped" whose LUNs are still in the job. */
static json_t *skipped_of(const struct config_backup *b, const json_t *entry)
{
	json_t *list = json_array(), *item;
	size_t i;

	json_array_foreach(json_object_get(entry, "skipped"), i, item)
		if (config_backup_has(b, json_get_text(item, "name")))
			json_array_append_new(list, json_deep_copy(item));
	return list;
}

json_t *backup_skipped_luns(const struct config_backup *b)
{
	json_t *list = skipped_of(b, lock_entry(b, false)), *item;
	size_t i;

	pthread_mutex_unlock(&lock);
	json_array_foreach(list, i, item)
		json_array_set(list, i, json_object_get(item, "name"));
	return list;
}

bool backup_history_awaits(const struct config_backup *b, bool (*fn)(const char *lun))
{
	const json_t *entry = lock_entry(b, false);
	json_t *list = json_get_int(entry, "attempts") ? NULL : skipped_of(b, entry), *item;
	bool found = false;
	size_t i;

	pthread_mutex_unlock(&lock);
	json_array_foreach(list, i, item)
		found |= json_is_true(json_object_get(item, "unavailable")) &&
			 fn(json_get_text(item, "name"));
	json_decref(list);
	return found;
}

json_t *backup_history_luns(const struct config_backup *b)
{
	json_t *luns = json_deep_copy(json_object_get(lock_entry(b, false), "luns"));

	pthread_mutex_unlock(&lock);
	return luns;
}

bool backup_history_is_current(const struct config_backup *b, const char *lun)
{
	const json_t *entry = lock_entry(b, false);
	const bool current = json_has_text(json_object_get(entry, "luns"), lun) &&
			     !json_find_named(json_object_get(entry, "skipped"), lun);

	pthread_mutex_unlock(&lock);
	return current;
}

/* The listed LUN with this UUID; or NULL. A rename puts the UUID into the configuration. */
static const char *renamed_to(const struct config *cfg, const struct config_backup *b,
			      const json_t *uuid)
{
	char text[33];

	for (unsigned i = 0; i < b->nlisted; i++) {
		const struct config_lun *l = config_lun_named(cfg, b->listed[i]);

		hex_put(text, l->uuid, sizeof(l->uuid));
		if (!strcmp(text, json_string_value(uuid) ?: ""))
			return l->name;
	}
	return NULL;
}

const char *backup_replaced_lun(const struct config *cfg, const struct config_backup *b,
				const char **renamed)
{
	json_t *names = json_object_get(lock_entry(b, false), "names"), *uuid;
	const char *name, *found = NULL;

	json_object_foreach(names, name, uuid) {
		const struct config_lun *l =
			found || config_backup_has(b, name) || config_in_any_backup(cfg, name)
				? NULL
				: config_lun_named(cfg, name);

		if (l && config_wants_backup(l)) {
			*renamed = renamed_to(cfg, b, uuid);
			found = *renamed ? l->name : NULL;
		}
	}
	pthread_mutex_unlock(&lock);
	return found;
}

/* Returns the new value of "names". */
static json_t *names_after(const struct backup_run *r, json_t *before)
{
	json_t *names = json_object(), *uuid;
	const char *name;

	json_object_foreach(before, name, uuid)
		if (config_backup_has(r->job, name) || renamed_to(r->cfg, r->job, uuid))
			json_object_set(names, name, uuid);
	for (unsigned i = 0; i < r->nsets && i < r->job->nlisted; i++)
		json_put_hex(names, r->sets[i]->l->name, r->sets[i]->uuid,
			     sizeof(r->sets[i]->uuid));
	return names;
}

/* ---- the status ------------------------------------------------------------------------------ */

/* Times in the future mean that the clock was set back, and postpone nothing. */
static int64_t next_run(const struct config_backup *b, const json_t *entry, int64_t success,
			int64_t now)
{
	const struct interval current = interval_around(b->every, text_time_of_day(b->at), now);
	const int64_t tried = (int64_t)json_get_int(entry, "tried");
	const unsigned attempts = (unsigned)json_get_int(entry, "attempts");
	const int64_t last = attempts ? tried : success;

	if (attempts && !json_is_true(json_object_get(entry, "cancelled")))
		return tried > now ? now : tried + policy_retry_delay(b, attempts);
	return interval_has(current, last) ? current.end : now;
}

static void describe_damage(const struct config_backup *b, const json_t *entry,
			    char out[SNAPSHOT_TEXT_MAX])
{
	const char *lun;
	json_t *text;

	json_object_foreach(json_object_get(entry, "damage"), lun, text) {
		const size_t len = strlen(out);

		if (config_backup_has(b, lun))
			snprintf(out + len, SNAPSHOT_TEXT_MAX - len, "%s%s", len ? "; " : "",
				 json_string_value(text) ?: "");
	}
}

static void report_skipped(const struct config_backup *b, const json_t *entry,
			   struct backup_status *out)
{
	json_t *list = skipped_of(b, entry);
	const json_t *first = json_array_get(list, 0);

	out->partial = first;
	if (first) {
		snprintf(out->error, sizeof(out->error), "it skipped %zu of %u LUNs: %.440s",
			 json_array_size(list), b->nluns, json_get_text(first, "error"));
		snprintf(out->advice, sizeof(out->advice), "%s", json_get_text(first, "advice"));
	}
	json_decref(list);
}

void backup_history_status(const struct config_backup *b, bool running, struct backup_status *out)
{
	const json_t *entry = lock_entry(b, false);
	const char *error = json_get_text(entry, "error");
	const int64_t now = snapshot_now();

	*out = (struct backup_status){ .running = running,
				       .success = (int64_t)json_get_int(entry, "success"),
				       .duration = (int64_t)json_get_int(entry, "duration"),
				       .sent = json_get_int(entry, "sent") };
	out->not_mounted = json_is_true(json_object_get(entry, "not_mounted"));
	/* A target's new LUN waits for the next run. */
	for (unsigned i = 0; i < b->nlisted; i++)
		if (!json_has_text(json_object_get(entry, "luns"), b->luns[i]) &&
		    !json_find_named(json_object_get(entry, "skipped"), b->luns[i]))
			out->success = 0;
	out->next = b->manual ? 0 : next_run(b, entry, out->success, now);
	if (!*error && b->manual && !running && json_get_int(entry, "attempts"))
		error = "its last run was interrupted";
	snprintf(out->error, sizeof(out->error), "%s", error);
	snprintf(out->advice, sizeof(out->advice), "%s", json_get_text(entry, "advice"));
	snprintf(out->warning, sizeof(out->warning), "%s", json_get_text(entry, "warning"));
	describe_damage(b, entry, out->damage);
	if (!*out->error)
		report_skipped(b, entry, out);
	pthread_mutex_unlock(&lock);
	if (!b->nluns)
		*out = (struct backup_status){ .state = BACKUP_OK, .running = running };
	else if (*out->error)
		out->state = BACKUP_FAILED;
	else if (!out->success)
		out->state = BACKUP_NONE;
	else if (policy_is_overdue(b, out->success, out->duration, now))
		out->state = BACKUP_OVERDUE;
}

/* ---- changes --------------------------------------------------------------------------------- */

bool backup_history_begin(const struct config_backup *b)
{
	json_t *entry = lock_entry(b, true);
	const uint64_t attempts = json_get_int(entry, "attempts");

	json_put_int(entry, "attempts", attempts + 1);
	json_put_int(entry, "tried", (uint64_t)snapshot_now());
	json_object_del(entry, "cancelled");
	pthread_mutex_unlock(&lock);
	return attempts;
}

void backup_history_succeeded(const struct backup_run *r, int64_t duration)
{
	json_t *entry = lock_entry(r->job, true), *luns = json_array();
	json_t *names = names_after(r, json_object_get(entry, "names"));
	const uint64_t serial = json_get_int(entry, "serial");
	json_t *damage = json_incref(json_object_get(entry, "damage"));

	for (unsigned i = 0; i < r->job->nluns; i++) {
		const char *name = r->job->luns[i];
		const json_t *skipped = json_find_named(r->skipped, name);

		if (skipped)
			log_warn("event=backup_warning job=%s msg=%s", r->job->name,
				 LOG_Q(json_get_text(skipped, "error")));
		if (!skipped || (json_is_true(json_object_get(skipped, "unavailable")) &&
				 json_has_text(r->known, name)))
			json_array_append_new(luns, json_string(name));
	}
	json_object_clear(entry);
	if (damage)
		json_object_set_new(entry, "damage", damage);
	json_object_set_new(entry, "names", names);
	json_object_set_new(entry, "skipped", json_deep_copy(r->skipped));
	json_put_bool(entry, "not_mounted", r->not_mounted);
	if (serial)
		json_put_int(entry, "serial", serial);
	json_put_string(entry, "to", r->job->to);
	json_object_set_new(entry, "luns", luns);
	json_put_int(entry, "success", (uint64_t)r->instant);
	json_put_int(entry, "duration", (uint64_t)duration);
	json_put_int(entry, "sent", r->sent);
	json_put_string(entry, "warning", r->warning);
	pthread_mutex_unlock(&lock);
}

void backup_history_failed(const struct config_backup *b, const struct snapshot_error *e,
			   bool cancelled)
{
	const char *text = cancelled ? "its last run was cancelled" : e->text;
	json_t *entry = lock_entry(b, true);
	char quoted[SNAPSHOT_TEXT_MAX + 16];

	json_put_int(entry, "attempts", json_get_int(entry, "attempts") ?: 1);
	json_put_int(entry, "tried", (uint64_t)snapshot_now());
	json_put_string(entry, "error", text);
	json_put_string(entry, "advice", e->hint);
	json_put_bool(entry, "cancelled", cancelled);
	pthread_mutex_unlock(&lock);
	log_error("event=backup_failed job=%s msg=%s", b->name,
		  log_quote(quoted, sizeof(quoted), text));
}

/* A new reference; NULL: all are good. */
static json_t *damage_text(const char *lun, const json_t *versions)
{
	const json_t *version, *newest = NULL;
	char text[SNAPSHOT_TEXT_MAX];
	size_t i, n = 0;

	json_array_foreach(versions, i, version) {
		if (*json_get_text(version, "damaged")) {
			newest = version;
			n++;
		}
	}
	snprintf(text, sizeof(text), "damage in %zu of %zu versions, up to %s@%.32s: %.128s", n, i,
		 lun, json_get_text(newest, "name"), json_get_text(newest, "damaged"));
	return n ? json_text(text) : NULL;
}

bool backup_history_damage(const struct config_backup *b, const char *lun, const json_t *versions)
{
	json_t *text = damage_text(lun, versions), *entry = lock_entry(b, false);
	json_t *all = json_object_get(entry, "damage"), *was = json_object_get(all, lun);
	const bool changed = (text || was) && !json_equal(text, was);

	json_object_del(all, lun);
	if (text && !all)
		json_object_set_new(entry, "damage", json_pack("{s:O}", lun, text));
	else if (text && json_object_size(all) < DAMAGED_LUNS_MAX)
		json_object_set(all, lun, text);
	json_decref(text);
	pthread_mutex_unlock(&lock);
	return changed;
}

/* The time in the serial orders two copies of which one never reached the images. */
json_t *backup_history_export(const struct config_backup *b)
{
	json_t *entry = lock_entry(b, false), *copy = NULL;
	const uint64_t next = json_get_int(entry, "serial") + 1, now = snapshot_new_id();

	if (entry) {
		json_put_int(entry, "serial", next > now ? next : now);
		copy = json_deep_copy(entry);
	}
	pthread_mutex_unlock(&lock);
	return copy;
}

uint64_t backup_history_import(const struct config_backup *b, const json_t *entry)
{
	const uint64_t serial =
		strcmp(json_get_text(entry, "to"), b->to) ? 0 : json_get_int(entry, "serial");

	if (serial > json_get_int(lock_entry(b, false), "serial"))
		json_object_set_new(entries, b->name, json_deep_copy(entry));
	pthread_mutex_unlock(&lock);
	return serial;
}

uint64_t backup_history_serial(const struct config_backup *b)
{
	const uint64_t serial = json_get_int(lock_entry(b, false), "serial");

	pthread_mutex_unlock(&lock);
	return serial;
}

json_t *backup_history_prune(const struct config *cfg)
{
	json_t *removed = json_object(), *entry;
	const char *name;
	void *next;

	pthread_mutex_lock(&lock);
	json_object_foreach_safe(entries, next, name, entry) {
		const struct config_backup *b = config_backup_named(cfg, name);
		json_t *luns = json_object_get(entry, "luns"), *gone = json_array();

		for (size_t i = json_array_size(luns); i--;) {
			if (b &&
			    config_backup_has(b, json_string_value(json_array_get(luns, i)) ?: ""))
				continue;
			json_array_append(gone, json_array_get(luns, i));
			json_array_remove(luns, i);
		}
		if (!b || json_array_size(gone))
			json_object_set(removed, name, gone);
		json_decref(gone);
		if (!b)
			json_object_del(entries, name);
	}
	pthread_mutex_unlock(&lock);
	return removed;
}
