/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Private to live_restore.h.
 *
 *	live_restore_begin.c	the tasks that create, replace or relocate an incomplete file
 *	live_restore.c		the life of the jobs, and the administrator's requests
 *	live_restore_fetch.c	fetches the blocks that hosts wait for, and all others
 */
#ifndef TARGET_BACKUP_LIVE_RESTORE_PARTS_H
#define TARGET_BACKUP_LIVE_RESTORE_PARTS_H

#include "target/backup/live_restore.h"
#include "target/serve/snapshot/provider.h"

/* The connections that decide whether the backup is unreachable. The other fetchers may fail. */
enum live_restore_watched { WATCHED_COPY, WATCHED_FETCHER, WATCHED_LINKS };

struct live_restore {
	struct job job;		  /* first */
	struct snapshot_set *set; /* a reference; it has the flag that cancels the job */
	struct cds_list_head link;
	/* The job's thread sets these two before it starts the fetchers. */
	struct incomplete *disk;
	struct restore_source source;

	/* The rest is under live_restores_lock. */
	struct live_restore_status status; /* `state` and `error` only for the file */
	bool damaged, loss_accepted, nudged;
	struct link_failure {
		uint64_t since_ms; /* 0: it works */
		char text[ERROR_TEXT_MAX];
	} failures[WATCHED_LINKS];
};

extern pthread_mutex_t live_restores_lock;

/* Opens the LUN's file. Returns 1 if it is incomplete, 0, or -errno. Blocks. */
[[nodiscard]] int live_restore_examine(const struct snapshot_set *s, struct error *e);

static inline bool live_restore_is_cancelled(const struct live_restore *r)
{
	return r->set->restore_cancel;
}

/* Waits for ms, or until the job is cancelled. */
void live_restore_sleep(struct live_restore *r, unsigned ms);
/* An error of the file, as a sentence; NULL: it has none. */
void live_restore_note_file(struct live_restore *r, const char *error);
/* Whether no earlier job copies from the same destination. One at a time reads faster. */
bool live_restore_has_turn(const struct live_restore *r);

/* Supplies r->disk until it is complete or the job is cancelled. Returns whether it is complete. */
bool live_restore_supply(struct live_restore *r);

#endif
