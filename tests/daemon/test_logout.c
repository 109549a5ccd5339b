/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All kinds of logout (RFC 7143 11.14, 11.15), and the end of the daemon: asynchronous events,
 * SIGTERM.
 */
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "tests/daemon/wire.h"
#include "tests/figure.h"

static uint8_t out[64 * BLOCK], late_out[64 * BLOCK], in[64 * BLOCK];

static void test_reasons(void)
{
	struct wire *w, *other;
	struct pdu p, q;

	daemon_start(NULL, NULL, NULL);
	other = wire_open(&(struct login_opts){ .isid = 9 }, 1);
	w = wire_open(NULL, 1);
	CU_ASSERT_EQUAL(wire_logout(w, LOGOUT_SESSION, 0), LOGOUT_RSP_OK);
	CU_ASSERT(wire_closed(w, WIRE_MS));
	w = wire_open(NULL, 1);
	CU_ASSERT_EQUAL(wire_logout(w, LOGOUT_SESSION, 77),
			LOGOUT_RSP_OK); /* the CID does not matter here */
	CU_ASSERT(wire_closed(w, WIRE_MS));
	w = wire_open(&(struct login_opts){ .cid = 5 }, 1);
	CU_ASSERT_EQUAL(wire_logout(w, LOGOUT_CONNECTION, 6), LOGOUT_RSP_NO_CID);
	CU_ASSERT(wire_alive(w));
	CU_ASSERT_EQUAL(wire_logout(w, LOGOUT_RECOVERY, 5), LOGOUT_RSP_NO_RECOVERY);
	CU_ASSERT(wire_alive(w));
	CU_ASSERT_EQUAL(wire_logout(w, LOGOUT_CONNECTION, 5), LOGOUT_RSP_OK);
	CU_ASSERT(wire_closed(w, WIRE_MS));
	/* an unknown reason */
	w = wire_open(NULL, 1);
	p = (struct pdu){ .logout = { .opcode = OP_LOGOUT_REQ | PDU_IMMEDIATE,
				      .flags = PDU_FINAL | 0x55,
				      .itt = be32_of(wire_next_itt(w)),
				      .cmdsn = be32_of(w->cmdsn) } };
	wire_send(w, &p, NULL, 0);
	CU_ASSERT(wire_expect(w, OP_REJECT, &q, WIRE_MS));
	CU_ASSERT(wire_alive(w));
	CU_ASSERT(wire_alive(other));
	daemon_stop();
}

/* A numbered logout waits for the commands before it. Commands behind it are not served. */
static void test_numbered(void)
{
	struct pdu p = { .logout = { .opcode = OP_LOGOUT_REQ, .flags = PDU_FINAL } }, q;
	struct io io, behind;
	struct wire *w;

	daemon_start(NULL, NULL, NULL);
	w = wire_open(NULL, 1);
	p.logout.itt = be32_of(wire_next_itt(w));
	p.logout.cmdsn = be32_of(w->cmdsn + 1);
	w->cmdsn += 2;
	wire_send(w, &p, NULL, 0);
	CU_ASSERT(wire_quiet(w, WIRE_QUIET_MS));
	fill_blocks(out, 0, 8, 1);
	io_write(&io, 0, 0, 8, out);
	io.keep_cmdsn = true;
	io.cmdsn = w->cmdsn - 2;
	io_start(w, &io);
	fill_blocks(out + 8 * BLOCK, 100, 8, 2);
	io_write(&behind, 0, 100, 8, out + 8 * BLOCK);
	io_start(w, &behind);
	CU_ASSERT(wire_expect(w, OP_LOGOUT_RSP, &q, WIRE_MS));
	CU_ASSERT_EQUAL(q.logout_rsp.response, LOGOUT_RSP_OK);
	CU_ASSERT(wire_closed(w, WIRE_MS));
	CU_ASSERT(!behind.done);
	w = wire_open(NULL, 1);
	io_read(&io, 0, 100, 8, in);
	CU_ASSERT(io_good(w, &io));
	memset(out, 0, sizeof(out));
	CU_ASSERT(!memcmp(in, out, 8 * BLOCK));
	daemon_stop();
}

