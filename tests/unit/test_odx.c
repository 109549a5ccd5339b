/* SPDX-License-Identifier: Apache-2.0 */
/* POPULATE TOKEN, WRITE USING TOKEN (SBC-3), RECEIVE ROD TOKEN INFORMATION and VPD 8Fh (SPC-4). */
#include "tests/unit/copy_world.h"
#include "tests/unit/unit.h"

enum { POPULATE = 0x10, WRITE = 0x11, RRTI = 0x07 };
#define BLOCKS (1ULL << 31)

static struct copy_world s;
static uint8_t list[2048], sa;
static uint32_t len;

static uint32_t header(void)
{
	return sa == WRITE ? 536 : 16;
}

static void add(uint64_t lba, uint32_t blocks)
{
	put_be64(list + len, lba);
	put_be32(list + len + 8, blocks);
	len += 16;
	put_be16(list, (uint16_t)(len - 2));
	put_be16(list + header() - 2, (uint16_t)(len - header()));
}

/* Begins a valid list with one range. */
static void begin(uint8_t action, uint64_t lba, uint32_t blocks)
{
	memset(list, 0, sizeof(list));
	sa = action;
	len = header();
	if (sa == WRITE) {
		put_be32(list + 16, 0x00800001);
		put_be16(list + 22, 0x01f8);
	}
	add(lba, blocks);
}

static const char *send_list(void)
{
	return copy_world_send(&s, sa, list, len);
}

static void test_populate(void)
{
	copy_world_init(&s);
	begin(POPULATE, 100, 8);
	add(7, 0);
	add(104, 16); /* a source may be named twice */
	add(BLOCKS - 1, 1);
	ANSWER(send_list(), "GOOD");
	CU_ASSERT(s.odx.nranges == 3 && s.odx.bytes == 25 * 512 && s.odx.lifetime_s == 60);
	CU_ASSERT(s.odx.ranges[0].off == 100 * 512 && s.odx.ranges[0].len == 4096);
	CU_ASSERT(s.odx.ranges[1].off == 104 * 512 && s.odx.ranges[1].len == 8192);
	CU_ASSERT_EQUAL(s.odx.ranges[2].off, (BLOCKS - 1) * 512);
	put_be32(list + 4, 600);
	ANSWER(send_list(), "GOOD");
	CU_ASSERT_EQUAL(s.odx.lifetime_s, 600);
	put_be32(list + 4, 601);
	ANSWER(send_list(), "CHECK 5/26/00 param:4");
	begin(POPULATE, 0, 1);
	put_be32(list + 8, 0x00800002); /* persistent */
	ANSWER(send_list(), "GOOD");
	list[2] = 0x02; /* RTV */
	ANSWER(send_list(), "CHECK 5/26/00 param:8");
	for (unsigned i = 0; i < 3; i++) {
		put_be32(list + 8, (uint32_t[]){ 0x00800000, 0x00800001, 0x0080ffff }[i]);
		ANSWER(send_list(), "GOOD");
	}
	world_fini(&s.w);
}

static void test_write(void)
{
	copy_world_init(&s);
	s.w.v.block_size = 4096;
	begin(WRITE, 100, 8);
	add(108, 1);
	add(99, 1);
	put_be64(list + 8, 3);
	ANSWER(send_list(), "GOOD");
	CU_ASSERT(s.odx.token == s.w.c.out + 16 && s.odx.token_off == 3 * 4096);
	CU_ASSERT(!s.odx.delete_token && s.odx.bytes == 10 * 4096);
	CU_ASSERT_EQUAL(s.odx.ranges[2].off, 99 * 4096);
	list[2] = 0x02;
	ANSWER(send_list(), "GOOD");
	CU_ASSERT(s.odx.delete_token);
	put_be64(list + 8, 1ULL << 52); /* 0 in bytes, modulo 2^64 */
	ANSWER(send_list(), "CHECK 5/26/00 param:8");
	put_be32(list + 16, 0xffff0001);
	ANSWER(send_list(), "GOOD");
	CU_ASSERT(!s.odx.token && !s.odx.token_off && s.odx.nranges == 3);
	add(107, 1);
	ANSWER(send_list(), "CHECK 5/26/00 param:584");
	put_be16(list + 22, 0x0200);
	ANSWER(send_list(), "CHECK 5/23/0a param:22");
	put_be32(list + 16, 0xffff0002);
	ANSWER(send_list(), "CHECK 5/23/01 param:16");
	world_fini(&s.w);
}

