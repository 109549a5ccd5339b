/* SPDX-License-Identifier: Apache-2.0 */
/* NOP-Out and NOP-In in both directions (RFC 7143 11.18, 11.19). */
#include <string.h>
#include <sys/socket.h>

#include "tests/daemon/wire.h"
#include "tests/figure.h"

static uint32_t nop(struct wire *w, bool immediate, uint32_t ttt, const uint8_t lun[8],
		    const void *data, uint32_t len)
{
	struct pdu p = { .nop_out = { .opcode = OP_NOP_OUT | (immediate ? PDU_IMMEDIATE : 0),
				      .flags = PDU_FINAL,
				      .ttt = be32_of(ttt) } };

	if (lun)
		memcpy(p.nop_out.lun, lun, 8);
	p.nop_out.itt = be32_of(wire_next_itt(w));
	p.nop_out.cmdsn = be32_of(immediate ? w->cmdsn : w->cmdsn++);
	p.nop_out.expstatsn = be32_of(w->expstatsn);
	wire_send(w, &p, data, len);
	return be32_get(p.h.itt);
}

static void test_echo(void)
{
	static uint8_t data[65536];
	static const uint32_t sizes[] = { 0, 1, 4, 511, 4096, 8191, 8192 };
	struct wire *w;
	struct pdu p;

	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)(i * 7);
	daemon_start(NULL, NULL, NULL);
	w = wire_open(NULL, 0);
	for (unsigned i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++)
		for (unsigned imm = 0; imm < 2; imm++) {
			uint32_t itt = nop(w, imm, ISCSI_TAG_NONE, NULL, data, sizes[i]),
				 before = w->expstatsn;

			CU_ASSERT_FATAL(wire_expect(w, OP_NOP_IN, &p, WIRE_MS));
			CU_ASSERT_EQUAL(be32_get(p.h.itt), itt);
			CU_ASSERT_EQUAL(be32_get(p.nop_in.ttt), ISCSI_TAG_NONE);
			CU_ASSERT_EQUAL(p.h.flags, PDU_FINAL);
			CU_ASSERT_EQUAL(p.len, sizes[i]);
			CU_ASSERT(!memcmp(p.data, data, p.len));
			CU_ASSERT_EQUAL(w->expstatsn, before + 1);
			CU_ASSERT_EQUAL(w->expcmdsn, w->cmdsn);
		}
	/* more than we accept: the answer is cut at our MaxRecvDataSegmentLength (11.19) */
	if (w->max_send >= 65536) {
		nop(w, true, ISCSI_TAG_NONE, NULL, data, 65536);
		CU_ASSERT_FATAL(wire_expect(w, OP_NOP_IN, &p, WIRE_MS));
		CU_ASSERT_EQUAL(p.len, 8192);
		CU_ASSERT(!memcmp(p.data, data, p.len));
	}
	/* many pings at once are answered in order */
	for (unsigned i = 0; i < 20; i++)
		nop(w, false, ISCSI_TAG_NONE, NULL, data + i, 100 + i);
	for (unsigned i = 0; i < 20; i++) {
		CU_ASSERT_FATAL(wire_expect(w, OP_NOP_IN, &p, WIRE_MS));
		CU_ASSERT_EQUAL(be32_get(p.h.itt), w->itt - 19 + i);
		CU_ASSERT_EQUAL(p.len, 100 + i);
	}
	daemon_stop();
}

/* ITT ffffffff: the initiator wants no answer (11.18). */
static void test_no_answer(void)
{
	struct pdu p = { .nop_out = { .opcode = OP_NOP_OUT | PDU_IMMEDIATE,
				      .flags = PDU_FINAL,
				      .itt = be32_of(ISCSI_TAG_NONE),
				      .ttt = be32_of(ISCSI_TAG_NONE) } };
	struct wire *w;

	daemon_start(NULL, NULL, NULL);
	w = wire_open(NULL, 0);
	p.nop_out.cmdsn = be32_of(w->cmdsn);
	p.nop_out.expstatsn = be32_of(w->expstatsn);
	wire_send(w, &p, NULL, 0);
	wire_send(w, &p, "keep alive", 10);
	p.nop_out.ttt = be32_of(0x4711); /* the answer to a ping that the target never sent */
	wire_send(w, &p, NULL, 0);
	CU_ASSERT(wire_quiet(w, WIRE_QUIET_MS));
	CU_ASSERT(wire_alive(w));
	daemon_stop();
}

