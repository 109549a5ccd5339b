/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data path of snapshots. A tracker is a LU's write hook (lu/write_hook.h): it marks changed
 * blocks, and makes writes wait for the LU's captures. A capture preserves the data of one instant
 * in a file, at the same offsets: each range before its first change, and the rest in a paced
 * sweep. A temporary capture has no sweep, and is read together with the LU.
 *
 *	tracker_new, capture_prepare, capture_new
 *	tracker_switch, capture_start		while a quiesce holds the LU's writes
 *	capture_wait, capture_sync		or capture_read, if it is temporary
 *	capture_free
 *	tracker_close, tracker_put		before the LU's backend is closed
 *
 * A host's write never fails because of a capture. Instead the capture breaks, and all writes go
 * on. That happens after an I/O error, below a floor of free space, and when writes wait too long.
 *
 * Offsets, lengths and sizes are bytes. Call the functions on any thread but a reactor's. Those
 * that "wait for the reactors" never wait for a disk.
 */
#ifndef TARGET_CAPTURE_CAPTURE_H
#define TARGET_CAPTURE_CAPTURE_H

#include <stddef.h>
#include <stdint.h>

#include "target/runtime/base/io_piece.h"

struct backend;
struct capture;
struct change_map;
struct lu;
struct tracker;

enum {
	CAPTURE_STALL_MS = 2000, /* writes wait for the capture's file, which takes nothing */
	CAPTURE_WAIT_MS = 10000, /* one unit of a write waits, even with progress */
	/* The same while the LU's own drive is the cause. Linux aborts a command after 30 s. */
	CAPTURE_DRIVE_WAIT_MS = 25000,
	/* The same for a whole UNMAP or zeroing, with its repeats. Linux gives up after 180 s. */
	CAPTURE_UNMAP_MS = 150000,
	CAPTURE_HANG_MS = 120000, /* no write waits, and no request of the capture ends */
};

/* ---- the tracker ----------------------------------------------------------------------------- */

/* It has no effect before tracker_switch() or capture_start(). NULL: out of memory. */
struct tracker *tracker_new(struct lu *lu);
/*
 * From now on writes are marked in `next`, which may be NULL. Returns the previous map, or NULL; no
 * reactor uses it any more. Maps belong to the caller, who may merge into one that is in use. Call
 * it while a quiesce has drained the LU's writes, or before the LU serves any.
 */
struct change_map *tracker_switch(struct tracker *t, struct change_map *next);
/*
 * Breaks its open captures, and removes the hook; the LU may be in use. Afterwards neither t nor
 * its captures use the LU, its backend or the map. Other threads may use the captures meanwhile,
 * except for capture_start(). Waits for their requests to the LU's backend, but not for their
 * files. Call it once, before tracker_put().
 */
void tracker_close(struct tracker *t);
void tracker_put(struct tracker *t); /* also NULL; its captures may live longer */

/* ---- a capture ------------------------------------------------------------------------------- */

struct capture_options {
	int fd; /* a regular file without data, open for reading and writing, without O_DIRECT */
	bool temporary;
	bool reflink;	   /* it may share blocks; needs true from capture_prepare*() */
	uint64_t min_free; /* it breaks if the file system of fd has less space available */
};

enum capture_state {
	CAPTURE_OPEN,
	CAPTURE_COMPLETE, /* the file has all data; a temporary capture never gets here */
	CAPTURE_BROKEN,
};

struct capture_status {
	enum capture_state state;
	uint64_t size;	    /* of the LU at the instant */
	uint64_t done;	    /* how much of that is preserved, holes included */
	uint64_t stored;    /* how much of that was copied or shared */
	int error;	    /* CAPTURE_BROKEN: -errno; -ECANCELED after capture_cancel() */
	const char *reason; /* CAPTURE_BROKEN: a static clause, such as "the LUN was closed" */
};

/*
 * Returns whether the empty file fd can share blocks with the open backend. It stays empty, but may
 * get other attributes for that. On XFS this sets the reflink flag of the backend's file, which
 * slows its unaligned writes for good. May block.
 */
bool capture_prepare(struct backend *be, int fd);
/*
 * The same without setting that flag, for a capture that may never share a block. In rare cases,
 * such as two mounts of one file system, it is true although the capture will have to copy.
 */
bool capture_prepare_unshared(struct backend *be, int fd);
/* Takes over o->fd, also if it returns NULL: out of memory. */
struct capture *capture_new(struct tracker *t, const struct capture_options *o);
/*
 * The instant. Call it once, while a quiesce has drained the LU's writes. Does not block; after an
 * error the capture is broken. It replaces the LU's previous capture of the same kind (temporary or
 * not), which another thread may still have to free, but which must not be read any more.
 */
void capture_start(struct capture *c);
/*
 * From now on a temporary capture preserves only the blocks that count as changed in `needed`,
 * which it takes over. Any other can be read until it is overwritten. Call it at most once, after
 * capture_start(). Does not block.
 */
void capture_restrict(struct capture *c, struct change_map *needed);
/*
 * Nobody needs the data of a temporary capture before `end` any more, so it is treated likewise.
 * `end` is the size or a multiple of CHANGE_BLOCK, and never decreases. Does not block.
 */
void capture_consumed(struct capture *c, uint64_t end);
/* These two do not block. Any thread, at any time before capture_free(). */
void capture_status(const struct capture *c, struct capture_status *out);
void capture_cancel(struct capture *c); /* breaks it, if it is open */
/* Waits up to ms. Returns whether it is complete or broken. One thread. */
bool capture_wait(struct capture *c, unsigned ms);
/*
 * After capture_wait() has returned true: gives the file its size, and makes it durable. Only after
 * 0 is the file a snapshot. Otherwise it returns -errno, and capture_status() says why. May block.
 */
int capture_sync(struct capture *c);
/*
 * Cancels it if it is open, and waits for the reactors. Its file is closed when no worker uses it
 * any more; if that is now, it may block. No other call for c may be under way. Also NULL.
 */
void capture_free(struct capture *c);

/*
 * These read the data of the instant, as in struct snapshot_reader_ops; *zero is true for a hole.
 * They return 0 or -errno; -ESTALE if the capture is broken, or has not preserved that data.
 * The LU's disk gets all n <= IO_PIECES_MAX pieces at once. Several threads at a time. May block.
 */
int capture_read(struct capture *c, const struct io_piece *pieces, unsigned n);
int capture_extent(struct capture *c, uint64_t off, uint64_t *len, bool *zero);

#endif
