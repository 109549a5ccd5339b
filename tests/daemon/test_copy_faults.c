/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies from disk_a to the same blocks of disk_b while one of them hangs or fails. Most tests run
 * for both commands and both ends.
 */
#include "tests/daemon/copy.h"

enum {
	BLOCKS = 12 * MIB,
	LAST = BLOCKS - 8, /* blocks that a hung copy has not reached */
};

static struct wire *w;
static struct copy copy;
static struct rod rod;
static uint64_t started_ms;
static bool odx;
static struct disk *faulty;

static void each_case(void (*test)(void))
{
	for (unsigned i = 0; i < 4; i++) {
		const unsigned failures = CU_get_number_of_failures();

		odx = i & 1;
		faulty = i & 2 ? &disk_b : &disk_a;
		disks_start();
		w = host_open("one", NULL);
		test();
		daemon_stop();
		if (CU_get_number_of_failures() != failures)
			printf("    that was with %s and faults of LUN %s\n", odx ? "ODX" : "XCOPY",
			       faulty->name);
	}
}

static void copy_prepare(struct wire *on, struct copy *c, const struct disk *src,
			 const struct disk *dst, uint32_t lba, uint16_t blocks)
{
	if (odx) {
		rod_make(on, &rod, src, RANGES({ lba, blocks }));
		copy_set_write(c, dst->lun, &rod.token, 0, RANGES({ lba, blocks }));
	} else {
		copy_set_xcopy(c, dst->lun, &src->cscd, lba, &dst->cscd, lba, blocks);
	}
}

/* Whether WRITE USING TOKEN has run out of time, which a stall of the machine can cause. */
static bool timed_out(void)
{
	return io_result(&copy.io) == RES_SHORT && wire_now() - started_ms >= SHORT_AFTER_MS;
}

/* Returns when the first unit of the copy hangs. */
static void start_hung(void)
{
	disk_fault(faulty, "hang", true);
	do {
		copy_prepare(w, &copy, &disk_a, &disk_b, FAULT_LBA, BLOCKS - FAULT_LBA);
		started_ms = wire_now();
		CU_ASSERT_FATAL(io_start(w, &copy.io));
		CU_ASSERT_FATAL(UNIT_AWAIT(disk_has_fault(faulty) || io_wait(&copy.io, 1)));
		CU_ASSERT_FATAL(!copy.io.done || timed_out());
	} while (copy.io.done);
}

/* Returns when the requests that hung have ended. The filter polls, and keeps no order. */
static void release(void)
{
	disk_fault(faulty, "hang", false);
	wire_sleep(WIRE_QUIET_MS);
	daemon_sync();
}

/* The blocks that an answer other than GOOD reports as written. */
static uint32_t reported(const struct copy *c)
{
	uint32_t blocks = 0;

	return rod_short(c->io.sense, c->io.sense_len, &blocks) ? blocks : 0;
}

static bool was_copied(uint32_t lba, uint32_t blocks)
{
	return !memcmp(disk_a.data + (size_t)lba * BLOCK, disk_b.data + (size_t)lba * BLOCK,
		       (size_t)blocks * BLOCK);
}

/* The copy has not reached its end. What its answer reports is there. */
static void check_stopped(void)
{
	CU_ASSERT(!copy.io.done || io_result(&copy.io));
	disk_accept_part(&disk_b, &disk_a);
	CU_ASSERT(!was_copied(LAST, 8));
	CU_ASSERT(was_copied(FAULT_LBA, reported(&copy)));
}

