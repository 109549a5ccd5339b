/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/restore_source.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "target/backup/repository/versions.h"
#include "target/backup/ssh_files.h"
#include "target/config/config_text.h"
#include "target/runtime/base/json.h"
#include "target/runtime/log/log.h"
#include "target/serve/snapshot/snapshot.h"
#include "target/state/state_file.h"
#include "target/state/state_io.h"
#include "target/state/state_json.h"

#define FORMAT_MEMBER "holdfast_restoring"

enum {
	FORMAT = 1,
	TIMEOUT_MS = 20000, /* longer than a disk needs to spin up */
};

/* ---- the format ------------------------------------------------------------------------------ */

#define MEMBER(name) \
	{ #name, offsetof(struct restore_source, name), sizeof((struct restore_source){}.name) }

static const struct member {
	const char *name;
	size_t offset, size;
} members[] = { MEMBER(disk), MEMBER(to),      MEMBER(directory),
		MEMBER(uuid), MEMBER(version), MEMBER(digest),
		MEMBER(pin),  MEMBER(cloning), {} };

static json_t *encode(const struct restore_source *s)
{
	json_t *o = json_pack("{s:i}", FORMAT_MEMBER, FORMAT);

	for (const struct member *m = members; o && m->name; m++)
		if (json_object_set_new(o, m->name, json_string((const char *)s + m->offset))) {
			json_decref(o);
			o = NULL;
		}
	return o;
}

/* Takes over o. */
static int decode(json_t *o, struct restore_source *s)
{
	struct destination_address address;
	bool fits = true;

	for (const struct member *m = members; m->name; m++)
		fits &= (size_t)snprintf((char *)s + m->offset, m->size, "%s",
					 json_get_text(o, m->name)) < m->size;
	json_decref(o);
	return fits && text_destination(s->to, &address) && text_is_lun_name(s->directory) &&
			       version_name_is_valid(s->version) && version_name_is_valid(s->pin)
		       ? 0
		       : -EBADMSG;
}

int restore_source_text(const struct restore_source *s, char text[INCOMPLETE_SOURCE_MAX])
{
	json_t *o = encode(s);
	const size_t len = json_dumpb(o, text, INCOMPLETE_SOURCE_MAX - 1, JSON_COMPACT);

	json_decref(o);
	if (!len || len >= INCOMPLETE_SOURCE_MAX)
		return len ? -ENAMETOOLONG : -ENOMEM;
	text[len] = '\0';
	return 0;
}

int restore_source_parse(const char *text, struct restore_source *s)
{
	json_t *o;

	return state_json_parse(text, FORMAT_MEMBER, FORMAT, &o) ?: decode(o, s);
}

static const char *record_path(const char *state_dir, const uint8_t uuid[16], char path[PATH_MAX])
{
	return state_path(state_dir, uuid, SNAPSHOT_RESTORING, path);
}

int restore_source_load(const char *state_dir, const uint8_t uuid[16], struct restore_source *s)
{
	char path[PATH_MAX];
	json_t *o;

	return state_json_load(record_path(state_dir, uuid, path), FORMAT_MEMBER, FORMAT, &o)
		       ?: decode(o, s);
}

int restore_source_store(const char *state_dir, const uint8_t uuid[16],
			 const struct restore_source *s)
{
	char path[PATH_MAX];
	json_t *o = encode(s);
	const int err = state_json_store(record_path(state_dir, uuid, path), o);

	json_decref(o);
	return err;
}

/* ---- the destination ------------------------------------------------------------------------- */

void restore_link_init(struct restore_link *l, const struct restore_source *s,
		       const char *state_dir, const atomic_bool *cancel)
{
	(void)snprintf(l->key_dir, sizeof(l->key_dir), SSH_DIR, state_dir);
	l->fetch = (struct fetch){
		.to = s->to, .key_dir = l->key_dir, .idle_ms = TIMEOUT_MS, .cancel = cancel
	};
}

void restore_link_close(struct restore_link *l)
{
	fetch_abandon(&l->fetch);
}

static json_t *request_for(const char *op, const struct restore_source *s)
{
	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "op", op, "lun", s->directory, "uuid",
			 s->uuid, "version", s->version, "digest", s->digest, "pin", s->pin);
}

int restore_link_open(struct restore_link *l, const struct restore_source *s, uint64_t *size)
{
	json_t *manifest;
	int err = fetch_ask(&l->fetch, request_for("open_pinned", s), "manifest", &manifest);

	if (!err && strcmp(json_get_text(manifest, "digest"), s->digest) != 0)
		err = fetch_fail(&l->fetch, -EMEDIUMTYPE, "the version has other data now");
	*size = json_get_int(manifest, "size");
	json_decref(manifest);
	return err;
}

/* Sets the text of e. */
static int change_pin(const char *op, const struct restore_source *s, const char *state_dir,
		      const atomic_bool *cancel, struct error *e)
{
	struct restore_link l;
	json_t *answer;
	int err;

	restore_link_init(&l, s, state_dir, cancel);
	err = fetch_ask(&l.fetch, request_for(op, s), "pin", &answer);
	json_decref(answer);
	if (err)
		error_set(e, err, ERROR_REFUSED, NULL, "cannot %s version %s@%s: %s", op,
			  s->directory, s->version, l.fetch.error);
	restore_link_close(&l);
	return err;
}

int restore_source_pin(const struct restore_source *s, const char *state_dir,
		       const atomic_bool *cancel, struct error *e)
{
	return change_pin("pin", s, state_dir, cancel, e);
}

int restore_source_release(const char *state_dir, const uint8_t uuid[16], const atomic_bool *cancel,
			   struct error *e)
{
	struct restore_source s;
	char path[PATH_MAX];
	int err = restore_source_load(state_dir, uuid, &s);

	record_path(state_dir, uuid, path);
	if (err == -ENOENT)
		return 0;
	if (err && err != -EBADMSG)
		return error_set_io(e, err, "read", path);
	err = err ? 0 : change_pin("unpin", &s, state_dir, cancel, e);
	if (err)
		return err;
	err = state_remove_durably(path);
	return err ? error_set_io(e, err, "remove", path) : 0;
}

static const atomic_bool never;

static void warn_pinned(const struct error *e)
{
	log_warn("event=backup_pinned msg=%s do=\"'holdfast backup delete' names the pin's files\"",
		 LOG_Q(e->text));
}

void restore_source_drop(const struct restore_source *s, const char *state_dir,
			 const uint8_t uuid[16])
{
	struct restore_source recorded;
	char path[PATH_MAX];
	struct error e;

	if (change_pin("unpin", s, state_dir, &never, &e))
		warn_pinned(&e);
	if (!restore_source_load(state_dir, uuid, &recorded) && !strcmp(recorded.pin, s->pin))
		(void)!state_remove_durably(record_path(state_dir, uuid, path));
}

int restore_source_forget(const char *state_dir, const uint8_t uuid[16])
{
	char path[PATH_MAX];
	struct error e;

	if (!restore_source_release(state_dir, uuid, &never, &e))
		return 0;
	warn_pinned(&e);
	return state_remove_durably(record_path(state_dir, uuid, path));
}