/*
 * Logout with commands under way: they end with the session and get no answer. The next session
 * works at once.
 */
static void test_with_tasks(void)
{
	struct io io[4], hung, r;
	struct wire *w;
	char luns[512];

	daemon_touch("hang");
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, backend: memory, size: 16M}\n"
		 "      - {lun: 1, name: m1, backend: memory, size: 16M, filters: "
		 "\"fault:op=read,while=%s,hang\"}\n",
		 daemon_path("hang"));
	daemon_start(NULL, luns, NULL);
	w = wire_open(NULL, 2);
	fill_blocks(out, 0, 64, 3);
	for (unsigned i = 0; i < 4; i++) {
		io_write(&io[i], 0, 0, 64, out);
		io[i].no_imm = io[i].manual = true;
		io_start(w, &io[i]);
	}
	io_read(&hung, 1, 0, 8, in);
	io_start(w, &hung);
	CU_ASSERT(wire_quiet(w, 50));
	CU_ASSERT_EQUAL(wire_logout(w, LOGOUT_SESSION, 0), LOGOUT_RSP_OK);
	CU_ASSERT(wire_closed(w, WIRE_MS));
	for (unsigned i = 0; i < 4; i++)
		CU_ASSERT(!io[i].done);
	CU_ASSERT(!hung.done);
	w = wire_open(NULL, 1);
	io_read(&r, 0, 0, 64, in);
	CU_ASSERT(io_good(w, &r));
	memset(out, 0, sizeof(out));
	CU_ASSERT(!memcmp(in, out, sizeof(in)));
	daemon_remove("hang");
	daemon_stop();
}

/*
 * Logout while some writes have been answered and others, with all their data, are on their way to
 * the disk. It does not wait for them (RFC 7143 11.14), and they get no answer. What was answered
 * is on the disk. What was not must not replace what the next session writes.
 */
static void test_amid_writes(void)
{
	enum { WRITES = 10, EACH = 6, HUNG = 128 };
	static const uint8_t zero[EACH * BLOCK];
	struct io io[WRITES], again, r;
	struct wire *w;
	char luns[512];

	daemon_touch("hang");
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, backend: memory, size: 16M, filters: "
		 "\"fault:op=write,off=%u,len=65536,while=%s,hang\"}\n",
		 HUNG * BLOCK, daemon_path("hang"));
	daemon_start(NULL, luns, NULL);
	w = wire_open(NULL, 1);
	for (unsigned i = 0; i < WRITES; i++) {
		uint32_t lba = (i % 2 ? HUNG : 0) + i * EACH;

		fill_blocks(out + i * sizeof(zero), lba, EACH, 1);
		io_write(&io[i], 0, lba, EACH, out + i * sizeof(zero));
		CU_ASSERT(io_start(w, &io[i]));
	}
	for (unsigned i = 0; i < WRITES; i += 2)
		CU_ASSERT(io_wait(&io[i], WIRE_MS) && io[i].status == ST_GOOD);
	CU_ASSERT_EQUAL(wire_logout(w, LOGOUT_SESSION, 0), LOGOUT_RSP_OK);
	CU_ASSERT(wire_closed(w, WIRE_MS));
	for (unsigned i = 1; i < WRITES; i += 2)
		CU_ASSERT(!io[i].done);

	w = wire_open(NULL, 1);
	fill_blocks(late_out, HUNG + EACH, EACH, 2);
	io_write(&again, 0, HUNG + EACH, EACH, late_out);
	CU_ASSERT(io_start(w, &again));
	CU_ASSERT(wire_quiet(w, WIRE_QUIET_MS));
	daemon_remove("hang");
	CU_ASSERT(io_wait(&again, WIRE_MS) && again.status == ST_GOOD);
	wire_sleep(50);
	for (unsigned i = 0; i < WRITES; i++) {
		uint32_t lba = (i % 2 ? HUNG : 0) + i * EACH;

		io_read(&r, 0, lba, EACH, in);
		CU_ASSERT(io_good(w, &r));
		CU_ASSERT(same_blocks(in, lba, EACH, i == 1 ? 2 : 1) ||
			  (i % 2 && i > 1 && !memcmp(in, zero, sizeof(zero))));
	}
	daemon_stop();
}

