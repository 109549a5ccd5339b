/* SPDX-License-Identifier: Apache-2.0 */
/* The size of the read caches' memory. test_page_reclaim.c has the tests that need the kernel. */
#include "target/serve/cache/page_pool.h"
#include "tests/unit/unit.h"

enum { PAGE = 4096, POOL = 4 << 20 };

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

static void test_little_memory_gets_no_cache(void)
{
	CU_ASSERT_EQUAL(page_pool_size_for(1535 << 20), 0);
	CU_ASSERT_EQUAL(page_pool_size_for(1536 << 20), 384 << 20);
}

UNIT_MAIN("page_pool", UNIT(test_little_memory_gets_no_cache),
	  UNIT(test_size_is_limited_and_reused_pages_stay), UNIT(test_suspension_frees_all))
