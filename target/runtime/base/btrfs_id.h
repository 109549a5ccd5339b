/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which Btrfs file system a device number belongs to. Each subvolume has an anonymous st_dev that
 * appears neither in sysfs nor in mountinfo, so only an open file can tell.
 */
#ifndef TARGET_BASE_BTRFS_ID_H
#define TARGET_BASE_BTRFS_ID_H

#include <jansson.h>
#include <sys/types.h>

enum { BTRFS_UUID_TEXT = 37 };

/* Writes the UUID of the file system of fd (not O_PATH). False: it is no Btrfs. May block. */
bool btrfs_id_of(int fd, char uuid[BTRFS_UUID_TEXT]);
/* Records the file system of fd (not O_PATH), whose st_dev is dev. A thread that may block. */
void btrfs_id_record(int fd, dev_t dev);
/* Appends each recorded "MAJOR:MINOR" of that file system to the array. Any thread; no I/O. */
void btrfs_id_devices(const char *uuid, json_t *devices);

#endif