/* The answer must be `code` with a pointer to that byte, counted from the first descriptor. */
#define REFUSED_AT(code, byte)                                                              \
	do {                                                                                \
		char want[40];                                                              \
                                                                                            \
		snprintf(want, sizeof(want), "CHECK " code " param:%u", header() + (byte)); \
		ANSWER(send_list(), want);                                                  \
	} while (0)

static void ranges_of(uint8_t action)
{
	begin(action, 0, 1);
	for (unsigned i = 1; i < 64; i++)
		add(i, 1);
	ANSWER(send_list(), "GOOD");
	CU_ASSERT_EQUAL(s.odx.nranges, 64);
	add(64, 1);
	REFUSED_AT("5/26/08", -2);
	begin(action, 0, 256 << 11); /* far more than MAXIMUM TRANSFER LENGTH */
	ANSWER(send_list(), "GOOD");
	add(1 << 20, 1);
	REFUSED_AT("5/26/00", 24);
	begin(action, BLOCKS - 1, 2);
	REFUSED_AT("5/21/00", 0);
	begin(action, UINT64_MAX, 2);
	REFUSED_AT("5/21/00", 0);
	begin(action, BLOCKS + 1, 0);
	REFUSED_AT("5/21/00", 0);
	begin(action, 5, 0);
	ANSWER(send_list(), "GOOD");
	CU_ASSERT_EQUAL(s.odx.nranges, 0);
}

static void lengths_of(uint8_t action)
{
	begin(action, 0, 1);
	add(8, 1);
	for (uint32_t cut = 1; cut < len; cut++)
		ANSWER(copy_world_send(&s, sa, list, cut), "CHECK 5/1a/00");
	ANSWER(copy_world_send(&s, sa, list, 0), "GOOD");
	CU_ASSERT(s.parsed && !s.odx.nranges);
	ANSWER(copy_world_send(&s, sa, list, len + 100), "GOOD");
	CU_ASSERT_EQUAL(s.odx.nranges, 2);
	for (unsigned i = 0; i < 3; i++) {
		put_be16(list + header() - 2, (uint16_t[]){ 0, 31, 48 }[i]);
		REFUSED_AT("5/26/00", -2);
	}
	begin(action, 0, 1);
	list[2] = 0x01; /* IMMED */
	ANSWER(send_list(), "CHECK 5/26/00 param:2.0");
	put_be16(list, (uint16_t)(len - 3));
	ANSWER(send_list(), "CHECK 5/26/00 param:0");
}

static void test_both_lists(void)
{
	copy_world_init(&s);
	for (unsigned action = POPULATE; action <= WRITE; action++) {
		ranges_of((uint8_t)action);
		lengths_of((uint8_t)action);
	}
	world_fini(&s.w);
}

static void test_cdbs(void)
{
	copy_world_init(&s);
	begin(POPULATE, 0, 1);
	TRACE(&s.w, OUT, 32, list, "gather 32; copy; GOOD want=32", 0x83, 0x10, 0, 0, 0, 0,
	      B4(0x01020304), B4(32), 0, 0);
	CU_ASSERT_EQUAL(copy_list_id(&s.w.c), 0x01020304);
	TRACE(&s.w, OUT, 31, list, "CHECK 5/1a/00", 0x83, 0x10, [10] = B4(32), 0, 0);
	TRACE(&s.w, OUT, 65537, NULL, "CHECK 5/1a/00", 0x83, 0x11, [10] = B4(65537), 0, 0);
	TRACE(&s.w, IN, 99, NULL, "buffers 99; copy; CHECK 5/24/00 cdb:2", 0x84, 0x07,
	      B4(0x05060708), [10] = B4(99), 0, 0);
	CU_ASSERT_EQUAL(copy_list_id(&s.w.c), 0x05060708);
	s.w.readonly = true;
	ANSWER(send_list(), "GOOD");
	begin(WRITE, 0, 1);
	ANSWER(send_list(), "CHECK 7/27/00");
	s.w.v.copy_offload = false;
	ANSWER(send_list(), "CHECK 5/20/00");
	ANSWER(copy_world_receive(&s, RRTI, 1024), "CHECK 5/20/00");
	world_fini(&s.w);
}

