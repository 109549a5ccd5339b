/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/terminal/cli_error.h"

#include <stdarg.h>
#include <stdlib.h>

#include "target/base/json.h"

static struct txn_error kept;
static enum { TO_STDOUT, TO_STDERR, ATTACHED } destination;

void cli_fail(enum txn_error_kind kind, const char *fmt, ...)
{
	char *text;
	va_list ap;

	va_start(ap, fmt);
	if (vasprintf(&text, fmt, ap) < 0)
		abort();
	va_end(ap);
	fprintf(stderr, "holdfast: %s\n", text);
	txn_fail(&kept, kind, "%s", text);
	free(text);
}

void cli_advise(const char *text)
{
	fprintf(stderr, "holdfast: %s\n", text);
	if (kept.kind && !kept.advice)
		txn_advise(&kept, "%s", text);
}

void cli_error_keep(const struct txn_error *e)
{
	if (!e->kind || kept.kind)
		return;
	txn_fail_advice(&kept, e->kind, e->advice, "%s", e->message);
	kept.details = json_incref(e->details);
}

void cli_error_clear(void)
{
	txn_error_free(&kept);
}

void cli_error_attach(json_t *result)
{
	if (!kept.kind)
		return;
	json_object_update_new(result, txn_error_json(&kept));
	destination = ATTACHED;
}

void cli_error_avoid_stdout(void)
{
	destination = TO_STDERR;
}

void cli_error_print_json(enum txn_error_kind kind)
{
	json_t *error;
	char *line;

	if (destination == ATTACHED)
		return;
	txn_fail(&kept, kind, "%s; standard error says why",
		 kind == TXN_BAD_ARGUMENT ? "the command line is invalid" : "the command failed");
	error = txn_error_json(&kept);
	line = json_line(error, 0);
	fprintf(destination == TO_STDERR ? stderr : stdout, "%s\n", line ?: "");
	free(line);
	json_decref(error);
}
