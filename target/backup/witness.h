/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Backs up the witnesses for `holdfast recover`. They are not among a job's LUNs: like the
 * configuration copy they follow each successful run, and are read without a snapshot.
 *
 * Their versions are in the directory witness-HASH, where 16 hexadecimal digits stand for the
 * server ID, the job and the UUID. So each has one writer, and needs no lineage. A manifest has the
 * members of manifest.h and repository/versions.h, "time", "job", "block_size", and:
 *
 *	witness_of	the server ID (recovery/copy.h)
 *	consistent	false: hosts changed it during each attempt, so it is of no single instant
 */
#ifndef TARGET_BACKUP_WITNESS_H
#define TARGET_BACKUP_WITNESS_H

#include "target/backup/run.h"
#include "target/backup/transfer.h"

/*
 * t: the closed destination, and the run's progress. Adds "witnesses" to the job's output. Blocks,
 * on the job's thread. Returns 0, or the last error; one witness does not stop the others.
 */
int backup_witnesses(const struct backup_run *run, const char *version, const struct transfer *t,
		     struct error *e);
bool backup_is_witness_directory(const char *name);
/* Whether l is a witness that the job's runs save on a server. Both may be NULL. */
bool backup_saves_witness(const struct config_backup *job, const struct config_lun *l);

#endif
