/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The spare thread of a reactor. The reactor's own thread marks calls that may block, and with them
 * keeps a timer one to two ticks ahead. If the timer expires during a call, the spare takes over:
 * it runs the reactor until that call has returned. So the spare sleeps while calls are frequent
 * and quick. It is created for the first call.
 *
 * A call that is slow but shorter than a tick also delays the reactor's other work. So all slow
 * calls together may take only a share of the time; beyond that spare_enter() refuses.
 *
 * Times are ns of CLOCK_MONOTONIC. Call the functions on the reactor's own thread, unless a comment
 * says otherwise.
 */
#ifndef TARGET_LOOP_SPARE_H
#define TARGET_LOOP_SPARE_H

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdint.h>

enum {
	SPARE_TICK_NS = 1000000,
	SPARE_SHARE = 32,		    /* slow calls may take 1 / SPARE_SHARE of the time, */
	SPARE_BURST_NS = 2 * SPARE_TICK_NS, /* and so much more in a burst */
	SPARE_RETRY_NS = 1000 * SPARE_TICK_NS, /* after the thread could not be created */
};

/* Zero it, and set run. */
struct spare {
	/* On the spare thread: runs the reactor until its own thread asks for it. */
	void (*run)(struct spare *s);
	/* Private from here on. */
	_Atomic uint64_t
		calls;	      /* odd during a call; the thread that makes it even has the reactor */
	uint64_t call, began; /* the value of calls for the current call, and its start */
	uint64_t refuse_until;
	bool running; /* run() is being called */
	atomic_bool started, quit;
	atomic_bool armed; /* the spare will read calls again */
	uint64_t armed_at;
	int timer; /* timerfd */
	sem_t returned;
	uintptr_t locals; /* address of the own thread's reactor_local_offset */
	pthread_t thread;
};

/*
 * Marks the start of a call, after which the caller must not touch the reactor's state. Returns
 * false if the call must not be made now; always so on the spare thread.
 */
bool spare_enter(struct spare *s, uint64_t now);
/*
 * Marks its end. slow: count its time towards the share. Returns false if the spare has taken over:
 * then make run() return, and call spare_wait().
 */
bool spare_leave(struct spare *s, bool slow, uint64_t now);
void spare_wait(struct spare *s);
/* Returns the CPU time of the spare thread. Any thread, until spare_stop(). */
uint64_t spare_cpu_ns(const struct spare *s);
void spare_stop(struct spare *s); /* ends the thread, if there is one */

#endif
