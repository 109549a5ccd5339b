/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/caches.h"

#include <string.h>

#include "target/runtime/io/lazy_memory.h"
#include "target/serve/cache/page_pool.h"
#include "target/serve/lu/read_cache.h"
#include "tests/sim/hooks.h"
#include "tests/sim/sim.h"

enum { SEEDS_OF_A_KIND = 4000000, PAGE = 4096, OFFERS = 64, WORLD_POOL = 16 * 8 * PAGE };

static uint64_t case_pool;
static struct {
	uint8_t *p;
	size_t bytes;
} offers[OFFERS]; /* the latest */
static unsigned noffers;

void caches_set_pool(uint64_t bytes)
{
	case_pool = bytes;
}

bool caches_allowed(void)
{
	if (world.directed)
		return case_pool;
	/* Not drawn, so that the other seeds keep their meaning. */
	return sim_seed / SEEDS_OF_A_KIND % 2 && !world.store_commands;
}

void caches_daemon_started(void)
{
	memset(offers, 0, sizeof(offers));
	noffers = 0;
	if (caches_allowed())
		page_pool_set_size(world.directed ? case_pool : WORLD_POOL);
}

void caches_reclaim(unsigned per_mille)
{
	for (unsigned i = 0; i < OFFERS; i++)
		for (size_t at = 0; at < offers[i].bytes; at += PAGE)
			if (rnd_chance(per_mille))
				memset(offers[i].p + at, 0, PAGE);
}

void caches_stir(struct lu *lu)
{
	if (!caches_allowed() || lu->id.witness)
		return;
	if (rnd_chance(100))
		read_cache_switch(lu, rnd_chance(950));
	if (rnd_chance(30))
		caches_reclaim(300);
}

/* ---- in place of runtime/io/lazy_memory.c ---------------------------------------------------- */

void *lazy_map(size_t bytes)
{
	return sim_calloc(1, bytes);
}

void lazy_unmap(void *p, size_t)
{
	memset(offers, 0, sizeof(offers));
	sim_free(p);
}

void lazy_offer(void *p, size_t bytes)
{
	offers[noffers % OFFERS].p = p;
	offers[noffers++ % OFFERS].bytes = bytes;
}

void lazy_discard(void *p, size_t bytes)
{
	memset(p, 0, bytes);
}
