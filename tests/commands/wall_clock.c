/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A library for LD_PRELOAD: the time of day is the int64_t in the file $WALL_CLOCK, in seconds.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *now;

__attribute__((constructor)) static void attach(void)
{
	const int fd = open(getenv("WALL_CLOCK") ?: "", O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		abort();
	now = mmap(NULL, sizeof(*now), PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
}

int clock_gettime(clockid_t clock, struct timespec *t)
{
	const int r = (int)syscall(SYS_clock_gettime, clock, t);

	if (clock == CLOCK_REALTIME && now)
		t->tv_sec = *now;
	return r;
}

time_t time(time_t *out)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	if (out)
		*out = t.tv_sec;
	return t.tv_sec;
}

/* A clock that stands still reaches no deadline. The kernel would compare with the real date. */
static const struct timespec never = { .tv_sec = INT64_C(1) << 33 };

int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *until)
{
	typeof(&pthread_mutex_timedlock) real = dlsym(RTLD_NEXT, "pthread_mutex_timedlock");

	return real(mutex, &never);
}

int pthread_timedjoin_np(pthread_t thread, void **result, const struct timespec *until)
{
	typeof(&pthread_timedjoin_np) real = dlsym(RTLD_NEXT, "pthread_timedjoin_np");

	return real(thread, result, &never);
}
