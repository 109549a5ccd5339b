/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast top`: from two answers of the daemon to what happens per second. */
#include <string.h>

#include "target/tools/cli/query/cli_rates.h"
#include "target/tools/cli/terminal/cli_table.h"
#include "tests/unit/unit.h"

/* What cli_rates() makes of two answers. The caller's. */
static json_t *rates(const char *before, const char *after)
{
	json_t *b = json_loads(before, 0, NULL), *a = json_loads(after, 0, NULL), *r;

	if (!b || !a)
		abort();
	r = cli_rates(b, a);
	json_decref(b);
	json_decref(a);
	return r;
}

static json_int_t number(json_t *r, const char *list, size_t i, const char *name)
{
	return json_integer_value(cli_at(json_array_get(cli_at(r, list), i), name));
}

static const char *text(json_t *r, const char *list, size_t i, const char *name)
{
	return json_string_value(cli_at(json_array_get(cli_at(r, list), i), name)) ?: "";
}

#define LUN(n, count, us, classes)                                                         \
	"{\"target\": \"t\", \"lun\": " #n ", \"name\": \"lun" #n "\", \"count\": " #count \
	", \"time_us\": " #us ", \"read_bytes\": " #count "00, \"written_bytes\": 0, "     \
	"\"tasks\": 3, \"classes\": [" classes "]}"
#define SESSION(conn, ini, count)                                                    \
	"{\"initiator\": \"" ini "\", \"connection\": " #conn ", \"count\": " #count \
	", \"time_us\": 1000, \"read_bytes\": 0, \"written_bytes\": 0, \"tasks\": 1}"
#define ANSWER(at, luns, sessions) \
	"{\"at_us\": " #at ", \"luns\": [" luns "], \"sessions\": [" sessions "]}"

/* The busiest first; only what came in between counts, also for the percentile. */
static void test_luns(void)
{
	json_t *r =
		rates(ANSWER(1000000, LUN(0, 100, 900, "0, 100") "," LUN(1, 5, 5, "5"), ""),
		      ANSWER(3000000, LUN(0, 110, 1900, "0, 110") "," LUN(1, 2005, 5, "2005"), ""));

	CU_ASSERT_DOUBLE_EQUAL(json_real_value(cli_at(r, "seconds")), 2, 0.001);
	CU_ASSERT_STRING_EQUAL(text(r, "luns", 0, "name"), "lun1");
	CU_ASSERT_EQUAL(number(r, "luns", 0, "iops"), 1000);
	CU_ASSERT_EQUAL(number(r, "luns", 0, "read_bytes"), 100000);
	CU_ASSERT_EQUAL(number(r, "luns", 0, "mean_us"), 0);
	CU_ASSERT_EQUAL(number(r, "luns", 1, "iops"), 5);
	CU_ASSERT_EQUAL(number(r, "luns", 1, "mean_us"), 100);
	CU_ASSERT_EQUAL(number(r, "luns", 1, "tasks"), 3);
	CU_ASSERT(number(r, "luns", 1, "p99_us") > 8 && number(r, "luns", 1, "p99_us") < 17);
	json_decref(r);
}

/* A daemon that was restarted counts anew, and so does a LUN that came. */
static void test_anew(void)
{
	json_t *r = rates(ANSWER(0, LUN(0, 1000, 5000, "0, 0, 0, 1000"), ""),
			  ANSWER(1000000, LUN(0, 10, 100, "0, 10") "," LUN(7, 4, 40, "4"), ""));

	CU_ASSERT_EQUAL(number(r, "luns", 0, "iops"), 10);
	CU_ASSERT_EQUAL(number(r, "luns", 0, "mean_us"), 10);
	CU_ASSERT(number(r, "luns", 0, "p99_us") < 17);
	CU_ASSERT_EQUAL(number(r, "luns", 1, "iops"), 4);
	json_decref(r);
}

#define COPIES(n, bytes, refused)                                        \
	"{\"target\": \"t\", \"lun\": " #n ", \"copied_bytes\": " #bytes \
	", \"copies_refused\": " #refused "}"

/* A LUN to which only copies write is busy, too. */
static void test_copies(void)
{
	json_t *r = rates(ANSWER(0, LUN(0, 1, 1, "1") "," COPIES(1, 1000, 2), ""),
			  ANSWER(2000000, LUN(0, 2, 2, "2") "," COPIES(1, 8001000, 5), ""));

	CU_ASSERT_EQUAL(number(r, "luns", 0, "lun"), 1);
	CU_ASSERT_EQUAL(number(r, "luns", 0, "copied_bytes"), 4000000);
	CU_ASSERT_EQUAL(number(r, "luns", 0, "copies_refused"), 3);
	json_decref(r);
}

/* The paths of a host are added up, whichever of them came or went. */
static void test_hosts(void)
{
	json_t *r =
		rates(ANSWER(0, "", SESSION(1, "a", 10) "," SESSION(2, "b", 100)),
		      ANSWER(1000000, "",
			     SESSION(1, "a", 20) "," SESSION(3, "b", 7) "," SESSION(4, "a", 5)));

	CU_ASSERT_EQUAL(json_array_size(cli_at(r, "hosts")), 2);
	CU_ASSERT_STRING_EQUAL(text(r, "hosts", 0, "initiator"), "a");
	CU_ASSERT_EQUAL(number(r, "hosts", 0, "iops"), 15);
	CU_ASSERT_EQUAL(number(r, "hosts", 0, "sessions"), 2);
	CU_ASSERT_EQUAL(number(r, "hosts", 0, "tasks"), 2);
	CU_ASSERT_EQUAL(number(r, "hosts", 1, "iops"), 7);
	json_decref(r);
}

/* Nothing happened, or the answers lack what is expected. */
static void test_nothing(void)
{
	json_t *r = rates(ANSWER(5, LUN(0, 1, 1, "1"), ""), ANSWER(5, LUN(0, 1, 1, "1"), ""));

	CU_ASSERT_EQUAL(number(r, "luns", 0, "iops"), 0);
	CU_ASSERT(json_is_null(cli_at(json_array_get(cli_at(r, "luns"), 0), "mean_us")));
	CU_ASSERT(json_is_null(cli_at(json_array_get(cli_at(r, "luns"), 0), "p99_us")));
	json_decref(r);
	json_decref(rates("{}", "{}"));
	json_decref(rates("{}", "{\"luns\": [{}, 1], \"sessions\": [{}, null]}"));
}

UNIT_MAIN("cli_rates", UNIT(test_luns), UNIT(test_anew), UNIT(test_copies), UNIT(test_hosts),
	  UNIT(test_nothing))
