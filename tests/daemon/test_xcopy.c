/* SPDX-License-Identifier: Apache-2.0 */
/* EXTENDED COPY: what is copied, and which LUNs a session can reach with it. */
#include "tests/daemon/copy.h"

static void test_sent_to_any_lun(void)
{
	struct wire *w;

	disks_start();
	w = host_open("one", NULL);
	CHECK_RESULT(disk_xcopy(w, disk_b.lun, &disk_a, 1, &disk_b, 2, 5 * MIB + 3), 0);
	CHECK_RESULT(disk_xcopy(w, disk_a.lun, &disk_a, 7, &disk_b, 6 * MIB, 2 * MIB + 1), 0);
	CHECK_RESULT(disk_xcopy(w, disk_c.lun, &disk_a, 9, &disk_b, 14 * MIB, 2 * MIB), 0);
	CHECK_RESULT(disk_xcopy(w, disk_a.lun, &disk_a, 0, &disk_a, 3 * MIB, 3 * MIB), 0);
	CHECK_RESULT(disk_xcopy(w, disk_b.lun, &disk_a, 0, &disk_b, 0, 0), 0);
	CHECK_RESULT(disk_xcopy(w, disk_4k.lun, &disk_a, 3, &disk_4k, 5, 2 * MIB + 8), 0);
	CHECK_RESULT(disk_xcopy(w, disk_4k.lun, &disk_4k, 4, &disk_c, 1, 300), 0);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b));
	CU_ASSERT(disk_is_right(&disk_c) && disk_is_right(&disk_4k));
	daemon_stop();
}

/* CVE-2020-28374. The answer is the same as for a LUN that does not exist. */
static void test_only_luns_of_the_session(void)
{
	struct disk unknown;
	struct wire *narrow, *w;
	uint32_t refusal;

	disks_start();
	narrow = host_open("narrow", NULL);
	w = host_open("one", NULL);
	disk_write(w, &disk_c, 0, 8);
	disk_write(host_open("one", WIRE_TARGET2), &disk_far, 0, 8);
	unknown = disk_a;
	unknown.cscd.naa[unknown.cscd.naa_len - 1] ^= 1;
	refusal = disk_xcopy(narrow, 0, &unknown, 0, &disk_c, 0, 8);
	CU_ASSERT(refusal >> 16 == KEY_COPY_ABORTED || refusal == RES_UNREACHABLE);
	CHECK_RESULT(disk_xcopy(narrow, 0, &disk_a, 0, &disk_c, 0, 8), refusal);
	CHECK_RESULT(disk_xcopy(narrow, 0, &disk_c, 0, &disk_a, 0, 8), refusal);
	CHECK_RESULT(disk_xcopy(narrow, 0, &disk_a, 0, &disk_b, 0, 8), refusal);
	CHECK_RESULT(disk_xcopy(narrow, 0, &disk_a, DISK_BLOCKS, &disk_c, 0, 8), refusal);
	CHECK_RESULT(disk_xcopy(narrow, 0, &disk_far, 0, &disk_c, 0, 8), refusal);
	CU_ASSERT_EQUAL(copy_counter("c", "refused"), 6);
	/* The host has that LUN, but on another target. */
	CHECK_RESULT(disk_xcopy(w, 0, &disk_far, 0, &disk_a, 0, 8), refusal);
	CHECK_RESULT(disk_xcopy(w, 0, &disk_a, 0, &disk_far, 0, 8), refusal);
	/* A part of a designator names nothing. */
	unknown = disk_a;
	unknown.cscd.naa_len /= 2;
	CU_ASSERT(disk_xcopy(w, 0, &unknown, 0, &disk_b, 0, 8) != 0);
	CHECK_RESULT(disk_xcopy(narrow, 0, &disk_c, 0, &disk_4k, 0, 8), 0);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b) && disk_is_right(&disk_c));
	CU_ASSERT(disk_is_right(&disk_4k) && disk_is_right(&disk_far));
	daemon_stop();
}

