/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The results of each job's runs, for the schedule and the status.
 *
 * Format 1 of backups.json in state_dir: {"holdfast_backups": 1, "jobs": {NAME: ENTRY}}. An entry
 * has these members; times are seconds since 1970:
 *
 *	to			the destination for which the others hold
 *	luns			those that have a version there
 *	success			the instant of the last successful run
 *	duration, sent, warning	of that run
 *	not_mounted		likewise (backup.h)
 *	skipped			its LUNs without a new version: "name", "error", "advice", and
 *				"unavailable" (offline or not open; otherwise the disk was refused)
 *	names			{NAME: UUID}: present and former names of the job's listed LUNs
 *	attempts, tried		how many runs have begun since; when the last one began or failed
 *	error, advice		why the last one that ended has failed
 *	cancelled		by the administrator, so it is not retried
 *	damage			{LUN: a text about its damaged versions}, for at most 16 LUNs
 *	serial			grows with each copy for other gateways (shared_history.h)
 *
 * If the file is lost, each job runs at once. If it cannot be read, each also counts as failed
 * until then. Any thread; only backup_history_load() and backup_history_save() block.
 */
#ifndef TARGET_BACKUP_HISTORY_H
#define TARGET_BACKUP_HISTORY_H

#include "target/backup/backup.h"
#include "target/backup/run.h"

void backup_history_load(const struct config *cfg);
/* Logs an error. */
void backup_history_save(const struct config *cfg);

/* Fills in what does not depend on the LUNs. */
void backup_history_status(const struct config_backup *b, bool running, struct backup_status *out);
/* A copy of "luns"; or NULL. */
json_t *backup_history_luns(const struct config_backup *b);
/* Whether the last successful run has made a version of the LUN. */
bool backup_history_is_current(const struct config_backup *b, const char *lun);
/* Whether the last run has succeeded, but skipped an unavailable LUN for which fn is true. */
bool backup_history_awaits(const struct config_backup *b, bool (*fn)(const char *lun));
/* Returns whether the run before it has not succeeded. */
bool backup_history_begin(const struct config_backup *b);
void backup_history_succeeded(const struct backup_run *r, int64_t duration);
/* Also logs it. Follows backup_history_begin(), or reports that the newest version is unusable. */
void backup_history_failed(const struct config_backup *b, const struct snapshot_error *e,
			   bool cancelled);
/* Notes which of a LUN's versions (repository/versions.h) are damaged. True: that is new. */
bool backup_history_damage(const struct config_backup *b, const char *lun, const json_t *versions);
/* The entry with a new serial, as a new reference; NULL: the job has none. */
json_t *backup_history_export(const struct config_backup *b);
/* Takes a copy of an entry if it is newer. Returns its serial; 0: it has another destination. */
uint64_t backup_history_import(const struct config_backup *b, const json_t *entry);
uint64_t backup_history_serial(const struct config_backup *b);
/* The copies cannot be read, so the job counts as failed, and runs at once. */
void backup_history_lost(const struct config_backup *b, const char *why);
/* Forgets jobs and LUNs that are not configured any more. Returns {JOB: [LUN]}, a new reference. */
json_t *backup_history_prune(const struct config *cfg);

#endif
