/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets the tracking of changed blocks follow a disk to an exact copy, so that its next backup is
 * incremental. The records of the backups' bookmarks go to the copy's snapshot directory, with the
 * maps of all later snapshots. Whatever goes wrong here only makes that backup read all data.
 *
 * The functions also take the set of a LUN that cannot have snapshots. Any thread but a reactor's;
 * only snapshot_follow_prepare() blocks.
 */
#ifndef TARGET_SNAPSHOT_FOLLOW_H
#define TARGET_SNAPSHOT_FOLLOW_H

#include "target/serve/snapshot/snapshot.h"

/* Keeps new snapshots from being taken. False: a job uses the set. */
bool snapshot_follow_begin(struct snapshot_set *s);
/* next: the LUN's section with the copy's path; data_dir: as it will be. */
void snapshot_follow_prepare(struct snapshot_set *s, const struct config_lun *next,
			     const char *data_dir);
/* One of these two ends it. After the first, the set must be closed without another write. */
void snapshot_follow_commit(struct snapshot_set *s);
void snapshot_follow_cancel(struct snapshot_set *s);

#endif
