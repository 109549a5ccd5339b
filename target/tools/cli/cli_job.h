/* SPDX-License-Identifier: Apache-2.0 */
/* Starts a snapshot job in the daemon and polls it (control/control_snapshot.c). One thread. */
#ifndef TARGET_CLI_JOB_H
#define TARGET_CLI_JOB_H

#include <jansson.h>
#include <stdbool.h>

struct cli_job {
	const char *socket;
	const char *doing;	/* for the progress line */
	const char *unattended; /* advice for when this program stops waiting; NULL: none */
	json_t *state;		/* the daemon's answers, merged; owned */
};

/* Takes over rq; NULL: an argument was not UTF-8. Returns false after a message. */
bool cli_job_start(struct cli_job *j, json_t *rq);

enum cli_job_until { UNTIL_INSTANT, UNTIL_DONE };
/*
 * Returns false after a message if the job has failed or the daemon is gone. SIGINT, SIGTERM and
 * SIGHUP end the program with a message that the job continues.
 */
bool cli_job_wait(struct cli_job *j, enum cli_job_until until);
void cli_job_end(struct cli_job *j);

#endif
