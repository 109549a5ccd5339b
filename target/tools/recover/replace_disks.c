/* SPDX-License-Identifier: Apache-2.0 */
/* Part of replace_steps.h: whether the new places of the disks can be used. */
#include "backends/label.h"
#include "target/config/config_backup.h"
#include "target/config/config_look.h"
#include "target/config/config_text.h"
#include "target/runtime/base/size_text.h"
#include "target/state/device_id.h"
#include "target/state/mark.h"
#include "target/state/saved.h"
#include "target/state/tie.h"
#include "target/tools/init/devices.h"
#include "target/tools/init/storage.h"
#include "target/tools/recover/replace_steps.h"

static bool is_below(const char *path, const char *dir)
{
	return path && strstr(path, PATH_IN(dir, "")) == path;
}

json_t *replace_mount_of(const char *path)
{
	char *dir = path_dir(path), *point = must_strdup("/");
	dev_t fs = 0;
	json_t *text;

	while (dir[1]) {
		char *parent = path_dir(dir);
		struct stat st;

		if (!fs && !stat(dir, &st))
			fs = st.st_dev;
		if (fs && (stat(parent, &st) || st.st_dev != fs)) {
			free(point);
			point = must_strdup(dir);
			parent[1] = '\0';
		}
		free(dir);
		dir = parent;
	}
	text = json_text(point);
	free(point);
	free(dir);
	return text;
}

/* A device can come back under another name, or under that of another LUN's device. */
static void check_mark(struct recover *r, const json_t *lun, const struct config_lun *l, bool blank)
{
	const char *path = json_get_text(lun, "path");
	struct disk_mark m;
	uint8_t uuid[16];
	bool copied, is_foreign;
	const bool replaces_mark = recover_fate(lun) == FATE_MOVED && !l->readonly;
	const int err = mark_get(path, r->old->state_dir, &m, &copied);

	if (err == -ENODATA || !recover_io(r, err, "read the mark of", path) ||
	    !text_uuid(json_get_text(lun, "uuid"), uuid))
		return;
	is_foreign = memcmp(m.uuid, uuid, sizeof(uuid)) != 0;
	if (is_foreign && replaces_mark && tie_is_freed_device(r->old->state_dir, &m))
		return;
	/* The daemon would refuse it, but only after the LUN has left its old storage. */
	if (is_foreign)
		recover_obstacle(r, "%s has the data of LUN %s: choose another device", path,
				 basename(m.lun));
	else if (!blank && m.version && !replace_is_outdated(r->old, &m))
		recover_doubt(
			r,
			"%s is the device from which %s was served, so it may have newer data than "
			"the backup. If it works, make it the LUN's path instead" USAGE
			" ('holdfast lun set'). --force accepts the loss of that data",
			path, l->name);
}

/* The old copy is never changed. */
static bool is_copied_device(const json_t *lun, const struct config_lun *l, dev_t dev)
{
	return recover_fate(lun) == FATE_MOVED && member_is_true(lun, "readable") &&
	       device_of_lun(l) == dev;
}

/* As strict as `lun add`, which reads all that a label would overwrite. */
static bool is_empty_device(const struct recover *r, const char *path, const struct look *f,
			    struct device_verdict *v)
{
	return device_examine(path, r->cfg, v) &&
	       device_is_empty(path,
			       device_label_offset(path) ? 0 : label_choose_offset(&f->dev, 0), v);
}

/* It cannot be undone by a move back. */
static void note_growth(struct recover *r, const json_t *lun, uint64_t device_size)
{
	const uint64_t offset = json_get_int(lun, "data_offset");
	const uint64_t size = offset ? label_capacity(device_size, offset) : device_size;
	char text[32];

	if (size > json_get_int(lun, "size"))
		recover_note(r, "%s grows to %s, because it takes the whole device",
			     json_get_text(lun, "name"), size_text(size, text, sizeof(text)));
}

static void note_erasure(struct recover *r, json_t *lun, const char *contents)
{
	json_put_string(lun, "erased", contents);
	recover_note(r, "%s is erased, although %s", json_get_text(lun, "path"), contents);
}

static void judge_device(struct recover *r, json_t *lun, struct config_lun *l, dev_t dev)
{
	const char *path = json_get_text(lun, "path"), *name = l->name;
	const bool overwrite = recover_lun_argument(r, name, "overwrite");
	char *own = l->path;
	struct device_verdict v, contents;
	struct device_id id;
	struct look f;
	bool usable, blank;

	/* The new drive may have the name of the old one, which is not to count as in use. */
	if (!is_copied_device(lun, l, dev))
		l->path = NULL;
	usable = device_examine_with_data(path, r->cfg, &v);
	look_here(&(const struct config_lun){ .path = (char *)path }, &f);
	blank = usable && is_empty_device(r, path, &f, &contents);
	if (!usable)
		recover_offer(recover_obstacle(r, "%s cannot take %s: %s", path, name, v.obstacle),
			      name, "");
	else if (!overwrite && !blank)
		recover_offer(recover_obstacle(r,
					       "%s cannot take %s: %s" USAGE
					       ". Add %s=overwrite to erase it, or %s=PATH",
					       path, name, contents.obstacle, name, name),
			      name, "overwrite", "");
	else if (!blank)
		note_erasure(r, lun, contents.obstacle);
	l->path = own;
	if (usable)
		check_mark(r, lun, l, blank);
	if (f.block > l->block_size)
		recover_obstacle(r, "%s has sectors of %u bytes, but %s has blocks of %u", path,
				 f.block, name, l->block_size);
	if (usable) {
		recover_plan_label(r, lun, &f.dev);
		note_growth(r, lun, f.dev.size);
	}
	if (recover_io(r, device_id_read(dev, &id), "identify", path))
		json_put_string(lun, "device", id.text);
	if (*v.path)
		json_put_string(lun, "path", v.path);
}

