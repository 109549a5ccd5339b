/* SPDX-License-Identifier: Apache-2.0 */
/* Tokens, results and running copies in an upgrade. */
#include "tests/daemon/copy.h"

static void test_tokens_stay_valid(void)
{
	struct rod in_memory, in_file;
	struct wire *w, *far;

	disks_start();
	w = host_open("one", NULL);
	far = host_open("one", WIRE_TARGET2);
	disk_write(far, &disk_far, 0, 64);
	rod_make(w, &in_memory, &disk_a, RANGES({ 3, MIB }, { 5 * MIB, 9 }));
	rod_make(far, &in_file, &disk_far, RANGES({ 0, 64 }));
	daemon_upgrade();
	daemon_upgrade();
	CHECK_RESULT(rod_use(w, &in_memory, 0, &disk_b, RANGES({ 1, MIB + 9 })), 0);
	CHECK_RESULT(rod_use(w, &in_file, 0, &disk_c, RANGES({ 7, 64 })), 0);
	CU_ASSERT(disk_is_right(&disk_b) && disk_is_right(&disk_c));
	daemon_stop();
}

/* An invalid token is not reported as one of another server, which would end offloading. */
static void test_changes_revoke_tokens(void)
{
	struct rod before, after;
	struct wire *w;

	disks_start();
	w = host_open("one", NULL);
	rod_make(w, &before, &disk_a, RANGES({ 0, 8 }));
	rod_make(w, &after, &disk_a, RANGES({ 100, 8 }, { 200, 8 }));
	disk_write(w, &disk_a, 7, 1);
	daemon_upgrade();
	disk_write(w, &disk_a, 207, 1);
	CU_ASSERT(is_bad_token(rod_use(w, &before, 0, &disk_b, RANGES({ 0, 8 }))));
	CU_ASSERT(is_bad_token(rod_use(w, &after, 0, &disk_b, RANGES({ 0, 8 }))));
	CU_ASSERT(disk_is_right(&disk_b));
	daemon_stop();
}

static void test_results_stay_with_their_session(void)
{
	struct rod_info before, after;
	struct wire *w, *other_path;
	uint32_t populated, written;
	struct rod rod;

	disks_start();
	w = host_open("one", NULL);
	other_path = host_open("one", NULL);
	rod_make(w, &rod, &disk_a, RANGES({ 0, 100 }));
	populated = copy_last_id;
	CHECK_RESULT(rod_use(w, &rod, 0, &disk_b, RANGES({ 0, 120 })), RES_SHORT);
	written = copy_last_id;
	CHECK_RESULT(copy_receive(w, disk_b.lun, written, &before), 0);
	daemon_upgrade();
	daemon_upgrade();
	CHECK_RESULT(copy_receive(other_path, disk_b.lun, written, &after), 0);
	CU_ASSERT(after.action == ROD_WRITE && after.status == ROD_RESIDUAL);
	CU_ASSERT(after.blocks == 100 && after.scsi_status == before.scsi_status);
	CHECK_RESULT(copy_receive(w, disk_a.lun, populated, &after), 0);
	CU_ASSERT(after.has_token && !memcmp(&after.token, &rod.token, sizeof(rod.token)));
	wire_close(w);
	CU_ASSERT(UNIT_AWAIT(copy_receive(other_path, disk_b.lun, written, &after) == RES_BAD_CDB));
	daemon_stop();
}

static void test_creator_loses_access(void)
{
	struct wire *w, *creator;
	struct rod rod;

	disks_start();
	w = host_open("one", NULL);
	creator = host_open("two", NULL);
	rod_make(creator, &rod, &disk_a, RANGES({ 0, 8 }));
	wire_close(creator);
	daemon_edit("hosts: [one, two, checker,", "hosts: [one, checker,");
	daemon_upgrade();
	CU_ASSERT(is_bad_token(rod_use(w, &rod, 0, &disk_b, RANGES({ 0, 8 }))));
	daemon_stop();
}

/* At this rate the copy would take 15 s, and its session would be logged out. */
static void test_slow_copy_ends_with_an_error(void)
{
	static struct copy copy;
	struct wire *w;

	disks_start();
	disk_configure(&disk_b, "bandwidth: 1M");
	w = host_open("one", NULL);
	copy_set_xcopy(&copy, disk_b.lun, &disk_a.cscd, 0, &disk_b.cscd, 0, DISK_BLOCKS);
	CU_ASSERT_FATAL(io_start(w, &copy.io) && wire_alive(w));
	daemon_upgrade();
	CU_ASSERT_EQUAL(copy_wait(&copy.io) >> 16, KEY_COPY_ABORTED);
	CU_ASSERT(wire_alive(w));
	daemon_edit(" bandwidth: 1M,", "");
	daemon_reload();
	CU_ASSERT(disk_accept_part(&disk_b, &disk_a) < DISK_BLOCKS);
	daemon_stop();
}

UNIT_MAIN("daemon copy upgrade", UNIT(test_tokens_stay_valid), UNIT(test_changes_revoke_tokens),
	  UNIT(test_results_stay_with_their_session), UNIT(test_creator_loses_access),
	  UNIT(test_slow_copy_ends_with_an_error))
