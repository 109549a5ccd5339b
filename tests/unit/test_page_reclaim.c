/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of the read caches, while the real kernel takes its pages. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "target/serve/cache/page_pool.h"
#include "tests/unit/unit.h"

enum { SECTOR = 512, PAGE = 4096, POOL = 4 << 20, STORE = 2 * POOL, LONGEST = 32 * SECTOR };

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
	struct page_owner *o;

	page_pool_set_size(POOL);
	o = page_owner_new();
	memset(data, 7, sizeof(data));
	page_pool_write(o, all, data);
	CU_ASSERT_EQUAL(page_pool_find(o, all), all.len);
	CU_ASSERT(page_out() > 0);
	CU_ASSERT(!page_pool_read(o, all, data, PAGE_REUSED));
	page_owner_put(o);
	page_pool_end();
}

UNIT_MAIN("page_reclaim", UNIT(test_hits_are_right_while_pages_vanish),
	  UNIT(test_the_kernel_takes_pages_without_swap))
