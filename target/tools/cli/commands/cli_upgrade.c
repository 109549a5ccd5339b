/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/commands/cli_upgrade.h"

#include <unistd.h>

#include "target/tools/cli/commands/cli_job.h"
#include "target/tools/cli/query/cli_ask.h"
#include "target/tools/cli/terminal/cli_error.h"
#include "target/tools/cli/query/cli_show.h"
#include "target/tools/cli/terminal/cli_table.h"

enum { EXIT_OLD_SERVES = 1, EXIT_UNKNOWN = 3, EXIT_NEEDS_RESTART = 5 };

static void show(json_t *result)
{
	char program[512], from[64], to[64];

	cli_text(cli_at(result, "program"), CLI_TEXT, program, sizeof(program));
	cli_text(cli_at(result, "old_version"), CLI_TEXT, from, sizeof(from));
	cli_text(cli_at(result, "new_version"), CLI_TEXT, to, sizeof(to));
	if (json_array_size(cli_at(result, "edits.changes"))) {
		json_array_clear(cli_at(result, "edits.restart")); /* the upgrade applies them */
		cli_show_reload(stdout, cli_at(result, "edits"));
	}
	if (json_is_true(cli_at(result, "dry_run"))) {
		printf("would upgrade from %s to %s (%s)\n", from, to, program);
		cli_show_moves(cli_at(result, "moves"));
		return;
	}
	printf("upgraded from %s to %s (%s, process %lld)\n", from, to, program,
	       json_integer_value(cli_at(result, "pid")));
	printf("sessions: %lld handed over, %lld logged out\n",
	       json_integer_value(cli_at(result, "handed_over")),
	       json_integer_value(cli_at(result, "logged_out")));
	printf("pause: %.1f ms\n", json_number_value(cli_at(result, "pause_us")) / 1000);
}

int cli_upgrade(const struct cli_args *a)
{
	json_t *rq = json_pack("{s:s, s:b, s:b}", "cmd", "upgrade", "dry_run", a->dry_run, "force",
			       a->force);
	const int fd = cli_request(a->socket, rq);
	json_t *answer, *result;
	int status = 0;

	json_decref(rq);
	if (fd < 0)
		return EXIT_UNKNOWN;
	answer = cli_next_answer(a->socket, fd);
	close(fd);
	if (!answer) {
		cli_advise("the outcome is not known: see the status ('holdfast status') and the "
			   "daemon's log");
		return EXIT_UNKNOWN;
	}
	result = cli_result(answer);
	if (!result)
		status = txn_error_kind_of(answer) == TXN_UNSUPPORTED ? EXIT_NEEDS_RESTART
								      : EXIT_OLD_SERVES;
	else if (a->json)
		cli_show_json(stdout, result);
	else
		show(result);
	json_decref(answer);
	/* Output that cannot be written must not turn the status into "the old program serves". */
	if (!a->dry_run && fflush(stdout))
		clearerr(stdout);
	return status;
}
