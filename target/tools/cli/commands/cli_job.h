/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shows the progress of the daemon's jobs (txn/txn_job.h), and lists and cancels them. One thread.
 */
#ifndef TARGET_CLI_JOB_H
#define TARGET_CLI_JOB_H

#include <stdio.h>

#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/cli/commands/cli_reader.h"
#include "target/tools/cli/terminal/cli_progress.h"
#include "target/tools/txn/txn_job.h"

/* Set the first three members, and the rest to zero. */
struct cli_job {
	const struct cli_args *args;
	const char *doing;	/* for the progress line */
	const char *unattended; /* advice for when this program stops waiting; NULL: none */
	json_t *state;		/* the daemon's answers, merged; owned */
	json_t *warnings;	/* those that were printed, or NULL; owned */
	struct cli_reader reader;
	struct cli_progress line;
	struct txn_options options;
};

/*
 * Returns the options for waiting. From now on SIGINT, SIGTERM and SIGHUP end the wait for a job,
 * and then the program in cli_job_end(). A second signal ends it at once.
 */
const struct txn_options *cli_job_begin(struct cli_job *j);
/*
 * Begins, takes over rq (NULL: an argument was not UTF-8) and waits. Both return false after a
 * message.
 */
bool cli_job_run(struct cli_job *j, json_t *rq, enum txn_job_until until);
bool cli_job_wait(struct cli_job *j);
/* After another wait with the options: prints and frees *e. Returns whether it was unset. */
bool cli_job_report(struct cli_job *j, struct txn_error *e);
/* txn_await_unused() for a command without a job. It catches no signal. False after a message. */
bool cli_await_unused(const struct cli_args *a, const char *lun);
/* Erases the progress line. */
void cli_job_clear(struct cli_job *j);
/* Prints a line for each name of a LUN whose move resumes after a stop or an upgrade. */
void cli_show_moves(json_t *luns);
void cli_job_notice(void *job, const char *text); /* prints a line in place of the progress */
/* Says that the LUN can be used before its restore has ended. After cli_job_begin(). */
void cli_job_announce_early(struct cli_job *j, const char *lun);
void cli_job_end(struct cli_job *j);

void cli_show_jobs(FILE *out, json_t *result);
void cli_show_cancelled(FILE *out, json_t *result);

#endif
