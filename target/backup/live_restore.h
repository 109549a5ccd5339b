/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Restores a disk while it is served (`--serve-early`). The restore pins the version, and creates
 * an incomplete file (backends/incomplete.h). From then on each LU with such a file has a job that
 * supplies its blocks, whether the LUN is online or not. The job is started again after a restart,
 * an upgrade or a reload, and releases the pin when the file is complete.
 *
 * Functions do not block, unless a comment says so. Errors are as in backup.h.
 */
#ifndef TARGET_BACKUP_LIVE_RESTORE_H
#define TARGET_BACKUP_LIVE_RESTORE_H

#include "backends/incomplete.h"
#include "target/backup/restore_source.h"
#include "target/serve/snapshot/snapshot.h"

enum { LIVE_RESTORE_RANGES_MAX = 100 };

enum live_restore_state {
	LIVE_RESTORE_COPYING,
	LIVE_RESTORE_DAMAGED,	  /* the backup lacks blocks that are missing */
	LIVE_RESTORE_UNREACHABLE, /* the backup cannot be read */
	LIVE_RESTORE_FAILING,	  /* the file cannot be opened or written */
};

struct live_restore_status {
	enum live_restore_state state;
	char error[ERROR_TEXT_MAX];   /* for the last two states */
	struct restore_source source; /* all zeroes until the job has read it */
	uint64_t job;
	uint64_t done, total; /* bytes */
	/*
	 * With DAMAGED or UNREACHABLE: nothing more can be fetched at present, and `ranges` has the
	 * first missing blocks.
	 */
	bool stalled;
	unsigned nranges;
	struct block_range ranges[LIVE_RESTORE_RANGES_MAX];
};

struct request_task;
struct snapshot_reader;

/*
 * The provider's restore(), for the task of a restore. With rq.serve_early it pins the version, and
 * only creates the file. It replaces a file that is incomplete. source has the version's digest and
 * UUID. Blocks.
 */
[[nodiscard]] int live_restore_begin(struct request_task *t, struct snapshot_reader *reader,
				     struct restore_source *source, struct error *e);

/* Returns whether the disk is incomplete. Only then *out is set. */
bool live_restore_status(struct snapshot_set *s, struct live_restore_status *out);
/* Starts the jobs that are missing. Once a second. */
void live_restores_start(void);
/* Ends all jobs, and starts none until it is called with false. For a stop or an upgrade. */
void live_restores_pause(bool paused);
/* Writes the name of an incomplete LUN, if there is one. */
bool live_restore_find(char lun[LU_NAME_MAX + 1]);

/*
 * Has the job try again now. It also finds the incomplete file of an offline LUN of which
 * state_dir has no record, and blocks for that.
 */
[[nodiscard]] int live_restore_resume(struct snapshot_set *s, struct error *e);
/* The missing blocks of a stalled restore become zeroes. force: also if they are not damaged. */
[[nodiscard]] int live_restore_accept_loss(struct snapshot_set *s, bool force, struct error *e);
/* Makes the destination `to` the source. Blocks until *cancel is set. */
[[nodiscard]] int live_restore_relocate(struct snapshot_set *s, const char *to,
					const atomic_bool *cancel, struct error *e);
/* Ends the job, and waits for that. While s->changing is set, no other one starts. */
[[nodiscard]] int live_restore_halt(struct snapshot_set *s, const atomic_bool *cancel,
				    struct error *e);

#endif
