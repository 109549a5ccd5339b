/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Interrupts a snapshot job or a deletion at one of its calls of fsync(). The file $MOCK_STEPS has
 * a number and "kill", "fail" or "hang". When a job gets to that call, the file is renamed to
 * FILE.hit; the job hangs while that exists.
 */
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
int __real_fsync(int fd);
int __wrap_fsync(int fd);

int __wrap_fsync(int fd)
{
	static __thread unsigned long calls;
	const char *path = getenv("MOCK_STEPS");
	char text[32] = "", hit[PATH_MAX], *action;
	FILE *f;

	pthread_getname_np(pthread_self(), text, sizeof(text));
	f = path && (!strcmp(text, "hf-snapshot") || !strcmp(text, "hf-purge")) ? fopen(path, "re")
										: NULL;
	if (!f)
		return __real_fsync(fd);
	if (!fgets(text, sizeof(text), f))
		abort();
	(void)fclose(f);
	(void)snprintf(hit, sizeof(hit), "%s.hit", path);
	if (++calls != strtoul(text, &action, 10) || rename(path, hit))
		return __real_fsync(fd);
	if (strstr(action, "kill"))
		(void)raise(SIGKILL);
	if (strstr(action, "fail")) {
		errno = EIO;
		return -1;
	}
	while (!access(hit, F_OK))
		usleep(10000);
	return __real_fsync(fd);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
