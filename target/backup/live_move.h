/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The daemon's steps in the move of a disk that stays online (tools/recover/replace_live.c). The
 * job copies the disk (serve/manage/mirror.h), and then keeps the copy current until a reload has
 * closed the LU. A job that fails or is cancelled removes its partial file. After a clean stop or
 * an upgrade the move goes on with another job.
 *
 * The caller keeps lu alive. Errors are as in serve/snapshot/snapshot.h.
 */
#ifndef TARGET_BACKUP_LIVE_MOVE_H
#define TARGET_BACKUP_LIVE_MOVE_H

#include "backends/store.h"
#include "target/serve/snapshot/snapshot.h"

/* Starts the job of a move that has resumed. Once a second; it does not block. */
void live_moves_resume(void);
json_t *live_move_names(void); /* a new array: the LUNs whose move would resume. Likewise */
/* These two do not block. `to` is overwritten. The second sets *job to 0 between two jobs. */
int live_move_start(struct lu *lu, struct store_place to, uint64_t *job, struct error *e);
int live_move_find(struct lu *lu, const char *path, uint64_t *job, struct error *e);
/* Lets a reload give the LUN the complete copy, which is at `path` by now. May block. */
int live_move_offer(struct lu *lu, const char *path, const char *snapshots_dir, struct error *e);

#endif
