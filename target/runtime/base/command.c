/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/command.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "scsi/limits.h"
#include "target/runtime/base/spawn.h"
#include "target/runtime/base/write_all.h"

enum { VARIABLES = 5 };

/* A pipe from the command, of which only the last line that is not empty is kept. */
struct output {
	int fds[2];
	bool join; /* the first lines are kept instead, as one: an error's cause comes first */
	char line[COMMAND_LINE_MAX];
	size_t len;
	bool line_ended;
	char *raw; /* where the next byte is copied */
	size_t raw_left;
};

/* Returns whether it has read anything. */
static bool output_read(struct output *o)
{
	char buf[4096];
	const ssize_t n = o->fds[0] < 0 ? -1 : read(o->fds[0], buf, sizeof(buf));

	if (!n) {
		close(o->fds[0]);
		o->fds[0] = -1;
	}
	for (ssize_t i = 0; i < n; i++) {
		if (o->raw_left > 1) {
			*o->raw++ = buf[i];
			o->raw_left--;
		}
		if (buf[i] == '\n' || buf[i] == '\r') {
			o->line_ended = true;
			continue;
		}
		if (o->line_ended && !o->join)
			o->len = 0;
		if (o->line_ended && o->len && o->len < sizeof(o->line) - 1)
			o->line[o->len++] = ' ';
		o->line_ended = false;
		/* Results are printed on terminals, and sent as JSON, which must be UTF-8. */
		if (o->len < sizeof(o->line) - 1)
			o->line[o->len++] = (char)(buf[i] >= ' ' && buf[i] <= '~' ? buf[i] : '?');
		o->line[o->len] = '\0';
	}
	return n > 0;
}

static int output_open(struct output *o)
{
	return pipe2(o->fds, O_CLOEXEC) || fcntl(o->fds[0], F_SETFL, O_NONBLOCK) ? -errno : 0;
}