/* Only A/0D/04 has INFORMATION, and there it is the count. */
static void test_answers(void)
{
	/* clang-format off */
	static const struct {
		struct copy_outcome o;
		const char *want;
	} rows[] = {
		{ { COPY_SHORT, 0 }, "CHECK a/0d/04 info=0" },
		{ { COPY_SHORT, 1535 }, "CHECK a/0d/04 info=2" },
		{ { COPY_ABORTED, 512 }, "CHECK a/00/00" },
		{ { COPY_IN_PROGRESS }, "CHECK 5/00/16" },
		{ { COPY_NO_RESOURCES }, "CHECK b/55/03" },
		{ { COPY_NO_RESOURCES, 512 }, "CHECK a/0d/04 info=1" },
		{ { COPY_TOKEN_UNKNOWN }, "CHECK 5/23/04" },
		{ { COPY_TOKEN_EXPIRED }, "CHECK 5/23/07" },
		{ { COPY_TOKEN_REVOKED }, "CHECK 5/23/06" },
		{ { COPY_TOKEN_REVOKED, 1024 }, "CHECK a/0d/04 info=2" },
		{ { COPY_UNREACHABLE }, "CHECK 5/08/04" },
		{ { COPY_BAD_LAYOUT }, "CHECK 5/26/00" },
		{ { COPY_SOURCE_FAILED, 512, 0x02, { 3, 0x11, 0, true, .info = 9 } },
		  "CHECK a/0d/01" },
		{ { COPY_SOURCE_FAILED, 0, 0x18 }, "CHECK a/0d/01" },
		{ { COPY_DESTINATION_FAILED, 512, 0x18 }, "STATUS 18" },
		{ { COPY_DESTINATION_FAILED, 512, 0x08 }, "STATUS 08" },
		{ { COPY_DESTINATION_FAILED, 512, 0x02, { 7, 0x27, 0 } }, "CHECK 7/27/00" },
		{ { COPY_DESTINATION_FAILED, 512, 0x02, { 7, 0x27, 7 } }, "CHECK b/55/03" },
		{ { COPY_DESTINATION_FAILED, 512, 0x02, { 5, 0x21, 0, true, .info = 9 } },
		  "CHECK 5/21/00" },
	};
	/* clang-format on */

	copy_world_init(&s);
	begin(WRITE, 0, 8);
	for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		s.outcome = rows[i].o;
		ANSWER(send_list(), rows[i].want);
	}
	begin(POPULATE, 0, 8);
	s.outcome = (struct copy_outcome){ COPY_NO_RESOURCES, 512 };
	ANSWER(send_list(), "CHECK b/55/03");
	s.outcome = (struct copy_outcome){ COPY_SOURCE_FAILED, 0, 0x18 };
	ANSWER(send_list(), "STATUS 18");
	s.outcome.status = 0x08;
	ANSWER(send_list(), "STATUS 08");
	world_fini(&s.w);
}

static bool received(const uint8_t *want, size_t n)
{
	return s.w.c.in_len >= n && !memcmp(s.w.c.in, want, n);
}

static void test_token_and_its_report(void)
{
	static const uint8_t head[38] = {
		B4(546), 0x10, 0x01, [15] = 0xf1, B8(24), [32] = B4(514)
	};
	static const uint8_t creator[32] = { 0xe4, [4] = 1, 3, 0, 16, 0x60, 0x42, [30] = 2 };
	struct copy_result r = { COPY_POPULATE_TOKEN, .bytes = 24 * 512, .has_token = true };
	uint8_t secret[ODX_SECRET_LEN] = { 1, 2, 3, [ODX_SECRET_LEN - 1] = 4 };

	copy_world_init(&s);
	memcpy(s.w.id.naa, creator + 8, LU_NAA_LEN);
	odx_token_encode(r.token, &s.w.v, r.bytes, secret);
	CU_ASSERT(get_be64(r.token) == 0x00800001000001f8 && get_be64(r.token + 8));
	CU_ASSERT(!memcmp(r.token + 16, creator, 32));
	CU_ASSERT(!get_be64(r.token + 48) && get_be64(r.token + 56) == r.bytes);
	CU_ASSERT_EQUAL(get_be32(r.token + 96), 512);
	CU_ASSERT(!memcmp(odx_token_secret(r.token), secret, sizeof(secret)));
	s.result = &r;
	ANSWER(copy_world_receive(&s, RRTI, UINT32_MAX), "GOOD in=550");
	CU_ASSERT(received(head, sizeof(head)) && !memcmp(s.w.c.in + 38, r.token, 512));
	ANSWER(copy_world_receive(&s, RRTI, 6), "GOOD in=6");
	CU_ASSERT(received(head, 6));
	ANSWER(copy_world_receive(&s, RRTI, 0), "GOOD");
	r.command = COPY_EXTENDED_COPY;
	ANSWER(copy_world_receive(&s, RRTI, 1024), "CHECK 5/24/00 cdb:2");
	world_fini(&s.w);
}

