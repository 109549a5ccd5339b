/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs a command of the section `snapshots`, or `notify`, with /bin/sh. Names reach it only through
 * its environment and input, so they are never parsed by the shell. Any thread that may block.
 */
#ifndef TARGET_BASE_COMMAND_H
#define TARGET_BASE_COMMAND_H

#include <stdatomic.h>
#include <sys/types.h>

#include "target/runtime/base/error.h"

enum { COMMAND_LINE_MAX = 1024 }; /* bytes that are kept of a line of output */

struct shell_command {
	const char *key; /* in the configuration, for messages */
	const char *text;
	const char *lun, *snapshot; /* HOLDFAST_LUN and HOLDFAST_SNAPSHOT */
	const char *path;	    /* HOLDFAST_PATH: the LUN's file or device; may be NULL */
	/* For `notify`, which has no LUN: HOLDFAST_STATE, HOLDFAST_SUMMARY and standard input. */
	const char *state, *summary, *input;
	unsigned timeout_ms;
	const atomic_bool *cancel; /* may be NULL */
	/* Result, unless NULL: the start of its standard output as it is. The caller zeroes it. */
	char *raw;
	size_t raw_size;
	/* Result: the last line of its standard output, with '?' for all but printable ASCII. */
	char output[COMMAND_LINE_MAX];
};

/*
 * Returns 0 if it exits with 0. Otherwise e says how it ended, with the start of its standard
 * error. After the timeout (-ETIMEDOUT) or a cancel (-ECANCELED) its process group is killed, and
 * not waited for.
 */
int shell_command_run(struct shell_command *c, struct error *e);

/*
 * Starts argv[0], searched in PATH, in its own process group. fds are its standard input, output
 * and error, with -1 for /dev/null; it inherits no other descriptor. env NULL: the daemon's
 * environment without NOTIFY_SOCKET. Returns 0 or -errno. The caller waits for it, or kills it.
 */
int command_spawn(char *const argv[], char *const env[], const int fds[3], pid_t *pid);

#endif
