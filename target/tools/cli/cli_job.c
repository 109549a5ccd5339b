/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/cli_job.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "target/tools/cli/cli_ask.h"
#include "target/tools/cli/cli_error.h"
#include "target/tools/cli/cli_progress.h"
#include "target/tools/cli/cli_table.h"

/* Guests stay frozen until the instant is reported, so it is polled for more often. */
enum { POLL_FIRST_US = 1000, POLL_INSTANT_US = 10000, POLL_US = 100000 };

static const int stop_signals[] = { SIGINT, SIGTERM, SIGHUP };
enum { STOP_SIGNALS = sizeof(stop_signals) / sizeof(stop_signals[0]) };

static volatile sig_atomic_t stopped_by;

static void on_signal(int sig)
{
	stopped_by = sig;
}

/* A second signal ends the program at once. Ignored signals stay ignored, as with nohup. */
static void catch_signals(struct sigaction old[STOP_SIGNALS])
{
	const struct sigaction sa = { .sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND };

	for (unsigned i = 0; i < STOP_SIGNALS; i++)
		if (!sigaction(stop_signals[i], NULL, &old[i]) && old[i].sa_handler != SIG_IGN)
			sigaction(stop_signals[i], &sa, NULL);
}

static void restore_signals(const struct sigaction old[STOP_SIGNALS])
{
	for (unsigned i = 0; i < STOP_SIGNALS; i++)
		sigaction(stop_signals[i], &old[i], NULL);
}

/* Prints the warning of an answer, unless the previous answer had the same one. */
static void merge(struct cli_job *j, json_t *result, struct cli_progress *line)
{
	json_t *warning = cli_at(result, "warning");

	if (json_is_string(warning) && !json_equal(warning, cli_at(j->state, "warning"))) {
		char text[1024];

		cli_progress_clear(line);
		(void)fprintf(stderr, "holdfast: WARNING: %s\n",
			      cli_text(warning, CLI_TEXT, text, sizeof(text)));
	}
	json_object_update(j->state, result);
}

/* Takes over rq. */
static bool ask(struct cli_job *j, json_t *rq, struct cli_progress *line)
{
	json_t *answer = cli_ask(j->socket, rq), *result;

	if (!json_is_true(cli_at(answer, "ok")))
		cli_progress_clear(line);
	result = answer ? cli_result(answer) : NULL;
	if (result)
		merge(j, result, line);
	if (!answer && cli_at(j->state, "job")) {
		cli_print_lines("the outcome of the job is not known");
		cli_print_lines(j->unattended ?: "");
	}
	json_decref(answer);
	json_decref(rq);
	return result != NULL;
}

bool cli_job_start(struct cli_job *j, json_t *rq)
{
	json_decref(j->state);
	j->state = json_object();
	if (!rq)
		cli_fail(TXN_BAD_ARGUMENT, "an argument is not valid UTF-8");
	return rq && ask(j, rq, &(struct cli_progress){ .what = NULL });
}

static bool is_stage(const struct cli_job *j, const char *stage)
{
	return !strcmp(json_string_value(cli_at(j->state, "stage")) ?: "", stage);
}

static bool has_reached(const struct cli_job *j, enum cli_job_until until)
{
	return is_stage(j, "done") ||
	       (until == UNTIL_INSTANT && json_is_string(cli_at(j->state, "instant")));
}

static bool poll_until(struct cli_job *j, enum cli_job_until until)
{
	const unsigned most = until == UNTIL_INSTANT ? POLL_INSTANT_US : POLL_US;
	struct cli_progress line = { .what = NULL };
	unsigned us = POLL_FIRST_US;

	while (!has_reached(j, until) && !stopped_by) {
		line.what = is_stage(j, "working") ? j->doing : "preparing";
		cli_progress_show(&line, (uint64_t)json_integer_value(cli_at(j->state, "done")),
				  (uint64_t)json_integer_value(cli_at(j->state, "total")));
		usleep(us);
		us = 2 * us < most ? 2 * us : most;
		if (!ask(j,
			 json_pack("{s:s, s:O*}", "cmd", "snapshot job", "job",
				   cli_at(j->state, "job")),
			 &line))
			return false;
	}
	cli_progress_clear(&line);
	return true;
}

bool cli_job_wait(struct cli_job *j, enum cli_job_until until)
{
	struct sigaction old[STOP_SIGNALS];
	bool ok;

	catch_signals(old);
	ok = poll_until(j, until);
	restore_signals(old);
	if (!stopped_by || !ok)
		return ok;
	if (j->unattended) {
		cli_print_lines(is_stage(j, "done")
					? "interrupted, but the job has ended"
					: "interrupted, but the job continues in the daemon");
		cli_print_lines(j->unattended);
	}
	(void)raise(stopped_by);
	return false;
}

void cli_job_end(struct cli_job *j)
{
	json_decref(j->state);
	j->state = NULL;
}
