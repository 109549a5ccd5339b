/* SPDX-License-Identifier: Apache-2.0 */
/* How many reads a move may have in its drive. */
#include "scsi/limits.h"
#include "target/serve/manage/move_pace.h"
#include "target/serve/qos/drive_window.h"
#include "tests/unit/unit.h"

enum { READ_COST = IO_UNIT_MAX + WINDOW_COMMAND, START_MS = 100000 };

struct world {
	struct move_pace pace;
	struct move_sample sample;
	unsigned reading, wait_ms;
};

/* Returns how many reads it has begun. */
static unsigned begin_reads(struct world *w)
{
	const unsigned before = w->reading;

	while (w->reading < 100 && move_pace_allows(&w->pace, w->sample, w->reading, &w->wait_ms)) {
		move_pace_began(&w->pace, IO_UNIT_MAX);
		w->reading++;
		w->sample.transfers++;
	}
	return w->reading - before;
}

static void end_reads(struct world *w, uint64_t took_ms)
{
	w->sample.now_ms += took_ms;
	move_pace_ended(&w->pace, w->sample.now_ms, took_ms);
	w->reading = 0;
}

static void test_its_own_reads_leave_a_drive_idle(void)
{
	struct world w = { .sample.now_ms = START_MS };

	for (unsigned i = 0; i < 300; i++) {
		CU_ASSERT_EQUAL(begin_reads(&w), MOVE_IDLE_READS);
		end_reads(&w, 10);
	}
}

static void test_it_takes_turns_with_a_light_load(void)
{
	struct world w = { .sample = { .now_ms = START_MS, .transfers = 1 } };

	CU_ASSERT_EQUAL(begin_reads(&w), 1);
	end_reads(&w, 20);
	w.sample.now_ms += 19;
	CU_ASSERT_EQUAL(begin_reads(&w), 0);
	CU_ASSERT_EQUAL(w.wait_ms, 1);
	w.sample.now_ms++;
	CU_ASSERT_EQUAL(begin_reads(&w), 1);
	end_reads(&w, 1000);
	CU_ASSERT_EQUAL(begin_reads(&w), MOVE_IDLE_READS); /* the load has ended */
}

static void test_it_gets_a_sixth_of_a_saturated_drive(void)
{
	struct world w = { .sample.now_ms = START_MS, .reading = 1 };

	for (unsigned i = 0; i < 60; i++) {
		w.sample.transfers++;
		w.sample.completed += READ_COST + 6; /* so that no share is rounded down */
		(void)begin_reads(&w);
	}
	CU_ASSERT_EQUAL(w.reading, 1 + 10);
}

static void test_a_pause_saves_up_no_burst(void)
{
	struct world w = { .sample = { START_MS, 1, UINT64_C(1) << 40 }, .reading = 1 };

	CU_ASSERT_EQUAL(begin_reads(&w), 2);
}

UNIT_MAIN("move_pace", UNIT(test_its_own_reads_leave_a_drive_idle),
	  UNIT(test_it_takes_turns_with_a_light_load),
	  UNIT(test_it_gets_a_sixth_of_a_saturated_drive), UNIT(test_a_pause_saves_up_no_burst))
