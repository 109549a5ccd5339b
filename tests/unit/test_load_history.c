/* SPDX-License-Identifier: Apache-2.0 */
/* The history behind the charts of the status page. */
#include <stdbool.h>
#include <string.h>

#include "target/web/load_history.h"
#include "tests/unit/unit.h"

static struct load_history history;
static struct load_sample sample;

static void begin(void)
{
	memset(&history, 0, sizeof(history));
	sample = (struct load_sample){ .at_ms = 1000, .luns = 2, .bytes = { 700, 900 } };
	latency_add(&sample.latency[LOAD_WRITE], 5000000);
	load_history_add(&history, &sample);
}

static void step(void)
{
	sample.at_ms += LOAD_STEP_MS;
	load_history_add(&history, &sample);
}

static bool points_are(const char *want)
{
	json_t *o = load_history_json(&history, sample.at_ms + 1), *w = json_loads(want, 0, NULL);
	const bool same = json_equal(json_object_get(o, "points"), w);

	if (!same)
		json_dumpf(o, stdout, 0);
	json_decref(o);
	json_decref(w);
	return same;
}

static void test_a_point_is_a_difference(void)
{
	begin();
	CU_ASSERT(points_are("[]"));
	sample.bytes[LOAD_WRITE] += 8192;
	for (unsigned i = 0; i < 100; i++)
		latency_add(&sample.latency[LOAD_WRITE], 10000);
	step();
	step();
	CU_ASSERT(points_are("[[5001, 5000, [0, 0, 0, 0], [100, 8192, 1000, 16]],"
			     " [1, 5000, [0, 0, 0, 0], [0, 0, 0, 0]]]"));
}

static void test_a_removed_lun_leaves_a_gap(void)
{
	begin();
	sample.luns--;
	step();
	sample.bytes[LOAD_READ] = 0; /* one was removed and another one added */
	step();
	sample.bytes[LOAD_READ] = 512;
	step();
	CU_ASSERT(points_are("[[1, 5000, [0, 512, 0, 0], [0, 0, 0, 0]]]"));
}

static void test_the_oldest_points_make_room(void)
{
	json_t *o, *points;

	begin();
	for (unsigned i = 0; i < 2 * LOAD_POINTS + 7; i++)
		step();
	o = load_history_json(&history, sample.at_ms);
	points = json_object_get(o, "points");
	CU_ASSERT_EQUAL(json_array_size(points), LOAD_POINTS);
	for (json_int_t i = 0; i < LOAD_POINTS; i++)
		CU_ASSERT_EQUAL(json_integer_value(json_array_get(json_array_get(points, i), 0)),
				(LOAD_POINTS - 1 - i) * LOAD_STEP_MS);
	json_decref(o);
}

UNIT_MAIN("load_history", UNIT(test_a_point_is_a_difference), UNIT(test_a_removed_lun_leaves_a_gap),
	  UNIT(test_the_oldest_points_make_room))