static void test_short_answer(void)
{
	struct wire *path;
	struct rod_info info;
	struct copy again, slow;
	uint32_t id, blocks;

	disks_start();
	w = host_open("one", NULL);
	path = host_open("one", NULL);
	odx = true;
	faulty = &disk_b;
	start_hung();
	id = copy_last_id;
	copy_set_xcopy(&slow, disk_b.lun, &disk_a.cscd, 0, &disk_b.cscd, BLOCKS, 4 * MIB);
	CU_ASSERT_FATAL(io_start(w, &slow.io));
	CHECK_RESULT(copy_receive(path, disk_b.lun, id, &info), 0);
	CU_ASSERT_EQUAL(info.status, ROD_IN_PROGRESS);
	copy_last_id = id - 1;
	copy_set_write(&again, disk_b.lun, &rod.token, 0, RANGES({ 0, 8 }));
	CHECK_RESULT(copy_run(path, &again.io), RES_SENSE(KEY_ILLEGAL, 0x0016));
	/* No answer comes while a unit may still land. */
	wire_sleep(SHORT_AFTER_MS + 100);
	CU_ASSERT(wire_alive(w) && !copy.io.done);
	disk_fault(faulty, "hang", false);
	CHECK_RESULT(copy_wait(&copy.io), RES_SHORT);
	blocks = reported(&copy);
	CU_ASSERT_FATAL(blocks > 0 && blocks < BLOCKS - FAULT_LBA);
	CHECK_RESULT(copy_receive(path, disk_b.lun, id, &info), 0);
	CU_ASSERT(info.status == ROD_RESIDUAL && info.blocks == blocks);
	/* EXTENDED COPY has no short answer. */
	CHECK_RESULT(copy_wait(&slow.io), 0);
	disk_expect(&disk_b, BLOCKS * BLOCK, &disk_a, 0, 4 * MIB * BLOCK);
	disk_expect(&disk_b, FAULT_LBA * BLOCK, &disk_a, FAULT_LBA * BLOCK, blocks * BLOCK);
	CU_ASSERT(disk_is_right(&disk_b));
	CHECK_RESULT(rod_use(path, &rod, blocks, &disk_b,
			     RANGES({ FAULT_LBA + blocks, BLOCKS - FAULT_LBA - blocks })),
		     0);
	CU_ASSERT(disk_is_right(&disk_b) && was_copied(FAULT_LBA, BLOCKS - FAULT_LBA));
	daemon_stop();
}

/* Units after the failed one may succeed; they do not count. */
static void io_error(void)
{
	const char *fault = faulty == &disk_b && odx ? "full" : "fail";
	uint32_t result;

	copy_prepare(w, &copy, &disk_a, &disk_b, 0, BLOCKS);
	disk_fault(faulty, fault, true);
	result = copy_run(w, &copy.io);
	disk_fault(faulty, fault, false);
	/* MEDIUM ERROR would blame the destination, and DATA PROTECT take it offline. */
	CU_ASSERT(result >> 16 == KEY_COPY_ABORTED ||
		  (!strcmp(fault, "full") && result == RES_SENSE(KEY_ABORTED, 0x5503)));
	disk_accept_part(&disk_b, &disk_a);
	CU_ASSERT(was_copied(0, reported(&copy)) && !was_copied(FAULT_LBA, 1));
}

static void test_io_error(void)
{
	each_case(io_error);
}

/*
 * The response does not wait for the disk. A write that still hangs lands before anybody can read
 * its blocks; nothing else does.
 */
static void task_management(uint8_t function)
{
	int response;

	start_hung();
	response = wire_tmf(w, function, disk_b.lun, copy.io.itt, copy.io.cmdsn);
	CU_ASSERT(response == TMF_RSP_COMPLETE || (response == TMF_RSP_NO_TASK && timed_out()));
	io_forget(&copy.io);
	disk_fault(faulty, "hang", false);
	if (faulty == &disk_b)
		check_stopped();
	release();
	disk_b.copied = copy_counter("b", "bytes");
	CU_ASSERT(disk_is_right(&disk_b) && wire_alive(w));
}

static void abort_task(void)
{
	task_management(TMF_ABORT_TASK);
}

static void test_abort_task(void)
{
	each_case(abort_task);
}

static void reset_destination(void)
{
	task_management(TMF_LU_RESET);
}

static void test_reset_destination(void)
{
	each_case(reset_destination);
}

