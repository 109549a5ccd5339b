/* SPDX-License-Identifier: Apache-2.0 */
/*
 * While the daemon can still free space in a full file system, by deleting scheduled snapshots,
 * writes wait (-EAGAIN) instead of failing. Any thread; nothing here waits for a disk.
 */
#ifndef BACKENDS_FILE_RECLAIM_H
#define BACKENDS_FILE_RECLAIM_H

#include <sys/types.h>

enum {
	RECLAIM_OFFER_MS = 10000, /* so that writes fail in the end if deleting hangs */
	RECLAIM_FILE_SYSTEMS = 64,
};

/*
 * Says that space in the file system `dev` can be freed, for the next RECLAIM_OFFER_MS. Returns
 * whether a write there has found no space since the last call.
 */
bool file_reclaim_offer(dev_t dev);
/* A write has found no space. Returns whether an offer is in force. */
bool file_reclaim_request(dev_t dev);

#endif
