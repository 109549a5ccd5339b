/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which processes have a disk locked or open, from /proc. The list of locks and that of the
 * daemon's descriptors grow with the number of LUNs, so they are cached for all disks of one check.
 * What cannot be read counts as absent. One thread at a time; calls with a path may hang.
 */
#ifndef TARGET_CONFIG_DISK_USERS_H
#define TARGET_CONFIG_DISK_USERS_H

#include <sys/stat.h>
#include <sys/types.h>

struct disk_users {
	pid_t daemon; /* the process that serves the disks now; 0: none */
	/* Private, and zero at first. */
	struct json_t *locks; /* {"MAJOR:MINOR:INODE": pid} */
	struct json_t *files; /* {name in /proc: [descriptor, ...]} */
	unsigned lock_reads;
};

/*
 * Returns the daemon if it has a lock on the file `st` at path; otherwise the process that took
 * one, which may have ended; or 0. in_use: the caller has just seen that somebody uses the file.
 */
pid_t disk_users_locker(struct disk_users *u, const char *path, const struct stat *st, bool in_use);
/* Whether the process runs a plugin for the daemon. False if either is 0. */
bool disk_users_is_plugin(struct disk_users *u, pid_t process);
/*
 * Whether the daemon has a file open that was deleted and had this path. Returns its descriptor
 * there, or -1. If it was the node of a block device, *device gets its number.
 */
int disk_users_deleted(struct disk_users *u, const char *path, dev_t *device);
/* Frees the cache. u remains usable. */
void disk_users_clear(struct disk_users *u);

/* Whether any process has a lock on the file now. */
bool disk_is_locked(const struct stat *st);

#endif
