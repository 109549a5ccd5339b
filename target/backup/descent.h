/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a disk may add to the versions under its name, and which of those are then held. Only
 * another server's runs and a rebuilt empty disk are refused, with the code "needs_force".
 *
 * It gives a manifest these members:
 *
 *	lineage, writer	lineage.h
 *	owner		of the job (history.h)
 *	series		the sequence of the oldest version to which retention applies
 *	taken_over	the last version of the previous writer in its series; or ""
 *	held		the last versions of earlier disks or contents, oldest first
 *	rewritten	when hosts have last rewritten most of the disk, in seconds since 1970; or 0
 *	restored	true if a restore or a rollback has replaced most of the disk
 *	doubted		the one of those before the latest streak of unexplained changes; or ""
 *
 * Functions with `e` block, on a job's thread, and return 0 or -errno.
 */
#ifndef TARGET_BACKUP_DESCENT_H
#define TARGET_BACKUP_DESCENT_H

#include "target/backup/lineage.h"
#include "target/backup/run.h"

/* The caller sets the first four members, and the rest to zero. */
struct descent {
	const struct backup_run *run;
	struct snapshot_set *set;
	const json_t *versions; /* at the destination; borrowed */
	bool has_base;		/* the LUN has the snapshot of the newest one */
	struct lineage lineage;
	enum { HOLD_NONE, HOLD_LAST, HOLD_ALL } hold;
	char note[ERROR_TEXT_MAX]; /* why versions are held; or "" */
	bool doubt;		   /* no command on this server explains that */
	bool rewritten, restored;  /* as in the manifest, for this run */
};

/* Before the snapshot. */
int descent_check_disk(struct descent *d, struct error *e);
/*
 * After a transfer without tracked changes. finished: the answer to "finish". full_reason: that of
 * the reader, or NULL.
 */
int descent_check_contents(struct descent *d, const json_t *finished, const char *full_reason,
			   struct error *e);
/* After a transfer of tracked changes. */
void descent_check_changes(struct descent *d, const json_t *finished);
/* Completes the manifest, and stores the lineage. */
int descent_before_commit(struct descent *d, json_t *manifest, struct error *e);
int descent_after_commit(struct descent *d, struct error *e);

#endif
