/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads any blocks of one version on request, for a temporary LUN (temporary.c) or a disk that is
 * served while it is restored. It writes nothing.
 *
 * Each block is checked against its hash. A lost table entry would expose an older block with a
 * valid hash. The file then looks like that of a version in which the block did not change, and
 * only the digest of all tables shows the loss. So no block is served before its table is
 * checked: at its first use against the cached digests (digests.h), or without those together with
 * all others. Large chains have gigabytes of tables, whose check then continues after the answer.
 * It keeps a digest for each group of blocks, which shows entries that are lost later.
 */
#ifndef TARGET_REPOSITORY_VIEW_H
#define TARGET_REPOSITORY_VIEW_H

#include "target/backup/repository/versions.h"

enum view_state { VIEW_CHECKING, VIEW_GOOD, VIEW_DAMAGED }; /* of the tables */

/*
 * Sends `answer`, which is borrowed, and serves v->link until that ends. A FRAME_JSON is answered
 * with "state", which has "tables" and "gone". A FRAME_ZERO names at most TABLE_BLOCKS blocks;
 * each gets a frame, which is FRAME_LOST unless the state is VIEW_GOOD and its table is good. In a
 * request of more than VIEW_BLOCKS_MAX, adjacent zeroes share a frame.
 * destination: the path of the working directory. Blocks, and returns -errno.
 */
int view_serve(struct versions *v, const char *destination, const json_t *version, json_t *answer);

#endif
