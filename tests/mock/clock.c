/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CLOCK_BOOTTIME, by which gateways measure leases and silence, is the number of milliseconds in
 * the file $MOCK_CLOCK. The test replaces that file to advance the clock.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

int __real_clock_gettime(clockid_t id, struct timespec *ts);
int __wrap_clock_gettime(clockid_t id, struct timespec *ts);

int __wrap_clock_gettime(clockid_t id, struct timespec *ts)
{
	const char *path = id == CLOCK_BOOTTIME ? getenv("MOCK_CLOCK") : NULL;
	char text[32] = "";
	long ms;
	int fd;

	if (!path)
		return __real_clock_gettime(id, ts);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || read(fd, text, sizeof(text) - 1) <= 0)
		abort();
	close(fd);
	ms = strtol(text, NULL, 10);
	*ts = (struct timespec){ .tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000 };
	return 0;
}
