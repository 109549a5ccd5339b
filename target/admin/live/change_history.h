/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Describes the changes of a reload in the history (base/event.h): one event for each LUN, target,
 * portal, host, backup job and setting, with its author and the old and new values. It never shows
 * the value of a key that the schema marks as `secret`, `command` or `beside_secret`. Any thread.
 */
#ifndef TARGET_LIVE_CHANGE_HISTORY_H
#define TARGET_LIVE_CHANGE_HISTORY_H

#include <jansson.h>

#include "target/config/config.h"

/* changes: those of the plan (plan.h) that leads from `now` to `next`. author may be NULL. */
void change_history_record(const json_t *changes, const struct config *now,
			   const struct config *next, const char *author);

#endif
