/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a backup job is due, and which versions it keeps. Times are seconds since 1970; hours, days,
 * weeks and months are those of the local time zone. No I/O; any thread.
 */
#ifndef TARGET_BACKUP_POLICY_H
#define TARGET_BACKUP_POLICY_H

#include <jansson.h>

#include "target/config/config.h"

/* Seconds until the next attempt, after so many in a row have failed. */
int64_t policy_retry_delay(const struct config_backup *b, unsigned attempts);
/* success: the time of the newest version. duration: of its run; the next may take longer. */
bool policy_is_overdue(const struct config_backup *b, int64_t success, int64_t duration,
		       int64_t now);
/* Whether it is of an earlier series, or the newest version names it as held (descent.h). */
bool policy_holds(const json_t *versions, const json_t *version);
/*
 * Turns v, one of the versions, into an item of `backup list` with its state. is_directory: for a
 * witness, `lun` is the name of its directory, and not its own.
 */
void policy_describe(const json_t *versions, json_t *v, const char *lun, bool is_directory);
/*
 * Returns a new array with the names of the versions (repository/versions.h) that no rule keeps.
 * Only periods that have a version count, so nothing expires while backups fail. Held versions
 * never expire, nor those that a temporary LUN serves.
 */
json_t *policy_expired(const struct config *cfg, const struct config_backup *b,
		       const json_t *versions);
/* The same after a further run at that time, which continues the series. */
json_t *policy_expiring(const struct config *cfg, const struct config_backup *b, json_t *versions,
			int64_t time);

#endif
