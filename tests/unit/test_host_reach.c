/* SPDX-License-Identifier: Apache-2.0 */
/* When a host has lost a gateway, and where its LUNs may go (host_reach.h, move_rights.h). */
#include "target/serve/cluster/protocol/host_reach.h"
#include "target/serve/cluster/protocol/move_rights.h"
#include "tests/unit/unit.h"

/* This is gateway A. */
enum { A = 1, B = 2, C = 4, ALL = 7, NOP_INTERVAL = 15, LAG_MS = 4000, HOUR_MS = 3600000 };

static uint64_t step(struct host_watch *w, uint32_t open, uint32_t silent, uint64_t now)
{
	const struct host_answers s = { open, silent, open & ~silent, LAG_MS };

	return host_watch_step(w, &s, A, NOP_INTERVAL, now);
}

static struct host_watch here(void)
{
	struct host_watch w = { 0 };

	CU_ASSERT_EQUAL(step(&w, A | B, 0, 0), 0);
	return w;
}

static void test_times(void)
{
	CU_ASSERT_EQUAL(host_ping_s(1), 1);
	CU_ASSERT_EQUAL(host_ping_s(NOP_INTERVAL), 1);
	CU_ASSERT_EQUAL(host_ping_s(3600), 240);
	CU_ASSERT_EQUAL(host_lag_ms(1, 0), LAG_MS);
	CU_ASSERT_EQUAL(host_lag_ms(4, 2500), 9500);
}

static void test_reach(void)
{
	CU_ASSERT_EQUAL(host_reach(&(struct host_answers){ ALL, A, B | C }, A), B | C);
	CU_ASSERT_EQUAL(host_reach(&(struct host_answers){ ALL, B, A | C }, A), A | C);
	CU_ASSERT_EQUAL(host_reach(&(struct host_answers){ ALL, ALL, 0 }, A), ALL);
	/* B does not report silent sessions. */
	CU_ASSERT_EQUAL(host_reach(&(struct host_answers){ ALL, A | C, 0 }, A), A | B);
	CU_ASSERT_EQUAL(host_reach(&(struct host_answers){ ALL, A, C }, A), C);
	CU_ASSERT_EQUAL(host_reach(&(struct host_answers){ ALL, 0, A | C }, A), ALL);
	CU_ASSERT_EQUAL(host_reach(&(struct host_answers){ B | C, 0, C }, A), B | C);
}

static void test_silence_strands_a_host_sooner_than_a_logout(void)
{
	struct host_watch w = here();

	CU_ASSERT_EQUAL(step(&w, A | B, A, 1000), 1000 + LAG_MS);
	CU_ASSERT_EQUAL(step(&w, B, 0, 31000), 1000 + LAG_MS);
	CU_ASSERT_EQUAL(step(&w, A | B, 0, 32000), 0);
	CU_ASSERT_EQUAL(step(&w, B, 0, 33000), 33000 + 25000);
}

static void test_host_that_was_silent_everywhere_has_time_to_return(void)
{
	struct host_watch w = here();

	CU_ASSERT_EQUAL(step(&w, A | B, A, 1000), 1000 + LAG_MS);
	CU_ASSERT_EQUAL(step(&w, A | B, A | B, 3000), 0);
	CU_ASSERT_EQUAL(step(&w, A | B, A, 10000), 10000 + 25000);
}

static void test_absent_host_is_known_for_an_hour(void)
{
	struct host_watch early = here(), late;

	host_watch_absent(&early, 0);
	host_watch_absent(&early, 1000);
	late = early;
	CU_ASSERT_EQUAL(step(&early, B, 0, HOUR_MS - 1), HOUR_MS - 1 + 25000);
	CU_ASSERT_EQUAL(early.state, HOST_ELSEWHERE);
	CU_ASSERT_EQUAL(step(&late, B, 0, HOUR_MS), HOUR_MS + 25000);
	CU_ASSERT_EQUAL(step(&late, B, 0, 2ULL * HOUR_MS), HOUR_MS + 25000);
	CU_ASSERT_EQUAL(late.state, HOST_VISITOR);
	host_watch_absent(&late, 2ULL * HOUR_MS);
	CU_ASSERT_EQUAL(late.state, HOST_UNKNOWN);
}

/* Beside a host that has lost A, and can write at the other gateways. */
static uint32_t permitted_with(struct host_rights host, uint32_t reach)
{
	struct move_rights sum = { 0 };

	move_rights_add(&sum, &(struct host_rights){ true, ALL, ALL }, B | C, A);
	move_rights_add(&sum, &host, reach, A);
	return move_rights_permit(&sum) & (B | C);
}

static void test_no_move_locks_a_writer_out(void)
{
	CU_ASSERT_EQUAL(permitted_with((struct host_rights){ true, ALL, ALL }, ALL), B | C);
	CU_ASSERT_EQUAL(permitted_with((struct host_rights){ true, ALL, ALL }, A | C), C);
	CU_ASSERT_EQUAL(permitted_with((struct host_rights){ true, A | B, A | B }, ALL), B);
	CU_ASSERT_EQUAL(permitted_with((struct host_rights){ true, ALL, C }, ALL), C);
	CU_ASSERT_EQUAL(permitted_with((struct host_rights){ true, A, A }, ALL), 0);
	/* A host that is silent here may go on, until its session is closed. */
	CU_ASSERT_EQUAL(permitted_with((struct host_rights){ true, A, A }, B | C), 0);
	CU_ASSERT_EQUAL(permitted_with((struct host_rights){ true }, B | C), B | C);
	CU_ASSERT_EQUAL(permitted_with((struct host_rights){ false }, ALL), B | C);
}

static void test_a_move_must_help_a_writer(void)
{
	struct move_rights sum = { 0 };

	move_rights_add(&sum, &(struct host_rights){ false }, B | C, A);
	CU_ASSERT_EQUAL(move_rights_permit(&sum) & ALL, ALL);
	move_rights_add(&sum, &(struct host_rights){ true }, B | C, A);
	CU_ASSERT_EQUAL(move_rights_permit(&sum), 0);
	/* A host that still reaches the owner gains nothing. */
	move_rights_add(&sum, &(struct host_rights){ true, ALL, ALL }, ALL, A);
	CU_ASSERT_EQUAL(move_rights_permit(&sum), 0);
	move_rights_add(&sum, &(struct host_rights){ true, B | C, C }, B | C, A);
	CU_ASSERT_EQUAL(move_rights_permit(&sum), C);
}

UNIT_MAIN("host_reach", UNIT(test_times), UNIT(test_reach),
	  UNIT(test_silence_strands_a_host_sooner_than_a_logout),
	  UNIT(test_host_that_was_silent_everywhere_has_time_to_return),
	  UNIT(test_absent_host_is_known_for_an_hour), UNIT(test_no_move_locks_a_writer_out),
	  UNIT(test_a_move_must_help_a_writer))
