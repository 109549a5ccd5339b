/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves a file that lacks blocks (incomplete_file.h), while a supplier fetches them from a backup.
 * The file backend passes all I/O here until the file is complete, so nothing above it can see a
 * hole in place of data. The fetched blocks are written through that backend, too.
 *
 *  - A read waits for its missing blocks, and a change for those that it covers in part.
 *  - A change completes only when its blocks, and then their bits, are durable. So no crash lets
 *    the backup overwrite a write that was acknowledged.
 *  - I/O that has waited for INCOMPLETE_WAIT_MS ends with -EBUSY, which hosts repeat. I/O that
 *    needs a damaged block ends with -ENOMSG.
 *  - When all bits are durable, the trailer is cut off.
 *
 * Positions are numbers of blocks of INCOMPLETE_BLOCK bytes. Unless a comment says otherwise: any
 * thread but a reactor's, while the backend is open.
 */
#ifndef BACKENDS_INCOMPLETE_H
#define BACKENDS_INCOMPLETE_H

#include "backends/backend.h"
#include "backends/incomplete_file.h"
#include "scsi/limits.h"

enum {
	INCOMPLETE_WAIT_MS = 4000, /* after 5 s the status would blame the drive */
	INCOMPLETE_FETCHERS = 4,
	INCOMPLETE_RUN_MAX = IO_UNIT_MAX / INCOMPLETE_BLOCK,
};

struct block_range {
	uint64_t first, end; /* empty if they are equal */
};

/* ---- for the file backend -------------------------------------------------------------------- */

/*
 * Sets be->incomplete, unless it returns -errno. be->caps is set, and fd is the locked file.
 * completed() is called once, on any thread, when the trailer is gone.
 */
[[nodiscard]] int incomplete_open(struct backend *be, int fd,
				  void (*completed)(struct backend *be));
/* After the last I/O and the supplier's end. be->incomplete may be NULL, as for the next one. */
void incomplete_close(struct backend *be);
bool incomplete_rest(struct backend *be); /* as backend_rest() */
/* Returns whether it has taken over io. Otherwise the backend goes on with it. A reactor. */
bool incomplete_takes(struct backend *be, struct io_req *io);

/* ---- for the supplier ------------------------------------------------------------------------ */

/* NULL: the store at the bottom of be was complete when it was opened. Does not block. */
struct incomplete *incomplete_of(const struct backend *be);
const struct incomplete_header *incomplete_header(const struct incomplete *disk);

struct incomplete_state {
	uint64_t blocks, missing;
	bool complete; /* the trailer is gone */
	int error;     /* -errno of the last write or sync of the file, if that has failed */
};
/* Waits for at most wait_ms until it is complete. */
struct incomplete_state incomplete_state(struct incomplete *disk, unsigned wait_ms);

/* Without a supplier, I/O that needs a block gives up soon, except before the first one. */
void incomplete_set_supplied(struct incomplete *disk, bool supplied);
void incomplete_await_writes(struct incomplete *disk); /* those of incomplete_put() */
/*
 * Waits for at most wait_ms until I/O needs blocks that no other fetcher has got from this call.
 * Returns at most INCOMPLETE_RUN_MAX of them. fetcher is below INCOMPLETE_FETCHERS.
 */
struct block_range incomplete_next_needed(struct incomplete *disk, unsigned fetcher,
					  unsigned wait_ms);
/* The fetcher has failed, so another one may get its blocks. */
void incomplete_give_back(struct incomplete *disk, unsigned fetcher);
/*
 * The first missing blocks from `from` on, at most `most`. The range ends before `gap` blocks in a
 * row that are here.
 */
struct block_range incomplete_next_missing(struct incomplete *disk, uint64_t from, uint64_t most,
					   uint64_t gap);
/* Before each put that no I/O waits for: leaves the drive and the backup to the hosts. */
void incomplete_yield(struct incomplete *disk);
/*
 * Starts to write those of the blocks that are still missing. data is copied, and has at most
 * INCOMPLETE_RUN_MAX blocks; NULL: zeroes, of any number. incomplete_state() has any error.
 */
void incomplete_put(struct incomplete *disk, struct block_range blocks, const uint8_t *data);
/* The backup lacks these blocks. Returns whether the file lacks any of them, too. */
bool incomplete_lost(struct incomplete *disk, struct block_range blocks);

#endif
