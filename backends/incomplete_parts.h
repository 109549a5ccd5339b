/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Private to incomplete.h.
 *
 *	incomplete_io.c		the hosts' I/O and the supplier's writes
 *	incomplete_commit.c	opens and closes, and makes the bits durable
 */
#ifndef BACKENDS_INCOMPLETE_PARTS_H
#define BACKENDS_INCOMPLETE_PARTS_H

#include <pthread.h>
#include <urcu/list.h>

#include "backends/impl.h"
#include "backends/incomplete.h"

enum { BITMAP_PAGE = 4096, BITMAP_PAGE_BLOCKS = BITMAP_PAGE * 8 };

/* One I/O of the store: for a host, or with fetched data. */
struct incomplete_request {
	struct io_req io;
	struct incomplete *disk;
	struct io_req *up;	  /* NULL: it has fetched data, and owns io.buf */
	struct block_range range; /* the blocks that it touches */
	struct block_range whole; /* those that it overwrites, and so need not be fetched */
	struct cds_list_head link;
	bool waiting;
	int error;	   /* it ends with this, without any I/O */
	uint64_t since_ms; /* it waits */
	uint64_t resets;   /* those of the disk when it was started */
	struct msg msg;
	struct timer timer;
};

struct incomplete {
	/* These do not change. */
	struct backend *be;
	void (*completed)(struct backend *be);
	int fd; /* without O_DIRECT, for the trailer */
	uint64_t blocks, pages;
	struct incomplete_header header;
	pthread_t committer;

	pthread_mutex_t lock; /* of the rest; never held across I/O */
	pthread_cond_t changed, needed, commit_due;
	uint8_t *present, *durable; /* bitmaps; NULL: it is complete */
	bool *dirty;		    /* for each page: `present` has other bits than the file */
	uint64_t missing;	    /* by `present` */
	uint64_t resets;	    /* how often a failed sync has taken `present` back */
	int write_error, commit_error;
	/* Lists of requests. One that is running keeps all others from its `whole` blocks. */
	struct cds_list_head waiting, running, uncommitted;
	unsigned fills; /* running requests with fetched data */
	struct block_range fetching[INCOMPLETE_FETCHERS];
	uint64_t host_ms; /* when the last I/O of a host arrived */
	bool unsupplied, committing, resting, closing;
};

static inline bool bitmap_has(const uint8_t *bitmap, uint64_t block)
{
	return bitmap[block / 8] >> block % 8 & 1;
}

/* With the lock. Returns at a signal or after ms. */
void incomplete_wait(struct incomplete *disk, pthread_cond_t *cond, unsigned ms);
/* With the lock: starts the waiting requests that have their blocks. */
void incomplete_advance(struct incomplete *disk);

#endif
