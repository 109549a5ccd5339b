/* SPDX-License-Identifier: Apache-2.0 */
/* Part of config_check.h: checks the file, device or image of a LUN for --check. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/backend.h"
#include "backends/image.h"
#include "backends/tcmu/tcmu.h"
#include "backends/tcmu/tcmu_plugin.h"
#include "target/config/config_check.h"
#include "target/config/config_look.h"
#include "target/config/config_lookup.h"
#include "target/state/identity.h"
#include "target/state/state_file.h"
#include "target/state/tie.h"

/*
 * Adds to the space that LUNs will allocate on this file system, and reports an error if it is not
 * enough.
 */
static void lun_space(struct check *k, const yaml_node_t *map, const struct config_lun *l,
		      const struct look *f, uint64_t bytes)
{
	char want[32], have[32];
	unsigned i = 0;

	while (i < k->nspaces && k->spaces[i].fs != f->fs)
		i++;
	if (i == k->nspaces) {
		struct check_space *v = must_alloc(k->nspaces + 1, sizeof(*v));

		if (i)
			memcpy(v, k->spaces, i * sizeof(*v));
		free(k->spaces);
		k->spaces = v;
		k->spaces[k->nspaces++] = (struct check_space){ .fs = f->fs };
	}
	k->spaces[i].bytes += bytes;
	if (bytes && k->spaces[i].bytes > f->space)
		reader_error_key(k->r, map, reader_has(k->r, map, "size") ? "size" : "path",
				 "all of %s is to be allocated, which takes %s; its file system "
				 "has %s free for it and the LUNs before it (expected more space, "
				 "or preallocate: off)",
				 l->path, schema_size_text(bytes, want, sizeof(want)),
				 schema_size_text(f->space & ~0xfffffull, have, sizeof(have)));
}

/*
 * Warns about a file system that does not keep the promise of preallocation. The LUN is served all
 * the same.
 */
static void lun_promise(struct check *k, const yaml_node_t *map, const struct config_lun *l,
			const struct look *f)
{
	if (f->cow && l->preallocate)
		reader_warn_key(k->r, map, "path",
				"%s writes each block to a new place: when it is full, writes fail "
				"although all of %s is allocated (expected another file system)",
				f->cow, l->path);
}

/* Returns whether the daemon could not read and write the disk as it is configured. */
static bool lun_unfit(struct check *k, const yaml_node_t *map, const struct config_lun *l,
		      const struct look *f)
{
	if (f->no_direct)
		reader_error_key(
			k->r, map, "direct",
			"the file system of %s does not support direct I/O (expected direct: off)",
			l->path);
	else if (f->block > l->block_size)
		reader_error_key(k->r, map, "block_size",
				 "%u, but %s needs blocks of %u bytes (expected that)",
				 l->block_size, l->path, f->block);
	return f->no_direct || f->block > l->block_size;
}

/* Whether hosts would get the disk with its reservations. image: without a path. */
static void lun_tied(struct check *k, const yaml_node_t *map, const struct config_target *t,
		     const struct config_lun *l, struct backend *image)
{
	const struct tie_lun tie = {
		.state_dir = k->c->state_dir,
		.path = l->path,
		.home = { image ? backend_mark_get : NULL, backend_mark_put, image },
		.target = t->name,
		.name = l->name,
		.backing = config_backing_id(l),
		.uuid = l->uuid,
		.derived = !l->uuid_given,
		.readonly = l->readonly,
	};
	char why[900];

	if (t->name && l->name && (!l->uuid_given || reader_good(k->r, map, "uuid")) &&
	    tie_check(&tie, why, sizeof(why)))
		reader_error_key(k->r, map, image ? "image" : "path", "no host would be served: %s",
				 why);
}

struct remark {
	struct reader *r;
	const yaml_node_t *map;
	const char *path;
};

static void device_remark(void *arg, const char *text)
{
	const struct remark *at = arg;

	reader_warn_key(at->r, at->map, "path", "%s %s", at->path, text);
}