/* The rights on both ends count, wherever the command is sent. */
static void test_rights(void)
{
	struct wire *one, *two, *reader;

	disks_start();
	one = host_open("one", NULL);
	two = host_open("two", NULL);
	reader = host_open("reader", NULL);
	for (uint16_t lun = 0; lun < 3; lun++)
		CU_ASSERT(disk_xcopy(reader, lun, &disk_a, 0, &disk_b, 0, 8) != 0);
	CU_ASSERT(!prout(two, PR_REGISTER, 0, 0, 2, 0) &&
		  !prout(two, PR_RESERVE, TYPE_WE, 2, 0, 0));
	for (uint16_t lun = 0; lun < 3; lun++)
		CHECK_RESULT(disk_xcopy(one, lun, &disk_b, 0, &disk_a, 0, 8), RES_CONFLICT);
	CHECK_RESULT(disk_xcopy(one, disk_b.lun, &disk_a, 0, &disk_b, 100, 8), 0);
	CU_ASSERT(!prout(two, PR_PREEMPT, TYPE_EA, 2, 2, 0));
	for (uint16_t lun = 0; lun < 3; lun++)
		CHECK_RESULT(disk_xcopy(one, lun, &disk_a, 0, &disk_b, 0, 8), RES_CONFLICT);
	CHECK_RESULT(disk_xcopy(two, disk_b.lun, &disk_a, 0, &disk_b, 200, 8), 0);
	CU_ASSERT(!prout(two, PR_CLEAR, 0, 2, 0, 0));
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b));
	daemon_stop();
}

static void test_malformed_lists(void)
{
	static const struct {
		uint8_t at, value;
	} faults[] = {
		{ 3, 63 },			   /* a part of a CSCD descriptor */
		{ 11, 27 },			   /* a part of a segment descriptor */
		{ 15, 4 },			   /* inline data */
		{ XCOPY_CSCD_AT, 0xe0 },	   /* another type of CSCD descriptor */
		{ XCOPY_CSCD_AT + 1, 0x01 },	   /* a tape */
		{ XCOPY_CSCD_AT + 7, 21 },	   /* a designator that does not fit */
		{ XCOPY_CSCD_AT + 32 + 30, 0x10 }, /* a wrong block size */
		{ XCOPY_SEGMENT_AT, 0x00 },	   /* block to stream */
		{ XCOPY_SEGMENT_AT + 3, 20 },	   /* a wrong length */
		{ XCOPY_SEGMENT_AT + 5, 2 },	   /* no such source */
		{ XCOPY_SEGMENT_AT + 7, 2 },	   /* no such destination */
		{ XCOPY_SEGMENT_AT + 12, 0x80 },   /* LBAs that are 0 in 64 bits of bytes */
		{ XCOPY_SEGMENT_AT + 20, 0x80 },
	};
	struct wire *w;
	struct copy c;

	disks_start();
	w = host_open("one", NULL);
	for (unsigned i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		uint32_t key;

		copy_set_xcopy(&c, disk_b.lun, &disk_a.cscd, 0, &disk_b.cscd, 0, 8);
		c.list[faults[i].at] = faults[i].value;
		key = copy_run(w, &c.io) >> 16;
		if (key != KEY_ILLEGAL && key != KEY_COPY_ABORTED) {
			printf("    byte %u: %06x\n", faults[i].at, io_result(&c.io));
			CU_FAIL("a malformed list is not refused");
		}
	}
	for (uint32_t len = 1; len < XCOPY_LEN; len++) {
		copy_set_xcopy(&c, disk_b.lun, &disk_a.cscd, 0, &disk_b.cscd, 0, 8);
		c.io.edtl = len;
		put_be32(c.io.cdb + 10, len);
		CHECK_RESULT(copy_run(w, &c.io), RES_SENSE(KEY_ILLEGAL, 0x1a00));
	}
	/* The first MiB is inside both LUNs. */
	CU_ASSERT_EQUAL(disk_xcopy(w, 1, &disk_a, 15 * MIB, &disk_b, 0, MIB + 1) >> 16,
			KEY_COPY_ABORTED);
	CU_ASSERT_EQUAL(disk_xcopy(w, 1, &disk_a, 0, &disk_b, 15 * MIB, MIB + 1) >> 16,
			KEY_COPY_ABORTED);
	CU_ASSERT(disk_xcopy(w, 0, &disk_a, 0, &disk_a, 3 * MIB - 1, 3 * MIB) != 0);
	CU_ASSERT(disk_xcopy(w, 0, &disk_a, 0, &disk_4k, 0, MIB + 1) != 0);
	CU_ASSERT(disk_is_right(&disk_a) && disk_is_right(&disk_b) && disk_is_right(&disk_4k));
	daemon_stop();
}

UNIT_MAIN("daemon xcopy", UNIT(test_sent_to_any_lun), UNIT(test_only_luns_of_the_session),
	  UNIT(test_rights), UNIT(test_malformed_lists))
