/* SPDX-License-Identifier: Apache-2.0 */
/* Resets from a host that may only read do not disturb other hosts; those of other hosts do. */
#include "tests/pr/prcmd.h"

#define READER WIRE_INITIATOR "-reader"

static struct wire *reader, *writer, *other;

static void start(void)
{
	daemon_start("hosts: [{name: reader, initiators: [\"" READER "\"]}]\n", NULL,
		     "    initiators: [\"*\"]\n    hosts: [{name: reader, readonly: on}]\n");
	reader = wire_open(&(struct login_opts){ .initiator = READER }, 1);
	writer = wire_open(&(struct login_opts){ .isid = 1 }, 1);
	other = wire_open(&(struct login_opts){ .isid = 2 }, 1);
}

static void test_reader_resets(void)
{
	static const uint8_t functions[] = { TMF_CLEAR_TASK_SET, TMF_LU_RESET,
					     TMF_TARGET_WARM_RESET, TMF_TARGET_COLD_RESET };

	start();
	for (size_t i = 0; i < sizeof(functions); i++) {
		struct io io;

		CU_ASSERT_EQUAL(wire_tmf(reader, functions[i], 0, 0xffffffff, 0), 0);
		/*
		 * Sessions would be ended by messages to their reactors, after the response. This
		 * change is answered only when all reactors have read their messages.
		 */
		if (prout(writer, PR_REGISTER_AND_IGNORE, 0, 0, 1 + i, 0))
			CU_FAIL_FATAL("a read-only host's reset has reached another host");
		io_tur(&io, 0);
		if (!io_good(other, &io))
			CU_FAIL_FATAL("a read-only host's reset has reached another host");
	}
	daemon_stop();
}

static void test_writer_cold_reset(void)
{
	start();
	CU_ASSERT_EQUAL(wire_tmf(writer, TMF_TARGET_COLD_RESET, 0, 0xffffffff, 0), 0);
	CU_ASSERT(wire_closed(writer, WIRE_MS));
	CU_ASSERT(wire_closed(other, WIRE_MS));
	CU_ASSERT(wire_closed(reader, WIRE_MS));
	daemon_stop();
}

UNIT_MAIN("daemon read-only host", UNIT(test_reader_resets), UNIT(test_writer_cold_reset))
