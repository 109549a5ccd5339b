/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of the read caches, with the real kernel. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "target/serve/cache/page_pool.h"
#include "tests/unit/unit.h"

enum { SECTOR = 512, PAGE = 4096, POOL = 4 << 20, STORE = 2 * POOL, LONGEST = 32 * SECTOR };

static struct page_owner *begin(void)
{
	page_pool_set_size(POOL);
	return page_owner_new();
}

static void end(struct page_owner *o)
{
	page_owner_put(o);
	page_pool_end();
}

/* As under memory pressure. Returns the number of mappings that core dumps and children lack. */
static unsigned page_out(void)
{
	FILE *maps = fopen("/proc/self/smaps", "re");
	unsigned found = 0;
	void *from = NULL, *to = NULL, *a, *b;
	char line[512];

	while (maps && fgets(line, sizeof(line), maps)) {
		if (sscanf(line, "%p-%p", &a, &b) == 2) {
			from = a;
			to = b;
		} else if (strstr(line, "VmFlags:") && strstr(line, " dd") && strstr(line, " dc")) {
			found += !madvise(from, (size_t)((char *)to - (char *)from), MADV_PAGEOUT);
		}
	}
	if (maps)
		(void)fclose(maps);
	return found;
}

struct user {
	pthread_t thread;
	unsigned seed, hits, wrong;
};

static atomic_uint users_left;

static void *use_randomly(void *user)
{
	struct user *u = user;
	struct page_owner *o = page_owner_new();
	uint8_t *store = calloc(1, STORE), data[LONGEST];

	for (unsigned i = 0; o && store && i < 20000; i++) {
		const unsigned area = rand_r(&u->seed) % 4 ? STORE / 64 : STORE - LONGEST;
		const struct span range = { (uint64_t)rand_r(&u->seed) % area / SECTOR * SECTOR,
					    (uint64_t)(1 + rand_r(&u->seed) % 32) * SECTOR };
		const int action = rand_r(&u->seed) % 8;

		if (action < 4)
			memset(store + range.off, 1 + rand_r(&u->seed) % 255, range.len);
		if (action < 3) {
			page_pool_write(o, range, store + range.off);
		} else if (action == 3) {
			page_pool_drop(o, range);
		} else if (page_pool_read(o, range, data, (enum page_use)(action % 3))) {
			u->hits++;
			u->wrong += memcmp(data, store + range.off, range.len) != 0;
		}
	}
	page_owner_put(o);
	free(store);
	users_left--;
	return NULL;
}

static void test_hits_are_right_while_pages_vanish(void)
{
	struct user users[] = { { .seed = 1 }, { .seed = 2 } };

	page_pool_set_size(POOL);
	users_left = 2;
	for (struct user *u = users; u < users + 2; u++)
		CU_ASSERT_FALSE_FATAL(pthread_create(&u->thread, NULL, use_randomly, u));
	for (unsigned i = 0; i < 20 && users_left; i++)
		page_out();
	for (const struct user *u = users; u < users + 2; u++) {
		pthread_join(u->thread, NULL);
		CU_ASSERT(u->hits > 0 && !u->wrong);
	}
	page_pool_end();
}

static void test_the_kernel_takes_pages_without_swap(void)
{
	static uint8_t data[256 * PAGE];
	const struct span all = { 0, 32 * (uint64_t)PAGE };
	struct page_owner *o = begin();

	memset(data, 7, sizeof(data));
	page_pool_write(o, all, data);
	CU_ASSERT_EQUAL(page_pool_find(o, all), all.len);
	CU_ASSERT(page_out() > 0);
	CU_ASSERT(!page_pool_read(o, all, data, PAGE_REUSED));
	end(o);
}

static void test_size_is_limited_and_reused_pages_stay(void)
{
	static uint8_t data[PAGE];
	const struct span hot = { 0, PAGE };
	struct page_owner *o = begin();
	unsigned misses = 0;

	page_pool_write(o, hot, data);
	for (uint64_t i = 1; i < 4 * POOL / PAGE; i++) {
		misses += !page_pool_read(o, hot, data, PAGE_REUSED);
		page_pool_write(o, (struct span){ i << 20, PAGE }, data);
	}
	CU_ASSERT(!misses && page_owner_bytes(o) == POOL);
	end(o);
}

static void test_suspension_frees_all(void)
{
	static uint8_t data[PAGE];
	const struct span page = { 0, PAGE };
	struct page_owner *o = begin();

	page_pool_write(o, page, data);
	page_pool_suspend();
	page_pool_write(o, page, data);
	CU_ASSERT(!page_owner_bytes(o) && !page_pool_find(o, page));
	page_pool_resume();
	page_pool_write(o, page, data);
	CU_ASSERT(page_pool_read(o, page, data, PAGE_PASSED));
	end(o);
}

UNIT_MAIN("page_pool", UNIT(test_hits_are_right_while_pages_vanish),
	  UNIT(test_the_kernel_takes_pages_without_swap),
	  UNIT(test_size_is_limited_and_reused_pages_stay), UNIT(test_suspension_frees_all))
