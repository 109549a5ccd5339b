/* SPDX-License-Identifier: Apache-2.0 */
/* Part of replace.h: takes the lost LUNs out of service, and moves them to their new storage. */
#include <fcntl.h>
#include <sys/file.h>

#include "target/config/config_backup.h"
#include "target/state/state_file.h"
#include "target/state/state_json.h"
#include "target/tools/init/grant.h"
#include "target/tools/init/protect.h"
#include "target/tools/recover/replace_steps.h"
#include "target/tools/txn/fill.h"
#include "target/tools/txn/in_use.h"

/* ---- edits ----------------------------------------------------------------------------------- */

/* An empty value removes the key. */
static bool set_key(struct txn *t, const char *lun, const char *key, const char *value)
{
	struct txn_lun l;

	return !t->error.kind && txn_find_lun(t, lun, &l) &&
	       txn_set_keys(t, l.map, &(struct txn_key){ NULL }, &(struct txn_key){ key, value },
			    1);
}

bool replace_edit_offline(struct txn *t, void *recover)
{
	const struct recover *r = recover;
	json_t *lun;
	size_t i;

	json_array_foreach(json_object_get(r->plan, "luns"), i, lun) {
		const char *name = json_get_text(lun, "name");

		if (recover_fate(lun) == FATE_RESTORED &&
		    set_key(t, name, "uuid", json_get_text(lun, "uuid")))
			txn_fill_mark(t, name, json_get_text(r->plan, "cloning"));
	}
	return !t->error.kind;
}

/* Relative paths start in data_dir, and must not move with it. */
static void move_data_dir(struct txn *t, const struct config *c, const char *dir)
{
	for (unsigned i = 0; i < c->ntargets; i++)
		for (unsigned k = 0; k < c->targets[i].nluns; k++) {
			const struct config_lun *l = &c->targets[i].luns[k];

			if (l->path && !l->handler)
				set_key(t, l->name, "path", l->path);
			if (l->snapshots.dir)
				set_key(t, l->name, "snapshots.dir", l->snapshots.dir);
			if (l->backing_dir)
				set_key(t, l->name, "backing_dir", l->backing_dir);
		}
	txn_set(t, t->edit.doc.root, "data_dir", json_text(dir));
}

/* The LUN of an item of the plan, if that still waits for its data. c may be NULL. */
static const struct config_lun *waiting_lun(const struct recover *r, const struct config *c,
					    const json_t *lun)
{
	const struct config_lun *l = c ? config_lun_named(c, json_get_text(lun, "name")) : NULL;

	return l && l->cloning && member_is(r->plan, "cloning", l->cloning) ? l : NULL;
}

bool replace_edit_paths(struct txn *t, void *recover)
{
	const struct recover *r = recover;
	const char *data_dir = json_get_text(r->plan, "data_dir");
	struct config *c = txn_parse(t);
	json_t *lun;
	size_t i;

	if (c && *data_dir && strcmp(data_dir, c->data_dir) != 0)
		move_data_dir(t, c, data_dir);
	json_array_foreach(json_object_get(r->plan, "luns"), i, lun) {
		const struct config_lun *l = waiting_lun(r, c, lun);

		if (!l)
			continue;
		if (!member_is(lun, "path", l->path))
			set_key(t, l->name, "path", json_get_text(lun, "path"));
		if (json_object_get(lun, "device"))
			set_key(t, l->name, "size", "");
		if (json_object_get(lun, "snapshots_dir"))
			set_key(t, l->name, "snapshots.dir", json_get_text(lun, "snapshots_dir"));
	}
	config_free(c);
	return !t->error.kind;
}

/* The confirmed plan stands for --force. */
static bool commit_edit(struct recover *r, bool (*edit)(struct txn *t, void *recover))
{
	struct txn_options forced = *r->daemon;
	struct txn t;

	forced.force = true;
	if (txn_run(&t, r->config, &forced, edit, r))
		grant_prune_after(&t, &t.error);
	txn_error_move(&r->error, &t.error);
	txn_end(&t);
	return !r->error.kind;
}

/* ---- the steps ------------------------------------------------------------------------------- */

