/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of config_check.h, for holdfastd --failover: two servers serve the same configuration in
 * turn. What one of them needs must be on the volume that moves with it, or on a device that both
 * see. What is checked here would otherwise be found when the first server has failed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "target/config/config_check.h"

/* Returns the file system that has path, or will have it: the daemon makes directories. */
static dev_t device_of(const char *path)
{
	char *at = must_strdup(path), *up;
	struct stat st = { 0 };

	while (stat(at, &st) && strcmp(at, ".") && strcmp(at, "/")) {
		up = path_dir(at);
		free(at);
		at = up;
	}
	free(at);
	return st.st_dev;
}

void check_on_volume(struct check *k, const yaml_node_t *map, const char *key, const char *path)
{
	struct stat volume;

	if (k->failover && !stat(k->r->file, &volume) && device_of(path) != volume.st_dev)
		reader_error_key(k->r, map, key,
				 "%s is not on the volume that has this file, so the other server "
				 "would not have it (expected a path on that volume)",
				 path);
}

void check_failover(struct check *k)
{
	const yaml_node_t *root = k->r->doc.root;
	struct stat volume, system;
	char *dir;

	if (stat(k->r->file, &volume))
		return;
	if (!stat("/", &system) && volume.st_dev == system.st_dev) {
		reader_error(k->r, NULL,
			     "this file is on the server's own disk (expected on the volume that "
			     "both servers use in turn, with state_dir: is that mounted?)");
		return;
	}
	check_on_volume(k, root, "state_dir", k->c->state_dir);
	/* The marks of devices are in a directory beside it (target/state/mark.h). */
	dir = path_dir(k->c->state_dir);
	if (reader_good(k->r, root, "state_dir") && device_of(dir) != volume.st_dev)
		reader_error_key(k->r, root, "state_dir",
				 "%s is the volume itself (expected a directory on it)",
				 k->c->state_dir);
	free(dir);
	for (unsigned i = 0; i < k->c->nportals; i++)
		k->c->portals[i].floating = true;
	k->c->metrics.portal.floating = true;
}

/*
 * Whether path is a block device, or the name of one that is missing. The daemon creates no file
 * there, so only this LUN is not served.
 */
static bool names_device(const char *path)
{
	struct stat st;
	char *dir;
	bool is;

	if (!stat(path, &st))
		return S_ISBLK(st.st_mode);
	dir = path_dir(path);
	is = dir_of_devices(dir) || !lstat(path, &st);
	free(dir);
	return is;
}

void check_failover_lun(struct check *k, const yaml_node_t *map, struct config_lun *l)
{
	if (strcmp(l->backend, "file") && strcmp(l->backend, "rbd"))
		reader_error_key(k->r, map, "backend",
				 "%s: the other server would not have the data (expected file or "
				 "rbd)",
				 l->backend);
	else if (l->path && reader_good(k->r, map, "path") && !names_device(l->path))
		check_on_volume(k, map, "path", l->path);
	if (l->pr_retain == CONFIG_PR_RETAIN_STANDARD)
		reader_error_key(k->r, map, "pr_retain",
				 "standard: each failover would remove reservations, as after a "
				 "loss of power (expected always)");
	if (!reader_has(k->r, map, "write_cache"))
		l->write_cache = false;
	else if (l->write_cache)
		reader_error_key(k->r, map, "write_cache",
				 "on: when this server fails, hosts lose what it has answered and "
				 "not written (expected off)");
}
