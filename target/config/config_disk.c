/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of config_check.h: runs disk_check.h for --check. Its findings get their lines in the file,
 * and what does not answer is asked only once.
 */
#include <stdlib.h>
#include <string.h>

#include "target/config/config_check.h"

struct section {
	struct reader *r;
	const yaml_node_t *map;
};

static void report(void *arg, const char *key, bool warning, const char *text)
{
	const struct section *s = arg;

	(warning ? reader_warn_key : reader_error_key)(s->r, s->map, key, "%s", text);
}

bool check_silent(const struct check *k, const char *path)
{
	char *dir = path_dir(path);
	bool is = false;

	for (unsigned i = 0; i < k->nsilent; i++)
		is |= !strcmp(k->silent[i], dir);
	free(dir);
	return is;
}

/* Returns false, after an error about the key, if the file system does not answer. */
static bool look(struct check *k, const yaml_node_t *map, const char *key,
		 const struct config_lun *l, struct look *f)
{
	if (!check_silent(k, l->path) && !look_at(l, f))
		must_append(&k->silent, &k->nsilent, path_dir(l->path));
	if (!check_silent(k, l->path))
		return true;
	reader_error_key(k->r, map, key,
			 "the file system of %s does not answer (expected one that does)", l->path);
	return false;
}

static bool is_wrong(const struct check *k, const yaml_node_t *map, const char *key)
{
	return reader_has(k->r, map, key) && !reader_good(k->r, map, key);
}

static void check_image(struct check *k, const yaml_node_t *map, const char *target,
			const struct config_lun *l)
{
	if (check_silent(k, l->ceph_conf))
		reader_error_key(k->r, map, "image",
				 "the cluster does not answer (expected one that does)");
	else if (!disk_check_image(&k->disks, target, l, 0))
		must_append(&k->silent, &k->nsilent, path_dir(l->ceph_conf));
}

void check_disk(struct check *k, const yaml_node_t *map, const struct config_target *t,
		struct config_lun *l)
{
	const char *target = l->name && !is_wrong(k, map, "uuid") ? t->name : NULL;
	struct section s = { k->r, map };
	struct look f;

	if (is_wrong(k, map, "size"))
		return;
	k->disks.report = report;
	k->disks.arg = &s;
	if (l->image && reader_good(k->r, map, "image"))
		check_image(k, map, target, l);
	if (l->path && !strcmp(l->backend, "tcmu") && look(k, map, "config", l, &f))
		l->backing = disk_check_plugin(&k->disks, l, &f);
	if (l->path && !strcmp(l->backend, "file") && reader_good(k->r, map, "path") &&
	    look(k, map, "path", l, &f))
		disk_check_file(&k->disks, target, l, &f, 0);
	k->disks.arg = NULL;
}
