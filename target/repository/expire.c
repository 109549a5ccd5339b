/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of versions.h: deletes versions. The file of an expired version takes the blocks of its
 * successor, and then that one's name. So deleting the oldest version costs only an increment, and
 * no other file has to name another backing file.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "target/base/json.h"
#include "target/repository/versions.h"

/* Returns how many files have this one as their backing file, and the name of one; or -errno. */
static int find_successors(const struct versions *v, const char *name, char found[VERSION_NAME_MAX])
{
	json_t *names;
	int n = directory_names(v->path, ".qcow2", &names);

	for (size_t i = 0; n >= 0 && i < json_array_size(names); i++) {
		struct qcow2 q;
		const int err = qcow2_open(&q, v->dir, json_string_value(json_array_get(names, i)),
					   O_RDONLY);

		if (err && err != -EBADMSG) {
			n = err;
		} else if (!strcmp(q.backing, name)) {
			memcpy(found, q.name, VERSION_NAME_MAX);
			n++;
		}
		qcow2_close(&q);
	}
	json_decref(names);
	return n;
}

/* As layer_merge(). */
static int merge_files(const struct versions *v, const char *from_name, const char *into_name)
{
	struct qcow2 from, into = { .fd = -1 };
	int err = qcow2_open(&from, v->dir, from_name, O_RDONLY);

	if (!err && into_name)
		err = qcow2_open(&into, v->dir, into_name, O_RDWR);
	err = err ?: layer_merge(&from, into_name ? &into : NULL, v->link);
	qcow2_close(&from);
	qcow2_close(&into);
	return err;
}

/* A file that cannot be merged stays until its successors have expired, too. */
static int remove_expired(const struct versions *v, const char *name)
{
	char successor[VERSION_NAME_MAX];
	const int n = find_successors(v, name, successor);
	int err = n == 1 ? merge_files(v, successor, name) : n;

	if (n > 1 || err == -EBADMSG || err == -ENOENT)
		return 0;
	if (!err && n)
		err = versions_rename(v, name, ".qcow2", successor, ".qcow2");
	err = err ?: versions_unlink(v, name, ".qcow2") ?: versions_unlink(v, name, ".damaged");
	return err ?: versions_unlink(v, name, ".expired");
}

/* Newest first, so that a chain that has expired as a whole needs no merge. */
static int remove_all_expired(const struct versions *v)
{
	json_t *names;
	int err = directory_names(v->path, ".expired", &names);

	for (size_t i = json_array_size(names); !err && i--;) {
		const char *name = json_string_value(json_array_get(names, i));

		if (!versions_find(v, name)) /* a copy of the directory can have both manifests */
			err = remove_expired(v, name);
	}
	json_decref(names);
	return err;
}

static bool is_damaged(const json_t *version)
{
	return *json_get_text(version, "damaged");
}

/*
 * If a version and the blocks of its successor are good, so is the successor. Returns 1 if that
 * does not hold, so that this version may be the last good one; else 0 or -errno.
 */
static int must_stay(struct versions *v, const json_t *version)
{
	char successor[VERSION_NAME_MAX];
	int r = find_successors(v, json_get_text(version, "name"), successor);

	if (r <= 0 || is_damaged(version))
		return r < 0 ? r : 0;
	if (is_damaged(versions_find(v, successor)))
		return 1;
	r = merge_files(v, successor, NULL);
	return r == -EBADMSG ? versions_check(v, NULL, true) ?: 1 : r;
}

static int expire_at(struct versions *v, size_t at, bool force)
{
	const json_t *version = json_array_get(v->list, at);
	const char *name = json_get_text(version, "name");
	int r = force ? 0 : must_stay(v, version);

	if (r)
		return r < 0 ? r : 0;
	r = versions_rename(v, name, ".json", name, ".expired");
	if (!r)
		json_array_remove(v->list, at);
	return r ?: remove_all_expired(v);
}

int versions_expire(struct versions *v, const json_t *names, bool force)
{
	int err = versions_exclude_readers(v);

	/* After a merge that has failed for lack of space, another deletion may be what helps. */
	if (!err && !force)
		err = remove_all_expired(v);
	for (size_t i = json_array_size(v->list); !err && i--;)
		if (json_has_text(names, json_get_text(json_array_get(v->list, i), "name")))
			err = expire_at(v, i, force);
	return err;
}
