/* SPDX-License-Identifier: Apache-2.0 */
/* Which drives get a read cache, and when they lose it. */
#include "target/serve/cache/drive_speed.h"
#include "tests/unit/unit.h"

#define MS  UINT64_C(1000000)
#define SEC (1000 * MS)

enum { LEN = 4096 };

/* Ten seconds of reads, of which one in `every` is slow. */
static bool gets_cache(uint64_t iops, uint64_t len, unsigned every)
{
	struct slow_reads slow = { 0 };

	for (uint64_t i = every; i < 10 * iops; i += every)
		if (slow_reads_note(&slow, (struct drive_work){ i, i, i * len, i * SEC / iops }))
			return true;
	return false;
}

static void test_only_a_slow_drive_gets_a_cache(void)
{
	CU_ASSERT(gets_cache(100, LEN, 1) && gets_cache(2000, LEN, 3));
	CU_ASSERT(!gets_cache(1000, LEN, 10));	  /* hiccups */
	CU_ASSERT(!gets_cache(100000, LEN, 1));	  /* a deep queue */
	CU_ASSERT(!gets_cache(2000, 1 << 20, 1)); /* the same, with long reads */
	CU_ASSERT(read_is_slow(LEN, 4 * MS) && !read_is_slow(1 << 20, 4 * MS));
}

static bool loses_cache(uint64_t iops, uint64_t latency_ns, uint64_t seconds)
{
	struct drive_watch watch = { 0 };

	for (uint64_t i = 0; i < seconds * iops; i++)
		if (drive_watch_note(&watch, (struct ended_request){ LEN, latency_ns,
								     i * SEC / iops, true }))
			return true;
	return false;
}

static void test_a_drive_that_is_fast_loses_it(void)
{
	CU_ASSERT(!loses_cache(200, 5 * MS, 600) && !loses_cache(200, MS / 10, 200));
	CU_ASSERT(!loses_cache(1, MS / 10, 600)); /* only the probes */
	CU_ASSERT(loses_cache(200, MS / 10, 400) && loses_cache(50000, 5 * MS, 11));
}

UNIT_MAIN("drive_speed", UNIT(test_only_a_slow_drive_gets_a_cache),
	  UNIT(test_a_drive_that_is_fast_loses_it))
