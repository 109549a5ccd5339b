/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes a whole snapshot to a file or a device, for rollback.c and clone.c. It shares blocks where
 * the file system can, keeps holes, and leaves little in the page cache. A job's thread.
 */
#ifndef TARGET_SNAPSHOT_RESTORE_H
#define TARGET_SNAPSHOT_RESTORE_H

#include "target/serve/snapshot/provider.h"

struct restore {
	struct snapshot_job *job; /* for the progress, and to cancel */
	uint64_t done, total;	  /* of the job: before this restore, and in all */
	struct store to;	  /* behind the snapshot's end it gets zeroes */
	const char *name;	  /* of that, for messages */
	bool fresh;	  /* it is a new sparse file; it must leave `snapshots.reserve` free */
	bool preallocate; /* no block of it may become a hole or shared */
	bool reflink;	  /* result: blocks are shared */
};

/* Returns 0 when all is durable, or -errno. r is not an increment. */
int snapshot_restore(struct snapshot_reader *r, struct restore *t, struct error *e);
/* The same into a new file of at least this size, which gets its name last (clone.c). */
int snapshot_restore_new(struct snapshot_job *j, struct snapshot_reader *r, const char *path,
			 uint64_t size, struct error *e);
/* Fails if the job is cancelled, or if t is fresh and its file system is below the reserve. */
int snapshot_restore_may_go_on(const struct restore *t, struct error *e);

#endif
