/* SPDX-License-Identifier: Apache-2.0 */
/* EXTENDED COPY(LID1), RECEIVE COPY STATUS(LID1) and RECEIVE COPY OPERATING PARAMETERS (SPC-4). */
#include "tests/unit/copy_world.h"
#include "tests/unit/unit.h"

enum { SRC = 16, DST = 48, SEGMENT = 80, LEN = 108 };

/* As QEMU sends it: list identifier 1 with usage 10b. */
/* clang-format off */
static const uint8_t valid[2048] = {
	1, 0x10, B2(64), [8] = B4(28),
	[SRC] = 0xe4, 0, 0, 0, 1, 3, 0, 16, 0x60, 0xaa, [SRC + 23] = 0xab, [SRC + 30] = 0x02,
	[DST] = 0xe4, 0, 0, 0, 1, 3, 0, 8, 0x30, 0xbb, [DST + 16] = 0xff, [DST + 30] = 0x10,
	[SEGMENT] = 0x02, 0, B2(24), B2(0), B2(1), 0, 0, B2(0xfffe), B8(1ULL << 40), B8(77),
};
/* clang-format on */

static struct copy_world s;

/* Sends `len` bytes of the valid list, in which one byte is changed. */
static const char *with(unsigned at, uint8_t byte, uint32_t len)
{
	uint8_t list[sizeof(valid)];

	memcpy(list, valid, sizeof(list));
	list[at] = byte;
	return copy_world_send(&s, 0, list, len);
}

static const char *send_valid(uint32_t len)
{
	return copy_world_send(&s, 0, valid, len);
}

static void test_valid(void)
{
	static const uint8_t src[16] = { 0x60, 0xaa, [15] = 0xab }, dst[16] = { 0x30, 0xbb };
	const struct xcopy_list *x = &s.xcopy;

	copy_world_init(&s);
	s.w.readonly = true; /* the addressed LU may be the source */
	ANSWER(send_valid(LEN), "GOOD");
	CU_ASSERT(x->id_usage == XCOPY_ID_SHARED && x->list_id == 1 && x->has_segment);
	CU_ASSERT(x->blocks == 0xfffe && !x->dst_blocks);
	CU_ASSERT(!memcmp(x->src.naa, src, 16) && x->src.block_size == 512);
	CU_ASSERT(!memcmp(x->dst.naa, dst, 16) && x->dst.block_size == 4096);
	CU_ASSERT(x->src.lba == 1ULL << 40 && x->dst.lba == 77);
	ANSWER(with(SEGMENT + 1, 0x02, LEN), "GOOD");
	CU_ASSERT(x->dst_blocks);
	ANSWER(with(SEGMENT + 7, 0, LEN), "GOOD");
	CU_ASSERT(!memcmp(x->dst.naa, src, 16) && x->dst.lba == 77 && x->src.lba == 1ULL << 40);
	ANSWER(with(SRC + 1, 0xc0, LEN), "GOOD"); /* LU ID TYPE is ignored */
	CU_ASSERT(!memcmp(x->src.naa, src, 16));
	ANSWER(with(1, 0x27, LEN), "GOOD"); /* STR and PRIORITY, too */
	CU_ASSERT_EQUAL(x->id_usage, XCOPY_ID_UNIQUE);
	world_fini(&s.w);
}

static void test_nothing_to_do(void)
{
	uint8_t list[LEN];

	copy_world_init(&s);
	ANSWER(send_valid(0), "GOOD");
	CU_ASSERT(s.parsed && !s.xcopy.has_segment && s.xcopy.id_usage == XCOPY_ID_NONE);
	ANSWER(with(11, 0, SEGMENT), "GOOD");
	CU_ASSERT(!s.xcopy.has_segment && s.xcopy.list_id == 1);
	memcpy(list, valid, LEN);
	put_be16(list, 0x0018);
	put_be16(list + SEGMENT + 10, 0);
	ANSWER(copy_world_send(&s, 0, list, LEN), "GOOD");
	CU_ASSERT(!s.xcopy.has_segment && s.xcopy.id_usage == XCOPY_ID_NONE);
	world_fini(&s.w);
}

/* NUL, a tape, ASCII, a port's designator, EUI-64, a prefix, and a longer one. */
static void test_designators_of_no_lu(void)
{
	static const uint8_t changes[][2] = { { 1, 0x20 }, { 1, 0x01 }, { 4, 2 }, { 5, 0x13 },
					      { 5, 2 },	   { 7, 8 },	{ 7, 20 } };
	static const uint8_t none[16];

	copy_world_init(&s);
	for (unsigned i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		ANSWER(with(SRC + changes[i][0], changes[i][1], LEN), "GOOD");
		CU_ASSERT(!memcmp(s.xcopy.src.naa, none, 16) && s.xcopy.dst.naa[0] == 0x30);
	}
	world_fini(&s.w);
}

