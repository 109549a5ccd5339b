/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Linked into the daemon, this file makes holdfastd-clock, whose monotonic clock is stopped. The
 * test advances it through the socket whose descriptor is in $HF_CLOCK_FD: it writes a number of
 * milliseconds (uint32_t), and reads it back when the daemon has done all that was due.
 * Its configuration needs "poll_us: 0": polling would go on for a very long time.
 */
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>

#include "tests/unit/clock.h"

static int test_fd;

static void *clock_main(void *arg)
{
	uint32_t ms;

	while (read(test_fd, &ms, sizeof(ms)) == sizeof(ms)) {
		clock_advance(ms);
		/* Timers send messages to a LU's home, which answers them and starts work. */
		clock_advance(0);
		clock_advance(0);
		while (works_pending())
			usleep(100);
		if (write(test_fd, &ms, sizeof(ms)) != sizeof(ms))
			break;
	}
	return NULL;
}

__attribute__((constructor)) static void clock_start(void)
{
	const char *fd = getenv("HF_CLOCK_FD");
	sigset_t all, old;
	pthread_t thread;

	if (!fd)
		abort();
	test_fd = (int)strtol(fd, NULL, 10);
	clock_stop();
	clock_step = 1; /* net/send.c tells turns apart by their time */
	/* Signals are for the daemon's main thread. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	if (pthread_create(&thread, NULL, clock_main, NULL) || pthread_detach(thread))
		abort();
	pthread_sigmask(SIG_SETMASK, &old, NULL);
}