/* Returns whether it is a device, or the name for a new file. No file is ever overwritten. */
static bool judge_place(struct recover *r, json_t *lun, struct config_lun *l)
{
	const char *path = json_get_text(lun, "path"), *why = NULL;
	char *dir = path_dir(path);
	struct stat st;
	const int err = stat(path, &st) ? errno : 0;

	if (!err && S_ISBLK(st.st_mode))
		judge_device(r, lun, l, st.st_rdev);
	else if (!err)
		why = S_ISDIR(st.st_mode) ? "it is a directory" : "it exists already";
	else if (err != ENOENT)
		why = strerror(err);
	else if (dir_of_devices(dir))
		why = "there is no such device";
	else
		json_object_set_new(lun, "mount", replace_mount_of(path));
	if (why)
		recover_offer(recover_obstacle(r,
					       "%s cannot take %s: %s" USAGE
					       ". Add %s=PATH with a device or a new file, OLD=NEW "
					       "for a directory, or %s=skip",
					       path, l->name, why, l->name, l->name),
			      l->name, "", "skip");
	free(dir);
	return !why;
}

/* Without its saved state the restored disk would be served with no fence. */
static void check_reservations(struct recover *r, json_t *lun)
{
	struct saved_tie tie;
	uint64_t version;
	uint8_t uuid[16];
	char why[512];

	if (text_uuid(json_get_text(lun, "uuid"), uuid) &&
	    !saved_look(r->old->state_dir, uuid, &tie, &version, why, sizeof(why)))
		return;
	json_put_bool(lun, "keeps_reservations", false);
	recover_doubt(r,
		      "the reservations of %s cannot be read, so a fenced host could write to it "
		      "again" USAGE ". Shut such hosts down, and confirm that (--force)",
		      json_get_text(lun, "name"));
}

/* Tests the mount point, because the new directory may not exist yet. */
static bool gets_full_copies(const json_t *lun, const struct config_lun *l)
{
	struct config_lun moved = *l;

	moved.path = (char *)json_get_text(lun, json_object_get(lun, "mount") ? "mount" : "path");
	return look_snapshots_are_copies(&moved);
}

static void plan_snapshots(struct recover *r, json_t *lun, const struct config_lun *l)
{
	/* A snapshots.dir is not tested, because it may be on the drive that hangs. */
	if (l->snapshots.dir)
		json_object_set_new(lun, "snapshots_dir", recover_map(r, l->snapshots.dir));
	else if (l->snapshots.every && gets_full_copies(lun, l))
		recover_note(r,
			     "each scheduled snapshot of %s will be a full copy, because its new "
			     "storage has no reflinks: keep=%u needs room for %u times its data",
			     l->name, l->snapshots.keep, l->snapshots.keep);
	/* They would go on to back up the old volume. */
	if (l->snapshots.create && !member_is(lun, "path", l->path))
		recover_note(r,
			     "change snapshots.create and snapshots.delete of %s if they name "
			     "its old volume",
			     l->name);
}

/* A stopgap there is valid, but it may also come from a typo or a forgotten mount. */
static void note_poor_place(struct recover *r, const json_t *lun)
{
	const char *name = json_get_text(lun, "name"), *source = json_get_text(lun, "source");
	json_t *backups = *source == '/' ? replace_mount_of(PATH_IN(source, name)) : NULL;

	if (storage_is_scratch(r->old, json_get_text(lun, "path")))
		recover_doubt(r,
			      "%s is in memory, so %s would be lost at the next reboot" USAGE
			      ". Choose a place on a drive; --force accepts that loss",
			      json_get_text(lun, "path"), name);
	if (member_is(lun, "mount", "/"))
		recover_note(r, "%s goes to the root file system, which hosts could fill", name);
	if (json_equal(backups, json_object_get(lun, "mount")))
		recover_note(r,
			     "%s goes to the file system of its backups, so one failure would "
			     "destroy both",
			     name);
	json_decref(backups);
}

