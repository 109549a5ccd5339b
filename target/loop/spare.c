/* SPDX-License-Identifier: Apache-2.0 */
#include "target/loop/spare.h"

#include <errno.h>
#include <time.h>

#include "target/base/deadline.h"
#include "target/base/reactor_local.h"

static void wait_for(sem_t *sem)
{
	while (sem_wait(sem) && errno == EINTR)
		;
}

/* Sleeps until calls differs from seen. */
static void spare_sleep(struct spare *s, uint64_t seen)
{
	s->asleep = true;
	/* If spare_enter() has reset the flag, it posts, too. */
	if (s->calls == seen || !atomic_exchange(&s->asleep, false))
		wait_for(&s->wake);
}

static void *spare_main(void *arg)
{
	struct spare *s = arg;

	pthread_setname_np(pthread_self(), "hf-spare");
	reactor_local_offset = s->locals - (uintptr_t)&reactor_local_offset;
	while (!s->quit) {
		uint64_t seen = s->calls;
		const uint64_t ended = seen + seen % 2;

		nanosleep(&(struct timespec){ .tv_nsec = SPARE_TICK_NS }, NULL);
		if (seen % 2 && atomic_compare_exchange_strong(&s->calls, &seen, ended)) {
			s->running = true;
			s->run(s);
			s->running = false;
			sem_post(&s->returned);
		} else if (s->calls == ended) {
			spare_sleep(s, ended);
		}
	}
	return NULL;
}

static bool spare_start(struct spare *s)
{
	sem_init(&s->wake, 0, 0);
	sem_init(&s->returned, 0, 0);
	s->locals = (uintptr_t)&reactor_local_offset;
	s->started = !pthread_create(&s->thread, NULL, spare_main, s);
	return s->started;
}

bool spare_enter(struct spare *s, uint64_t now)
{
	if (s->running || now < s->refuse_until)
		return false;
	if (!s->started && !spare_start(s)) {
		s->refuse_until = now + SPARE_RETRY_NS;
		return false;
	}
	s->began = now;
	s->call = ++s->calls;
	if (s->asleep && atomic_exchange(&s->asleep, false))
		sem_post(&s->wake);
	return true;
}

/* A token bucket. After two ticks the spare has the reactor, so a longer call costs no more. */
static void spare_charge(struct spare *s, uint64_t now)
{
	const uint64_t credit = (uint64_t)SPARE_BURST_NS * SPARE_SHARE;
	const uint64_t took = now - s->began, most = UINT64_C(2) * SPARE_TICK_NS;

	if (s->refuse_until + credit < now)
		s->refuse_until = now - credit;
	s->refuse_until += (took < most ? took : most) * SPARE_SHARE;
}

bool spare_leave(struct spare *s, bool slow, uint64_t now)
{
	uint64_t call = s->call;
	const bool kept = atomic_compare_exchange_strong(&s->calls, &call, call + 1);

	if (slow || !kept)
		spare_charge(s, now);
	return kept;
}

void spare_wait(struct spare *s)
{
	wait_for(&s->returned);
}

uint64_t spare_cpu_ns(const struct spare *s)
{
	clockid_t clock;

	return s->started && !pthread_getcpuclockid(s->thread, &clock) ? clock_get_ns(clock) : 0;
}

void spare_stop(struct spare *s)
{
	if (!atomic_exchange(&s->started, false))
		return;
	s->quit = true;
	sem_post(&s->wake);
	pthread_join(s->thread, NULL);
}
