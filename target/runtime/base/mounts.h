/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a directory is on the file system that is meant for it. Blocks; any thread. */
#ifndef TARGET_BASE_MOUNTS_H
#define TARGET_BASE_MOUNTS_H

#include <limits.h>
#include <stdint.h>

enum mount_verdict {
	MOUNT_OK,
	MOUNT_DOUBTFUL, /* it is in /mnt or /media, but on the root file system */
	MOUNT_MISSING, /* /etc/fstab or a mount unit has a file system for it that is not mounted */
};

#define MOUNT_MISSING_TEXT \
	"%s is not mounted: mount it, or remove its mount unit or line in /etc/fstab"

/* dir is absolute, and need not exist. With MOUNT_MISSING, `point` gets the mount point. */
enum mount_verdict mount_check(const char *dir, char point[PATH_MAX]);
/*
 * Finds the mount that has `path`, also if its file system fails all calls. source: its device, or
 * whatever the mount table has in that place. False: it is the root file system, or not known.
 */
bool mount_find(const char *path, char point[PATH_MAX], char source[PATH_MAX]);
/* The mount point of the working directory, with a final slash; "" if it is not known. */
void mount_point_here(char point[PATH_MAX]);
/* Tells the working directory from one at the same path on another disk; 0 after an error. */
uint64_t mount_medium_here(void);

#endif
