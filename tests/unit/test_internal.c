/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of the copy manager get the checks of READ and WRITE (scsi/internal.h). */
#include "scsi/internal.h"
#include "tests/unit/step_world.h"
#include "tests/unit/unit.h"

static const enum io_op changes[] = { IO_WRITE, IO_ZERO, IO_CLONE };
static struct step_world world;

/* For one page. Returns 0 if it may begin, else its sense code or its status. */
static uint32_t begin(enum io_op op, uint64_t off)
{
	struct scsi_cmd c = { .nexus = &world.nexus, .readonly = world.readonly };

	if (scsi_internal_begin(&c, &world.v, &world.gate, op, off, WORLD_PAGE))
		return 0;
	CU_ASSERT_NOT_EQUAL(c.status, SAM_GOOD);
	return c.status == SAM_CHECK_CONDITION ? SENSE_CODE(c.sense.key, c.sense.asc, c.sense.ascq)
					       : c.status;
}

/* Also frees the disk. No command has run, so the world has no other memory. */
static void expect_at(uint64_t off, uint32_t of_reads, uint32_t of_changes)
{
	CU_ASSERT_EQUAL(begin(IO_READ, off), of_reads);
	CU_ASSERT_EQUAL(begin(IO_EXTENT, off), of_reads);
	for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++)
		CU_ASSERT_EQUAL(begin(changes[i], off), of_changes);
	free(world.disk);
}

static void test_range(void)
{
	world_init(&world);
	expect_at(WORLD_SIZE - WORLD_PAGE, 0, 0);
	world_init(&world);
	expect_at(WORLD_SIZE - WORLD_PAGE + 512, 0x052100, 0x052100);
}

static void test_host_that_may_only_read(void)
{
	world_init(&world);
	world.readonly = true;
	expect_at(0, 0, 0x072700);
}

static void test_failed_lu(void)
{
	world_init(&world);
	world.v.failed = true;
	expect_at(0, 0, 0x043e01);
}

static void test_reservation(void)
{
	world_init(&world);
	world.gate.access = 1 << PRC_READ;
	expect_at(0, 0, SAM_RESERVATION_CONFLICT);
}

UNIT_MAIN("internal commands", UNIT(test_range), UNIT(test_host_that_may_only_read),
	  UNIT(test_failed_lu), UNIT(test_reservation))
