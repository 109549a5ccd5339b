/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of config_check.h: paths of files and of keys, and the directories that the daemon writes
 * to.
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "target/config/config_check.h"

void check_path_lun(struct check *k, unsigned t, unsigned l)
{
	assert(!k->r->path[0]);
	path_key(k->r, "targets");
	path_index(k->r, t);
	path_key(k->r, "luns");
	path_index(k->r, l);
}

bool dir_of_devices(const char *dir)
{
	struct stat st, dev;

	if (strncmp(dir, "/dev", 4) || (dir[4] && dir[4] != '/'))
		return false;
	return stat(dir, &st) || stat("/dev", &dev) || st.st_dev == dev.st_dev;
}

bool dir_will_be(const struct config *c, const char *dir)
{
	const char *const made[] = { c->state_dir, c->data_dir };
	struct stat st;
	bool will = !stat(dir, &st) && S_ISDIR(st.st_mode);

	for (unsigned i = 0; i < 2 && !will; i++) {
		char *join = path_join(".", made[i]);

		will = !strcmp(join, dir);
		free(join);
	}
	return will;
}

/*
 * Checks a directory whose last component the daemon creates. key is the configuration key that
 * names it.
 */
static void check_own(struct check *k, const char *key, const char *path)
{
	const yaml_node_t *root = k->r->doc.root;
	char *own = path_join(".", path), *dir = path_dir(own);
	struct stat st;

	if (!stat(own, &st)) {
		if (!S_ISDIR(st.st_mode))
			reader_error_key(k->r, root, key, "%s is not a directory (expected one)",
					 own);
	} else if (errno != ENOENT && errno != EACCES) {
		reader_error_key(k->r, root, key, "%s: %s (expected a directory)", own,
				 strerror(errno));
	} else if (errno == ENOENT && !dir_will_be(k->c, dir)) {
		reader_error_key(k->r, root, key,
				 "%s cannot be created, as there is no directory %s (expected "
				 "one: is the file system mounted?)",
				 own, dir);
	}
	free(dir);
	free(own);
}

void check_dirs(struct check *k)
{
	char *control = path_dir(k->c->control);
	struct stat st;

	check_own(k, "state_dir", k->c->state_dir);
	if (reader_has(k->r, k->r->doc.root, "data_dir"))
		check_own(k, "data_dir", k->c->data_dir);
	check_own(k, "control", control);
	if (!lstat(k->c->control, &st) && !S_ISSOCK(st.st_mode))
		reader_error_key(k->r, k->r->doc.root, "control",
				 "%s is not a socket (expected a socket or a free name)",
				 k->c->control);
	free(control);
}
