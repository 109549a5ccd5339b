/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `snapshot send` (cli_send.c), `receive` and `base` (cli_receive.c). One thread. */
#ifndef TARGET_CLI_STREAM_H
#define TARGET_CLI_STREAM_H

#include "target/tools/cli/commands/cli_change.h"

cli_change_fn cli_snapshot_send, cli_snapshot_receive, cli_snapshot_base;

#endif
