/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The results of each job's runs, for the schedule and the status.
 *
 * Format 1 of backups.json in state_dir: {"holdfast_backups": 1, "jobs": {NAME: ENTRY}, "owner":
 * that of new entries}. An entry has these members; times are seconds since 1970:
 *
 *	to			the destination for which the others hold
 *	owner			random; it tells this server's or cluster's versions from others
 *	unowned			the last success before it had an owner, with 0.5.0; or 0
 *	luns			those that have a version there
 *	first			when the first run began
 *	success			the instant of the last run in which a LUN has succeeded
 *	duration, sent, warning	of that run
 *	not_mounted		likewise (backup.h)
 *	medium			likewise: "mount", "id" and "min_age" (repository/serve.h)
 *	skipped			the LUNs without a good version of that instant: "name", "error",
 *				"advice", "unavailable" (offline or not open), "retry" (neither that
 *				nor refused), and "since" (its last success, or else first failure)
 *	retries			how many runs in a row have left a LUN to retry
 *	names			{NAME: UUID}: of the job's LUNs, and former names of the listed ones
 *	attempts, tried		how many runs have begun since; when the last one began or failed
 *	error, advice		why the last one that ended has failed
 *	cancelled		by the administrator, so it is not retried
 *	damage			{LUN: a text about its damaged versions}, for at most 16 LUNs
 *	serial			grows with each copy for other gateways (shared_history.h)
 *
 * If the file is lost, each job runs at once. If it cannot be read, each also counts as failed
 * until then, and the next save renames it to backups.json.unreadable.
 *
 * Any thread; only backup_history_load() and backup_history_save() block.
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
/* Whether the versions under this name are known to be those of another disk. */
bool backup_history_is_other_disk(const struct config_backup *b, const char *lun,
				  const uint8_t uuid[16]);
/* False if the destination's answer is from another disk than that of the last success. */
bool backup_history_is_medium(const struct config_backup *b, const json_t *answer);
/* A new item for "skipped". */
json_t *backup_skip_json(const char *lun, bool unavailable, const struct error *why);

/* Counts an attempt. r, which may be NULL, gets what it needs of earlier runs. */
void backup_history_begin(const struct config_backup *b, struct backup_run *r);
/* The run has succeeded, or has given up. */
void backup_history_ended(const struct backup_run *r, int64_t duration);
/* The newest version of a LUN is unusable. good: the time of its newest good one; or 0. */
void backup_history_lun_failed(const struct config_backup *b, const char *lun, uint64_t good,
			       const struct error *e);
/* Also logs it. Follows backup_history_begin(), or reports that the destination is unusable. */
void backup_history_failed(const struct config_backup *b, const struct error *e, bool cancelled);
/* Notes which of a LUN's versions (repository/versions.h) are damaged. True: that is new. */
bool backup_history_damage(const struct config_backup *b, const char *lun, const json_t *versions);
/* The entry with a new serial, as a new reference; NULL: the job has none. */
json_t *backup_history_export(const struct config_backup *b);
/* Takes a copy of an entry if it is newer. Returns its serial; 0: it has another destination. */
uint64_t backup_history_import(const struct config_backup *b, const json_t *entry);
uint64_t backup_history_serial(const struct config_backup *b);
/* The copies cannot be read, so the job counts as failed, and runs at once. */
void backup_history_lost(const struct config_backup *b, const char *why);
/*
 * Returns the next value of "backup_owners" (recovery/copy.h) as a new object: that of the copy
 * `previous`, which may be NULL, with the present owners. NULL: there is none, or memory is out.
 */
json_t *backup_history_owners(const json_t *previous);
/* Forgets jobs and LUNs that are not configured any more. Returns {JOB: [LUN]}, a new reference. */
json_t *backup_history_prune(const struct config *cfg);

#endif
