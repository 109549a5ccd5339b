/* SPDX-License-Identifier: Apache-2.0 */
/* The time within which a driver must probe a disk. commands/outdated.py has the order. */
#include "target/serve/net/session.h"
#include "tests/unit/clock.h"
#include "tests/unit/unit.h"

static const uint8_t first[16] = { 0x12, 0, 0, 0, 36 }, second[16] = { 0x12, 0, 0, 0, 96 };
static const uint8_t pages[16] = { 0x12, 1, 0, 0, 4 }, limits[16] = { 0x12, 1, 0xb0, 0, 64 };
static const uint8_t test_unit_ready[16];

static struct nexus_ref nexus;
static struct session session;
static struct lu_value value;

static bool creates(uint16_t lun, const uint8_t *cdb)
{
	return device_scan_note(&session, lun, &value, cdb, false) == SCAN_CREATED;
}

static void begin_probe(uint16_t lun)
{
	CU_ASSERT_FALSE(creates(lun, first) || creates(lun, second) || creates(lun, pages));
}

static void begin_session(void)
{
	session = (struct session){ .nexus = &nexus };
	value = (struct lu_value){ 0 };
	clock_stop();
	begin_probe(0);
}

static void wait_for_lu(unsigned seconds)
{
	for (; seconds; seconds--) {
		clock_advance(1000);
		CU_ASSERT_FALSE(creates(0, test_unit_ready));
	}
}

static void test_a_pause_ends_the_probe(void)
{
	begin_session();
	wait_for_lu(10);
	CU_ASSERT_TRUE(creates(0, limits));
	begin_session();
	wait_for_lu(11);
	CU_ASSERT_FALSE(creates(0, limits));
}

static void test_the_probe_of_another_lun_revives_none(void)
{
	begin_session();
	clock_advance(11000);
	begin_probe(1);
	CU_ASSERT_FALSE(creates(0, limits));
	CU_ASSERT_TRUE(creates(1, limits));
}

static void test_a_long_scan_of_many_luns(void)
{
	begin_session();
	for (uint16_t lun = 1; lun < 30; lun++) {
		clock_advance(1000);
		begin_probe(lun);
	}
	CU_ASSERT_TRUE(creates(0, limits));
}

static void test_only_a_lu_that_becomes_ready_is_awaited(void)
{
	for (enum lu_away away = LU_HERE; away <= LU_ELSEWHERE; away++) {
		begin_session();
		value = (struct lu_value){ .not_ready = true, .away = away };
		wait_for_lu(60);
		CU_ASSERT_EQUAL(creates(0, limits), away < LU_AWAY_MANUAL);
	}
}

UNIT_MAIN("device_scan", UNIT(test_a_pause_ends_the_probe),
	  UNIT(test_the_probe_of_another_lun_revives_none), UNIT(test_a_long_scan_of_many_luns),
	  UNIT(test_only_a_lu_that_becomes_ready_is_awaited))
