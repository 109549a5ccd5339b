/* SPDX-License-Identifier: Apache-2.0 */
/* How many buffers one session may hold, and how much of its data is asked for at once. */
#include <string.h>

#include "tests/pr/prcmd.h"

enum { MIB = 1 << 20, SHARE_MIB = 4, WRITES = 4 };

/* Small commands count against the share, too. Only reservations go beyond it. */
static void test_full_share(void)
{
	static uint8_t data[MIB], block[BLOCK];
	struct io held[SHARE_MIB], small;
	struct wire *w, *other;

	daemon_start("limits: {buffers: 16M}\n",
		     "      - {lun: 0, name: d, path: d.img, size: 16M}\n", NULL);
	w = wire_open(NULL, 1);
	other = wire_open(&(struct login_opts){ .isid = 9 }, 1);
	for (unsigned i = 0; i < SHARE_MIB; i++) {
		io_write(&held[i], 0, (i + 1) * MIB / BLOCK, MIB / BLOCK, data);
		held[i].no_imm = held[i].no_unsol = held[i].manual = true;
		CU_ASSERT(io_start(w, &held[i]) && io_await_r2ts(&held[i], 1));
	}
	io_write(&small, 0, 0, 1, block);
	CU_ASSERT(io_run(w, &small) && (small.status == ST_BUSY || small.status == ST_FULL));
	CU_ASSERT_EQUAL(prout(w, PR_REGISTER, 0, 0, 1, 0), 0);
	io_write(&small, 0, 0, 1, block);
	CU_ASSERT(io_good(other, &small));
	daemon_stop();
}

/* With the witness lane off, a session that uses a witness is asked for data like any other. */
static void test_witness_without_lane(void)
{
	static uint8_t data[MIB], block[BLOCK];
	struct io writes[WRITES], witness;
	struct wire *w;

	daemon_start("witness: {lane: off}\n",
		     "      - {lun: 0, name: d, backend: memory, size: 16M}\n"
		     "      - {lun: 1, name: q, type: witness, path: q.img, size: 16M}\n",
		     NULL);
	w = wire_open(NULL, 2);
	io_read(&witness, 1, 0, 1, block);
	CU_ASSERT(io_good(w, &witness));
	for (unsigned i = 0; i < WRITES; i++) {
		io_write(&writes[i], 0, i * MIB / BLOCK, MIB / BLOCK, data);
		writes[i].no_imm = writes[i].no_unsol = writes[i].manual = true;
		CU_ASSERT(io_start(w, &writes[i]));
	}
	CU_ASSERT(wire_alive(w) && wire_alive(w));
	for (unsigned i = 0; i < WRITES; i++)
		CU_ASSERT(writes[i].nr2t > 0);
	daemon_stop();
}

/* Beside a witness, writes take turns. Aborting those of one LUN lets those of another go on. */
static void test_abort_frees_turn(void)
{
	static uint8_t data[MIB], block[BLOCK];
	struct io writes[WRITES + 1], witness, *last = &writes[WRITES];
	struct wire *w;

	daemon_start(NULL,
		     "      - {lun: 0, name: a, backend: memory, size: 16M}\n"
		     "      - {lun: 1, name: b, backend: memory, size: 16M}\n"
		     "      - {lun: 2, name: q, type: witness, path: q.img, size: 16M}\n",
		     NULL);
	w = wire_open(NULL, 3);
	io_read(&witness, 2, 0, 1, block);
	CU_ASSERT(io_good(w, &witness));
	for (unsigned i = 0; i <= WRITES; i++) {
		io_write(&writes[i], i == WRITES, i * MIB / BLOCK, MIB / BLOCK, data);
		writes[i].no_imm = writes[i].no_unsol = writes[i].manual = true;
		CU_ASSERT(io_start(w, &writes[i]));
	}
	CU_ASSERT(wire_alive(w) && wire_alive(w) && !last->nr2t);
	CU_ASSERT_EQUAL(wire_tmf(w, TMF_ABORT_TASK_SET, 0, ISCSI_TAG_NONE, 0), TMF_RSP_COMPLETE);
	CU_ASSERT(wire_alive(w) && last->nr2t > 0);
	daemon_stop();
}

UNIT_MAIN("daemon session share", UNIT(test_full_share), UNIT(test_witness_without_lane),
	  UNIT(test_abort_frees_turn))
