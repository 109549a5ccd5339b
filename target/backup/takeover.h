/* SPDX-License-Identifier: Apache-2.0 */
/*
 * After its start, the daemon compares its configuration copy (recovery/copy.h) with those at the
 * destinations of its jobs. So a server that was replaced while it was off says so at once, and not
 * after its next backup. A recovered server sends its copy, because its first backup may be hours
 * away. A destination that does not answer is asked again.
 */
#ifndef TARGET_BACKUP_TAKEOVER_H
#define TARGET_BACKUP_TAKEOVER_H

#include "target/config/config.h"

/* Once a second, on one thread, within a visit. Does not block. */
void backup_check_takeover(const struct config *cfg);

#endif
