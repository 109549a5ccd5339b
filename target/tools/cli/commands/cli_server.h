/* SPDX-License-Identifier: Apache-2.0 */
/* This server's configuration, for commands that need no daemon, but ask one that runs. */
#ifndef TARGET_CLI_SERVER_H
#define TARGET_CLI_SERVER_H

#include "target/config/config.h"
#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/txn/txn.h"

struct cli_server {
	struct txn t;
	struct config *c; /* NULL before the first set-up */
	bool failover;
};

/* Returns an exit status. After 0, txn_end() and config_free() are due. */
[[nodiscard]] int cli_read_server(struct cli_server *s, const struct cli_args *a, bool lock);

#endif
