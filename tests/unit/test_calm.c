/* SPDX-License-Identifier: Apache-2.0 */
/* When a reactor may submit to a file's disk itself. */
#include "target/io/calm.h"
#include "tests/unit/unit.h"

static const uint64_t ms = 1000000;

static void test_when(void)
{
	struct calm *c = calm_of(7);
	uint64_t now = 1000 * ms;

	CU_ASSERT_PTR_NOT_NULL_FATAL(c);
	CU_ASSERT_PTR_EQUAL(calm_of(7), c);
	CU_ASSERT_PTR_NOT_EQUAL(calm_of(8), c);
	/* Nothing is known of it; it ended something; that was long ago. */
	CU_ASSERT(!calm_is(c, now));
	calm_given(c);
	CU_ASSERT(!calm_is(c, now));
	calm_ended(c, now);
	CU_ASSERT(calm_is(c, now + 1 * ms));
	CU_ASSERT(!calm_is(c, now + CALM_ENDED_MS * ms));
	/* It has enough to do. */
	for (unsigned i = 0; i < CALM_GIVEN; i++) {
		CU_ASSERT(calm_is(c, now));
		calm_given(c);
	}
	CU_ASSERT(!calm_is(c, now));
	calm_ended(c, now);
	CU_ASSERT(calm_is(c, now));
	calm_free();
}

/* How many requests are left to threads after a reactor had to wait. */
static unsigned rest(struct calm *c)
{
	unsigned n = 0;

	calm_submitted(c, true);
	for (; !calm_is(c, 0); n++) {
		calm_given(c);
		calm_ended(c, 0);
	}
	return n;
}

static void test_had_to_wait(void)
{
	struct calm *c = calm_of(7);

	CU_ASSERT_PTR_NOT_NULL_FATAL(c);
	CU_ASSERT_EQUAL(rest(c), CALM_REST_LEAST);
	CU_ASSERT_EQUAL(rest(c), 4 * CALM_REST_LEAST);
	for (unsigned i = 0; i < 10; i++)
		rest(c);
	CU_ASSERT_EQUAL(rest(c), CALM_REST_MOST);
	/* All is well for long: it is forgotten, step by step. */
	for (unsigned i = 0; i < 16 * CALM_REST_MOST; i++)
		calm_submitted(c, false);
	CU_ASSERT_EQUAL(rest(c), CALM_REST_LEAST);
	calm_free();
}

int main(void)
{
	static const struct unit_test tests[] = {
		UNIT(test_when),
		UNIT(test_had_to_wait),
	};

	return unit_run("calm", tests, sizeof(tests) / sizeof(tests[0]));
}
