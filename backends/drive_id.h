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
 * For a block device, or the st_dev of a file. It is equal for devices that lie on the same set of
 * whole disks, through partitions, device mapper, md and DRBD. May block.
 */
uint64_t drive_id_of_device(dev_t dev);
/* The same for a device's directory in sysfs. */
uint64_t drive_id_in_sysfs(const char *dir, dev_t dev);
/* For the images of a Ceph pool. */
uint64_t drive_id_of_pool(const char *ceph_conf, const char *pool);

#endif
