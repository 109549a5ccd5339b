/* SPDX-License-Identifier: Apache-2.0 */
/* The space of Ceph pools, in bytes of data before replication. Both numbers are 0 if not known. */
#ifndef TARGET_STATUS_POOL_SPACE_H
#define TARGET_STATUS_POOL_SPACE_H

#include <stddef.h>
#include <stdint.h>

struct backend_options;
struct config_lun;
struct lu;

/* Asks Ceph. Returns 0, or -errno with `why`; -ENXIO: no such pool. A thread that may block. */
int pool_space_read(const struct backend_options *place, uint64_t *used, uint64_t *avail, char *why,
		    size_t size);
/* The last result for the LUN's pool. Starts a job if that is old. Any thread; does not block. */
void pool_space_recent(const struct config_lun *l, uint64_t *used, uint64_t *avail);
/* Whether its Ceph cluster had damaged replicas then, or lacked some without planned work. */
bool pool_space_degraded(const struct config_lun *l);
/*
 * Whether Ceph then called the LUN's pool, or the data pool with this id, nearly full. Copies the
 * name of that pool.
 */
bool pool_space_nearly_full(const struct config_lun *l, int64_t data_pool, char *name, size_t size);
/*
 * Sets or ends TROUBLE_FULL of each LUN in Ceph. Pools whose LUNs stall are checked every few
 * seconds. Returns the ms until the next call. The control thread, without a visit.
 */
unsigned pool_space_poll(void);
/*
 * Whether the LUN cannot move to another gateway because its pool is full, with a sentence in
 * `why`. only NULL: any LUN that this gateway owns. Needs a visit; does not block.
 */
bool pool_space_blocks_move(const struct lu *only, char *why, size_t size);

#endif
