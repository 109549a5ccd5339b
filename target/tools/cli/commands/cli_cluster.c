/* SPDX-License-Identifier: Apache-2.0 */
/* Part of cli_change.h: the commands for a cluster's shared configuration as a whole. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/alloc.h"
#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/cli/terminal/cli_error.h"
#include "target/tools/cli/query/cli_show.h"
#include "target/tools/txn/cluster.h"

enum { EXIT_REFUSED = 1 };

int cli_cluster_convert(const struct cli_args *a)
{
	struct txn t;

	return CLI_TXN(&t, a, txn_cluster_convert(&t));
}

int cli_cluster_export(const struct cli_args *a)
{
	const struct txn_options options = cli_txn_options(a);
	json_t *result;
	int status = 0;
	struct txn t;
	char *text;

	txn_init(&t, &options);
	text = txn_cluster_export_copy(&t);
	if (text) {
		cli_notice("this is the gateway's own copy; another gateway may have a later "
			   "generation");
	} else {
		txn_end(&t);
		status = cli_txn_begin(&t, a);
		text = status ? NULL : txn_cluster_export(&t);
	}
	if (!text)
		return status ?: cli_txn_report(&t, a);
	result = json_pack("{s:I, s:s}", "generation", (json_int_t)t.generation, "text", text);
	txn_end(&t); /* `cluster import` may be waiting for the lock, at the other end of a pipe */
	if (a->json)
		cli_show_json(stdout, result);
	else
		(void)fputs(text, stdout);
	json_decref(result);
	free(text);
	return 0;
}

int cli_cluster_import(const struct cli_args *a)
{
	const bool is_stdin = !strcmp(a->v[0], "-");
	FILE *f = is_stdin ? stdin : fopen(a->v[0], "re");
	char *text = must_alloc(DOC_BYTES_MAX + 1, 1);
	const size_t len = f ? fread(text, 1, DOC_BYTES_MAX + 1, f) : 0;
	int status = EXIT_REFUSED;
	struct txn t;

	if (!f || ferror(f))
		cli_fail(TXN_FILE, "%s: %s", a->v[0], strerror(errno));
	else if (len > DOC_BYTES_MAX)
		cli_fail(TXN_INVALID, "%s: longer than %d bytes", a->v[0], DOC_BYTES_MAX);
	else
		status = CLI_TXN(&t, a, txn_cluster_import(&t, text, len));
	if (f && !is_stdin)
		(void)fclose(f);
	explicit_bzero(text, len);
	free(text);
	return status;
}
