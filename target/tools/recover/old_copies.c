/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/recover/old_copies.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "backends/file/file_delete.h"
#include "target/config/config_look.h"
#include "target/config/config_text.h"
#include "target/runtime/base/alloc.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/path.h"
#include "target/serve/snapshot/snapshot.h"
#include "target/state/state_file.h"
#include "target/state/state_json.h"

#define FORMAT_MEMBER "holdfast_old_copies"

enum { FORMAT = 1 };

static const char *with_suffix(const char *path, const char *suffix, char out[PATH_MAX])
{
	if (snprintf(out, PATH_MAX, "%s%s", path, suffix) >= PATH_MAX)
		*out = '\0';
	return out;
}

/* Commands know the configuration by different names if it is a symbolic link. */
#define RECORD_OF(config)                                                              \
	with_suffix(realpath((config), (char[PATH_MAX]){}) ?: (config), ".old-copies", \
		    (char[PATH_MAX]){})
#define SNAPSHOTS_OF(path) with_suffix((path), ".snapshots", (char[PATH_MAX]){})

/* Old drives often hang. asked: {DIRECTORY: whether it has answered}. */
static bool stat_in_time(json_t *asked, const char *path, struct stat *st)
{
	char *dir = path_dir(path);

	if (!json_object_get(asked, dir))
		json_object_set_new_nocheck(asked, dir, json_boolean(look_answers(path, LOOK_MS)));
	const bool answers = json_is_true(json_object_get(asked, dir));

	free(dir);
	return answers && !stat(path, st);
}

static uint64_t changed_ns(const struct stat *st)
{
	return (uint64_t)st->st_ctim.tv_sec * 1000000000 + (uint64_t)st->st_ctim.tv_nsec;
}

/* ---- the record ------------------------------------------------------------------------------ */

static struct old_copy *append(struct old_copies *all, const char *lun, const char *path)
{
	all->v = reallocarray(all->v, all->n + 1, sizeof(*all->v));
	if (!all->v)
		abort();
	struct old_copy *copy = &all->v[all->n++];

	*copy = (struct old_copy){ .path = must_strdup(path) };
	(void)snprintf(copy->lun, sizeof(copy->lun), "%s", lun);
	return copy;
}

bool old_copies_load(const char *config_path, struct old_copies *all, struct txn_error *e)
{
	const char *file = RECORD_OF(config_path);
	json_t *record, *item;
	size_t i;
	int err = state_json_load(file, FORMAT_MEMBER, FORMAT, &record);

	*all = (struct old_copies){};
	json_array_foreach(json_object_get(record, "copies"), i, item) {
		struct old_copy *copy =
			append(all, json_get_text(item, "lun"), json_get_text(item, "path"));

		copy->time = json_get_int(item, "time");
		copy->inode = json_get_int(item, "inode");
		copy->changed = json_get_int(item, "changed");
		if (*copy->path != '/' || !text_uuid(json_get_text(item, "uuid"), copy->uuid))
			err = -EBADMSG;
	}
	json_decref(record);
	return !err || err == -ENOENT ||
	       txn_fail_advice(e, TXN_FILE,
			       "without that file, only the list of old copies is lost", "%s %s",
			       file, state_json_problem(err));
}

bool old_copies_store(const char *config_path, const struct old_copies *all, struct txn_error *e)
{
	json_t *copies = json_array();

	for (unsigned i = all->n > OLD_COPIES_MAX ? all->n - OLD_COPIES_MAX : 0; i < all->n; i++) {
		const struct old_copy *copy = &all->v[i];
		json_t *item = json_object();

		json_put_string(item, "lun", copy->lun);
		json_put_uuid(item, "uuid", copy->uuid);
		json_put_string(item, "path", copy->path);
		json_put_int(item, "time", copy->time);
		json_put_int(item, "inode", copy->inode);
		json_put_int(item, "changed", copy->changed);
		json_array_append_new(copies, item);
	}
	json_t *record = json_pack("{s:i, s:o}", FORMAT_MEMBER, FORMAT, "copies", copies);
	const int err = state_json_store(RECORD_OF(config_path), record);

	json_decref(record);
	return !err ||
	       txn_fail(e, TXN_FILE, "cannot write %s: %s", RECORD_OF(config_path), strerror(-err));
}

void old_copies_free(struct old_copies *all)
{
	for (unsigned i = 0; i < all->n; i++)
		free(all->v[i].path);
	free(all->v);
	*all = (struct old_copies){};
}

static bool is_unchanged(const struct old_copy *copy, const struct stat *st)
{
	return S_ISREG(st->st_mode) && st->st_ino == copy->inode && changed_ns(st) == copy->changed;
}

bool old_copies_add(struct old_copies *all, const char *lun, const uint8_t uuid[16],
		    const char *path, uint64_t inode)
{
	struct stat st;

	if (!look_answers(path, LOOK_MS) || lstat(path, &st) || !S_ISREG(st.st_mode) ||
	    st.st_ino != inode)
		return false;
	for (unsigned i = 0; i < all->n; i++)
		if (!strcmp(all->v[i].path, path) && is_unchanged(&all->v[i], &st))
			return false;
	struct old_copy *copy = append(all, lun, path);

	memcpy(copy->uuid, uuid, sizeof(copy->uuid));
	copy->time = (uint64_t)time(NULL);
	copy->inode = inode;
	copy->changed = changed_ns(&st);
	return true;
}