static void test_malformed(void)
{
	copy_world_init(&s);
	for (uint32_t cut = 1; cut < LEN; cut++)
		ANSWER(send_valid(cut), "CHECK 5/1a/00");
	ANSWER(with(8, 0xff, LEN), "CHECK 5/1a/00");
	ANSWER(with(10, 4, sizeof(valid)), "CHECK 5/1a/00"); /* above the maximum length */
	ANSWER(with(3, 63, LEN), "CHECK 5/1a/00");
	ANSWER(with(11, 27, LEN), "CHECK 5/1a/00");
	ANSWER(with(1, 0x08, LEN), "CHECK 5/26/00 param:1.4");
	ANSWER(with(1, 0x18, LEN), "CHECK 5/26/00 param:0");
	ANSWER(with(15, 4, LEN + 4), "CHECK 5/26/0b param:12");
	ANSWER(with(3, 96, LEN + 32), "CHECK 5/26/06 param:2");
	ANSWER(with(DST, 0xe0, LEN), "CHECK 5/26/07 param:48");
	ANSWER(with(DST + 7, 21, LEN), "CHECK 5/26/00 param:55");
	ANSWER(with(11, 56, LEN + 28), "CHECK 5/26/08 param:8");
	ANSWER(with(SEGMENT, 0x03, LEN), "CHECK 5/26/09 param:80");
	ANSWER(with(SEGMENT + 3, 28, LEN), "CHECK 5/26/00 param:82");
	ANSWER(with(SEGMENT + 4, 0xff, LEN), "CHECK a/08/04 param:84");
	ANSWER(with(SEGMENT + 7, 2, LEN), "CHECK a/08/04 param:86");
	TRACE(&s.w, OUT, LEN, valid, "CHECK 5/24/00 cdb:1.4", 0x83, 0x01, [10] = B4(LEN), 0, 0);
	world_fini(&s.w);
}

static void test_answers(void)
{
	static const struct {
		struct copy_outcome o;
		const char *want;
	} rows[] = {
		{ { COPY_SHORT, 512 }, "CHECK a/00/00" },
		{ { COPY_ABORTED }, "CHECK a/00/00" },
		{ { COPY_IN_PROGRESS }, "CHECK 5/00/16" },
		{ { COPY_NO_RESOURCES, 512 }, "CHECK 5/55/03" },
		{ { COPY_UNREACHABLE }, "CHECK a/0d/02" },
		{ { COPY_OUT_OF_RANGE }, "CHECK a/00/00" },
		{ { COPY_BAD_LAYOUT }, "CHECK 5/26/00" },
		{ { COPY_SOURCE_FAILED, 0, 0x02, { 3, 0x11, 0 } }, "CHECK a/0d/01" },
		{ { COPY_SOURCE_FAILED, 0, 0x18 }, "STATUS 18" },
		{ { COPY_DESTINATION_FAILED, 0, 0x18 }, "STATUS 18" },
		{ { COPY_DESTINATION_FAILED, 0, 0x08 }, "STATUS 08" },
		{ { COPY_DESTINATION_FAILED, 0, 0x02, { 7, 0x27, 0 } }, "CHECK 7/27/00" },
		{ { COPY_DESTINATION_FAILED, 0, 0x02, { 7, 0x27, 7 } }, "CHECK 7/27/07" },
		{ { COPY_DESTINATION_FAILED, 0, 0x02, { 4, 0x03, 0 } }, "CHECK a/0d/01" },
	};

	copy_world_init(&s);
	for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		s.outcome = rows[i].o;
		ANSWER(send_valid(LEN), rows[i].want);
	}
	world_fini(&s.w);
}

static bool status_is(uint8_t status, uint16_t segments, uint32_t bytes)
{
	const uint8_t want[12] = { B4(8), status, B2(segments), 0, B4(bytes) };

	return !strcmp(copy_world_receive(&s, 0x00, 1024), "GOOD in=12") &&
	       !memcmp(s.w.c.in, want, sizeof(want));
}

static void test_status(void)
{
	struct copy_result r = { COPY_EXTENDED_COPY, .bytes = 65535 * 4096 };

	copy_world_init(&s);
	TRACE(&s.w, IN, 12, NULL, "buffers 12; copy; CHECK 5/24/00 cdb:2", 0x84, 0,
	      9, [10] = B4(12), 0, 0);
	CU_ASSERT_EQUAL(copy_list_id(&s.w.c), 9);
	s.result = &r;
	CU_ASSERT(status_is(1, 1, 65535 * 4096));
	r.running = true;
	CU_ASSERT(status_is(0, 1, 0));
	r = (struct copy_result){ COPY_EXTENDED_COPY, .end = COPY_UNREACHABLE };
	CU_ASSERT(status_is(2, 0, 0));
	r.command = COPY_WRITE_USING_TOKEN;
	ANSWER(copy_world_receive(&s, 0x00, 12), "CHECK 5/24/00 cdb:2");
	world_fini(&s.w);
}

static void test_operating_parameters(void)
{
	/* clang-format off */
	static const uint8_t want[46] = {
		B4(42), 1, [8] = B2(2), B2(1), B4(1024), B4(65535 * 512),
		[34] = B2(16), 16, 9, [43] = 2, 0x02, 0xe4,
	};
	/* clang-format on */

	copy_world_init(&s);
	ANSWER(copy_world_receive(&s, 0x03, 1024), "GOOD in=46");
	CU_ASSERT(!memcmp(s.w.c.in, want, sizeof(want)));
	world_fini(&s.w);
}

UNIT_MAIN("xcopy", UNIT(test_valid), UNIT(test_nothing_to_do), UNIT(test_designators_of_no_lu),
	  UNIT(test_malformed), UNIT(test_answers), UNIT(test_status),
	  UNIT(test_operating_parameters))
