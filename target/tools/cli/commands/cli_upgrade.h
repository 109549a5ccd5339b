/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast upgrade`. */
#ifndef TARGET_CLI_UPGRADE_H
#define TARGET_CLI_UPGRADE_H

#include "target/tools/cli/commands/cli_change.h"

/* The exit status tells a script which program serves: see holdfast(8). */
cli_change_fn cli_upgrade;

#endif
