/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `snapshot create`, `list`, `delete`, `rollback` and `clone`. One thread. */
#ifndef TARGET_CLI_SNAPSHOT_H
#define TARGET_CLI_SNAPSHOT_H

#include <jansson.h>
#include <stdio.h>

#include "target/tools/cli/commands/cli_change.h"

/* Splits LUN@NAME in place, so that text is the LUN. Returns NAME, or NULL after a message. */
const char *cli_snapshot_split(char *text);

cli_change_fn cli_snapshot_create, cli_snapshot_delete, cli_snapshot_rollback, cli_snapshot_clone;
void cli_show_snapshots(FILE *out, json_t *result);

#endif
