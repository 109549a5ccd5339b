/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/data_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/runtime/base/job.h"
#include "target/runtime/base/path.h"
#include "target/runtime/loop/reactor.h"

enum { LOOK_EVERY_MS = 2000, HUNG_MS = 30000 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct last_look {
	char path[PATH_MAX];
	uint64_t began_ms; /* 0: never */
	bool running;
	const char *trouble;
} last;

static bool has_path(const char *dir, const char *path)
{
	char *normal = path_join(dir, "."), *file = path ? path_join(".", path) : NULL;
	const size_t len = strlen(normal);
	const bool has = file && !strncmp(file, normal, len) && (!file[len] || file[len] == '/');

	free(normal);
	free(file);
	return has;
}

static bool needs_looks(const struct config *c)
{
	if (!c->nbackups || has_path(c->data_dir, c->state_dir))
		return false;
	for (unsigned t = 0; t < c->ntargets; t++)
		for (unsigned i = 0; i < c->targets[t].nluns; i++)
			if (has_path(c->data_dir, c->targets[t].luns[i].path))
				return false;
	return true;
}

/* It causes no write, so a drive may sleep. */
static const char *trouble_of_directory(const char *path)
{
	if (!faccessat(AT_FDCWD, path, W_OK | X_OK, AT_EACCESS))
		return NULL;
	switch (errno) {
	case ENOENT:
	case ENOTDIR:
		return "is missing";
	case EACCES:
	case EPERM:
		return "is not writable for the daemon's user";
	case EROFS:
		return "is read-only";
	default:
		return "cannot be reached";
	}
}

static void look_main(void *path)
{
	const char *trouble = trouble_of_directory(path);

	pthread_mutex_lock(&lock);
	if (!strcmp(last.path, path)) {
		last.trouble = trouble;
		last.running = false;
	}
	pthread_mutex_unlock(&lock);
	free(path);
}

static void begin_look(uint64_t now)
{
	char *path = strdup(last.path);

	last.began_ms = now;
	last.running = path && !job_spawn(JOB_STATE, look_main, path);
	if (!last.running)
		free(path);
}

const char *data_dir_trouble(const struct config *c)
{
	const bool needed = needs_looks(c);
	const char *trouble;
	uint64_t now;

	pthread_mutex_lock(&lock);
	now = reactor_now_ms();
	if (strcmp(last.path, c->data_dir) != 0) {
		last = (struct last_look){ .running = false };
		(void)snprintf(last.path, sizeof(last.path), "%s", c->data_dir);
	}
	if (!needed)
		last.trouble = NULL;
	else if (!last.running && (!last.began_ms || now - last.began_ms >= LOOK_EVERY_MS))
		begin_look(now);
	trouble =
		last.running && now - last.began_ms >= HUNG_MS ? "does not respond" : last.trouble;
	pthread_mutex_unlock(&lock);
	return needed ? trouble : NULL;
}
