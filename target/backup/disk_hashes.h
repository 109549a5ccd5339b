/* SPDX-License-Identifier: Apache-2.0 */
/* Hashes the file or device that a restore is about to overwrite (repository/differences.h). */
#ifndef TARGET_BACKUP_DISK_HASHES_H
#define TARGET_BACKUP_DISK_HASHES_H

#include "backends/store.h"
#include "target/backup/destination.h"

/*
 * Sends the hashes of the first `size` bytes. Blocks that are missing or cannot be read get a hash
 * that matches nothing. Blocks, on the job's thread. Errors are those of destination_send().
 */
int disk_hashes_send(const struct store *disk, uint64_t size, struct destination *d,
		     struct error *e);

#endif
