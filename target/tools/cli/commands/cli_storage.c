/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast storage list`. It needs no daemon, but takes the configuration from one that runs. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "target/base/json.h"
#include "target/config/config_look.h"
#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/cli/query/cli_pair.h"
#include "target/tools/cli/query/cli_show.h"
#include "target/tools/cli/terminal/cli_error.h"
#include "target/tools/cli/terminal/cli_table.h"
#include "target/tools/init/storage.h"
#include "target/tools/recover/recover.h"
#include "target/tools/txn/txn_edit.h"

static void print_store(json_t *store)
{
	char text[CLI_CELL_MAX];
	json_t *note;
	size_t i;

	printf("%s:", cli_text(cli_at(store, "name"), CLI_TEXT, text, sizeof(text)));
	if (json_is_string(cli_at(store, "obstacle")))
		printf(" Not available, because %s.",
		       cli_text(cli_at(store, "obstacle"), CLI_TEXT, text, sizeof(text)));
	json_array_foreach(cli_at(store, "notes"), i, note)
		printf(" %s", json_string_value(note));
	putchar('\n');
}

static void print_storage(json_t *result)
{
	static const struct cli_column columns[] = {
		{ "NAME", "name", CLI_PATH },	  { "TYPE", "type", CLI_TEXT },
		{ "SIZE", "size", CLI_SIZE },	  { "FREE", "free", CLI_DISK },
		{ "SYSTEM", "system", CLI_TEXT }, { "PATH", "path", CLI_PATH },
	};
	json_t *stores = cli_at(result, "stores"), *item;
	size_t i;

	if (json_is_null(cli_at(result, "data_dir"))) {
		puts("This server is a gateway: new disks are images in Ceph.");
		return;
	}
	cli_table(stdout, "", columns, sizeof(columns) / sizeof(columns[0]), stores);
	putchar('\n');
	json_array_foreach(stores, i, item)
		print_store(item);
	json_array_foreach(cli_at(result, "warnings"), i, item)
		printf("WARNING: %s\n", json_string_value(item));
}

int cli_storage_list(const struct cli_args *a)
{
	const struct txn_options options = cli_txn_options(a);
	/* Only the daemon can say which configuration belongs to another socket. */
	const bool running = strcmp(a->socket, CLI_CONTROL) != 0 || look_daemon(a->socket);
	char path[PATH_MAX] = RECOVER_CONFIG;
	struct config *c = NULL;
	json_t *result;
	bool failover;
	struct txn t;

	if (running ? !cli_config_path(a->socket, path) : cli_pair_explain(a->socket))
		return EXIT_FAILURE;
	txn_init(&t, &options);
	failover = running && txn_is_failover(&t);
	/* Without its LUNs, the device of one could appear to be free. */
	if (!t.error.kind && (running || !access(path, F_OK) || errno != ENOENT) &&
	    atomic_file_open(&t.file, path, false, &t.error)) {
		c = config_parse(path, t.file.old, t.file.old_len, stderr);
		if (!c)
			txn_fail(&t.error, TXN_INVALID, "%s has errors", path);
	}
	if (t.error.kind)
		return cli_txn_report(&t, a);
	txn_end(&t);
	result = storage_list(c, failover);
	if (a->json)
		cli_show_json(stdout, result);
	else
		print_storage(result);
	json_decref(result);
	config_free(c);
	return 0;
}
