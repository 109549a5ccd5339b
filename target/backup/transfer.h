/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the blocks of one snapshot that the destination lacks. Blocks, on a job's thread. */
#ifndef TARGET_BACKUP_TRANSFER_H
#define TARGET_BACKUP_TRANSFER_H

#include "target/backup/destination.h"

struct transfer {
	struct destination *destination; /* it has answered "begin" */
	struct snapshot_set *set;	 /* closing it ends the transfer; or NULL */
	struct snapshot_reader *reader;
	bool compare;	      /* from that answer. A reader without a base always compares */
	uint64_t done, total; /* bytes of the job: before this LUN, and in all */
	uint64_t read;	      /* result: bytes */
};

int transfer_run(struct transfer *t, struct error *e);

#endif
