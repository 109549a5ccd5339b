/* SPDX-License-Identifier: Apache-2.0 */
/* Which hosts have one path left, of those that had several. */
#include <string.h>

#include "target/loop/reactor.h"
#include "target/observe/paths.h"
#include "tests/unit/clock.h"
#include "tests/unit/unit.h"

#define T "iqn.2026-11.com.example:t"

/* How many paths the host had, if it has one left; 0: it has none, several, or never had more. */
static unsigned had(const char *initiator)
{
	unsigned n, had = 0;
	struct path_left *v = paths_left(reactor_now_ms() + PATHS_MS, &n);

	for (unsigned i = 0; i < n; i++)
		if (!strcmp(v[i].initiator, initiator) && !strcmp(v[i].target, T))
			had = v[i].had;
	free(v);
	return had;
}

static void login(const char *initiator, unsigned n)
{
	while (n--)
		path_begins(T, initiator);
}

static void test_one_left(void)
{
	unsigned n;

	clock_stop();
	login("one", 1);
	login("two", 2);
	CU_ASSERT_EQUAL(had("one"), 0);
	CU_ASSERT_EQUAL(had("two"), 0);
	path_ends(T, "two", false);
	CU_ASSERT_EQUAL(had("two"), 2);
	/* It may be back in a moment. */
	CU_ASSERT_PTR_NULL(paths_left(reactor_now_ms() + PATHS_MS - 1, &n));
	CU_ASSERT_EQUAL(n, 0);
	login("two", 1);
	CU_ASSERT_EQUAL(had("two"), 0);
	/* Of four paths two are still two. */
	login("four", 4);
	path_ends(T, "four", false);
	path_ends(T, "four", false);
	CU_ASSERT_EQUAL(had("four"), 0);
	path_ends(T, "four", false);
	CU_ASSERT_EQUAL(had("four"), 4);
	path_ends("another", "four", false);
	CU_ASSERT_EQUAL(had("four"), 4);
	CU_ASSERT_EQUAL(had("one"), 0);
}

/* A host that logs out does not miss the path. */
static void test_logged_out(void)
{
	login("out", 2);
	path_ends(T, "out", true);
	CU_ASSERT_EQUAL(had("out"), 0);
	path_ends(T, "out", true);
	login("out", 1);
	CU_ASSERT_EQUAL(had("out"), 0);
}

/* Both were lost, and one has come back. */
static void test_away(void)
{
	login("away", 2);
	path_ends(T, "away", false);
	path_ends(T, "away", false);
	CU_ASSERT_EQUAL(had("away"), 0);
	login("away", 1);
	CU_ASSERT_EQUAL(had("away"), 2);
	/* It means what it has when it logs out of all and comes again. */
	path_ends(T, "away", true);
	login("away", 1);
	CU_ASSERT_EQUAL(had("away"), 0);
}

/* Names that anybody makes up take no memory for ever, and hosts that are there stay. */
static void test_many(void)
{
	char name[32];

	login("stays", 2);
	path_ends(T, "stays", false);
	for (unsigned i = 0; i < 5000; i++) {
		snprintf(name, sizeof(name), "made-up-%u", i);
		login(name, 2);
		path_ends(T, name, false);
		path_ends(T, name, false);
	}
	CU_ASSERT_EQUAL(had("stays"), 2);
	login("made-up-0", 1);
	CU_ASSERT_EQUAL(had("made-up-0"), 0);
	login(name, 1);
	CU_ASSERT_EQUAL(had(name), 2);
	paths_forget();
	CU_ASSERT_EQUAL(had("stays"), 2);
}

/* "after" stands for the same host in the next program. */
static void test_handover(void)
{
	login("before", 2);
	path_ends(T, "before", false);
	path_resumes(T, "after", paths_lost(T, "before"));
	CU_ASSERT_EQUAL(had("after"), 2);
	login("after", 1);
	CU_ASSERT_EQUAL(had("after"), 0);
}

UNIT_MAIN("paths", UNIT(test_one_left), UNIT(test_logged_out), UNIT(test_away), UNIT(test_many),
	  UNIT(test_handover))
