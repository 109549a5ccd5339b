/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands that change the configuration. Each runs one transaction (txn/txn.h) against the control
 * socket and prints its outcome. One thread.
 */
#ifndef TARGET_CLI_CHANGE_H
#define TARGET_CLI_CHANGE_H

#include <stdbool.h>

enum { CLI_ARGS_MAX = 64 };

/* What is on the command line. */
struct cli_args {
	const char *socket;
	bool json, dry_run, force, mutual;
	const char *user;
	char **v; /* what follows the name of the command */
	int n;	  /* at most CLI_ARGS_MAX */
};

/*
 * Returns the exit status. Once a file may be written, SIGINT, SIGTERM and SIGHUP stay blocked
 * until the program ends, so that the transaction is completed.
 */
typedef int cli_change_fn(const struct cli_args *args);

cli_change_fn cli_lun_add, cli_lun_resize, cli_lun_offline, cli_lun_online, cli_lun_remove;
cli_change_fn cli_target_add, cli_target_remove, cli_initiator_allow, cli_initiator_deny;
cli_change_fn cli_secret_set;

#endif