/* ---- the files ------------------------------------------------------------------------------- */

static bool is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

static bool leads_to(json_t *asked, const char *path, const struct stat *file)
{
	struct stat st;

	return path && stat_in_time(asked, path, &st) && is_same_file(&st, file);
}

/* Returns the devices and inode numbers of the LUNs' files, as the keys of a new object. */
static json_t *files_of_luns(json_t *asked, const struct config *c)
{
	json_t *files = json_object();
	struct stat st;

	for (unsigned t = 0; t < c->ntargets; t++)
		for (unsigned k = 0; k < c->targets[t].nluns; k++) {
			const char *path = c->targets[t].luns[k].path;

			if (path && stat_in_time(asked, path, &st))
				json_object_setn_new_nocheck(
					files, (const char *)(uint64_t[]){ st.st_dev, st.st_ino },
					2 * sizeof(uint64_t), json_true());
		}
	return files;
}

/* A backup's snapshot has only a record, and takes no space. */
static int is_snapshot_data(const struct dirent *d)
{
	return !strcmp(strrchr(d->d_name, '.') ?: "", ".img");
}

static unsigned count_snapshots(const char *path)
{
	struct dirent **files = NULL;
	const int n = scandir(SNAPSHOTS_OF(path), &files, is_snapshot_data, NULL);

	for (int i = 0; i < n; i++)
		free(files[i]);
	free((void *)files);
	return n < 0 ? 0 : (unsigned)n;
}

void old_copies_keep_present(struct old_copies *all, const struct config *c)
{
	json_t *asked = json_object(), *in_use = NULL;
	unsigned kept = 0;

	for (struct old_copy *copy = all->v; copy < all->v + all->n; copy++) {
		struct stat st;
		bool counts = stat_in_time(asked, copy->path, &st) && is_unchanged(copy, &st);

		if (counts) {
			in_use = in_use ?: files_of_luns(asked, c);
			counts = !json_object_getn(
				in_use, (const char *)(uint64_t[]){ st.st_dev, st.st_ino },
				2 * sizeof(uint64_t));
		}
		if (!counts) {
			free(copy->path);
			continue;
		}
		copy->used = (uint64_t)st.st_blocks * 512;
		copy->snapshots = count_snapshots(copy->path);
		all->v[kept++] = *copy;
	}
	all->n = kept;
	json_decref(in_use);
	json_decref(asked);
}

static bool is_in_directory(const char *path, const struct stat *dir)
{
	char *real = realpath(path, NULL), *parent = real ? path_dir(real) : NULL;
	struct stat st;
	const bool is = parent && !stat(parent, &st) && is_same_file(&st, dir);

	free(parent);
	free(real);
	return is;
}

/* Whether the snapshots of the file at path include a symbolic link into this directory. */
static bool links_into(const char *path, const struct stat *dir)
{
	const char *own = SNAPSHOTS_OF(path);
	struct dirent **files = NULL;
	const int n = scandir(own, &files, is_snapshot_data, NULL);
	bool links = false;

	for (int i = 0; i < n; i++) {
		char *file = path_join(own, files[i]->d_name);

		links |= is_in_directory(file, dir);
		free(file);
		free(files[i]);
	}
	free((void *)files);
	return links;
}

/* Also through symbolic links, by which an administrator may have kept the snapshots. */
static bool uses_directory(json_t *asked, const struct config_lun *l, const struct stat *dir)
{
	struct stat st;

	if (leads_to(asked, l->snapshots.dir, dir) || leads_to(asked, l->backing_dir, dir))
		return true;
	return l->path && stat_in_time(asked, l->path, &st) &&
	       (is_in_directory(l->path, dir) || leads_to(asked, SNAPSHOTS_OF(l->path), dir) ||
		links_into(l->path, dir));
}

static bool check_snapshots_unused(const struct config *c, const char *dir, struct txn_error *e)
{
	struct stat st;

	if (stat(dir, &st))
		return errno == ENOENT ||
		       txn_fail(e, TXN_FILE, "cannot read %s: %s", dir, strerror(errno));
	json_t *asked = json_object();

	for (unsigned t = 0; t < c->ntargets; t++)
		for (unsigned k = 0; k < c->targets[t].nluns; k++)
			if (uses_directory(asked, &c->targets[t].luns[k], &st))
				txn_fail(e, TXN_REFUSED, "LUN %s uses the snapshots in %s",
					 c->targets[t].luns[k].name, dir);
	json_decref(asked);
	return !e->kind;
}

bool old_copy_delete(const struct config *c, const struct old_copy *copy, bool dry_run,
		     struct txn_error *e)
{
	const char *snapshots = SNAPSHOTS_OF(copy->path);
	int err = file_check_unlocked(copy->path);

	if (err == -EWOULDBLOCK)
		return txn_fail(e, TXN_REFUSED, "another process has locked %s", copy->path);
	if (!check_snapshots_unused(c, snapshots, e))
		return false;
	if (!err && !dry_run) {
		err = snapshot_purge(snapshots, copy->uuid);
		err = err ?: unlink(copy->path) ? -errno : state_sync_dir(copy->path);
	}
	return !err || txn_fail(e, TXN_FILE, "cannot delete %s: %s", copy->path, strerror(-err));
}
