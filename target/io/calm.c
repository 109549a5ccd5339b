/* SPDX-License-Identifier: Apache-2.0 */
#include "target/io/calm.h"

#include <stdlib.h>

static struct calm *all; /* atomic */

static unsigned get(const unsigned *p)
{
	return __atomic_load_n(p, __ATOMIC_RELAXED);
}

static void set(unsigned *p, unsigned v)
{
	__atomic_store_n(p, v, __ATOMIC_RELAXED);
}

struct calm *calm_of(uint64_t disk)
{
	struct calm *first = __atomic_load_n(&all, __ATOMIC_ACQUIRE), *c;

	for (c = first; c; c = c->next)
		if (c->disk == disk)
			return c;
	c = calloc(1, sizeof(*c));
	if (!c)
		return NULL;
	c->disk = disk;
	c->next = first;
	/*
	 * Two reactors may each add one for the same disk. Then they only share less information.
	 */
	while (!__atomic_compare_exchange_n(&all, &c->next, c, true, __ATOMIC_ACQ_REL,
					    __ATOMIC_ACQUIRE))
		;
	return c;
}

void calm_free(void)
{
	struct calm *c;

	while ((c = all)) {
		all = c->next;
		free(c);
	}
}

bool calm_is(const struct calm *c, uint64_t now)
{
	uint64_t ended = __atomic_load_n(&c->ended, __ATOMIC_RELAXED);

	return get(&c->given) < CALM_GIVEN && !get(&c->rest) &&
	       now < ended + CALM_ENDED_MS * UINT64_C(1000000);
}

void calm_given(struct calm *c)
{
	__atomic_add_fetch(&c->given, 1, __ATOMIC_RELAXED);
}

void calm_ended(struct calm *c, uint64_t now)
{
	unsigned rest = get(&c->rest);

	__atomic_sub_fetch(&c->given, 1, __ATOMIC_RELAXED);
	__atomic_store_n(&c->ended, now, __ATOMIC_RELAXED);
	if (rest)
		set(&c->rest, rest - 1);
}

void calm_submitted(struct calm *c, bool waited)
{
	unsigned next = get(&c->next_rest), good = get(&c->good);

	if (next < CALM_REST_LEAST)
		next = CALM_REST_LEAST;
	if (waited) {
		set(&c->good, 0);
		set(&c->rest, next);
		set(&c->next_rest, next < CALM_REST_MOST ? 4 * next : next);
	} else if (good < 4 * next) {
		set(&c->good, good + 1);
	} else if (next > CALM_REST_LEAST) { /* no reactor had to wait for a long time */
		set(&c->good, 0);
		set(&c->next_rest, next / 4);
	}
}