/* The command is not in that LU's task set, so it gets an answer. */
static void reset_source(void)
{
	start_hung();
	CU_ASSERT_EQUAL(
		wire_tmf(host_open("two", NULL), TMF_LU_RESET, disk_a.lun, ISCSI_TAG_NONE, 0),
		TMF_RSP_COMPLETE);
	disk_fault(faulty, "hang", false);
	if (copy_wait(&copy.io)) {
		check_stopped();
		return;
	}
	disk_expect(&disk_b, FAULT_LBA * BLOCK, &disk_a, FAULT_LBA * BLOCK,
		    (BLOCKS - FAULT_LBA) * BLOCK);
	CU_ASSERT(disk_is_right(&disk_b));
}

static void test_reset_source(void)
{
	each_case(reset_source);
}

static void session_ends(void)
{
	start_hung();
	if (odx == (faulty == &disk_a)) {
		CU_ASSERT_EQUAL(wire_logout(w, 0, 0), 0);
	} else {
		wire_kill(w);
		CU_ASSERT_FATAL(daemon_log_await("event=logout", 1) >= 1);
	}
	release();
	if (faulty == &disk_b)
		check_stopped();
	else
		CU_ASSERT(disk_is_right(&disk_b));
}

static void test_session_ends(void)
{
	each_case(session_ends);
}

/* disk_remove() closes two LUs: the one that served the disk, and the one that was offline. */
static bool is_removed(const char *closed)
{
	return daemon_log_await(closed, 2) == 2;
}

static void source_removed(void)
{
	start_hung();
	disk_remove(&disk_a);
	/* A hung disk holds up only its own LUN. */
	if (faulty == &disk_b)
		CU_ASSERT(is_removed("event=lun_closed lun=a"));
	disk_fault(faulty, "hang", false);
	copy_wait(&copy.io);
	check_stopped();
	CU_ASSERT(is_removed("event=lun_closed lun=a"));
}

static void test_source_removed(void)
{
	each_case(source_removed);
}

static void destination_removed(void)
{
	start_hung();
	disk_remove(&disk_b);
	if (faulty == &disk_a)
		CU_ASSERT(is_removed("event=lun_closed lun=b"));
	disk_fault(faulty, "hang", false);
	CU_ASSERT(copy_wait(&copy.io) != 0);
	CU_ASSERT(is_removed("event=lun_closed lun=b"));
	CU_ASSERT(disk_is_right(&disk_a));
}

static void test_destination_removed(void)
{
	each_case(destination_removed);
}

static uint32_t prout_to(struct wire *on, const struct disk *d, uint8_t sa, uint64_t key,
			 uint64_t sa_key)
{
	struct prout p;

	prout_set(&p, d->lun, sa, TYPE_EARO, key, sa_key, 0);
	return copy_run(on, &p.io);
}

/* The PREEMPT goes to the LUN that does not hang, and does not wait for the other. */
static void preempted(void)
{
	const struct disk *d = faulty == &disk_a ? &disk_b : &disk_a;
	struct wire *two = host_open("two", NULL);

	CU_ASSERT(!prout_to(w, d, PR_REGISTER, 0, 1) && !prout_to(two, d, PR_REGISTER, 0, 2));
	CU_ASSERT(!prout_to(w, d, PR_RESERVE, 1, 0));
	start_hung();
	CU_ASSERT(!prout_to(two, d, PR_PREEMPT, 2, 1));
	/* The copy does not go on when the host has access again. */
	CU_ASSERT(!prout_to(two, d, PR_CLEAR, 2, 0));
	disk_fault(faulty, "hang", false);
	CU_ASSERT(copy_wait(&copy.io) != 0);
	if (faulty == &disk_b)
		check_stopped();
	else
		CU_ASSERT(disk_is_right(&disk_b));
}

static void test_preempted(void)
{
	each_case(preempted);
}

/* The copy ends while its source still hangs, and what is read later is not written. */
static void test_host_becomes_readonly(void)
{
	disks_start();
	w = host_open("one", NULL);
	odx = false;
	faulty = &disk_a;
	start_hung();
	daemon_edit("hosts: [one, two,", "hosts: [{name: one, readonly: on}, two,");
	daemon_reload();
	CHECK_RESULT(copy_wait(&copy.io), RES_SENSE(7, 0x2700));
	release();
	CU_ASSERT(disk_is_right(&disk_b));
	daemon_stop();
}

