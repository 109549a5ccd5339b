/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a LUN has state that version 0.8.0 would ignore, although its own check passes. */
#ifndef TARGET_UPGRADE_DOWNGRADE_H
#define TARGET_UPGRADE_DOWNGRADE_H

#include <stddef.h>

/* False: `why` names the first such LUN and the remedy. May block. */
bool downgrade_check_luns(char *why, size_t size);

#endif