/* Windows uses the count only with status 01h and 03h, and wants 0 otherwise. */
static void test_write_reports(void)
{
	static const uint8_t partial[54] = { B4(50), 0x11,  0x03,  [12] = 2,	18,
					     18,     0xf1,  B8(3), [32] = 0xf0, 0,
					     0x0a,   B4(3), 10,	   [44] = 0x0d, 4 };
	static const uint8_t failed[36] = { B4(32), 0x11, 0x02, [12] = 0x18, [15] = 0xf1 };
	struct copy_result r = { COPY_WRITE_USING_TOKEN, false, COPY_SHORT, 3 * 512, 0x02,
				 sense_info(0x0a0d04, 3) };

	copy_world_init(&s);
	s.result = &r;
	ANSWER(copy_world_receive(&s, RRTI, 1024), "GOOD in=54");
	CU_ASSERT(received(partial, sizeof(partial)));
	r.end = COPY_DESTINATION_FAILED;
	r.status = 0x18;
	ANSWER(copy_world_receive(&s, RRTI, 1024), "GOOD in=36");
	CU_ASSERT(received(failed, sizeof(failed)));
	r.end = COPY_ABORTED;
	copy_world_receive(&s, RRTI, 1024);
	CU_ASSERT(s.w.c.in[5] == 0x60 && !get_be64(s.w.c.in + 16));
	r = (struct copy_result){ COPY_WRITE_USING_TOKEN, .running = true };
	ANSWER(copy_world_receive(&s, RRTI, 1024), "GOOD in=36");
	CU_ASSERT(s.w.c.in[5] == 0x11 && !get_be64(s.w.c.in + 16));
	world_fini(&s.w);
}

static const uint8_t *inquiry(uint8_t evpd, uint8_t page)
{
	world_run(&s.w, (uint8_t[]){ 0x12, evpd, page, 0, 255, 0 }, 6, IN, 255, NULL);
	return s.w.c.status == SAM_GOOD ? s.w.c.in : NULL;
}

static void test_vpd(void)
{
	/* clang-format off */
	static const uint8_t page[140] = {
		0, 0x8f, B2(136),
		B2(0x0000), B2(32), [14] = B2(64), B4(600), B4(60), B8(65536), B8(16384),
		B2(0x0001), B2(12), 10, 0x83, 3, 0, 0x10, 0x11, 0x84, 3, 0, 3, 7, 0,
		B2(0x0004), B2(28), B4(0), B2(2), B2(1), B4(1024),
		[88] = B2(0x0008), B2(4), 2, 0x02, 0xe4, 0,
		B2(0x000c), B2(4), B4(0),
		B2(0x8001), B2(32), B4(16), B4(16), B4(65535 * 4096), 12,
	};
	/* clang-format on */

	copy_world_init(&s);
	s.w.v.block_size = 4096;
	CU_ASSERT(inquiry(0, 0)[5] & 0x08);
	CU_ASSERT_PTR_NOT_NULL(memchr(inquiry(1, 0) + 4, 0x8f, 9));
	CU_ASSERT(inquiry(1, 0x8f) && s.w.c.in_len == 140 && received(page, sizeof(page)));
	s.w.v.copy_offload = false;
	CU_ASSERT_FALSE(inquiry(0, 0)[5] & 0x08);
	CU_ASSERT_PTR_NULL(memchr(inquiry(1, 0) + 4, 0x8f, 8));
	CU_ASSERT_PTR_NULL(inquiry(1, 0x8f));
	world_fini(&s.w);
}

UNIT_MAIN("odx", UNIT(test_populate), UNIT(test_write), UNIT(test_both_lists), UNIT(test_cdbs),
	  UNIT(test_answers), UNIT(test_token_and_its_report), UNIT(test_write_reports),
	  UNIT(test_vpd))
