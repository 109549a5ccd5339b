/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When MODE SELECT has set SWP (software write protect), nothing changes the medium any more: not a
 * write that waited for its data, not one that waited for another, and none that the disk still
 * had.
 */
#include <string.h>

#include "tests/daemon/wire.h"

enum { WRITE_PROTECTED = 0x2700, MODES_CHANGED = 0x2a01, KEY_PROTECT = 7 };

static uint8_t data[3][8 * BLOCK], back[8 * BLOCK];

/* MODE SELECT(6), PF: the control page, as MODE SENSE gives it, with or without SWP. */
static void io_protect(struct io *io, uint8_t page[16], bool on)
{
	memset(io, 0, sizeof(*io));
	memset(page, 0, 16);
	page[4] = 0x0a;
	page[5] = 10;
	page[6] = 0x20; /* TST=001b */
	page[7] = 0x10; /* QUEUE ALGORITHM MODIFIER 1 */
	page[8] = on ? 0x08 : 0;
	page[9] = 0x40; /* TAS */
	io->attr = ATTR_SIMPLE;
	io->wr = true;
	io->buf = page;
	io->edtl = 16;
	io->cdb[0] = 0x15;
	io->cdb[1] = 0x10;
	io->cdb[4] = 16;
}

static bool is_protected(struct io *io)
{
	return io_wait(io, WIRE_MS) && io->status == ST_CHECK && io_key(io) == KEY_PROTECT &&
	       io_asc(io) == WRITE_PROTECTED;
}

static void test_waits_for_data(void)
{
	static uint8_t page[16];
	struct io wr, mode, r;
	struct wire *a, *b;

	daemon_start(NULL, NULL, NULL);
	a = wire_open(&(struct login_opts){ .isid = 1 }, 1);
	b = wire_open(&(struct login_opts){ .isid = 2 }, 1);
	fill_blocks(data[0], 0, 8, 1);
	io_write(&wr, 0, 0, 8, data[0]);
	wr.no_imm = wr.no_unsol = wr.manual = true;
	CU_ASSERT_FATAL(io_start(a, &wr) && io_await_r2ts(&wr, 1));
	io_protect(&mode, page, true);
	CU_ASSERT(io_good(b, &mode));
	CU_ASSERT(io_answer(&wr, &wr.r2t[0]) && is_protected(&wr));
	io_read(&r, 0, 0, 8, back);
	CU_ASSERT(io_good(b, &r) && !memcmp(back, data[1], sizeof(back))); /* still zeroes */
	/* Writing goes on when it is taken back. */
	io_protect(&mode, page, false);
	CU_ASSERT(io_good(b, &mode));
	io_write(&wr, 0, 0, 8, data[0]);
	CU_ASSERT(io_good(b, &wr));
	daemon_stop();
}

/* The first write hangs in the disk, the second one waits for it. SWP waits for the first. */
static void test_waits_for_disk(void)
{
	static uint8_t page[16];
	struct io hung, parked, mode, r;
	struct wire *a, *b;
	char luns[512];

	daemon_touch("hang");
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, backend: memory, size: 16M, filters: "
		 "\"fault:op=write,count=1,while=%s,hang\"}\n",
		 daemon_path("hang"));
	daemon_start(NULL, luns, NULL);
	a = wire_open(&(struct login_opts){ .isid = 1 }, 1);
	b = wire_open(&(struct login_opts){ .isid = 2 }, 1);
	fill_blocks(data[0], 0, 8, 1);
	fill_blocks(data[2], 0, 8, 2);
	io_write(&hung, 0, 0, 8, data[0]);
	CU_ASSERT_FATAL(io_start(a, &hung) && wire_alive(a));
	io_write(&parked, 0, 0, 8, data[2]);
	CU_ASSERT_FATAL(io_start(a, &parked) && wire_alive(a));
	io_protect(&mode, page, true);
	CU_ASSERT_FATAL(io_start(b, &mode));
	CU_ASSERT_EQUAL(wire_await_attention(a, 0), MODES_CHANGED); /* SWP is in force for a */
	CU_ASSERT(wire_quiet(b, 50) && !mode.done && !parked.done);
	daemon_remove("hang");
	CU_ASSERT(io_wait(&mode, WIRE_MS) && mode.status == ST_GOOD);
	CU_ASSERT(io_wait(&hung, WIRE_MS) && hung.status == ST_GOOD);
	CU_ASSERT(is_protected(&parked));
	io_read(&r, 0, 0, 8, back);
	CU_ASSERT(io_good(b, &r) && same_blocks(back, 0, 8, 1));
	daemon_stop();
}

UNIT_MAIN("daemon protect", UNIT(test_waits_for_data), UNIT(test_waits_for_disk))
