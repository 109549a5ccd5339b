/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/mock/store.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

/* Takes the place of backends/rbd/ceph.c. */
const struct ceph *ceph_load(char *why, size_t size)
{
#define MOCK_MEMBER(result, name, args) .name = mock_##name,
#define MOCK_NAMED(name)		.name = mock_##name,

#define MOCK_BASIC(row)			CEPH_RADOS_FUNCTIONS(row) CEPH_RBD_FUNCTIONS(row)
	static const struct ceph old = { MOCK_BASIC(MOCK_MEMBER) };
	static const struct ceph ceph = { .has_snapshots = true,
					  MOCK_BASIC(MOCK_MEMBER)
						  MOCK_SNAPSHOT_FUNCTIONS(MOCK_NAMED) };

	return getenv("MOCK_OLD_LIBRBD") ? &old : &ceph;
}

int store_lock(const struct mock_client *c)
{
	const int fd = open(c->dir, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || flock(fd, LOCK_EX))
		abort();
	return fd;
}

const char *store_path(char path[MOCK_PATH], const struct mock_client *c, const char *name,
		       const char *key)
{
	if (snprintf(path, MOCK_PATH, "%s/%s%s%s", c->dir, name, key ? "@" : "", key ? key : "") >=
	    MOCK_PATH)
		abort();
	for (char *p = path + strlen(c->dir) + 1; (p = strchr(p, '/'));)
		*p = '%';
	return path;
}

int store_get(const struct mock_client *c, const char *name, const char *key,
	      char value[MOCK_VALUE])
{
	char path[MOCK_PATH];
	const int fd = open(store_path(path, c, name, key), O_RDONLY | O_CLOEXEC);
	ssize_t n;

	value[0] = '\0';
	if (fd < 0)
		return -ENOENT;
	n = read(fd, value, MOCK_VALUE - 1);
	if (n < 0)
		abort();
	value[n] = '\0';
	close(fd);
	return (int)n;
}

static void file_write(const char *path, const char *mode, const char *text)
{
	FILE *f = fopen(path, mode);

	if (!f || fputs(text, f) < 0 || fclose(f))
		abort();
}

void store_set(const struct mock_client *c, const char *name, const char *key, const char *value)
{
	char path[MOCK_PATH], new[MOCK_PATH];

	store_path(path, c, name, key);
	if (!value) {
		unlink(path);
		return;
	}
	file_write(store_path(new, c, "new", NULL), "we", value);
	if (rename(new, path))
		abort();
}

bool store_fault(const struct mock_client *c, const char *fault)
{
	char path[MOCK_PATH];

	snprintf(path, sizeof(path), "%s.%s", c->conf, fault);
	return !access(path, F_OK);
}

bool store_injects(const char *call, const char *object)
{
	bool (*const fails)(const char *, const char *) = dlsym(RTLD_DEFAULT, "injector_fails");

	return fails && fails(call, object);
}

bool store_denies(struct mock_client *c)
{
	if (store_fault(c, "denied"))
		c->denied = true;
	return c->denied;
}

bool store_is_full(const struct mock_client *c)
{
	char path[MOCK_PATH];

	return !access(store_path(path, c, "full", NULL), F_OK);
}

void store_log(const struct mock_client *c, const char *call, const char *argument)
{
	char path[MOCK_PATH], line[MOCK_PATH], thread[16] = "";

	snprintf(path, sizeof(path), "%s.calls", c->conf);
	snprintf(line, sizeof(line), "%s %s\n", call, argument);
	file_write(path, "ae", line);
	pthread_getname_np(pthread_self(), thread, sizeof(thread));
	snprintf(path, sizeof(path), "%s.standby_calls", c->conf);
	if (!strcmp(thread, "hf-standby"))
		file_write(path, "ae", line);
}

bool store_blocks(const struct mock_client *c)
{
	char list[MOCK_VALUE];

	store_get(c, "blocklist", NULL, list);
	return strstr(list, c->address);
}

void *mock_new(size_t size)
{
	void *p = calloc(1, size);

	if (!p)
		abort();
	return p;
}

void mock_thread(void *(*fn)(void *arg), void *arg)
{
	pthread_t thread;
	int err = pthread_create(&thread, NULL, fn, arg);

	/* The injector fails one call, and the real library starts no thread here. */
	if (err == EAGAIN)
		err = pthread_create(&thread, NULL, fn, arg);
	if (err || pthread_detach(thread))
		abort();
}
