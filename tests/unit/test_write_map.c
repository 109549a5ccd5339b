/* SPDX-License-Identifier: Apache-2.0 */
/* What is being changed is marked once, and what is elsewhere hardly ever looks like it. */
#include "target/order/write_map.h"
#include "tests/unit/unit.h"

static const uint64_t KB = 1 << 10, MB = 1 << 20, GB = 1 << 30;

static void test_overlap_is_refused(void)
{
	CU_ASSERT(marks_set(1, 64 * KB, 64 * KB));
	CU_ASSERT(!marks_set(1, 64 * KB, 512) && !marks_set(1, 0, 1 * MB));
	CU_ASSERT(!marks_set(1, 127 * KB, 4 * KB));
	/* What was refused left no mark. */
	CU_ASSERT(marks_set(1, 0, 64 * KB) && marks_set(1, 128 * KB, 1 * MB));
	marks_clear(1, 0, 64 * KB);
	marks_clear(1, 64 * KB, 64 * KB);
	marks_clear(1, 128 * KB, 1 * MB);
	CU_ASSERT(marks_set(1, 0, 2 * MB));
	marks_clear(1, 0, 2 * MB);
}

/* No two regions of one range have the same word, wherever it is. */
static void test_longest(void)
{
	for (uint64_t at = 0; at < 64 * GB; at += 2 * GB)
		for (uint64_t before = 0; before <= MARK_MAX; before += MARK_MAX / 4) {
			uint64_t off = at + 64 * MB + 512 - before;

			CU_ASSERT(marks_set(2, off, MARK_MAX));
			marks_clear(2, off, MARK_MAX);
			off = at + 2 * GB + 512 - before;
			CU_ASSERT(marks_set(2, off, MARK_MAX));
			marks_clear(2, off, MARK_MAX);
		}
}

/* Virtual disks on one LU begin at whole GiB, are alike, and write at the same places in each. */
static void test_disks_alike(void)
{
	enum { DISKS = 1000 };
	unsigned refused = 0;

	for (unsigned i = 0; i < DISKS; i++)
		refused += !marks_set(3, i * GB + 5 * MB, 4 * KB);
	CU_ASSERT_EQUAL(refused, 0);
	for (unsigned i = 0; i < DISKS; i++)
		marks_clear(3, i * GB + 5 * MB, 4 * KB);
}

UNIT_MAIN("write_map", UNIT(test_overlap_is_refused), UNIT(test_longest), UNIT(test_disks_alike))