/* Timers go off at full seconds, and the target counts so much less as a full interval. */
enum { EARLY_MS = 100 };

/*
 * The target pings a session that is idle for nop_interval, and again when it has answered. It does
 * not ping a busy one.
 */
static void test_target_pings(void)
{
	struct wire *idle, *busy;
	uint64_t start, before;
	struct pdu p;
	struct io io;

	/* After an answer slower than nop_interval, the next ping waits for nop_timeout. */
	daemon_start("limits: {nop_interval: 1, nop_timeout: 60}\n", NULL, NULL);
	start = before = wire_now();
	idle = wire_open(&(struct login_opts){ .isid = 1 }, 1);
	busy = wire_open(&(struct login_opts){ .isid = 3 }, 1);
	wire_kill(wire_open(&(struct login_opts){ .isid = 4 }, 1));
	while (idle->pings < 2) {
		const unsigned seen = busy->pings;
		uint64_t now;

		CU_ASSERT_FATAL(wire_pump(idle, &p, 20) >= 0);
		now = wire_now();
		CU_ASSERT_FATAL(now - start < 2ull * WIRE_MS * wire_slow());
		io_tur(&io, 0);
		CU_ASSERT_FATAL(io_good(busy, &io));
		/* It was idle at most from before the previous command until now. */
		CU_ASSERT(busy->pings == seen || wire_now() - before >= 1000 - EARLY_MS);
		before = now;
	}
	CU_ASSERT(wire_now() - start >= 2 * (1000 - EARLY_MS));
	CU_ASSERT(wire_alive(idle));
	daemon_stop();
}

/* Handles pings until the target closes the connection. */
static void await_closed(struct wire *w)
{
	const uint64_t end = wire_now() + (uint64_t)WIRE_MS * wire_slow();
	struct pdu p;
	int r;

	while ((r = wire_pump(w, &p, WIRE_MS * wire_slow())) == 2)
		CU_ASSERT_FATAL(wire_now() < end);
	CU_ASSERT_EQUAL(r, -1);
}

/* A session that does not answer is closed after nop_interval + nop_timeout. */
static void test_silent(void)
{
	struct wire *w;
	uint64_t start;

	daemon_start("limits: {nop_interval: 1, nop_timeout: 1}\n", NULL, NULL);
	start = wire_now();
	w = wire_open(NULL, 0);
	w->no_pong = true;
	await_closed(w);
	CU_ASSERT_EQUAL(w->pings, 1);
	CU_ASSERT(wire_now() - start >= 2000 - EARLY_MS);
	daemon_stop();
}

/* If it answers a ping and then falls silent, that time counts from its answer. */
static void test_silent_after_ping(void)
{
	uint64_t start, answered;
	struct wire *w;
	struct pdu p;

	daemon_start("limits: {nop_interval: 1, nop_timeout: 5}\n", NULL, NULL);
	start = wire_now();
	w = wire_open(NULL, 0);
	CU_ASSERT_FATAL(wire_poll(&w, 1, WIRE_MS * wire_slow()) == 0);
	answered = wire_now();
	CU_ASSERT_FATAL(wire_pump(w, &p, WIRE_MS * wire_slow()) == 2);
	w->no_pong = true;
	await_closed(w);
	/* Without a second ping, the answer came too late. */
	CU_ASSERT(wire_now() - (w->pings > 1 ? answered : start) >= 6000 - EARLY_MS);
	/* The target checks once a second. 10 s would be the time-out of the second ping. */
	figure("silent session with nop_interval 1 and nop_timeout 5, time until it is closed",
	       (double)(wire_now() - answered), "ms", FIGURE_MAX, 9500);
	daemon_stop();
}

/*
 * The ping: a valid TTT, ITT ffffffff, no data. It shows the next StatSN but does not take it
 * (11.19; wire.c checks that).
 */
