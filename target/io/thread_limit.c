/* SPDX-License-Identifier: Apache-2.0 */
#include "target/io/thread_limit.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

/* Reads the number in a file. False: the file has no number, for instance "max". */
static bool number_in(const char *path, unsigned long long *out)
{
	FILE *in = fopen(path, "re");
	int got;

	if (!in)
		return false;
	got = fscanf(in, "%llu", out);
	fclose(in);
	return got == 1;
}

/*
 * Whether the control group at root/path or a parent is full; then buf gets a sentence. Changes
 * path.
 */
static bool group_full(const char *root, char *path, char *buf, size_t size)
{
	unsigned long long max, now;
	char file[PATH_MAX];

	for (;;) {
		snprintf(file, sizeof(file), "%s%s/pids.max", root, path);
		if (number_in(file, &max)) {
			snprintf(file, sizeof(file), "%s%s/pids.current", root, path);
			if (number_in(file, &now) && now >= max) {
				snprintf(buf, size,
					 "the control group %.60s allows %llu tasks (systemd: "
					 "TasksMax)",
					 *path ? path : "/", max);
				return true;
			}
		}
		if (!*path)
			return false;
		*strrchr(path, '/') = 0;
	}
}

/* Checks this process's control groups: version 2, or the pids controller of version 1. */
static bool groups_full(char *buf, size_t size)
{
	FILE *in = fopen("/proc/self/cgroup", "re");
	char line[PATH_MAX];
	bool full = false;

	while (in && !full && fgets(line, sizeof(line), in)) {
		char *path = strchr(line, '/');
		bool pids = strstr(line, ":pids:"), unified = !strncmp(line, "0::", 3);

		if (!path || !(pids || unified))
			continue;
		path[strcspn(path, "\n")] = 0;
		if (!strcmp(path, "/"))
			*path = 0;
		full = group_full(pids ? "/sys/fs/cgroup/pids" : "/sys/fs/cgroup", path, buf, size);
	}
	if (in)
		fclose(in);
	return full;
}

const char *thread_limit(char *buf, size_t size)
{
	unsigned long long max;
	struct rlimit user;

	if (groups_full(buf, size))
		return buf;
	if (!getrlimit(RLIMIT_NPROC, &user) && user.rlim_cur != RLIM_INFINITY)
		snprintf(buf, size,
			 "the limit of this user is %llu tasks (ulimit -u), or there is not enough "
			 "memory",
			 (unsigned long long)user.rlim_cur);
	else if (number_in("/proc/sys/kernel/threads-max", &max))
		snprintf(buf, size,
			 "the limit of this machine is %llu tasks (kernel.threads-max, "
			 "kernel.pid_max), or "
			 "there is not enough memory",
			 max);
	else
		snprintf(buf, size, "there is not enough memory, or a limit of tasks was reached");
	return buf;
}
