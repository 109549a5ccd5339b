/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two sessions are two paths of one host. The host gave up one path, but a write from there still
 * hangs in the backend, and the session looks alive. When the host repeats the write or writes new
 * data over the other path, that data must stay. Commands that wait for this, or hang, must not
 * delay others.
 */
#include <string.h>

#include "scsi/limits.h"
#include "tests/daemon/control.h"
#include "tests/daemon/wire.h"

enum { N = 8 };
enum kind { WRITE, WRITE_SAME, ZEROES, UNMAP, KINDS };

static uint8_t data[8][256 * BLOCK], back[256 * BLOCK];

/* The first change in the first 64 KiB of LUN 0 hangs as long as the file "hang" exists. */
static void start(void)
{
	char luns[512];

	daemon_touch("hang");
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, backend: memory, size: 16M, filters: "
		 "\"fault:op=write+zero+discard,off=0,len=65536,count=1,while=%s,hang\"}\n",
		 daemon_path("hang"));
	daemon_start(NULL, luns, NULL);
}

static struct wire *path(uint8_t isid)
{
	return wire_open(&(struct login_opts){ .isid = isid }, 1);
}

/* Changes N blocks from lba on. `want` gets their new content. */
static void io_change(struct io *io, enum kind kind, uint32_t lba, uint8_t *buf, uint32_t stamp,
		      uint8_t *want)
{
	memset(want, 0, N * BLOCK);
	fill_blocks(buf, lba, N, stamp);
	if (kind == WRITE) {
		memcpy(want, buf, N * BLOCK);
		io_write(io, 0, lba, N, buf);
		return;
	}
	memset(io, 0, sizeof(*io));
	io->attr = ATTR_SIMPLE;
	io->wr = true;
	io->buf = buf;
	if (kind == UNMAP) {
		/*
		 * Two descriptors. The second one hangs first, and is at the beginning of the
		 * range.
		 */
		memset(buf, 0, 40);
		put_be16(buf, 38);
		put_be16(buf + 2, 32);
		put_be64(buf + 8, lba + N / 2);
		put_be32(buf + 16, N / 2);
		put_be64(buf + 24, lba);
		put_be32(buf + 32, N / 2);
		io->cdb[0] = 0x42;
		io->cdb[8] = 40;
		io->edtl = 40;
		return;
	}
	if (kind == ZEROES)
		memset(buf, 0, BLOCK);
	for (unsigned i = 0; i < N; i++)
		memcpy(want + i * BLOCK, buf, BLOCK);
	io->cdb[0] = 0x41;
	put_be32(io->cdb + 2, lba);
	io->cdb[8] = N;
	io->edtl = BLOCK;
}

static void old_lands_first(enum kind old, enum kind new)
{
	static uint8_t want[N * BLOCK], gone[N * BLOCK];
	struct io first, again, other, r;
	struct wire *a, *b;

	start();
	a = path(1);
	b = path(2);
	io_change(&first, old, 0, data[0], 1, gone);
	io_start(a, &first);
	CU_ASSERT(wire_alive(a)); /* now it is in the backend */
	io_change(&again, new, 0, data[1], 2, want);
	io_start(b, &again);
	/* Commands for other blocks, and reads of the same blocks, do not wait. */
	io_write(&other, 0, 1000, N, data[2]);
	CU_ASSERT(io_good(b, &other));
	io_read(&r, 0, 0, N, back);
	CU_ASSERT(io_good(b, &r));
	CU_ASSERT(wire_quiet(b, 50) && !again.done);
	daemon_remove("hang");
	CU_ASSERT(io_wait(&again, WIRE_MS) && again.status == ST_GOOD);
	/* The second half of an UNMAP may come too late: then it must not happen. */
	CU_ASSERT(io_wait(&first, WIRE_MS) &&
		  (first.status == ST_GOOD || (old == UNMAP && first.status == ST_BUSY)));
	io_read(&r, 0, 0, N, back);
	CU_ASSERT(io_good(b, &r));
	CU_ASSERT(!memcmp(back, want, sizeof(want)));
	daemon_stop();
}

static void test_old_lands_first(void)
{
	for (unsigned old = 0; old < KINDS; old++)
		old_lands_first((enum kind)old, WRITE);
	for (unsigned new = WRITE + 1; new < KINDS; new ++)
		old_lands_first(WRITE, (enum kind) new);
}

/*
 * The same when the session of the old path has ended, or its command was aborted and not answered
 * yet.
 */
