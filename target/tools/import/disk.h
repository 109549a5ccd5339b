/* SPDX-License-Identifier: Apache-2.0 */
/* Keys of a LUN that the readers of both formats write alike. Main thread. */
#ifndef TARGET_IMPORT_DISK_H
#define TARGET_IMPORT_DISK_H

#include <stdint.h>

#include "target/tools/import/model.h"

/* Adds `backend: rbd` with pool and image. spec is "POOL/IMAGE", or "IMAGE" in the pool rbd. */
void disk_rbd(json_t *lun, const char *spec);

/*
 * Returns the value of the last NAME=VALUE with this name in a list that is separated by ';', or
 * NULL. The caller frees it.
 */
char *disk_option(const char *options, const char *name);

/* Adds `ceph_conf` and `user` from the options conf= and id=, which tgt and tcmu-runner share. */
void disk_ceph_options(json_t *lun, const char *options);

/* Returns the physical block size of a block device in bytes, or 0 if it cannot be asked. */
uint64_t disk_device_physical(const char *path);

/* Returns whether a block device has a volatile write cache, or -1 if it cannot be asked. */
int disk_device_cache(const char *path);

/*
 * Keeps the physical block size that hosts know, in bytes, or adds a remark if Holdfast cannot.
 * 0 stands for an unknown size. lun must have its `block_size` already.
 */
void disk_physical(struct import *im, struct import_target *t, const char *place, json_t *lun,
		   uint64_t bytes);

/* Returns the optimal I/O size of a block device in bytes; 0 if it has none or cannot be asked. */
uint64_t disk_device_optimal(const char *path);

/* What the other target reports in VPD B0h, in logical blocks. 0: nothing; UINT32_MAX: no limit. */
struct disk_limits {
	uint32_t max_transfer, optimal_transfer, max_unmap, max_write_same;
};

/*
 * Adds the keys with which no limit of a connected host shrinks. lun must have its `block_size`
 * already.
 */
void disk_put_limits(json_t *lun, const struct disk_limits *told);

#endif
