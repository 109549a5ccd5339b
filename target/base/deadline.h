/* SPDX-License-Identifier: Apache-2.0 */
/* Absolute time-outs, as pthread_cond_clockwait() and sem_clockwait() take them. */
#ifndef TARGET_BASE_DEADLINE_H
#define TARGET_BASE_DEADLINE_H

#include <time.h>

/* Returns the time on this clock in ms milliseconds from now. Any thread. */
static inline struct timespec deadline_in(clockid_t clock, unsigned ms)
{
	struct timespec t;

	clock_gettime(clock, &t);
	t.tv_nsec += (long)(ms % 1000) * 1000000;
	t.tv_sec += ms / 1000 + t.tv_nsec / 1000000000;
	t.tv_nsec %= 1000000000;
	return t;
}

#endif
