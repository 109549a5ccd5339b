/* SPDX-License-Identifier: Apache-2.0 */
/* What a manifest says about the configuration of its LUN. Pure; any thread. */
#ifndef TARGET_BACKUP_MANIFEST_H
#define TARGET_BACKUP_MANIFEST_H

#include <jansson.h>

#include "target/config/config.h"

/*
 * Returns a new object with a member for each LUN of the job: {"target": its name, "settings": the
 * keys that the file gives, as texts; SECTION.KEY for those of a section}.
 */
json_t *manifest_settings(const struct config *cfg, const struct config_backup *job);

#endif