/* The host has given up the path of the copy, and writes its last blocks over another one. */
static void overtaken(void)
{
	struct wire *path = host_open("one", NULL);
	struct io io;

	start_hung();
	fill_blocks(disk_b.data + LAST * BLOCK, LAST, 8, 1);
	io_write(&io, disk_b.lun, LAST, 8, disk_b.data + LAST * BLOCK);
	CU_ASSERT_FATAL(io_start(path, &io) && wire_alive(path));
	daemon_sync();
	disk_fault(faulty, "hang", false);
	CHECK_RESULT(copy_wait(&io), 0);
	copy_wait(&copy.io);
	check_stopped();
}

static void test_overtaken(void)
{
	each_case(overtaken);
}

/* The token's last blocks change while the copy hangs. Their new data must not be copied. */
static void test_source_changes(void)
{
	disks_start();
	w = host_open("one", NULL);
	odx = true;
	faulty = &disk_b;
	start_hung();
	disk_write(host_open("two", NULL), &disk_a, LAST, 8);
	disk_fault(faulty, "hang", false);
	CU_ASSERT(is_bad_token(copy_wait(&copy.io)) || io_result(&copy.io) == RES_SHORT);
	check_stopped();
	daemon_stop();
}

/* Each copy reads what the other writes. Whatever they report, both end. */
static void test_opposite_copies(void)
{
	enum { ROUNDS = 8 };
	struct wire *two;
	struct copy back;

	disks_start();
	w = host_open("one", NULL);
	two = host_open("two", NULL);
	disk_write(w, &disk_b, 0, BLOCKS);
	for (unsigned i = 0; i < ROUNDS; i++) {
		odx = i & 1;
		copy_prepare(w, &copy, &disk_a, &disk_b, 0, BLOCKS);
		odx = i & 2;
		copy_prepare(two, &back, &disk_b, &disk_a, 0, BLOCKS);
		disk_fault(&disk_a, "hang", i & 4);
		disk_fault(&disk_b, "hang", i & 4);
		CU_ASSERT_FATAL(io_start(w, &copy.io) && io_start(two, &back.io));
		CU_ASSERT_FATAL(wire_alive(w) && wire_alive(two));
		disk_fault(&disk_a, "hang", false);
		disk_fault(&disk_b, "hang", false);
		copy_wait(&copy.io);
		copy_wait(&back.io);
	}
	/* With ranges that do not meet, both succeed. */
	disks_start();
	w = host_open("one", NULL);
	two = host_open("two", NULL);
	disk_write(w, &disk_b, 8 * MIB, 8 * MIB);
	odx = false;
	copy_prepare(w, &copy, &disk_a, &disk_b, 0, 8 * MIB);
	copy_prepare(two, &back, &disk_b, &disk_a, 8 * MIB, 8 * MIB);
	CU_ASSERT_FATAL(io_start(w, &copy.io) && io_start(two, &back.io));
	CU_ASSERT(!copy_wait(&copy.io) && !copy_wait(&back.io));
	disk_expect(&disk_b, 0, &disk_a, 0, DISK_BYTES / 2);
	disk_expect(&disk_a, DISK_BYTES / 2, &disk_b, DISK_BYTES / 2, DISK_BYTES / 2);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b));
	daemon_stop();
}

UNIT_MAIN("daemon copy faults", UNIT(test_short_answer), UNIT(test_io_error), UNIT(test_abort_task),
	  UNIT(test_reset_destination), UNIT(test_reset_source), UNIT(test_session_ends),
	  UNIT(test_source_removed), UNIT(test_destination_removed), UNIT(test_preempted),
	  UNIT(test_host_becomes_readonly), UNIT(test_overtaken), UNIT(test_source_changes),
	  UNIT(test_opposite_copies))
