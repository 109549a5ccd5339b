/* SPDX-License-Identifier: Apache-2.0 */
/* Part of replace_steps.h: takes the LUNs out of service, and gives them their new paths. */
#include <assert.h>

#include "target/state/state_file.h"
#include "target/tools/init/drive.h"
#include "target/tools/init/grant.h"
#include "target/tools/recover/replace_steps.h"
#include "target/tools/txn/fill.h"
#include "target/tools/txn/ops.h"

/* ---- edits ----------------------------------------------------------------------------------- */

/* An empty value removes the key. */
static bool set_key(struct txn *t, const char *lun, const char *key, const char *value)
{
	struct txn_lun l;

	return !t->error.kind && txn_find_lun(t, lun, &l) &&
	       txn_set_keys(t, l.map, &(struct txn_key){ NULL }, &(struct txn_key){ key, value },
			    1);
}

static bool edit_uuid(struct txn *t, const struct replace_disk *d)
{
	return set_key(t, d->name, "uuid", json_get_text(d->item, "uuid"));
}

static bool edit_disk_offline(struct txn *t, void *disk)
{
	const struct replace_disk *d = disk;

	return edit_uuid(t, d) && txn_fill_mark(t, d->name, d->cloning);
}

static bool edit_offline(struct txn *t, void *replacement)
{
	const struct replacement *p = replacement;

	for (struct replace_disk *d = p->disks; d < p->disks + p->n; d++)
		if (!d->live)
			edit_disk_offline(t, d);
	return !t->error.kind;
}

/* Relative paths start in data_dir, and must not move with it. */
static void edit_data_dir(struct txn *t, const struct config *c, const char *dir)
{
	if (!c || !dir || !strcmp(dir, c->data_dir))
		return;
	for (unsigned i = 0; i < c->ntargets; i++)
		for (unsigned k = 0; k < c->targets[i].nluns; k++) {
			const struct config_lun *l = &c->targets[i].luns[k];

			if (l->path && !l->handler)
				set_key(t, l->name, "path", l->path);
			if (l->snapshots.dir)
				set_key(t, l->name, "snapshots.dir", l->snapshots.dir);
			if (l->overlay)
				set_key(t, l->name, "overlay", l->overlay);
			if (l->backing_dir)
				set_key(t, l->name, "backing_dir", l->backing_dir);
		}
	txn_set(t, t->edit.doc.root, "data_dir", json_text(dir));
}

static void edit_path(struct txn *t, const struct replace_disk *d, const struct config_lun *l)
{
	struct txn_lun lun;

	assert(d->live || (l->cloning && !strcmp(l->cloning, d->cloning)));
	if (strcmp(l->path ?: "", d->path) != 0)
		set_key(t, d->name, "path", d->path);
	if (!d->mount)
		set_key(t, d->name, "size", "");
	if (!t->error.kind && txn_find_lun(t, d->name, &lun))
		drive_set_offset(t, &lun, d->data_offset);
	if (d->snapshots_dir)
		set_key(t, d->name, "snapshots.dir", d->snapshots_dir);
}

bool replace_try_edits(struct txn *t, const struct replacement *p)
{
	struct config *c;

	/* The disks that stay online too, because the new places have no data yet. */
	for (struct replace_disk *d = p->disks; d < p->disks + p->n; d++)
		edit_disk_offline(t, d);
	c = t->error.kind ? NULL : txn_parse(t);
	edit_data_dir(t, c, p->data_dir);
	for (const struct replace_disk *d = p->disks; c && d < p->disks + p->n; d++)
		edit_path(t, d, replace_waiting_lun(c, p->r->plan, d->item));
	config_free(c);
	return !t->error.kind;
}

/* The confirmed plan stands for --force. */
static bool commit_edit(const struct recover *r, bool (*edit)(struct txn *t, void *arg), void *arg,
			struct txn_error *e)
{
	struct txn_options forced = *r->daemon;
	struct txn t;

	forced.force = true;
	if (txn_run(&t, r->config, &forced, edit, arg))
		grant_prune_after(&t, &t.error);
	txn_error_move(e, &t.error);
	txn_end(&t);
	return !e->kind;
}

bool replace_take_offline(struct replacement *p, const struct replace_disk *d, struct txn_error *e)
{
	return d ? commit_edit(p->r, edit_disk_offline, (void *)d, e)
		 : commit_edit(p->r, edit_offline, p, e);
}

