/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Identifies the drive below a store, so that stores that compete for it can share a queue. An id
 * is never 0, and stays the same until the server restarts.
 */
#ifndef BACKENDS_DRIVE_ID_H
#define BACKENDS_DRIVE_ID_H

#include <stdint.h>
#include <sys/types.h>

/*
 * For an open file or block device; 0 after an error. It is equal for stores on the same set of
 * whole disks, through partitions, device mapper, md, DRBD and btrfs, and for those in
 * one ZFS pool. May block.
 */
uint64_t drive_id_of(int fd);
/* Whether a ZFS volume, a Ceph image or a network block device is below it. May block. */
bool drive_is_remote_or_cached(int fd);
/*
 * As drive_id_of(), for the directories of devices in sysfs that a pattern of glob(3) matches.
 * `otherwise` stands for the drive if there are none.
 */
uint64_t drive_id_in_sysfs(const char *pattern, dev_t otherwise);

#endif
