/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/config_frame.h"

#define SECTION(keys) LUN "path: a, snapshots: {" keys "}}\n"
#define AT	      "t.yaml:4: targets[0].luns[0].snapshots"

static uint32_t every_of(const char *text)
{
	struct config *c = good(text);
	const uint32_t every = c->targets[0].luns[0].snapshots.every;

	config_free(c);
	return every;
}

static void test_durations(void)
{
	CU_ASSERT_EQUAL(every_of(SECTION("every: 90s")), 90);
	CU_ASSERT_EQUAL(every_of(SECTION("every: 15m")), 900);
	CU_ASSERT_EQUAL(every_of(SECTION("every: '2h'")), 7200);
	CU_ASSERT_EQUAL(every_of(SECTION("every: 1d")), 86400);
	CU_ASSERT_EQUAL(every_of(SECTION("every: 52w")), 31449600);
#define REFUSED(value)                                                                            \
	bad(SECTION("every: " value),                                                             \
	    AT ".every: found \"" value "\" (expected a duration from 1s to 52w: a whole number " \
	       "and s, m, h, d or w)\n")
	REFUSED("60");
	REFUSED("0s");
	REFUSED("53w");
	REFUSED("1.5h");
	REFUSED("1hour");
	REFUSED("hourly");
	REFUSED("307445734561825861m"); /* 44 s modulo 2^64 */
}

static void test_defaults(void)
{
	struct config *c = good("data_dir: /d\n" SECTION("dir: s"));
	const struct config_snapshots *s = &c->targets[0].luns[0].snapshots;

	CU_ASSERT_STRING_EQUAL(s->dir, "/d/s");
	CU_ASSERT(s->every == 0 && s->keep == 24 && s->reserve == 10);
	CU_ASSERT(s->timeout == 60 && s->max_pause == 5);
	config_free(c);
}

static void test_keys_that_need_others(void)
{
	bad(SECTION("at: 22:30"), AT ".at: has no meaning alone (expected every beside it)\n");
	bad(SECTION("keep: 3"), AT ".keep: has no meaning alone (expected every beside it)\n");
	bad(SECTION("group: g"), AT ".group: has no meaning alone (expected every beside it)\n");
	bad(SECTION("create: x"), AT ".create: has no meaning alone (expected delete beside it)\n");
	bad(SECTION("delete: x"), AT ".delete: has no meaning alone (expected create beside it)\n");
}

static void test_kinds_of_luns(void)
{
	bad(LUN "path: a, type: witness, snapshots: {every: 1h}}\n",
	    AT ": has no meaning for a witness (expected only with type: data, because nothing "
	       "may pause a witness)\n");
	bad(LUN "backend: rbd, image: i, snapshots: {dir: /s}}\n",
	    AT ".dir: has no meaning with backend: rbd (expected none: Ceph keeps the "
	       "snapshots)\n");
	config_free(good(LUN "backend: rbd, image: i, snapshots: {every: 1h, before: x}}\n"));
	bad(LUN "path: a, origin: a}\n", "t.yaml:4: targets[0].luns[0].origin: is the LUN itself "
					 "(expected the name of another LUN)\n");
}

static void test_group_has_one_interval(void)
{
#define SECOND(keys)                                                                 \
	SECTION("every: 1h, group: g")                                               \
	"- name: iqn.2026-11.com.example:empty\n- name: iqn.2026-11.com.example:u\n" \
	"  luns: [{lun: 0, name: b, path: b, snapshots: {" keys "}}]\n"
	config_free(good(SECOND("every: 60m, group: g")));
	config_free(good(SECOND("every: 2h, group: h")));
	bad(SECOND("every: 1h, at: 0:30, group: g"),
	    "t.yaml:7: targets[2].luns[0].snapshots.group: has a LUN with another 'at' on line 4 "
	    "(expected the same in one group)\n");
	bad(SECOND("every: 2h, group: g"),
	    "t.yaml:7: targets[2].luns[0].snapshots.every: differs from that of another LUN on "
	    "line 4 (expected the same in one group)\n");
}

static void test_group_size(void)
{
	static char text[8192] = SECTION("every: 1h, group: g");

	for (unsigned i = 1; i <= 64; i++) {
		if (i == 64)
			config_free(good(text));
		(void)snprintf(text + strlen(text), sizeof(text) - strlen(text),
			       "  - {lun: %u, name: l%u, path: l%u, snapshots: {every: 1h, group: "
			       "g}}\n",
			       i, i, i);
	}
	bad(text, "t.yaml:68: targets[0].luns[64].snapshots.group: has too many LUNs (expected at "
		  "most 64)\n");
}

UNIT_MAIN("config_snapshots", UNIT(test_durations), UNIT(test_defaults),
	  UNIT(test_keys_that_need_others), UNIT(test_kinds_of_luns),
	  UNIT(test_group_has_one_interval), UNIT(test_group_size))
