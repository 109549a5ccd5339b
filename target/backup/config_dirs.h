/* SPDX-License-Identifier: Apache-2.0 */
/* The directories of this server that get the configuration copy (recovery/copy.h). Any thread. */
#ifndef TARGET_BACKUP_CONFIG_DIRS_H
#define TARGET_BACKUP_CONFIG_DIRS_H

#include <jansson.h>

struct config_dir_result {
	int err;     /* 0 or -errno. -ESTALE: a successor of this server has its copy there */
	bool unused; /* the directory gets no copy, and that is no fault; err may say why */
	bool secrets;
	bool on_root; /* of the file systems */
};

/*
 * Returns a new object {DIRECTORY: [PATH]}. If a directory has paths, one of them must be a regular
 * file, which shows that its file system is mounted. copy may be NULL. Pure.
 */
json_t *config_dirs(const json_t *copy);
/* Stores the copy, unless it is there. It creates no directory. Blocks. */
struct config_dir_result config_dir_update(const char *dir, const json_t *paths,
					   const json_t *copy);
/* Removes this server's copy from a directory that it no longer keeps current. Blocks. */
void config_dir_leave(const char *dir, const json_t *copy);

#endif
