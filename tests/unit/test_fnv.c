/* SPDX-License-Identifier: Apache-2.0 */
/* target/runtime/base/fnv.h, whose values are stored. */
#include "target/runtime/base/fnv.h"
#include "tests/unit/unit.h"

static void test_published_values(void)
{
	CU_ASSERT_EQUAL(fnv32_text(FNV32_START, "foobar"), 0xbf9cf968);
	CU_ASSERT_EQUAL(fnv64_text(FNV64_START, "foobar"), 0x85944171f73967e8);
}

/* char is signed on some processors. */
static void test_high_bytes(void)
{
	CU_ASSERT_EQUAL(fnv32_text(FNV32_START, "\xff"), fnv32_step(FNV32_START, 0xff));
	CU_ASSERT_EQUAL(fnv64_text(FNV64_START, "\xff"), fnv64_step(FNV64_START, 0xff));
}

UNIT_MAIN("fnv", UNIT(test_published_values), UNIT(test_high_bytes))