static void plan_disk(struct recover *r, json_t *lun)
{
	const char *name = json_get_text(lun, "name");
	struct config_lun *l = (struct config_lun *)config_lun_named(r->cfg, name);

	replace_choose_sources(r, lun, l);
	if (recover_fate(lun) == FATE_MISSING) {
		json_put_string(lun, "path", l->path);
		recover_note(r,
			     "%s has no backup, and is left as it is. To give it up, remove it and "
			     "add a new %s" USAGE " (docs/replace-drive.md)",
			     name, l->type == LUN_WITNESS ? "witness" : "disk");
	} else if (judge_place(r, lun, l)) {
		check_reservations(r, lun);
		plan_snapshots(r, lun, l);
		note_poor_place(r, lun);
	} else {
		recover_set_fate(lun, FATE_UNCLEAR);
	}
}

/*
 * If the plan has disks in data_dir, and all leave its file system: the directory of the first new
 * file as a new string, or JSON's null if all go to devices. Otherwise NULL.
 */
static json_t *directory_of_departed(const struct recover *r)
{
	const struct config *c = r->old;
	json_t *dir = NULL, *old_mount, *lun;
	bool stays = is_below(PATH_IN(c->state_dir, ""), c->data_dir);
	size_t i;

	if (stays || !look_answers(c->data_dir, LOOK_REFUSE_MS))
		return NULL;
	old_mount = replace_mount_of(PATH_IN(c->data_dir, "disk"));
	json_array_foreach(json_object_get(r->plan, "luns"), i, lun) {
		const json_t *mount = json_object_get(lun, "mount");
		char *parent;

		if (!is_below(json_get_text(lun, "old_path"), c->data_dir))
			continue;
		stays |= !recover_gets_data(lun) || json_equal(mount, old_mount) ||
			 is_below(json_get_text(lun, "path"), c->data_dir);
		parent = path_dir(json_get_text(lun, "path"));
		if (!json_is_string(dir))
			dir = mount ? json_text(parent) : json_null();
		free(parent);
	}
	json_decref(old_mount);
	if (!stays)
		return dir;
	json_decref(dir);
	return NULL;
}

/* A mapped data_dir as a new string; or as directory_of_departed(). */
static json_t *next_data_dir(struct recover *r)
{
	json_t *mapped = recover_map(r, r->old->data_dir);

	if (mapped && strcmp(json_string_value(mapped), r->old->data_dir) != 0)
		return mapped;
	json_decref(mapped);
	return directory_of_departed(r);
}

/* data_dir follows a mapping or its last disk, unless a disk in it still works. */
static void plan_data_dir(struct recover *r)
{
	const struct config *c = r->old;
	json_t *dir = next_data_dir(r);
	bool moves = dir, devices = false;

	for (unsigned t = 0; t < c->ntargets; t++)
		for (unsigned k = 0; k < c->targets[t].nluns; k++) {
			const struct config_lun *l = &c->targets[t].luns[k];

			if (json_find_named(json_object_get(r->plan, "luns"), l->name))
				continue;
			moves &= !is_below(l->path, c->data_dir);
			devices |= is_below(l->path, "/dev") && !l->snapshots.dir;
		}
	if (moves && json_is_null(dir)) {
		recover_note(
			r,
			"data_dir stays %s, where restores, opened backups and the snapshots of "
			"devices go. Before you remove its drive, change data_dir" USAGE
			", or add %s=DIRECTORY",
			c->data_dir, c->data_dir);
	} else if (moves) {
		json_object_set(r->plan, "data_dir", dir);
		recover_note(
			r, "data_dir becomes %s%s", json_string_value(dir),
			devices ? ". The other devices keep their snapshots there once the old "
				  "file system is unmounted and Holdfast is restarted"
				: "");
	}
	json_decref(dir);
}

/* An opened backup is temporary, so its overlay is not copied. */
static void note_overlay(struct recover *r, const struct config_lun *l)
{
	json_t *mapped = recover_map(r, l->overlay);
	const bool is_mapped = strcmp(json_string_value(mapped) ?: l->overlay, l->overlay) != 0;
	const bool data_dir_leaves =
		json_object_get(r->plan, "data_dir") && is_below(l->overlay, r->old->data_dir);

	if (is_mapped || data_dir_leaves)
		recover_note(r,
			     "the opened backup %s keeps its writes in %s. Close it before you "
			     "remove that drive" USAGE " ('holdfast backup close %s')",
			     l->name, l->overlay, l->name);
	json_decref(mapped);
}

static void note_overlays(struct recover *r)
{
	for (unsigned t = 0; t < r->old->ntargets; t++)
		for (unsigned k = 0; k < r->old->targets[t].nluns; k++)
			if (r->old->targets[t].luns[k].overlay)
				note_overlay(r, &r->old->targets[t].luns[k]);
}

bool replace_plan_disks(struct recover *r)
{
	bool restores = false;
	json_t *lun;
	size_t i;

	recover_drop_replaced_versions(r);
	recover_apply_time(r);
	json_array_foreach(json_object_get(r->plan, "luns"), i, lun) {
		plan_disk(r, lun);
		restores |= recover_gets_data(lun);
	}
	if (!restores && !json_array_size(json_object_get(r->plan, "obstacles")))
		recover_obstacle(r, "none of the lost disks has a backup");
	plan_data_dir(r);
	note_overlays(r);
	return !r->error.kind;
}