static void test_path_gone(void)
{
	struct io first, again, r;
	struct wire *a, *b;

	start();
	a = path(1);
	b = path(2);
	fill_blocks(data[0], 0, N, 1);
	fill_blocks(data[1], 0, N, 2);
	io_write(&first, 0, 0, N, data[0]);
	io_start(a, &first);
	CU_ASSERT(wire_alive(a));
	wire_kill(a);
	io_write(&again, 0, 0, N, data[1]);
	io_start(b, &again);
	CU_ASSERT(wire_quiet(b, 50) && !again.done);
	/*
	 * The path returns, and its commands for other blocks do not wait for those of the old
	 * session.
	 */
	a = path(1);
	io_write(&r, 0, 1000, N, data[2]);
	CU_ASSERT(io_good(a, &r));
	daemon_remove("hang");
	CU_ASSERT(io_wait(&again, WIRE_MS) && again.status == ST_GOOD);
	io_read(&r, 0, 0, N, back);
	CU_ASSERT(io_good(a, &r) && same_blocks(back, 0, N, 2));
	daemon_stop();
}

/*
 * a hangs in blocks 0-7, b waits for it with 4-15, and c waits for b with 12-19. When b's command
 * is aborted or its session ends, c no longer waits.
 */
static void waits_no_more(bool killed)
{
	struct io hung, wr[2], r;
	struct wire *a, *b, *c;

	start();
	a = path(1);
	b = path(2);
	c = path(3);
	for (uint32_t i = 0; i < 3; i++)
		fill_blocks(data[i], 4 * i, 12, i + 1);
	io_write(&hung, 0, 0, 8, data[0]);
	io_start(a, &hung);
	CU_ASSERT(wire_alive(a));
	io_write(&wr[0], 0, 4, 12, data[1]);
	io_start(b, &wr[0]);
	CU_ASSERT(wire_alive(b));
	daemon_sync(); /* every reactor knows of its range lock */
	fill_blocks(data[2], 12, 8, 3);
	io_write(&wr[1], 0, 12, 8, data[2]);
	io_start(c, &wr[1]);
	CU_ASSERT(wire_quiet(c, 50) && !wr[0].done && !wr[1].done);
	if (killed) {
		wire_kill(b);
	} else {
		CU_ASSERT_EQUAL(wire_tmf(b, TMF_ABORT_TASK, 0, wr[0].itt, wr[0].cmdsn),
				TMF_RSP_COMPLETE);
		io_forget(&wr[0]);
	}
	CU_ASSERT(io_wait(&wr[1], WIRE_MS) && wr[1].status == ST_GOOD && !hung.done);
	daemon_remove("hang");
	CU_ASSERT(io_wait(&hung, WIRE_MS) && hung.status == ST_GOOD);
	io_read(&r, 0, 0, 20, back);
	CU_ASSERT(io_good(c, &r) && same_blocks(back, 0, 8, 1));
	CU_ASSERT(same_blocks(back + 12 * BLOCK, 12, 8, 3));
	daemon_stop();
}

static void test_waits_no_more(void)
{
	waits_no_more(false);
	waits_no_more(true);
}

/*
 * The backend is sometimes slow and sometimes fast. The write over the second path must always be
 * the last one.
 */
static void test_race(void)
{
	static const char luns[] = "      - {lun: 0, name: m0, backend: memory, size: 16M, "
				   "filters: \"delay:op=write,min_us=1,max_us=4000,seed=5\"}\n";
	struct io old, new, r;
	struct wire *a, *b;

	daemon_start(NULL, luns, NULL);
	a = path(1);
	b = path(2);
	for (uint32_t round = 0; round < 60; round++) {
		const bool released = round % 2;

		if (released)
			daemon_sync();
		fill_blocks(data[0], 60, 16, 2 * round);
		fill_blocks(data[1], 60, 16, 2 * round + 1);
		io_write(&old, 0, 60, 16, data[0]);
		io_start(a, &old);
		CU_ASSERT_FATAL(wire_alive(a));
		io_write(&new, 0, 60, 16, data[1]);
		CU_ASSERT_FATAL(io_good(b, &new));
		CU_ASSERT_FATAL(io_wait(&old, WIRE_MS));
		/*
		 * Unless the lock of the last round was released, it may have waited for that. Then
		 * it was given up for the newer one.
		 */
		CU_ASSERT(old.status == ST_GOOD || (!released && old.status == ST_BUSY));
		io_read(&r, 0, 60, 16, back);
		CU_ASSERT(io_good(b, &r) && same_blocks(back, 60, 16, 2 * round + 1));
	}
	daemon_stop();
}

UNIT_MAIN("daemon overtake", UNIT(test_old_lands_first), UNIT(test_path_gone),
	  UNIT(test_waits_no_more), UNIT(test_race))