static void close_fd(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

static void environment_free(char **env)
{
	for (unsigned i = 0; env && i < VARIABLES; i++)
		free(env[i]);
	free((void *)env);
}

/* The daemon's environment, after VARIABLES allocated entries. NULL: out of memory. */
static char **environment_new(const struct shell_command *c)
{
	const char *const own[VARIABLES][2] = { { "HOLDFAST_LUN", c->lun },
						{ "HOLDFAST_SNAPSHOT", c->snapshot },
						{ "HOLDFAST_PATH", c->path },
						{ "HOLDFAST_STATE", c->state },
						{ "HOLDFAST_SUMMARY", c->summary } };
	size_t n = 0;
	char **env;

	while (environ[n])
		n++;
	env = (char **)calloc(VARIABLES + n + 1, sizeof(*env));
	for (n = 0; env && n < VARIABLES; n++) {
		if (asprintf(&env[n], "%s=%s", own[n][0], own[n][1] ?: "") < 0) {
			env[n] = NULL;
			environment_free(env);
			return NULL;
		}
	}
	for (char **e = environ; env && *e; e++)
		if (strncmp(*e, "HOLDFAST_", strlen("HOLDFAST_")) != 0 &&
		    strncmp(*e, "NOTIFY_SOCKET=", strlen("NOTIFY_SOCKET=")) != 0)
			env[n++] = *e;
	return env;
}

/* The daemon's environment without NOTIFY_SOCKET. The caller frees only the array. */
static char **environment_inherited(void)
{
	size_t n = 0;
	char **env;

	while (environ[n])
		n++;
	env = (char **)calloc(n + 1, sizeof(*env));
	n = 0;
	for (char **e = environ; env && *e; e++)
		if (strncmp(*e, "NOTIFY_SOCKET=", strlen("NOTIFY_SOCKET=")) != 0)
			env[n++] = *e;
	return env;
}

int command_spawn(char *const argv[], char *const env[], const int fds[3], pid_t *pid)
{
	char **inherited = env ? NULL : environment_inherited();
	int r = -ENOMEM;

	if (env || inherited)
		r = spawn_program(pid, argv[0], argv, env ?: inherited, fds, 3,
				  SPAWN_OWN_GROUP | SPAWN_UNBLOCK_SIGNALS);
	free((void *)inherited);
	return r;
}

/* Unlike a pipe, a file in memory cannot block us if the command does not read it. */
static int input_open(const char *text, int *fd)
{
	*fd = memfd_create("input", MFD_CLOEXEC);
	return *fd < 0 ? -errno : write_all(*fd, text, strlen(text), 0);
}

static int spawn(const struct shell_command *c, int in, int out, int err, pid_t *pid)
{
	char *argv[] = { (char *)"/bin/sh", (char *)"-c", strdup(c->text), (char *)"sh", NULL };
	char **env = environment_new(c);
	const int fds[3] = { in, out, err };
	const int r = env && argv[2] ? command_spawn(argv, env, fds, pid) : -ENOMEM;

	environment_free(env);
	free(argv[2]);
	return r;
}

static void read_both(void *outputs)
{
	struct output *out = outputs;

	output_read(&out[0]);
	output_read(&out[1]);
}

static int await_exit(const struct shell_command *c, pid_t pid, struct output out[2], int *status)
{
	const struct spawn_wait wait = { .timeout_ms = c->timeout_ms,
					 .cancel = c->cancel,
					 .pipes = { &out[0].fds[0], &out[1].fds[0] },
					 .read_pipes = read_both,
					 .arg = out };
	const int err = spawn_await(pid, &wait, status);

	if (err == -ETIMEDOUT || err == -ECANCELED)
		spawn_kill_group(pid);
	if (err)
		return err;
	/* At most what a pipe holds: a background process might write for ever. */
	for (unsigned i = 0; i < 2; i++)
		for (unsigned reads = 0; reads < 16 && output_read(&out[i]); reads++)
			;
	return 0;
}

static int report(const struct shell_command *c, int r, int status, const char *errors,
		  struct error *e)
{
	char how[96], lun[LU_NAME_MAX + 8] = "";

	if (r == -ETIMEDOUT)
		(void)snprintf(how, sizeof(how), "did not end within %u s, and was killed",
			       c->timeout_ms / 1000);
	else if (r == -ECANCELED)
		(void)snprintf(how, sizeof(how), "was cancelled");
	else if (r)
		(void)snprintf(how, sizeof(how), "cannot be started: %s", strerror(-r));
	else if (WIFSIGNALED(status))
		(void)snprintf(how, sizeof(how), "was ended by signal %d", WTERMSIG(status));
	else
		(void)snprintf(how, sizeof(how), "exited with status %d", WEXITSTATUS(status));
	if (c->lun)
		(void)snprintf(lun, sizeof(lun), "LUN %s: ", c->lun);
	e->code = ERROR_REFUSED;
	e->hint = "the command is in the LUN's section 'snapshots', and runs with the daemon's "
		  "privileges";
	(void)snprintf(e->text, sizeof(e->text), "%sthe '%s' command %s%s%.250s", lun, c->key, how,
		       *errors ? ": " : "", errors);
	return r ? r : -EIO;
}

int shell_command_run(struct shell_command *c, struct error *e)
{
	struct output out[2] = { { .fds = { -1, -1 }, .raw = c->raw, .raw_left = c->raw_size },
				 { .fds = { -1, -1 }, .join = true } };
	int status = 0, in = -1, r = output_open(&out[0]);
	pid_t pid = 0;

	r = r ? r : output_open(&out[1]);
	r = r || !c->input ? r : input_open(c->input, &in);
	r = r ? r : spawn(c, in, out[0].fds[1], out[1].fds[1], &pid);
	close_fd(&in);
	close_fd(&out[0].fds[1]);
	close_fd(&out[1].fds[1]);
	r = r ? r : await_exit(c, pid, out, &status);
	close_fd(&out[0].fds[0]);
	close_fd(&out[1].fds[0]);
	memcpy(c->output, out[0].line, sizeof(c->output));
	return r || status ? report(c, r, status, out[1].line, e) : 0;
}
