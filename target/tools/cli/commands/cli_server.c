/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/commands/cli_server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/config/config_look.h"
#include "target/tools/cli/query/cli_pair.h"
#include "target/tools/recover/recover.h"
#include "target/tools/txn/txn_edit.h"

int cli_read_server(struct cli_server *s, const struct cli_args *a, bool lock)
{
	const struct txn_options options = cli_txn_options(a);
	/* Only the daemon can say which configuration belongs to another socket. */
	const bool running = strcmp(a->socket, CLI_CONTROL) != 0 || look_daemon(a->socket);
	char path[PATH_MAX] = RECOVER_CONFIG;
	struct txn *t = &s->t;

	if (running ? !cli_config_path(a->socket, path) : cli_pair_explain(a->socket))
		return EXIT_FAILURE;
	txn_init(t, &options);
	s->failover = running && txn_is_failover(t);
	/* Without its LUNs, the device of one could appear to be free. */
	if (!t->error.kind && (running || !access(path, F_OK) || errno != ENOENT) &&
	    atomic_file_open(&t->file, path, lock, &t->error)) {
		s->c = config_parse(path, t->file.old, t->file.old_len, stderr);
		if (!s->c)
			txn_fail(&t->error, TXN_INVALID, "%s has errors", path);
	}
	return t->error.kind ? cli_txn_report(t, a) : 0;
}