static void test_ping_fields(void)
{
	struct wire *w;
	struct pdu p = { .h = { .opcode = 0 } };
	int r;

	daemon_start("limits: {nop_interval: 1}\n", NULL, NULL);
	w = wire_open(NULL, 0);
	r = wire_recv(w, &p, WIRE_MS * wire_slow());
	CU_ASSERT_EQUAL_FATAL(r, 1);
	CU_ASSERT_EQUAL(p.h.opcode, OP_NOP_IN);
	CU_ASSERT_EQUAL(p.h.flags, PDU_FINAL);
	CU_ASSERT_EQUAL(be32_get(p.h.itt), ISCSI_TAG_NONE);
	CU_ASSERT_NOT_EQUAL(be32_get(p.nop_in.ttt), ISCSI_TAG_NONE);
	CU_ASSERT_EQUAL(p.len, 0);
	/* any PDU from the initiator shows that it is alive, even without an answer to the ping */
	CU_ASSERT(wire_alive(w));
	daemon_stop();
}

/*
 * An initiator may read its data slowly, for longer than both limits, and send nothing meanwhile:
 * it is alive. One that reads nothing at all is dropped.
 */
static void test_slow_reader(void)
{
	enum { READS = 24, BLOCKS = (1 << 20) / BLOCK, EACH_MS = 250, PAUSE_MS = 700 };
	static uint8_t buf[1 << 20];
	static struct io slow_io[READS], dead_io[READS];
	static const int small = 65536;
	struct wire *slow, *dead;
	uint64_t last;
	bool paused = false;

	daemon_start("limits: {nop_interval: 1, nop_timeout: 3}\n", NULL, NULL);
	last = wire_now();
	slow = wire_open(&(struct login_opts){ .isid = 1 }, 0);
	dead = wire_open(&(struct login_opts){ .isid = 2 }, 0);
	setsockopt(slow->fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof(small));
	setsockopt(dead->fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof(small));
	for (unsigned i = 0; i < READS; i++) {
		io_read(&slow_io[i], 0, 0, BLOCKS, buf);
		io_read(&dead_io[i], 0, 0, BLOCKS, buf);
		io_start(slow, &slow_io[i]);
		io_start(dead, &dead_io[i]);
	}
	/*
	 * The target sees progress only in steps of a large part of its socket buffer. If one read
	 * takes longer than PAUSE_MS, this program may have been silent in its eyes.
	 */
	for (unsigned i = 0; i < READS; i++) {
		struct pdu p;
		uint64_t now;

		while (!slow_io[i].done && wire_pump(slow, &p, WIRE_MS * wire_slow()) > 0)
			;
		now = wire_now();
		if (now - last < EACH_MS)
			wire_sleep((unsigned)(last + EACH_MS - now));
		now = wire_now();
		paused |= now - last > PAUSE_MS;
		last = now;
	}
	if (!slow_io[READS - 1].done || !wire_alive(slow)) {
		CU_ASSERT(paused || wire_now() - last > PAUSE_MS);
		printf("    the slow reader was closed, which is right only after a stall\n");
	}
	CU_ASSERT(daemon_log_await("no answer to our NOP-In", 1) > 0);
	for (unsigned i = 0; i < READS; i++)
		io_forget(&dead_io[i]);
	CU_ASSERT(wire_closed(dead, WIRE_MS));
	daemon_stop();
}

/*
 * RFC 7143 4.3: a discovery session accepts only SendTargets and logout, so a NOP-Out is rejected.
 * The target does not ping it, because it could not answer, and closes it after the same idle time.
 */
static void test_discovery(void)
{
	struct wire *w;
	uint64_t t;
	struct pdu p;

	daemon_start(NULL, NULL, NULL);
	w = wire_open(&(struct login_opts){ .discovery = true }, 0);
	nop(w, true, ISCSI_TAG_NONE, NULL, NULL, 0);
	CU_ASSERT(wire_expect(w, OP_REJECT, &p, WIRE_MS));
	CU_ASSERT_EQUAL(p.reject.reason, REJECT_PROTOCOL);
	daemon_start("limits: {nop_interval: 1, nop_timeout: 2}\n", NULL, NULL);
	t = wire_now();
	w = wire_open(&(struct login_opts){ .discovery = true }, 0);
	CU_ASSERT_EQUAL(wire_recv(w, &p, WIRE_MS * wire_slow()), -1);
	CU_ASSERT(wire_now() - t >= 3000 - EARLY_MS);
	daemon_stop();
}

UNIT_MAIN("daemon nop", UNIT(test_echo), UNIT(test_no_answer), UNIT(test_target_pings),
	  UNIT(test_silent), UNIT(test_silent_after_ping), UNIT(test_ping_fields),
	  UNIT(test_slow_reader), UNIT(test_discovery))
