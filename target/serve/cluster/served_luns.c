/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cluster/served_luns.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/config/config_shared.h"
#include "target/runtime/base/alloc.h"
#include "target/runtime/base/hex.h"
#include "target/runtime/log/log.h"
#include "target/state/state_file.h"

#define HEAD	 "1\n"
#define RESTORED "restored/"

enum { NAMES = 16, NAMES_TEXT = 2 * NAMES + 1, LINE_MAX_BYTES = 56, FILE_MAX = 4 << 20 };

struct served_lun {
	uint8_t names[NAMES]; /* first, for names_compare() */
	uint64_t size;
	bool presumed; /* it counts as served even without a size */
};

struct lun_list {
	struct served_lun *luns; /* sorted */
	size_t n;
};

static struct {
	pthread_mutex_t lock;
	struct lun_list list;
	bool loaded, configured;
	bool unreadable; /* the file was, and no configuration has been in force since */
	bool changed;	 /* since the file was written */
} known = { .lock = PTHREAD_MUTEX_INITIALIZER };

static int names_compare(const void *a, const void *b)
{
	return memcmp(a, b, NAMES);
}

static struct served_lun *list_find(const struct lun_list *list, const uint8_t names[NAMES])
{
	return list->n ? bsearch(names, list->luns, list->n, sizeof(*list->luns), names_compare)
		       : NULL;
}

/* The caller frees its `luns`. */
static struct lun_list list_of_config(const struct config *cfg)
{
	struct lun_list list = { NULL };
	size_t room = 1;

	for (unsigned t = 0; t < cfg->ntargets; t++)
		room += cfg->targets[t].nluns;
	list.luns = must_alloc(room, sizeof(*list.luns));
	for (unsigned t = 0; t < cfg->ntargets; t++)
		for (unsigned i = 0; i < cfg->targets[t].nluns; i++)
			memcpy(list.luns[list.n++].names, cfg->targets[t].luns[i].uuid, NAMES);
	qsort(list.luns, list.n, sizeof(*list.luns), names_compare);
	return list;
}

/* Gives the LUNs of `to` what `from` knows of them. */
static void list_inherit(struct lun_list *to, const struct lun_list *from, bool presumed)
{
	for (struct served_lun *lun = to->luns; lun < to->luns + to->n; lun++) {
		const struct served_lun *was = list_find(from, lun->names);

		lun->presumed |= presumed || (was && was->presumed);
		if (was)
			lun->size = was->size;
	}
}

/* ---- the file -------------------------------------------------------------------------------- */

static void file_path(const struct config *cfg, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/cluster-%s.served", cfg->state_dir, cfg->cluster.name);
}

/* Returns 0 or -EBADMSG. The caller frees list->luns. */
static int list_parse(char *text, struct lun_list *list)
{
	if (strncmp(text, HEAD, strlen(HEAD)) != 0)
		return -EBADMSG;
	list->luns = must_alloc(strlen(text) / NAMES_TEXT + 1, sizeof(*list->luns));
	for (text += strlen(HEAD); *text; text++) {
		struct served_lun *lun = &list->luns[list->n];

		if (!hex_get(text, lun->names, NAMES) || text[NAMES_TEXT - 1] != ' ')
			return -EBADMSG;
		lun->size = strtoull(text + NAMES_TEXT, &text, 10);
		if (*text != '\n')
			return -EBADMSG;
		list->n++;
	}
	qsort(list->luns, list->n, sizeof(*list->luns), names_compare);
	return 0;
}

void served_luns_load(const struct config *cfg)
{
	char path[PATH_MAX], *text = must_alloc(FILE_MAX + 1, 1);
	struct lun_list stored = { NULL };
	ssize_t err;

	file_path(cfg, path);
	err = state_read(path, text, FILE_MAX);
	err = err >= 0 ? list_parse(text, &stored) : err == -ENOENT ? 0 : err;
	free(text);
	if (err) {
		log_warn(
			"event=served_luns path=%s msg=\"it cannot be read, so no image is created "
			"for the LUNs of this start: %s\"",
			LOG_Q(path), strerror((int)-err));
		stored.n = 0;
	}
	pthread_mutex_lock(&known.lock);
	if (known.configured) {
		list_inherit(&known.list, &stored, err != 0);
		free(stored.luns);
	} else {
		known.list = stored;
		known.unreadable = err != 0;
	}
	known.loaded = true;
	pthread_mutex_unlock(&known.lock);
}

