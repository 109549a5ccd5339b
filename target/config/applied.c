/* SPDX-License-Identifier: Apache-2.0 */
#include "target/config/applied.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/config/config_check.h"
#include "target/config/config_diff.h"
#include "target/log/log.h"
#include "target/state/state_file.h"

#define STOPPED_NAME "applied.stopped"

enum { LOCATOR_VERSION = 1, STOPPED_MAX = 16 + 1 + STATE_BOOT_ID + 2 };

static atomic_int store_error;
static _Atomic uint64_t refused_stamp;

static int replace_durably(const char *path, const void *text, size_t len)
{
	return state_replace(path, text, len) ?: state_sync_dir(path);
}

/* Reports nothing, because the daemon's user may have put a link to any file there. */
static bool read_quietly(const char *path, struct config_text *t)
{
	char ignored[256];
	FILE *f = fmemopen(ignored, sizeof(ignored), "w");
	const bool found = f && config_read(path, t, f);

	if (f)
		(void)fclose(f);
	return found;
}

static bool same_text(const struct config_text *a, const struct config_text *b)
{
	return a->len == b->len && !memcmp(a->bytes, b->bytes, a->len);
}

/* ---- while the daemon runs ------------------------------------------------------------------- */

int applied_store(const struct config *c)
{
	char *path = path_join(c->state_dir, APPLIED_NAME);
	struct config_text stored = { 0 };
	int err = 0;

	if (!read_quietly(path, &stored) || !same_text(&stored, &c->text))
		err = replace_durably(path, c->text.bytes, c->text.len);
	if (err && !unlink(path))
		(void)state_sync_dir(path);
	config_text_free(&stored);
	free(path);
	store_error = err;
	return err;
}

int applied_error(void)
{
	return store_error;
}

void applied_refuse(uint64_t stamp)
{
	refused_stamp = stamp;
}

void applied_started(const struct config *c)
{
	char *path = path_join(c->state_dir, STOPPED_NAME);

	/* In this order, a crash in between still finds that the edit was deliberate. */
	applied_store(c);
	if (!unlink(path))
		(void)state_sync_dir(path);
	free(path);
	if (c->fallback)
		log_warn("event=config_fallback file=%s msg=\"it has errors or changes that no "
			 "reload has accepted, so the last applied configuration is served\" "
			 "do=\"holdfast reload\"",
			 LOG_Q(c->file));
}

void applied_stopped(const struct config *c)
{
	char boot[STATE_BOOT_ID + 1], line[STOPPED_MAX + 1];
	char *path = path_join(c->state_dir, STOPPED_NAME);
	struct stat st;
	const uint64_t stamp = stat(c->file, &st) ? 0 : config_stamp(&st);

	state_boot_id(boot);
	(void)snprintf(line, sizeof(line), "%" PRIx64 " %s\n", stamp,
		       stamp == refused_stamp || !*boot ? "-" : boot);
	/* Without it the next start counts as a failover, which is safe. */
	(void)replace_durably(path, line, strlen(line));
	free(path);
}

/* ---- the keys that only root may choose ------------------------------------------------------ */

static json_t *locator_of(const struct config *c)
{
	return json_pack("{s:i, s:s, s:s, s:s?}", "version", LOCATOR_VERSION, "state_dir",
			 c->state_dir, "control", c->control, "user", c->user);
}

static bool has_locator(const struct config *c, const json_t *locator)
{
	json_t *own = locator_of(c);
	const bool same = json_equal(own, locator);

	json_decref(own);
	return same;
}

static void locator_path(const char *file, char path[PATH_MAX + 16])
{
	char real[PATH_MAX];
	const char *name = realpath(file, real) ?: file, *slash = strrchr(name, '/');
	const int dir = slash ? (int)(slash + 1 - name) : 0;

	(void)snprintf(path, PATH_MAX + 16, "%.*s.%s.failover", dir, name, name + dir);
}

static void locator_store(const struct config *c, const char *path, FILE *errors)
{
	json_t *locator = locator_of(c);
	char *text = json_dumps(locator, JSON_COMPACT);
	const int err = text ? replace_durably(path, text, strlen(text)) : -ENOMEM;

	if (err)
		(void)fprintf(errors,
			      "%s: warning: %s cannot be written: %s, so no server starts while "
			      "this file has errors\n",
			      c->file, path, strerror(-err));
	free(text);
	json_decref(locator);
}

/* ---- the start ------------------------------------------------------------------------------- */

/* After a clean stop: the file was saved since, or the same server is being restarted. */
static bool is_deliberate(const char *state_dir, uint64_t stamp)
{
	char *path = path_join(state_dir, STOPPED_NAME), *rest;
	char line[STOPPED_MAX + 1] = "", boot[STATE_BOOT_ID + 1];
	const bool stopped = state_read(path, line, STOPPED_MAX) > 0;

	free(path);
	if (!stopped)
		return false;
	line[strcspn(line, "\n")] = '\0';
	state_boot_id(boot);
	return strtoull(line, &rest, 16) != stamp || (*rest == ' ' && !strcmp(rest + 1, boot));
}

/*
 * Returns the last applied configuration if it is to be served instead of `given`, which is NULL if
 * the file has errors. Otherwise NULL.
 */
static struct config *fallback(const char *file, const char *state_dir, const struct config *given)
{
	char *path = path_join(state_dir, APPLIED_NAME), ignored[256];
	FILE *f = fmemopen(ignored, sizeof(ignored), "w");
	struct config_text text = { 0 };
	struct config *c = NULL;

	if (f && read_quietly(path, &text) &&
	    (!given ||
	     (!same_text(&text, &given->text) && !is_deliberate(state_dir, given->stamp))))
		c = config_load_text(file, &text, CONFIG_FAILOVER, f);
	/* A move of the service is the documented way to apply keys that need a restart. */
	if (c && given && config_compare(c, given) != CONFIG_CHANGED) {
		config_free(c);
		c = NULL;
	}
	if (f)
		(void)fclose(f);
	config_text_free(&text);
	free(path);
	return c;
}

struct config *applied_choose(const char *file, FILE *errors)
{
	struct config *given = config_load(file, CONFIG_FAILOVER, errors), *c;
	json_t *own = given ? locator_of(given) : NULL, *last;
	char path[PATH_MAX + 16];
	const char *state_dir;
	struct stat st;

	locator_path(file, path);
	last = json_load_file(path, 0, NULL);
	state_dir = json_string_value(json_object_get(last ?: own, "state_dir"));
	c = state_dir ? fallback(file, state_dir, given) : NULL;
	if (!c) {
		c = given;
	} else if (has_locator(c, last) || has_locator(c, own)) {
		c->fallback = true;
		applied_refuse(stat(file, &st) ? 0 : config_stamp(&st));
		config_free(given);
	} else {
		(void)fprintf(errors,
			      "%s: not applied, and %s/" APPLIED_NAME " has another state_dir, "
			      "control or user than the last start (expected the same; remove that "
			      "file to start with this one)\n",
			      file, state_dir);
		config_free(given);
		config_free(c);
		c = NULL;
	}
	if (c && !has_locator(c, last))
		locator_store(c, path, errors);
	json_decref(own);
	json_decref(last);
	return c;
}