static void lun_file_found(struct check *k, const yaml_node_t *map, const struct config_target *t,
			   const struct config_lun *l, const struct look *f)
{
	struct reader *r = k->r;
	char have[32], want[32], holder[BLOCKDEV_HOLDER_MAX];
	bool file = S_ISREG(f->st.st_mode);
	pid_t by;

	if (S_ISDIR(f->st.st_mode))
		reader_error_key(r, map, "path",
				 "%s is a directory (expected a file or a block device)", l->path);
	else if (!file && !S_ISBLK(f->st.st_mode))
		reader_error_key(r, map, "path",
				 "%s is neither (expected a file or a block device)", l->path);
	else if ((file || f->size) && reader_good(r, map, "size") && f->size < l->size)
		reader_error_key(r, map, "size",
				 "%s, but %s has %s only (expected at most that; existing files "
				 "are not grown)",
				 schema_size_text(l->size, want, sizeof(want)), l->path,
				 schema_size_text(f->size, have, sizeof(have)));
	else if (reader_good(r, map, "size") && f->size > l->size)
		reader_error_key(
			r, map, "size",
			"%s, but %s has %s (expected that, or no size: the whole disk is served)",
			schema_size_text(l->size, want, sizeof(want)), l->path,
			schema_size_text(f->size, have, sizeof(have)));
	else if (file && !reader_has(r, map, "size") && !f->size)
		reader_error_key(
			r, map, "path",
			"%s is empty (expected a file that is the disk, or none and a size)",
			l->path);
	else if (f->size % l->block_size)
		reader_error_key(r, map, "path",
				 "%s has %" PRIu64 " bytes, which is not whole blocks (expected a "
				 "multiple of block_size, %u)",
				 l->path, f->size, l->block_size);
	else if (!lun_unfit(k, map, l, f))
		lun_tied(k, map, t, l, NULL);
	if (file && l->preallocate && !l->readonly)
		lun_space(k, map, l, f, f->missing);
	lun_promise(k, map, l, f);
	if (f->image && !l->raw)
		reader_warn_key(r, map, "path",
				"%s is %s: hosts %s (expected a raw disk; to serve the disk in it, "
				"%s; if its bytes are meant to be the disk, set format: raw)",
				l->path, f->image->name, f->image->seen, f->image->way);
	by = look_locked(&f->st);
	if (by && by != k->daemon)
		reader_warn_key(r, map, "path",
				"%s is locked by process %d: it is served as soon as that process "
				"releases the lock",
				l->path, (int)by);
	if (f->claimed && !by)
		reader_error_key(r, map, "path",
				 "%s is in use: %s (expected a disk that nobody else has)", l->path,
				 blockdev_holder(f->st.st_rdev, holder, sizeof(holder)));
	blockdev_remarks(&f->dev, l->physical_block_size, l->readonly, device_remark,
			 &(struct remark){ r, map, l->path });
}

/*
 * Returns whether dir is part of /dev itself and not of another file system below it. A file that
 * is created there would be kept in memory.
 */
static bool dir_of_devices(const char *dir)
{
	struct stat st, dev;

	if (strncmp(dir, "/dev", 4) || (dir[4] && dir[4] != '/'))
		return false;
	return stat(dir, &st) || stat("/dev", &dev) || st.st_dev == dev.st_dev;
}

/*
 * Checks a file that is still to be created. It is an error if the LUN was served before: then its
 * disk exists somewhere, most likely on a file system that is not mounted. Hosts must not find an
 * empty disk in its place that has the same identity and reservations.
 */
