/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Combines the problems or incidents that have one cause, so that a message names the failed
 * component once, with the number of hosts or LUNs that it affects. Pure.
 *
 * Items are combined if they have the same kind, level and problem_group(). Those without a group
 * may have different causes, so they are combined only from ALERT_GROUP_KIND_MIN on.
 */
#ifndef TARGET_HEALTH_ALERT_GROUPS_H
#define TARGET_HEALTH_ALERT_GROUPS_H

#include <jansson.h>

enum {
	ALERT_GROUP_KIND_MIN = 4,
	ALERT_GROUP_NAMES = 8,	   /* in "affected"; the others are counted */
	ALERT_GROUP_KEY_MAX = 768, /* bytes */
};

/* Returns `out`, which is equal for the items that can be combined. */
const char *alert_group_key(const json_t *item, char out[ALERT_GROUP_KEY_MAX]);
/*
 * Returns a new array, or NULL if memory is out. In place of each group it has a copy of the first
 * item, with the group's "text" and "advice", and the names in "affected". It shares the other
 * items with `items`.
 */
json_t *alert_groups_combine(const json_t *items);

#endif
