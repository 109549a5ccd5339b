/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends the blocks in which a version differs from the peer's disk, for a restore in place. After
 * the answer to the request "compare":
 *
 *  1. The peer sends a FRAME_HASHES for each table in turn, with the TABLE_BLOCKS hashes of its
 *     disk. One without a payload stands for zeroes.
 *  2. When all tables of the version, and its blocks that differ, have proved good, the peer gets a
 *     FRAME_JSON. So it overwrites nothing for a version that it cannot complete.
 *  3. The peer sends a FRAME_JSON when it is ready, and gets all blocks in order. Those that it has
 *     already come as FRAME_SAME.
 */
#ifndef TARGET_REPOSITORY_DIFFERENCES_H
#define TARGET_REPOSITORY_DIFFERENCES_H

#include "target/backup/repository/versions.h"

/*
 * Blocks. Returns 0 or -errno; -EBADMSG: the version is damaged. That is recorded only in step 3,
 * because it takes long, and a peer that is sending would time out.
 */
int differences_serve(struct versions *v, const json_t *version);

#endif
