/* SPDX-License-Identifier: Apache-2.0 */
/* A read-only host disturbs no other host: not by resets, registrations or reservations. */
#include <string.h>

#include "scsi/limits.h"
#include "tests/daemon/control.h"
#include "tests/pr/prcmd.h"

#define READER WIRE_INITIATOR "-reader"

static struct wire *reader, *writer, *other;

static void start_with(const char *readonly)
{
	char more[128];

	snprintf(more, sizeof(more),
		 "    initiators: [\"*\"]\n    hosts: [{name: reader, readonly: %s}]\n", readonly);
	daemon_start("hosts: [{name: reader, initiators: [\"" READER "*\"]}]\n", NULL, more);
	reader = wire_open(&(struct login_opts){ .initiator = READER }, 1);
	writer = wire_open(&(struct login_opts){ .isid = 1 }, 1);
	other = wire_open(&(struct login_opts){ .isid = 2 }, 1);
}

static void start(void)
{
	start_with("on");
}

static uint32_t reserve6(struct wire *w)
{
	struct io io = { .attr = ATTR_SIMPLE, .cdb = { 0x16 } };

	CU_ASSERT_FATAL(io_run(w, &io));
	return io_result(&io);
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

static void test_last_writer_leaves(void)
{
	static uint8_t data[BLOCK];
	struct io io;

	start();
	CU_ASSERT(!prout(reader, PR_REGISTER, 0, 0, 2, 0));
	for (uint8_t type = TYPE_WEAR; type <= (uint8_t)TYPE_EAAR; type++) {
		CU_ASSERT(!prout(writer, PR_REGISTER, 0, 0, 1, 0));
		CU_ASSERT(!prout(writer, PR_RESERVE, type, 1, 0, 0));
		CU_ASSERT_EQUAL(write_one(other), RES_CONFLICT);
		io_read(&io, 0, 0, 1, data);
		CU_ASSERT(io_good(reader, &io));
		CU_ASSERT(!prout(writer, PR_REGISTER, 0, 1, 0, 0));
		CU_ASSERT_EQUAL(write_one(other), 0);
		CU_ASSERT_EQUAL(tur(reader, 0), UA_RES_RELEASED);
	}
	/* Its registration does not stand in the way of RESERVE(6) either. */
	CU_ASSERT_EQUAL(reserve6(writer), 0);
	daemon_stop();
}

/* A change of the configuration lifts no fence. */
static void check_fence_stays(void)
{
	CU_ASSERT_FATAL(daemon_log_await("event=pr_readonly", 1) >= 1);
	CU_ASSERT_EQUAL(write_one(writer), RES_CONFLICT);
	daemon_stop();
}

static void test_holder_becomes_readonly(void)
{
	for (int old_kind = 0; old_kind < 2; old_kind++) {
		start_with("off");
		if (old_kind) {
			CU_ASSERT(!reserve6(reader));
		} else {
			CU_ASSERT(!prout(reader, PR_REGISTER, 0, 0, 2, 0));
			CU_ASSERT(!prout(reader, PR_RESERVE, TYPE_WE, 2, 0, 0));
		}
		CU_ASSERT_EQUAL(write_one(writer), RES_CONFLICT);
		daemon_edit("readonly: off", "readonly: on");
		daemon_reload();
		check_fence_stays();
	}
	start_with("off");
	CU_ASSERT(!prout(reader, PR_REGISTER, 0, 0, 2, 0));
	CU_ASSERT(!prout(reader, PR_RESERVE, TYPE_EAAR, 2, 0, 0));
	daemon_stop();
	daemon_edit("readonly: off", "readonly: on");
	daemon_restart();
	writer = wire_open(&(struct login_opts){ .isid = 1 }, 0);
	check_fence_stays();
}

/* Registers one more path of the read-only host with this suffix to its name. */
static uint32_t reader_registers(unsigned host, uint8_t isid)
{
	char name[64];
	struct wire *w;
	uint32_t result;

	snprintf(name, sizeof(name), READER "%u", host);
	w = wire_open(&(struct login_opts){ .initiator = name, .isid = isid }, 1);
	result = prout(w, PR_REGISTER, 0, 0, 2, 0);
	wire_close(w);
	return result;
}

static size_t status_warnings(void)
{
	json_t *a = ask("{\"cmd\": \"status\"}");
	size_t n = json_array_size(json_object_get(json_object_get(a, "result"), "registrations"));

	json_decref(a);
	return n;
}

static void test_readers_fill_the_table(void)
{
	start();
	CU_ASSERT_EQUAL(status_warnings(), 0);
	for (unsigned i = 0; i < PR_REGISTRANTS_MAX; i++) {
		CU_ASSERT_FATAL(!reader_registers(i / 256, (uint8_t)i));
		if (i == 255)
			CU_ASSERT_EQUAL(status_warnings(), 1);
	}
	CU_ASSERT_EQUAL(status_warnings(), 2);
	CU_ASSERT_EQUAL(daemon_log_await("event=pr_host_registrants", 4), 4);
	CU_ASSERT_EQUAL(reader_registers(4, 1), ERR_NO_REG_RESOURCES);
	CU_ASSERT_EQUAL(prout(writer, PR_REGISTER, 0, 0, 1, 0), 0);
	CU_ASSERT_EQUAL(prout(writer, PR_PREEMPT_AND_ABORT, TYPE_WERO, 1, 2, 0), 0);
	CU_ASSERT_EQUAL(status_warnings(), 0);
	daemon_stop();
}

UNIT_MAIN("daemon read-only host", UNIT(test_reader_resets), UNIT(test_writer_cold_reset),
	  UNIT(test_last_writer_leaves), UNIT(test_readers_fill_the_table),
	  UNIT(test_holder_becomes_readonly))
