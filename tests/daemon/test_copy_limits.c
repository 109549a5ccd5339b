/* SPDX-License-Identifier: Apache-2.0 */
/* What the copies of one host may take of the daemon, and copies that would damage their source. */
#include "tests/daemon/copy.h"

enum { COPIES = 32, MIB_BYTES = MIB * BLOCK };

static struct copy copies[COPIES];
static struct rod rod;

static uint64_t buffers_used(void)
{
	json_t *answer = ask("{\"cmd\": \"status\"}");
	json_int_t used = 0;

	CU_ASSERT(!json_unpack(answer, "{s:{s:{s:I}}}", "result", "buffers", "used", &used));
	json_decref(answer);
	return (uint64_t)used;
}

static uint64_t reactor_turns(void)
{
	json_t *answer = ask("{\"cmd\": \"status\"}"), *reactor;
	json_t *reactors = json_object_get(json_object_get(answer, "result"), "reactors");
	uint64_t turns = 0;
	size_t i;

	json_array_foreach(reactors, i, reactor)
		turns += (uint64_t)json_integer_value(json_object_get(reactor, "turns"));
	json_decref(answer);
	return turns;
}

/* Copies that wait for a disk take no more buffers than their session's reads and writes may. */
static void buffers_while_hung(const struct disk *d)
{
	enum { SHARE = 16 * MIB_BYTES, OTHERS = 4 * MIB_BYTES };
	uint64_t started_ms, used;
	struct wire *w;

	disks_start();
	daemon_stop();
	daemon_edit("limits: {", "limits: {buffers: 64M, ");
	daemon_restart();
	w = host_open("one", NULL);
	disk_write(w, &disk_a, FAULT_LBA, 4 * MIB);
	rod_make(w, &rod, &disk_a, RANGES({ FAULT_LBA, 4 * MIB }));
	disk_fault(d, "hang", true);
	started_ms = wire_now();
	for (unsigned i = 0; i < COPIES; i++) {
		copy_set_write(&copies[i], disk_b.lun, &rod.token, 0,
			       RANGES({ FAULT_LBA, 4 * MIB }));
		CU_ASSERT_FATAL(io_start(w, &copies[i].io));
	}
	CU_ASSERT_FATAL(wire_alive(w));
	wire_sleep(WIRE_QUIET_MS);
	used = buffers_used();
	printf("    %llu MiB of buffers\n", (unsigned long long)used / MIB_BYTES);
	/* The reads of a copy that has run out of time count against their LUN only. */
	CU_ASSERT(used <= SHARE + OTHERS ||
		  (d == &disk_a && wire_now() - started_ms >= SHORT_AFTER_MS));
	disk_fault(d, "hang", false);
	for (unsigned i = 0; i < COPIES; i++)
		copy_wait(&copies[i].io);
	/* The whole share is free again. */
	for (unsigned i = 0; i < 8; i++)
		CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, RANGES({ FAULT_LBA, 4 * MIB })), 0);
	daemon_stop();
}

static void test_buffers_hung_source(void)
{
	buffers_while_hung(&disk_a);
}

static void test_buffers_hung_destination(void)
{
	buffers_while_hung(&disk_b);
}

/* The reactor moves the data of these LUNs itself: less than 8 MiB between two looks at sockets. */
static void test_copies_take_turns(void)
{
	enum { MOVED_MIB = 2 * COPIES * DISK_BLOCKS / MIB };
	struct wire *w;
	uint64_t turns;

	disks_start();
	w = host_open("one", NULL);
	CHECK_RESULT(disk_xcopy(w, disk_c.lun, &disk_a, 0, &disk_c, 0, DISK_BLOCKS / 2), 0);
	turns = reactor_turns();
	for (unsigned i = 0; i < COPIES; i++) {
		copy_set_xcopy(&copies[i], disk_c.lun, &disk_a.cscd, 0, &disk_c.cscd, 0,
			       DISK_BLOCKS);
		CU_ASSERT_FATAL(io_start(w, &copies[i].io));
	}
	for (unsigned i = 0; i < COPIES; i++)
		CHECK_RESULT(copy_wait(&copies[i].io), 0);
	turns = reactor_turns() - turns;
	printf("    %llu turns\n", (unsigned long long)turns);
	CU_ASSERT(turns >= MOVED_MIB / 8);
	daemon_stop();
}

static void test_token_onto_itself(void)
{
	const uint32_t refused = RES_SENSE(KEY_ILLEGAL, 0x2600);
	struct wire *w;

	disks_start();
	w = host_open("one", NULL);
	rod_make(w, &rod, &disk_a, RANGES({ 0, 8 }, { 4 * MIB, 4 * MIB }));
	CHECK_RESULT(rod_use(w, &rod, 8, &disk_a, RANGES({ 5 * MIB, 4 * MIB })), refused);
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_a, RANGES({ 16, 8 }, { 8 * MIB - 1, 8 })), refused);
	CU_ASSERT(disk_is_right(&disk_a));
	/* The token is still valid, and its neighbours may be written. */
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_a, RANGES({ 4 * MIB - 8, 8 }, { 8 * MIB, MIB })), 0);
	CU_ASSERT(disk_is_right(&disk_a));
	daemon_stop();
}

UNIT_MAIN("daemon copy limits", UNIT(test_buffers_hung_source), UNIT(test_buffers_hung_destination),
	  UNIT(test_copies_take_turns), UNIT(test_token_onto_itself))
