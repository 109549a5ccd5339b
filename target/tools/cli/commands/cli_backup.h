/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `holdfast backup`. One thread. */
#ifndef TARGET_CLI_CLI_BACKUP_H
#define TARGET_CLI_CLI_BACKUP_H

#include "target/tools/cli/commands/cli_change.h"

cli_change_fn cli_backup_add, cli_backup_set, cli_backup_remove, cli_backup_run, cli_backup_list;
cli_change_fn cli_backup_verify, cli_backup_restore, cli_backup_delete, cli_backup_key,
	cli_backup_serve, cli_backup_open, cli_backup_close, cli_backup_resume;

#endif