/* ---- the new places -------------------------------------------------------------------------- */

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
static bool prepare_directory(struct recover *r, const struct replace_disk *d)
{
	json_t *mount = replace_mount_of(d->path);
	char *dir = path_dir(d->path);

	if (!strcmp(json_string_value(mount), d->mount))
		recover_io(r, make_with_parents(dir), "create", dir);
	else
		txn_fail_advice(&r->error, TXN_CONFLICT,
				"mount that, and add it to /etc/fstab with nofail",
				"%s was planned on the file system of %s", d->path, d->mount);
	json_decref(mount);
	free(dir);
	return !r->error.kind;
}

/* Otherwise new snapshots would join the old ones on the old drive (snapshot/catalog.c). */
static bool leave_snapshots(const struct replacement *p, const struct replace_disk *d,
			    const struct config_lun *l, struct txn_error *e)
{
	char name[STATE_NAME_MAX], path[PATH_MAX];
	int err;

	if (!l->path || !strcmp(l->path, d->path) ||
	    (strstr(l->path, "/dev/") == l->path && !p->data_dir))
		return true;
	state_name(name, l->uuid, "snapshots");
	recover_path(path, p->r->cfg->state_dir, name);
	err = unlink(path) && errno != ENOENT ? -errno : state_sync_dir(path);
	return !err || txn_fail(e, TXN_FILE, "cannot remove %s: %s", path, strerror(-err));
}

/* Under the configuration's lock, so that no other command prunes the new udev rules. */
static bool edit_places(struct txn *t, void *replacement)
{
	const struct replacement *p = replacement;
	struct recover *r = p->r;
	struct config *c = txn_parse(t);

	edit_data_dir(t, c, p->data_dir);
	for (const struct replace_disk *d = p->disks; d < p->disks + p->n; d++) {
		const struct config_lun *l = replace_waiting_lun(c, r->plan, d->item);

		if (l && (!d->mount || prepare_directory(r, d)) && !d->moves &&
		    leave_snapshots(p, d, l, &t->error))
			edit_path(t, d, l);
	}
	config_free(c);
	recover_find_user(r);
	return !t->error.kind && !r->error.kind && recover_change_owners(r);
}

bool replace_prepare_places(struct replacement *p)
{
	return commit_edit(p->r, edit_places, p, &p->r->error);
}

struct switching {
	const struct replacement *p;
	const struct replace_disk *d;
	bool online;
};

static bool edit_switch(struct txn *t, void *switching)
{
	const struct switching *s = switching;
	const struct replace_disk *d = s->d;
	struct config *c = txn_parse(t);
	const struct config_lun *l = replace_waiting_lun(c, s->p->r->plan, d->item);

	if (!l)
		txn_fail(&t->error, TXN_CONFLICT, "its move was cancelled");
	else if (leave_snapshots(s->p, d, l, &t->error))
		edit_path(t, d, l);
	config_free(c);
	return set_key(t, d->name, "cloning", "") && (d->mount || recover_change_owners(s->p->r)) &&
	       (!s->online || txn_lun_set_online(t, d->name, true));
}

bool replace_switch(struct replacement *p, const struct replace_disk *d, bool online,
		    struct txn_error *e)
{
	assert(d->moves && d->filled);
	return commit_edit(p->r, edit_switch, &(struct switching){ p, d, online }, e) &&
	       txn_error_move(e, &p->r->error);
}

bool replace_edit_switch(struct txn *t, const struct replacement *p, const struct replace_disk *d)
{
	struct config *c = txn_parse(t);
	const struct config_lun *l = replace_waiting_lun(c, p->r->plan, d->item);

	assert(d->live);
	if (!l)
		txn_fail(&t->error, TXN_CONFLICT, "its move was cancelled");
	else if (edit_uuid(t, d))
		edit_path(t, d, l);
	config_free(c);
	if (!t->error.kind && !d->mount && !recover_change_owners(p->r))
		txn_error_move(&t->error, &p->r->error);
	return !t->error.kind;
}

bool replace_leave_snapshots(const struct replacement *p, const struct replace_disk *d,
			     struct txn_error *e)
{
	struct config_lun l = { .path = (char *)d->old_path };

	memcpy(l.uuid, d->uuid, sizeof(l.uuid));
	return leave_snapshots(p, d, &l, e);
}
