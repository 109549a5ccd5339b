/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shows the progress of a long command on stderr: on a terminal as one line that is rewritten,
 * otherwise as a line each minute. With --json=lines it prints events instead. One thread.
 */
#ifndef TARGET_CLI_PROGRESS_H
#define TARGET_CLI_PROGRESS_H

#include <stdint.h>

/* Set `what` and `job`, and the rest to zero. */
struct cli_progress {
	const char *what; /* such as "copying" */
	uint64_t job;	  /* the daemon's number for it, or 0 */
	uint64_t next_ms; /* when the next line is due */
	int width;	  /* of the line on the terminal */
};

/* May be called at any rate. done, total: bytes; total is 0 if it is not known. */
void cli_progress_show(struct cli_progress *p, uint64_t done, uint64_t total);
/* Erases the line. Call it before any other output. */
void cli_progress_clear(struct cli_progress *p);

#endif
