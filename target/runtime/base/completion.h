/* SPDX-License-Identifier: Apache-2.0 */
/* An event that happens once. Any thread signals it, and threads that may block wait for it. */
#ifndef TARGET_BASE_COMPLETION_H
#define TARGET_BASE_COMPLETION_H

#include <semaphore.h>

/* All members are private. It holds no resources, so there is nothing to destroy. */
struct completion {
	sem_t sem;
	bool signaled; /* atomic */
	bool consumed; /* atomic: a waiter has had the semaphore, so the signal has ended */
};

void completion_init(struct completion *c);
/* Call it once. It never blocks. From then on a single waiter may free c. */
void completion_signal(struct completion *c);
/*
 * Returns true as soon as c is signaled, also in later calls, or false after timeout_ms. After true
 * the caller sees all that was written before the signal. Not on a reactor.
 */
bool completion_wait(struct completion *c, unsigned timeout_ms);

#endif