/* ---- SIGTERM
 * ------------------------------------------------------------------------------------
 */

static bool exit_ok(void)
{
	return daemon_wait(WIRE_STOP_MS) && WIFEXITED(wire_daemon.status) &&
	       !WEXITSTATUS(wire_daemon.status);
}

/*
 * Initiators that are asked to log out have 1.5 s, and the daemon cannot be told to wait longer. It
 * must answer what was sent in this time and needs no disk. Anything else may find the connection
 * closed, but not earlier.
 */
enum { LOGOUT_MS = 1500 };
static uint64_t signalled; /* wire_now() before SIGTERM */
static unsigned errors;	   /* in the log by then: a slow start logs some */

static void term(void)
{
	errors = daemon_log_count("level=error");
	signalled = wire_now();
	kill(wire_daemon.pid, SIGTERM);
}

static bool in_time(void)
{
	return wire_now() - signalled < LOGOUT_MS;
}

/* Logs out after SIGTERM. */
static void term_logout(struct wire *w)
{
	struct pdu p = { .logout = { .opcode = OP_LOGOUT_REQ | PDU_IMMEDIATE,
				     .flags = PDU_FINAL | LOGOUT_SESSION,
				     .itt = be32_of(wire_next_itt(w)),
				     .cmdsn = be32_of(w->cmdsn),
				     .expstatsn = be32_of(w->expstatsn) } };

	wire_send(w, &p, NULL, 0);
	if (in_time())
		CU_ASSERT(wire_expect(w, OP_LOGOUT_RSP, &p, WIRE_MS) &&
			  p.logout_rsp.response == LOGOUT_RSP_OK);
	CU_ASSERT(wire_closed(w, WIRE_MS));
}

/* Without sessions the daemon waits for nobody. */
static void test_term_idle(void)
{
	daemon_start(NULL, NULL, NULL);
	term();
	CU_ASSERT(exit_ok());
	figure("shutdown without sessions, time", (double)(wire_now() - signalled), "ms",
	       FIGURE_MAX, LOGOUT_MS);
	CU_ASSERT_EQUAL(daemon_log_count("did not log out"), 0);
}

/*
 * The daemon asks sessions to log out (11.9.1, event 1). When they have done so, it waits for
 * nobody.
 */
static void test_term_polite(void)
{
	struct wire *w[4];
	struct pdu p;
	bool all_left;

	daemon_start(NULL, NULL, NULL);
	for (unsigned i = 0; i < 3; i++)
		w[i] = wire_open(&(struct login_opts){ .isid = (uint8_t)i, .digests = i == 1 }, 1);
	w[3] = wire_open(&(struct login_opts){ .isid = 8, .discovery = true }, 0);
	term();
	for (unsigned i = 0; i < 4; i++) {
		CU_ASSERT_FATAL(wire_expect(w[i], OP_ASYNC, &p, WIRE_MS));
		CU_ASSERT_EQUAL(p.async.event, ASYNC_LOGOUT);
		CU_ASSERT_EQUAL(be32_get(p.async.ffffffff), 0xffffffff);
		CU_ASSERT_EQUAL(p.h.flags, PDU_FINAL);
		CU_ASSERT(be16_get(p.async.param3) <= 5); /* seconds that we have for the logout */
		term_logout(w[i]);
	}
	all_left = in_time();
	CU_ASSERT(exit_ok());
	figure("shutdown when all sessions log out, time", (double)(wire_now() - signalled), "ms",
	       FIGURE_MAX, LOGOUT_MS);
	CU_ASSERT(!all_left || !daemon_log_count("did not log out"));
}