/* Returns the text, which the caller frees. With the lock. */
static char *list_text(size_t *len)
{
	char *text = must_alloc(known.list.n + 1, LINE_MAX_BYTES), names[NAMES_TEXT];

	*len = (size_t)snprintf(text, LINE_MAX_BYTES, HEAD);
	for (size_t i = 0; i < known.list.n; i++) {
		const struct served_lun *lun = &known.list.luns[i];

		hex_put(names, lun->names, NAMES);
		if (lun->size)
			*len += (size_t)snprintf(text + *len, LINE_MAX_BYTES, "%s %" PRIu64 "\n",
						 names, lun->size);
	}
	return text;
}

void served_luns_keep(const struct config *cfg)
{
	static int last_err;
	char path[PATH_MAX], *text = NULL;
	size_t len = 0;
	int err;

	pthread_mutex_lock(&known.lock);
	if (known.loaded && known.changed) {
		text = list_text(&len);
		known.changed = false;
	}
	pthread_mutex_unlock(&known.lock);
	if (!text)
		return;
	file_path(cfg, path);
	err = state_make_dir(cfg->state_dir) ?: state_replace_durably(path, text, len);
	free(text);
	if (err && err != last_err)
		log_warn("event=served_luns path=%s msg=\"it cannot be written: %s\"", LOG_Q(path),
			 strerror(-err));
	last_err = err;
	pthread_mutex_lock(&known.lock);
	known.changed |= err != 0;
	pthread_mutex_unlock(&known.lock);
}

/* ---- the list -------------------------------------------------------------------------------- */

void served_luns_configure(const struct config *cfg)
{
	char names[NAMES_TEXT];
	struct lun_list next;

	if (!cfg->text.shared && !cfg->ntargets) /* its LUNs are still to come from Ceph */
		return;
	next = list_of_config(cfg);
	for (struct served_lun *lun = next.luns; lun < next.luns + next.n; lun++) {
		hex_put(names, lun->names, NAMES);
		lun->presumed = config_shared_file(cfg->text.shared, RESTORED, names);
	}
	pthread_mutex_lock(&known.lock);
	list_inherit(&next, &known.list, known.unreadable);
	for (size_t i = 0; i < known.list.n; i++)
		known.changed |= !list_find(&next, known.list.luns[i].names);
	free(known.list.luns);
	known.list = next;
	known.configured = true;
	known.unreadable = false;
	pthread_mutex_unlock(&known.lock);
}

void served_luns_note(const uint8_t names[16], uint64_t size)
{
	struct served_lun *lun;

	pthread_mutex_lock(&known.lock);
	lun = list_find(&known.list, names);
	if (lun && size && size != lun->size) {
		lun->size = size;
		known.changed = true;
	}
	pthread_mutex_unlock(&known.lock);
}

static struct served_lun lun_known(const uint8_t names[NAMES])
{
	struct served_lun copy = { .size = 0 };
	const struct served_lun *lun;

	pthread_mutex_lock(&known.lock);
	lun = list_find(&known.list, names);
	if (lun)
		copy = *lun;
	pthread_mutex_unlock(&known.lock);
	return copy;
}

uint64_t served_luns_size(const uint8_t names[16])
{
	return lun_known(names).size;
}

bool served_luns_has(const uint8_t names[16])
{
	const struct served_lun lun = lun_known(names);

	return lun.size || lun.presumed;
}

/* ---- the shared configuration ---------------------------------------------------------------- */

void served_luns_mark_restored(json_t *files, const struct config *copy)
{
	const struct lun_list list = list_of_config(copy);
	char file[sizeof(RESTORED) + NAMES_TEXT] = RESTORED;

	for (size_t i = 0; i < list.n; i++) {
		hex_put(file + strlen(RESTORED), list.luns[i].names, NAMES);
		json_object_set_new(files, file, json_string("1"));
	}
	free(list.luns);
}

void served_luns_drop_removed(json_t *files, const struct config *next)
{
	const struct lun_list list = list_of_config(next);
	uint8_t names[NAMES];
	const char *file;
	json_t *text;
	void *more;

	json_object_foreach_safe(files, more, file, text)
		if (!strncmp(file, RESTORED, strlen(RESTORED)) &&
		    hex_get(file + strlen(RESTORED), names, NAMES) && !list_find(&list, names))
			json_object_del(files, file);
	free(list.luns);
}
