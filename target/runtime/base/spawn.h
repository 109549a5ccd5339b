/* SPDX-License-Identifier: Apache-2.0 */
/* Starts a program, and waits for it. Any thread that may block. */
#ifndef TARGET_BASE_SPAWN_H
#define TARGET_BASE_SPAWN_H

#include <stdatomic.h>
#include <sys/types.h>

enum { SPAWN_NULL = -1, SPAWN_INHERIT = -2 }; /* in `fds`: /dev/null, or ours of that number */
enum { SPAWN_OWN_GROUP = 1, SPAWN_UNBLOCK_SIGNALS = 2 }; /* flags */

/*
 * The child gets fds[i] as its descriptor i, and no others: one that a library has left inheritable
 * could keep a disk locked. A program without a slash is searched in PATH. Returns 0 or -errno.
 */
int spawn_program(pid_t *pid, const char *program, char *const argv[], char *const env[],
		  const int *fds, int nfds, unsigned flags);

/*
 * Runs argv[0] to its end, without input. errors: its standard error, as in `fds`. Returns its
 * standard output for free(), or NULL if it cannot be started or read. *status is as from
 * waitpid(2), or -1. Aborts if memory is out.
 */
char *spawn_output(const char *const argv[], int errors, int *status);

enum { SPAWN_PIPES = 2 };

struct spawn_wait {
	unsigned timeout_ms; /* time in which this process stands still hardly counts */
	/* The others may be NULL. */
	const atomic_bool *cancel;
	const int *pipes[SPAWN_PIPES]; /* from the child; read_pipes() sets a closed one to -1 */
	void (*read_pipes)(void *arg); /* must not block */
	void *arg;
};

/*
 * Waits for a child to end, and reaps it. status is as for waitpid(2). Returns 0 or -errno. After
 * -ETIMEDOUT and -ECANCELED, the child is still the caller's.
 */
int spawn_await(pid_t pid, const struct spawn_wait *wait, int *status);
/* The same without a limit. */
void spawn_reap(pid_t pid);
/* Reaps it on another thread: a killed process stays in the kernel while its disk hangs. */
void spawn_abandon(pid_t pid);
/* Kills the process group of a child with SPAWN_OWN_GROUP, and abandons the child. */
void spawn_kill_group(pid_t pid);

#endif