/* Returns a descriptor, or -1. A second command would replace the plan of the first. */
static int lock_work(struct recover *r)
{
	const int fd = recover_make_work_dir(r) ? open(r->work, O_RDONLY | O_CLOEXEC) : -1;

	if (fd >= 0 && !flock(fd, LOCK_EX | LOCK_NB))
		return fd;
	if (errno == EWOULDBLOCK)
		txn_fail_advice(&r->error, TXN_CONFLICT, "'holdfast job list' shows its progress",
				"another command is restoring the lost disks");
	else
		recover_io(r, -errno, "lock", r->work);
	if (fd >= 0)
		close(fd);
	return -1;
}

static bool store_plan(struct recover *r)
{
	const char *file = PATH_IN(r->work, RECOVER_PLAN);

	return recover_io(r, state_json_store(file, r->plan), "write", file);
}

static bool install_plan(struct recover *r)
{
	json_t *random = recover_random_uuid(), *lun;
	size_t i;

	json_object_set_new(r->plan, "cloning",
			    json_sprintf(CONFIG_LOST "%.8s", json_string_value(random)));
	json_decref(random);
	/* A host that repeats its write to a dead disk disproves --hosts-restarted. */
	json_array_foreach(json_object_get(r->plan, "luns"), i, lun)
		if (recover_fate(lun) == FATE_RESTORED &&
		    (member_is_true(lun, "readable") || r->hosts_restarted) &&
		    !txn_await_unused(r->daemon, json_get_text(lun, "name"), &r->error))
			return false;
	if (store_plan(r) && commit_edit(r, replace_edit_offline))
		r->stage = RECOVER_INSTALLED;
	return !r->error.kind;
}

static int make_with_parents(const char *dir)
{
	char *parent = path_dir(dir);
	int err = state_make_dir(dir);

	if (err == -ENOENT && parent[1])
		err = make_with_parents(parent) ?: state_make_dir(dir);
	free(parent);
	return err;
}

/* After a reboot the new file system may not be mounted, and the one below it would fill up. */
static bool prepare_directory(struct recover *r, const json_t *lun)
{
	const char *path = json_get_text(lun, "path");
	json_t *mount = replace_mount_of(path);
	char *dir = path_dir(path);

	if (json_equal(mount, json_object_get(lun, "mount")))
		recover_io(r, make_with_parents(dir), "create", dir);
	else
		txn_fail_advice(&r->error, TXN_CONFLICT, "mount that, and add it to /etc/fstab",
				"%s was planned on the file system of %s", path,
				json_get_text(lun, "mount"));
	json_decref(mount);
	free(dir);
	return !r->error.kind;
}

/* Otherwise new snapshots would join the old ones on the failed drive (snapshot/catalog.c). */
static void leave_snapshots(struct recover *r, const json_t *lun, const struct config_lun *l)
{
	char name[STATE_NAME_MAX], path[PATH_MAX];

	if (member_is(lun, "path", l->path) ||
	    (strstr(l->path, "/dev/") == l->path && !json_object_get(r->plan, "data_dir")))
		return;
	state_name(name, l->uuid, "snapshots");
	recover_path(path, r->cfg->state_dir, name);
	recover_io(r, unlink(path) && errno != ENOENT ? -errno : state_sync_dir(path), "remove",
		   path);
}

/* Under the configuration's lock, so that no other command prunes the new udev rules. */
static bool move_luns(struct txn *t, void *recover)
{
	struct recover *r = recover;
	struct config *c = txn_parse(t);
	json_t *lun;
	size_t i;

	json_array_foreach(json_object_get(r->plan, "luns"), i, lun) {
		const struct config_lun *l = waiting_lun(r, c, lun);

		if (l && (json_object_get(lun, "device") || prepare_directory(r, lun)))
			leave_snapshots(r, lun, l);
	}
	config_free(c);
	recover_find_user(r);
	return !t->error.kind && !r->error.kind && recover_change_owners(r) &&
	       replace_edit_paths(t, r);
}

bool replace_apply(struct recover *r, void (*restored)(void *options_arg, const char *lun))
{
	const int lock = lock_work(r);

	if (lock < 0)
		return false;
	if (r->stage == RECOVER_INSTALLED || install_plan(r)) {
		json_put_bool(r->plan, "installed", true);
		if (store_plan(r) && commit_edit(r, move_luns))
			recover_serve(r, r->daemon, restored);
	}
	close(lock);
	return !r->error.kind;
}
