/* SPDX-License-Identifier: Apache-2.0 */
/* Which LUNs get their snapshots at one instant. Pure. */
#ifndef TARGET_CONFIG_GROUPS_H
#define TARGET_CONFIG_GROUPS_H

#include "target/config/config.h"

/*
 * LUNs with the same `snapshots.group`, or in one backup job, form a group; groups with a common
 * LUN merge. Sets first[i] to the lowest index in the group of luns[i], which are n LUNs of c.
 */
void config_groups(const struct config *c, const struct config_lun *const *luns, unsigned n,
		   unsigned *first);

#endif