/*
 * Waits until the daemon has closed a connection that does not log out, and has ended. From the
 * signal it has 3 s for I/O under way and FLUSH_MS for the last flushes. It may fail for the I/O
 * only if it was late with the connection already, and for anything else only after FLUSH_MS.
 */
static void expect_forced_end(struct wire *w)
{
	enum { FLUSH_MS = 4500 };
	bool late;

	CU_ASSERT(wire_closed(w, WIRE_MS) && !in_time());
	late = wire_now() - signalled > LOGOUT_MS + 500;
	CU_ASSERT_FATAL(daemon_wait(WIRE_STOP_MS));
	late |= wire_now() - signalled >= FLUSH_MS && !daemon_log_count("event=stop ios=");
	CU_ASSERT((!wire_daemon.status && daemon_log_count("level=error") == errors) ||
		  (late && wire_daemon.status == 1 << 8));
	daemon_stop();
}

/* An initiator that does not react is disconnected. */
static void test_term_deaf(void)
{
	struct wire *w, *half;

	daemon_start(NULL, NULL, NULL);
	w = wire_open(NULL, 1);
	half = wire_connect();
	CU_ASSERT_PTR_NOT_NULL(half);
	term();
	expect_forced_end(w);
	figure("shutdown when a session does not log out, time", (double)(wire_now() - signalled),
	       "ms", FIGURE_MAX, 9000);
}

/*
 * The daemon serves a session until its initiator has logged out, because some treat a status such
 * as BUSY as an I/O error (QEMU's scsi-block). Commands under way end normally, and their data is
 * on the medium.
 */
static void test_term_serves(void)
{
	struct io slow, late, probe, r;
	struct wire *w, *n;
	struct pdu p;
	char luns[3 * WIRE_PATH];

	daemon_touch("hang");
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: f0, path: %s/f0.img, size: 16M, "
		 "filters: \"fault:op=write,count=1,while=%s/hang,hang\"}\n"
		 "      - {lun: 1, name: m1, backend: memory, size: 16M}\n",
		 wire_daemon.dir, wire_daemon.dir);
	daemon_start(NULL, luns, NULL);
	w = wire_open(NULL, 2);
	fill_blocks(out, 10, 64, 6);
	io_write(&slow, 0, 10, 64, out);
	io_start(w, &slow);
	CU_ASSERT(wire_alive(w)); /* now it is in the backend: all its data was immediate */
	term();
	CU_ASSERT_FATAL(wire_expect(w, OP_ASYNC, &p, WIRE_MS));
	daemon_remove("hang");
	fill_blocks(late_out, 200, 64, 8);
	io_write(&probe, 1, 200, 1, late_out);
	io_start(w, &probe);
	if (in_time())
		CU_ASSERT(io_wait(&probe, WIRE_MS) && probe.status == ST_GOOD);
	io_write(&late, 0, 200, 64, late_out);
	io_start(w, &late);
	CU_ASSERT(io_wait(&late, WIRE_MS) ? late.status == ST_GOOD : !in_time());
	CU_ASSERT(io_wait(&slow, WIRE_MS) ? slow.status == ST_GOOD : !in_time());
	/* no new session */
	n = wire_connect();
	CU_ASSERT(!n || wire_login(n, &(struct login_opts){ .isid = 7 }) != 0);
	term_logout(w);
	if (in_time())
		CU_ASSERT(exit_ok());
	CU_ASSERT_FATAL(daemon_wait(WIRE_STOP_MS) && WIFEXITED(wire_daemon.status));
	daemon_stop();
	daemon_restart();
	w = wire_open(NULL, 1);
	io_read(&r, 0, 10, 64, in);
	CU_ASSERT(io_good(w, &r) && (!slow.done || same_blocks(in, 10, 64, 6)));
	io_read(&r, 0, 200, 64, in);
	CU_ASSERT(io_good(w, &r) && (!late.done || same_blocks(in, 200, 64, 8)));
	daemon_stop();
	remove(daemon_path("f0.img"));
}

