/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/commands/cli_job.h"

#include <signal.h>
#include <unistd.h>

#include "target/config/config_backup.h"
#include "target/runtime/base/json.h"
#include "target/tools/cli/query/cli_ask.h"
#include "target/tools/cli/terminal/cli_error.h"
#include "target/tools/cli/terminal/cli_table.h"
#include "target/tools/txn/in_use.h"
#include "target/tools/txn/txn_request.h"

static volatile sig_atomic_t stopped_by;

static void on_signal(int sig)
{
	stopped_by = sig;
}

static bool is_interrupted(void)
{
	return stopped_by;
}

/* Ignored signals stay ignored, as with nohup. */
static void catch_signals(void)
{
	static const int signals[] = { SIGINT, SIGTERM, SIGHUP };
	const struct sigaction sa = { .sa_handler = on_signal,
				      .sa_flags = (int)(SA_RESETHAND | SA_RESTART) };
	struct sigaction old;

	for (unsigned i = 0; i < sizeof(signals) / sizeof(signals[0]); i++)
		if (!sigaction(signals[i], NULL, &old) && old.sa_handler != SIG_IGN)
			sigaction(signals[i], &sa, NULL);
}

void cli_job_clear(struct cli_job *j)
{
	cli_progress_clear(&j->line);
}

void cli_job_notice(void *job, const char *text)
{
	json_t *string = json_text(text);
	char line[1024];

	cli_job_clear(job);
	cli_notice("%s", cli_text(string, CLI_TEXT, line, sizeof(line)));
	json_decref(string);
}

void cli_job_announce_early(struct cli_job *j, const char *lun)
{
	struct txn_error ignored = { TXN_OK };
	json_t *status;
	struct txn t;

	txn_init(&t, &j->options);
	status = txn_request_lun(&t, "lun list", lun, &ignored);
	txn_end(&t);
	cli_job_clear(j);
	if (txn_string_is(status, "state", "offline"))
		cli_notice("LUN %s can be served now. When every host has detached it, or was "
			   "restarted, run 'holdfast lun online %s' in another shell",
			   lun, lun);
	else
		cli_notice("LUN %s is served now, and gets the rest of its data meanwhile", lun);
	txn_error_free(&ignored);
	json_decref(status);
}

void cli_show_moves(json_t *luns)
{
	char name[1024];
	json_t *lun;
	size_t i;

	json_array_foreach(luns, i, lun)
		printf("LUN %s is being moved. The copy resumes afterwards\n",
		       cli_text(lun, CLI_TEXT, name, sizeof(name)));
}

/* Once for each text. */
static void print_warning(struct cli_job *j, json_t *warning)
{
	char text[1024];

	if (!json_is_string(warning) || json_has_text(j->warnings, json_string_value(warning)))
		return;
	cli_job_clear(j);
	cli_notice("WARNING: %s", cli_text(warning, CLI_TEXT, text, sizeof(text)));
	j->warnings = j->warnings ?: json_array();
	json_array_append(j->warnings, warning);
}

static json_t *request(void *arg, json_t *rq)
{
	struct cli_job *j = arg;
	json_t *answer = cli_reader_ask(&j->reader, j->args->socket, rq);
	json_t *warning;
	size_t i;

	json_array_foreach(cli_at(answer, "result.all_warnings"), i, warning)
		print_warning(j, warning);
	print_warning(j, cli_at(answer, "result.warning"));
	return answer;
}

static void name_writer(void *arg, const char *lun, json_t *initiator)
{
	char name[1024];

	cli_job_clear(arg);
	cli_notice("LUN %s was recently written by %s, which must not have it mounted", lun,
		   cli_text(initiator, CLI_TEXT, name, sizeof(name)));
}

static bool show_progress(void *arg, const json_t *job, unsigned us)
{
	struct cli_job *j = arg;

	j->line.what = txn_string_is(job, "stage", "working") ? j->doing : "preparing";
	if (json_object_get(job, "watch_ms"))
		j->line.what = "watching whether a host still uses the disk";
	j->line.job = json_get_int(job, "job");
	cli_progress_show(&j->line, json_get_int(job, "done"), json_get_int(job, "total"));
	if (!stopped_by)
		usleep(us);
	return !stopped_by;
}