static void lun_file_new(struct check *k, const yaml_node_t *map, const struct config_lun *l,
			 const struct look *f)
{
	char want[32];
	char name[STATE_NAME_MAX], *state, *dir = path_dir(l->path);
	uint8_t uuid[16];
	struct stat st;
	int known;

	known = l->uuid_given ? -ENOENT : identity_get(k->c->state_dir, l->uuid, uuid);
	if (known < 0)
		memcpy(uuid, l->uuid, sizeof(uuid));
	state_name(name, uuid, "state");
	state = path_join(k->c->state_dir, name);
	if (known != -EIDRM && !stat(state, &st))
		reader_error_key(k->r, map, "path",
				 "%s does not exist, but this LUN was served before, as %s shows "
				 "(expected its disk: is the file system mounted? For a new, empty "
				 "one remove %s, and its reservations with it)",
				 l->path, state, state);
	else if (dir_of_devices(dir))
		reader_error_key(k->r, map, "path",
				 "%s does not exist (expected a block device; no file is created "
				 "in %s)",
				 l->path, dir);
	else if (!dir_will_be(k, dir))
		reader_error_key(k->r, map, "path",
				 "%s cannot be created, as there is no directory %s (expected one: "
				 "is the file system mounted?)",
				 l->path, dir);
	else if (f->create_err)
		reader_error_key(k->r, map, "path",
				 "%s cannot be created: %s (expected a directory to write to)",
				 l->path, strerror(f->create_err));
	else if (f->too_large)
		reader_error_key(k->r, map, "size",
				 "%s, which is more than the file system of %s can hold in one "
				 "file (expected less, or XFS)",
				 schema_size_text(l->size, want, sizeof(want)), dir);
	else if (!lun_unfit(k, map, l, f) && f->dir && l->preallocate)
		lun_space(k, map, l, f, l->size);
	lun_promise(k, map, l, f);
	free(state);
	free(dir);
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

void check_disk(struct check *k, const yaml_node_t *map, const struct config_target *t,
		const struct config_lun *l)
{
	struct reader *r = k->r;
	struct look f;
	int fd;

	if (!look(k, map, "path", l, &f))
		return;
	if (k->daemon && (fd = look_deleted(k->daemon, l->path)) >= 0)
		reader_error_key(r, map, "path",
				 "%s was deleted while it is served: its data is lost when the "
				 "daemon ends (expected a copy first: cp --sparse=always "
				 "/proc/%d/fd/%d NEWFILE)",
				 l->path, (int)k->daemon, fd);
	else if (!f.err)
		lun_file_found(k, map, t, l, &f);
	else if (f.err != ENOENT)
		reader_error_key(r, map, "path", "%s: %s (expected a file or a block device)",
				 l->path, strerror(f.err));
	else if (!reader_has(r, map, "size"))
		reader_error_key(r, map, "path",
				 "%s does not exist (expected an existing file or block device, or "
				 "a size to create a file)",
				 l->path);
	else if (l->readonly)
		reader_error_key(r, map, "path",
				 "%s does not exist (expected an existing file or block device, as "
				 "it is readonly)",
				 l->path);
	else if (reader_good(r, map, "size"))
		lun_file_new(k, map, l, &f);
}

/* Has holdfast-tcmu check the image, with the code that opens it for the daemon. */
static void plugin_image(struct check *k, const yaml_node_t *map, struct config_lun *l,
			 const struct look *f)
{
	const struct backend_options o = config_store(l);
	struct backing_chain *chain = must_alloc(1, sizeof(*chain));
	char err[sizeof(((struct tcmu_reply *)0)->text)];
	struct tcmu_opened opened;

	if (tcmu_helper_check(&o, &opened, chain, err, sizeof(err))) {
		reader_error_key(k->r, map, "config", "%s", err);
		free(chain);
		return;
	}
	l->backing = chain;
	if (opened.locked && !look_child(k->daemon, look_locked(&f->st)))
		reader_warn_key(
			k->r, map, "config",
			"%s is used by another process: it is served as soon as that process "
			"releases the lock",
			l->path);
	for (unsigned i = 0; i < chain->n; i++)
		if (chain->files[i].locked)
			reader_warn_key(
				k->r, map, "config",
				"the backing file %s is served as a LUN or written by another "
				"process: %s is not served until that ends",
				chain->files[i].path, l->path);
}

void check_plugin(struct check *k, const yaml_node_t *map, struct config_lun *l)
{
	const bool zoned = !strcmp(l->handler, "file_zbc");
	char path[512];
	bool installed = tcmu_plugin_find(l->handler, path, sizeof(path));
	struct look f;

	if (!installed)
		reader_error_key(k->r, map, "handler", TCMU_PLUGIN_MISSING, l->handler);
	if (!look(k, map, "config", l, &f))
		return;
	if (f.err && (!zoned || !l->size))
		reader_error_key(k->r, map, "config", "%s: %s (expected an existing image%s)",
				 l->path, strerror(f.err), zoned ? ", or a size to create it" : "");
	else if (!f.err && installed)
		plugin_image(k, map, l, &f);
}

/* Opens the image as a reader, which disturbs nobody who serves it. */
void check_image(struct check *k, const yaml_node_t *map, const struct config_target *t,
		 const struct config_lun *l)
{
	struct backend_options o = config_store(l);
	struct backend *be;
	char err[256] = "the cluster does not answer (expected one that does)";
	int r;

	o.filters = NULL;
	o.readonly = true;
	o.to_write = !l->readonly;
	r = check_silent(k, l->ceph_conf) ? -ETIMEDOUT : backend_open(&o, &be, err, sizeof(err));
	if (!r) {
		/* The state of others is in Ceph, and a gateway may be serving them. */
		if (!config_is_shared(k->c, l))
			lun_tied(k, map, t, l, be);
		backend_close(be);
		return;
	}
	if (r == -ETIMEDOUT && !check_silent(k, l->ceph_conf))
		must_append(&k->silent, &k->nsilent, path_dir(l->ceph_conf));
	if (r != -ENOENT || !l->size || l->readonly) /* otherwise it will be created */
		reader_error_key(k->r, map, "image", "%s", err);
}