/* A backend hangs and a write waits for its data: the daemon still ends. */
static void test_term_stuck(void)
{
	struct io starved, hung;
	struct wire *w;
	char luns[512];

	daemon_touch("hang");
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, backend: memory, size: 16M}\n"
		 "      - {lun: 1, name: m1, backend: memory, size: 16M, filters: "
		 "\"fault:while=%s,hang\"}\n",
		 daemon_path("hang"));
	daemon_start(NULL, luns, NULL);
	w = wire_open(NULL, 2);
	io_write(&starved, 0, 0, 64, out);
	starved.no_imm = starved.manual = true;
	io_start(w, &starved);
	io_write(&hung, 1, 0, 8, out);
	io_start(w, &hung);
	CU_ASSERT(wire_alive(w));
	term();
	CU_ASSERT(daemon_wait(WIRE_STOP_MS));
	figure("shutdown when a backend hangs, time", (double)(wire_now() - signalled), "ms",
	       FIGURE_MAX, 9000);
	CU_ASSERT_EQUAL(daemon_log_count("event=stop ios="), 1);
	wire_close(w); /* it points to the commands on this stack */
	daemon_remove("hang");
}

/* SIGTERM during reads, writes that wait for data, COMPARE AND WRITE and logins. */
static void test_term_loaded(void)
{
	static struct io io[8][24];
	static uint8_t bufs[8][24][16 * BLOCK];
	struct wire *w[8];
	char luns[512];

	for (unsigned round = 0; round < 6; round++) {
		snprintf(luns, sizeof(luns),
			 "      - {lun: 0, name: m0, backend: memory, size: 16M, filters: "
			 "\"delay:min_us=1,max_us=2000\"}\n"
			 "      - {lun: 1, name: f1, path: %s, size: 16M}\n",
			 daemon_path("f1.img"));
		daemon_start(NULL, luns, NULL);
		for (unsigned i = 0; i < 8; i++)
			w[i] = wire_open(
				&(struct login_opts){ .isid = (uint8_t)i, .digests = i & 1 }, 2);
		for (unsigned k = 0; k < 24; k++)
			for (unsigned i = 0; i < 8; i++) {
				struct io *o = &io[i][k];

				if (k % 4 == 0)
					io_read(o, k & 1, 8 * k, 16, bufs[i][k]);
				else if (k % 4 == 3)
					io_caw(o, i & 1, 1000 + k, 1, bufs[i][k]);
				else
					io_write(o, i & 1, 100 * i + k, 16, bufs[i][k]);
				o->no_imm = k % 3 == 0;
				o->manual = k % 6 == 0;
				io_start(w[i], o);
			}
		for (unsigned i = 0; i < 3; i++)
			wire_connect();
		wire_sleep(round * 3);
		term();
		for (unsigned i = 0; i < 8; i++)
			if (i % 3 == 0)
				wire_close(w[i]);
		expect_forced_end(w[1]);
	}
	remove(daemon_path("f1.img"));
}

/* A second signal, also SIGINT, changes nothing. */
static void test_term_twice(void)
{
	daemon_start(NULL, NULL, NULL);
	wire_open(NULL, 1);
	kill(wire_daemon.pid, SIGTERM);
	CU_ASSERT_EQUAL(daemon_log_await("event=signal", 1), 1);
	if (daemon_alive())
		kill(wire_daemon.pid, SIGTERM);
	CU_ASSERT(daemon_wait(WIRE_STOP_MS));
	daemon_start(NULL, NULL, NULL);
	kill(wire_daemon.pid, SIGINT);
	CU_ASSERT(exit_ok());
}

UNIT_MAIN("daemon logout", UNIT(test_reasons), UNIT(test_numbered), UNIT(test_with_tasks),
	  UNIT(test_amid_writes), UNIT(test_term_idle), UNIT(test_term_polite),
	  UNIT(test_term_deaf), UNIT(test_term_serves), UNIT(test_term_stuck),
	  UNIT(test_term_loaded), UNIT(test_term_twice))
