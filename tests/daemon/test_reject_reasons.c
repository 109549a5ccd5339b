/* SPDX-License-Identifier: Apache-2.0 */
/* The reason in the Reject of a SCSI command that is not accepted (RFC 7143 11.17.1). */
#include "tests/daemon/wire.h"

static int reason_for(struct wire *w, uint32_t itt)
{
	struct pdu p = { .cmd = { .opcode = OP_SCSI_CMD | PDU_IMMEDIATE,
				  .flags = PDU_FINAL | ATTR_SIMPLE,
				  .itt = be32_of(itt),
				  .cmdsn = be32_of(w->cmdsn),
				  .expstatsn = be32_of(w->expstatsn) } };

	return wire_send(w, &p, NULL, 0) && wire_expect(w, OP_REJECT, &p, WIRE_MS) ? p.reject.reason
										   : -1;
}

static void test_discovery_session(void)
{
	struct wire *w;

	daemon_start(NULL, NULL, NULL);
	w = wire_open(&(struct login_opts){ .discovery = true }, 0);
	CU_ASSERT_EQUAL(reason_for(w, wire_next_itt(w)), REJECT_PROTOCOL);
	daemon_stop();
}

/* The command that has the tag is not harmed. */
static void test_tag_in_use(void)
{
	uint8_t data[BLOCK] = { 0 };
	struct wire *w;
	struct io io;

	daemon_start(NULL, NULL, NULL);
	w = wire_open(NULL, 1);
	io_write(&io, 0, 0, 1, data);
	io.no_imm = io.no_unsol = io.manual = true;
	CU_ASSERT_FATAL(io_start(w, &io) && io_await_r2ts(&io, 1));
	CU_ASSERT_EQUAL(reason_for(w, io.itt), REJECT_TASK_IN_PROGRESS);
	CU_ASSERT(io_answer(&io, &io.r2t[0]) && io_wait(&io, WIRE_MS) && io.status == ST_GOOD);
	daemon_stop();
}

UNIT_MAIN("daemon reject reasons", UNIT(test_discovery_session), UNIT(test_tag_in_use))