const struct txn_options *cli_job_begin(struct cli_job *j)
{
	catch_signals();
	j->options = (struct txn_options){ .dry_run = j->args->dry_run,
					   .force = j->args->force,
					   .request = request,
					   .pause = show_progress,
					   .interrupted = is_interrupted,
					   .patient = true,
					   .recent_writer = name_writer,
					   .arg = j };
	return &j->options;
}

bool cli_job_report(struct cli_job *j, struct txn_error *e)
{
	const enum txn_error_kind kind = e->kind;
	const bool lost = kind == TXN_UNREACHABLE && cli_at(j->state, "job");

	cli_job_clear(j);
	cli_error_keep(e);
	cli_print_error(e);
	txn_error_free(e);
	if (lost)
		cli_notice("the outcome of the job is not known");
	if ((lost || (kind && stopped_by && j->state)) && !j->args->dry_run)
		cli_notice("%s", j->unattended);
	return !kind;
}

bool cli_await_unused(const struct cli_args *a, const char *lun)
{
	struct cli_job j = { a };
	const struct txn_options options = { .request = request,
					     .pause = show_progress,
					     .patient = true,
					     .watch_writers = true,
					     .arg = &j };
	struct txn_error e = { TXN_OK };
	const bool unused = txn_await_unused(&options, lun, &e);

	cli_job_report(&j, &e);
	cli_job_end(&j);
	return unused;
}

bool cli_job_run(struct cli_job *j, json_t *rq, enum txn_job_until until)
{
	struct txn_error e = { TXN_OK };

	txn_job_run(cli_job_begin(j), rq, until, &j->state, &e);
	return cli_job_report(j, &e);
}

bool cli_job_wait(struct cli_job *j)
{
	struct txn_error e = { TXN_OK };

	txn_job_wait(&j->options, j->state, TXN_UNTIL_DONE, &e);
	return cli_job_report(j, &e);
}

void cli_job_end(struct cli_job *j)
{
	cli_reader_close(&j->reader);
	json_decref(j->state);
	json_decref(j->warnings);
	if (!stopped_by)
		return;
	cli_error_print_json(TXN_OK);
	(void)fflush(stdout);
	(void)raise(stopped_by);
}

/* ---- job list, job cancel -------------------------------------------------------------------- */

/* Only the command can switch a disk to its copy, and it may have been interrupted. */
static void note_complete_move(FILE *out, json_t *jobs)
{
	json_t *job;
	size_t i;

	json_array_foreach(jobs, i, job) {
		const uint64_t total = json_get_int(job, "total");
		const bool is_copied = total && json_get_int(job, "done") == total;

		if (is_copied && txn_string_is(job, "kind", CONFIG_MOVING_JOB))
			(void)fprintf(out,
				      "The copy of job %lld is complete. If its 'holdfast storage "
				      "replace' no longer runs, repeat that command.\n",
				      json_integer_value(cli_at(job, "job")));
	}
}

void cli_show_jobs(FILE *out, json_t *result)
{
	static const struct cli_column columns[] = {
		{ "JOB", "job", CLI_COUNT },	   { "KIND", "kind", CLI_TEXT },
		{ "LUNS", "luns", CLI_NAME },	   { "SNAPSHOT", "snapshot", CLI_NAME, 1 },
		{ "CLONE", "clone", CLI_NAME, 3 }, { "STARTED", "started", CLI_TIME, 2 },
		{ "DONE", "done", CLI_SIZE },	   { "TOTAL", "total", CLI_DISK },
	};
	json_t *jobs = cli_at(result, "jobs");

	if (json_array_size(jobs))
		cli_table(out, "", columns, sizeof(columns) / sizeof(columns[0]), jobs);
	else
		(void)fputs("no jobs\n", out);
	note_complete_move(out, jobs);
}

void cli_show_cancelled(FILE *out, json_t *result)
{
	char kind[64];

	(void)fprintf(out, "job %lld (%s) has ended\n", json_integer_value(cli_at(result, "job")),
		      cli_text(cli_at(result, "kind"), CLI_TEXT, kind, sizeof(kind)));
}
