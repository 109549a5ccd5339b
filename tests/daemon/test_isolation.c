/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The backend of one LUN hangs at full queue depth. The other LUNs of the same session still
 * answer.
 */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/daemon/wire.h"
#include "tests/figure.h"

enum { MANY = 256 };
static struct io hung[MANY];
static uint8_t bufs[MANY][8 * BLOCK], in[64 * BLOCK];

static void start_ops(const char *top, const char *kind, const char *ops)
{
	char luns[1024], backend[256];

	snprintf(backend, sizeof(backend), "path: %s, size: 16M", daemon_path("f1.img"));
	daemon_touch("hang");
	daemon_remove("f1.img"); /* its reservations were removed with the state directory */
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, backend: memory, size: 16M}\n"
		 "      - {lun: 1, name: f1, %s, filters: \"fault:%swhile=%s,hang\"}\n"
		 "      - {lun: 2, name: m2, backend: memory, size: 16M}\n",
		 kind ? kind : backend, ops, daemon_path("hang"));
	daemon_start(top, luns, NULL);
}

static void start(const char *top, const char *kind)
{
	start_ops(top, kind, "");
}

/*
 * Sends commands to LUN 1 until the window is full or the LUN answers TASK SET FULL. Returns how
 * many hang.
 */
static unsigned fill(struct wire *w, bool writes)
{
	unsigned n = 0, full = 0;

	while (n < MANY && (int32_t)(w->maxcmdsn - w->cmdsn) >= 0) {
		if (writes) {
			fill_blocks(bufs[n], 8 * n, 8, n);
			io_write(&hung[n], 1, 8 * n, 8, bufs[n]);
		} else {
			io_read(&hung[n], 1, 8 * n, 8, bufs[n]);
		}
		io_start(w, &hung[n]);
		n++;
		CU_ASSERT_FATAL(wire_alive(w));
		if (n == 1)
			wire_sleep(300); /* only then does the LUN count as hung (STALL_CHECK_MS) */
		if (hung[n - 1].done) {
			CU_ASSERT_EQUAL(hung[n - 1].status, ST_FULL);
			if (++full == 5)
				break;
		}
	}
	CU_ASSERT_EQUAL(full, 5); /* the LUN's share is used up before the window is */
	return n;
}

static void one_session(bool writes, const char *kind)
{
	struct wire *w;
	unsigned n, left = 0;
	uint64_t t;

	start("limits: {commands: 64}\n", kind);
	w = wire_open(NULL, 3);
	n = fill(w, writes);
	for (unsigned i = 0; i < n; i++)
		left += !hung[i].done;
	CU_ASSERT(left > 8 && left < 64);
	t = wire_now();
	for (unsigned i = 0; i < 100; i++) {
		struct io io;

		fill_blocks(in, i, 64, i);
		io_write(&io, i & 2, i, 64, in);
		CU_ASSERT_FATAL(io_good(w, &io));
		io_read(&io, i & 2, i, 64, in);
		CU_ASSERT_FATAL(io_good(w, &io) && same_blocks(in, i, 64, i));
	}
	if (!kind)
		figure("200 commands beside a LUN that hangs, time", (double)(wire_now() - t), "ms",
		       FIGURE_MAX, 6000);
	/*
	 * INQUIRY and REPORT LUNS need no medium, so the LUN that hangs answers them, too, if its
	 * share allows it
	 */
	{
		struct io io;

		io_sense(&io, 1, in, 36);
		io.cdb[0] = 0x12;
		io.attr = ATTR_HEAD;
		CU_ASSERT(io_run(w, &io));
	}
	for (unsigned i = 0; i < n; i++)
		CU_ASSERT(!hung[i].done || hung[i].status == ST_FULL);
	daemon_remove("hang");
	for (unsigned i = 0; i < n; i++) {
		CU_ASSERT(io_wait(&hung[i], WIRE_MS));
		CU_ASSERT(hung[i].status == ST_GOOD || hung[i].status == ST_FULL);
	}
	daemon_stop();
	unlink(daemon_path("f1.img"));
}

static void test_reads_memory(void)
{
	one_session(false, "backend: memory, size: 16M");
}
static void test_writes_memory(void)
{
	one_session(true, "backend: memory, size: 16M");
}
static void test_writes_file(void)
{
	one_session(true, NULL);
}

/* The share that is configured. */
static void test_share(void)
{
	struct wire *w;
	unsigned n, left = 0;

	start("limits: {commands: 64, lun_commands: 10}\n", NULL);
	w = wire_open(NULL, 3);
	n = fill(w, false);
	for (unsigned i = 0; i < n; i++)
		left += !hung[i].done;
	CU_ASSERT_EQUAL(left, 10);
	daemon_remove("hang");
	for (unsigned i = 0; i < n; i++)
		CU_ASSERT(io_wait(&hung[i], WIRE_MS));
	/* and the LUN has its share again */
	daemon_touch("hang");
	n = fill(w, false);
	daemon_remove("hang");
	for (unsigned i = 0; i < n; i++)
		CU_ASSERT(io_wait(&hung[i], WIRE_MS));
	daemon_stop();
}

/* PERSISTENT RESERVE OUT and IN from a session whose own I/O has used up its share. */
static void test_share_spares_reservations(void)
{
	uint8_t param[24] = { 0 }, keys[64];
	struct wire *w;
	struct io io;
	unsigned n;

	start("limits: {commands: 64, lun_commands: 10}\n", NULL);
	w = wire_open(NULL, 3);
	n = fill(w, false);
	memset(&io, 0, sizeof(io));
	io.lun = 1;
	io.attr = ATTR_SIMPLE;
	io.cdb[0] = 0x5f; /* REGISTER AND IGNORE EXISTING KEY */
	io.cdb[1] = 6;
	io.cdb[8] = io.edtl = sizeof(param);
	io.wr = true;
	io.buf = param;
	put_be64(param + 8, 0xabc);
	CU_ASSERT(io_run(w, &io));
	CU_ASSERT_EQUAL(io.status, ST_GOOD);
	memset(&io, 0, sizeof(io));
	io.lun = 1;
	io.attr = ATTR_SIMPLE;
	io.cdb[0] = 0x5e; /* READ KEYS */
	io.cdb[8] = io.edtl = sizeof(keys);
	io.rd = true;
	io.buf = keys;
	CU_ASSERT(io_run(w, &io));
	CU_ASSERT_EQUAL(io.status, ST_GOOD);
	CU_ASSERT_EQUAL(get_be64(keys + 8), 0xabc);
	daemon_remove("hang");
	for (unsigned i = 0; i < n; i++)
		CU_ASSERT(io_wait(&hung[i], WIRE_MS));
	daemon_stop();
}

/* A session that uses only one LUN may use its whole window for it. */
static void test_lone_lun(void)
{
	struct wire *w;
	unsigned n = 0;
	struct io io;

	start("limits: {commands: 64}\n", NULL);
	w = wire_open(NULL, 0);
	io_tur(&io, 1);
	CU_ASSERT(io_run(w, &io)); /* a unit attention */
	while (n < MANY && (int32_t)(w->maxcmdsn - w->cmdsn) >= 0) {
		io_read(&hung[n], 1, 8 * n, 8, bufs[n]);
		io_start(w, &hung[n]);
		CU_ASSERT_FATAL(wire_alive(w));
		CU_ASSERT(!hung[n].done);
		n++;
	}
	CU_ASSERT(n > 48);
	daemon_remove("hang");
	for (unsigned i = 0; i < n; i++)
		CU_ASSERT(io_wait(&hung[i], WIRE_MS) && hung[i].status == ST_GOOD);
	daemon_stop();
}

/*
 * A session dies while its writes hang. The initiator can log in again at once and use the other
 * LUNs. It can also use the LUN that hangs, except for the blocks of the old session's writes.
 */
static void test_relogin(void)
{
	struct io io, queued, again;
	struct wire *w, *other;
	static uint8_t late[8 * BLOCK];
	unsigned n;

	start_ops("limits: {commands: 64}\n", "backend: memory, size: 16M", "op=write,");
	w = wire_open(NULL, 3);
	other = wire_open(&(struct login_opts){ .initiator = WIRE_INITIATOR "2" }, 3);
	n = fill(w, true);
	wire_kill(w);
	w = wire_open(NULL, 1);
	io_read(&io, 2, 0, 8, in);
	CU_ASSERT(io_run(w, &io)); /* a unit attention, perhaps */
	io_read(&io, 2, 0, 8, in);
	CU_ASSERT(io_good(w, &io));
	io_tur(&io, 1);
	CU_ASSERT(io_run(w, &io)); /* commands that do not touch the medium are answered */
	io_read(&io, 1, 20000, 8, in);
	CU_ASSERT(io_good(w, &io)); /* and a read of other blocks does not wait, either */
	io_read(&again, 1, 0, 8, in);
	io_start(w, &again);
	fill_blocks(late, 0, 8, 0x4444);
	io_write(&queued, 1, 0, 8, late);
	io_start(w, &queued);
	CU_ASSERT(wire_quiet(w, 200) && !queued.done && !again.done);
	io_tur(&io, 1);
	CU_ASSERT(io_good(other, &io)); /* another nexus is not affected */
	daemon_remove("hang");
	CU_ASSERT(io_wait(&again, WIRE_MS) && again.status == ST_GOOD);
	CU_ASSERT(io_wait(&queued, WIRE_MS) && queued.status == ST_GOOD);
	io_read(&io, 1, 0, 8, in);
	CU_ASSERT(io_good(w, &io) && same_blocks(in, 0, 8, 0x4444));
	for (unsigned i = 0; i < 10; i++) {
		io_tur(&io, 1);
		CU_ASSERT(io_run(w, &io));
		if (io.status == ST_GOOD)
			break;
	}
	fill_blocks(in, 0, 8, 0x5555);
	io_write(&io, 1, 0, 8, in);
	CU_ASSERT(io_good(w, &io));
	wire_sleep(50);
	io_read(&io, 1, 0, 8, in);
	CU_ASSERT(io_good(w, &io) && same_blocks(in, 0, 8, 0x5555));
	CU_ASSERT(n > 0);
	daemon_stop();
}

/*
 * Two sessions with a LUN that hangs do not use up each other's window, and further logins are
 * always possible.
 */
static void test_sessions(void)
{
	struct wire *a, *b, *c;
	unsigned na, left = 0;
	struct io io;

	start("limits: {commands: 64}\n", NULL);
	a = wire_open(&(struct login_opts){ .isid = 1 }, 3);
	na = fill(a, false);
	b = wire_open(&(struct login_opts){ .isid = 2 }, 3);
	io_read(&io, 1, 0, 8, in);
	io_start(b, &io);
	CU_ASSERT(wire_alive(b));
	CU_ASSERT(!io.done); /* it hangs, but it is not refused */
	c = wire_open(&(struct login_opts){ .isid = 3 }, 3);
	CU_ASSERT(wire_alive(c));
	daemon_remove("hang");
	CU_ASSERT(io_wait(&io, WIRE_MS));
	for (unsigned i = 0; i < na; i++) {
		CU_ASSERT(io_wait(&hung[i], WIRE_MS));
		left += hung[i].status == ST_GOOD;
	}
	CU_ASSERT(left > 8);
	daemon_stop();
}

/*
 * An initiator that does not read its data gets no more of it and delays nobody else. When it reads
 * again, it gets all of it.
 */
static void test_slow_reader(void)
{
	static uint8_t big[64][512 * BLOCK];
	static struct io io[64];
	struct wire *w, *other;
	struct io r;
	uint64_t t;

	daemon_start("limits: {commands: 64}\n", NULL, NULL);
	w = wire_open(&(struct login_opts){ .keys = "MaxRecvDataSegmentLength=512\n" }, 1);
	other = wire_open(&(struct login_opts){ .isid = 2 }, 1);
	fill_blocks(big[0], 0, 512, 3);
	io_write(&r, 0, 0, 512, big[0]);
	CU_ASSERT(io_good(other, &r));
	for (unsigned i = 0; i < 64; i++) {
		io_read(&io[i], 0, 0, 512, big[i]);
		io_start(w, &io[i]);
	}
	t = wire_now();
	for (unsigned i = 0; i < 200; i++) {
		fill_blocks(in, 1000 + i, 64, i);
		io_write(&r, 0, 1000 + i, 64, in);
		CU_ASSERT_FATAL(io_good(other, &r));
	}
	figure("200 writes beside an initiator that does not read, time", (double)(wire_now() - t),
	       "ms", FIGURE_MAX, 6000);
	for (unsigned i = 0; i < 64; i++) {
		CU_ASSERT(io_wait(&io[i], WIRE_MS));
		CU_ASSERT(io[i].status == ST_GOOD && same_blocks(big[i], 0, 512, 3));
	}
	/* a session that never reads is killed, and nothing of it is left */
	for (unsigned i = 0; i < 64; i++) {
		io_read(&io[i], 0, 0, 512, big[i]);
		io_start(w, &io[i]);
	}
	wire_sleep(50);
	wire_kill(w);
	CU_ASSERT(wire_alive(other));
	daemon_stop();
}

/* As many long writes at once as fit into the session's share of the buffers: none is refused. */
static bool all_served(struct wire *w)
{
	enum { N = 6 };
	static uint8_t data[N][2048 * BLOCK];
	static struct io io[N];
	bool good = true;

	for (unsigned i = 0; i < N; i++) {
		io_write(&io[i], 0, i * 2048, 2048, data[i]);
		io_start(w, &io[i]);
	}
	for (unsigned i = 0; i < N; i++)
		good &= io_wait(&io[i], WIRE_MS) && io[i].status == ST_GOOD;
	return good;
}

/*
 * Sends SendTargets and returns the number of targets in the answer. 0: there was no buffer for it.
 */
static unsigned discovered(void)
{
	static const char all[] = "SendTargets=All";
	struct wire *w = wire_open(&(struct login_opts){ .discovery = true }, 0);
	struct pdu p = { .text = { .opcode = OP_TEXT_REQ | PDU_IMMEDIATE,
				   .flags = PDU_FINAL,
				   .itt = be32_of(50),
				   .ttt = be32_of(ISCSI_TAG_NONE) } },
		   q;
	unsigned n = 0;

	p.text.cmdsn = be32_of(w->cmdsn);
	wire_send(w, &p, all, sizeof(all));
	if (!wire_expect(w, OP_TEXT_RSP, &q, WIRE_MS))
		q.len = 0;
	for (uint32_t i = 0; i + 11 <= q.len; i++)
		n += !memcmp(q.data + i, "TargetName=", 11);
	wire_close(w);
	return n;
}

/*
 * An initiator sends pings with data and does not read the answers. These pile up, but do not delay
 * others.
 */
static void test_ping_flood(void)
{
	static uint8_t data[64 << 10];
	struct pdu p = { .nop_out = { .opcode = OP_NOP_OUT | PDU_IMMEDIATE,
				      .flags = PDU_FINAL,
				      .ttt = be32_of(ISCSI_TAG_NONE),
				      .data_len = be24_of(sizeof(data)) } };
	struct wire *w, *other;
	struct io r;

	daemon_start("limits: {buffers: 32M}\n", NULL, NULL);
	w = wire_open(NULL, 1);
	other = wire_open(&(struct login_opts){ .isid = 2 }, 1);
	p.nop_out.itt = be32_of(1);
	p.nop_out.cmdsn = be32_of(w->cmdsn);
	for (unsigned i = 0; i < 1000; i++) {
		/*
		 * answers that do not fit into the socket are not sent, and no further requests are
		 * read
		 */
		if (send(w->fd, p.b, BHS_LEN, MSG_NOSIGNAL | MSG_DONTWAIT) != BHS_LEN ||
		    send(w->fd, data, sizeof(data), MSG_NOSIGNAL | MSG_DONTWAIT) != sizeof(data)) {
			wire_sleep(5);
			break;
		}
		if (i % 16 == 0)
			wire_sleep(2);
	}
	for (unsigned i = 0; i < 50; i++) {
		fill_blocks(in, i, 64, i);
		io_write(&r, 0, 100 + i, 64, in);
		CU_ASSERT_FATAL(io_good(other, &r));
		io_read(&r, 0, 100 + i, 64, in);
		CU_ASSERT_FATAL(io_good(other, &r));
	}
	CU_ASSERT(all_served(other));
	wire_kill(w);
	CU_ASSERT(wire_alive(other));
	daemon_stop();
}

/* Sends requests, without reading, until the target accepts no more for a while. */
static void flood(struct wire *w, const void *bytes, size_t len, unsigned n)
{
	struct timeval patience = { .tv_usec = 300000 };

	setsockopt(w->fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
	while (n-- && send(w->fd, bytes, len, MSG_NOSIGNAL) == (ssize_t)len)
		;
}

/*
 * Anybody may open discovery sessions. Some do not read their answers, others send requests that
 * are never complete. Neither may take buffers from sessions that use a disk.
 */
static void test_text_hoard(void)
{
	enum { SESSIONS = 6 };
	static uint8_t asks[BHS_LEN + 8000], early[BHS_LEN + (256 << 10)];
	struct bhs_text_req *h = (struct bhs_text_req *)asks;
	struct wire *w[2 * SESSIONS], *other;
	unsigned n;
	uint64_t t;
	struct login_opts o = { .discovery = true, .keys = "MaxRecvDataSegmentLength=262144\n" };

	daemon_start("limits: {buffers: 32M}\n", NULL, NULL);
	other = wire_open(&(struct login_opts){ .isid = 99 }, 1);
	/* Unknown keys: the answer is three times as long as the request. */
	for (unsigned i = 0; i < 1000; i++)
		snprintf((char *)asks + BHS_LEN + i * 8, 8, "k%05u=", i);
	*h = (struct bhs_text_req){ .opcode = OP_TEXT_REQ | PDU_IMMEDIATE,
				    .flags = PDU_FINAL,
				    .data_len = be24_of(8000),
				    .ttt = be32_of(ISCSI_TAG_NONE) };
	for (unsigned i = 0; i < SESSIONS; i++) {
		o.isid = (uint8_t)i;
		w[i] = wire_open(&o, 0);
		h->cmdsn = be32_of(w[i]->cmdsn);
		flood(w[i], asks, sizeof(asks), 1000);
	}
	CU_ASSERT(all_served(other));
	for (unsigned i = 0; i < SESSIONS; i++) {
		o.isid = (uint8_t)(SESSIONS + i);
		w[SESSIONS + i] = wire_open(&o, 0);
		h = (struct bhs_text_req *)early;
		*h = *(struct bhs_text_req *)asks;
		h->opcode = OP_TEXT_REQ;
		h->data_len = be24_of(256 << 10);
		for (unsigned k = 1; k < 60; k++) {
			h->cmdsn = be32_of(w[SESSIONS + i]->cmdsn + k);
			flood(w[SESSIONS + i], early, sizeof(early), 1);
		}
	}
	CU_ASSERT(all_served(other));
	for (unsigned i = 0; i < 2 * SESSIONS; i++)
		wire_kill(w[i]);
	/*
	 * When the target has noticed that these connections are closed, a normal session has room
	 * again.
	 */
	for (t = wire_now(); !(n = discovered()) && wire_now() - t < WIRE_MS * wire_slow();)
		wire_sleep(50);
	CU_ASSERT_EQUAL(n, 1);
	daemon_stop();
}

/*
 * The writes of one session wait for data and need all buffers. The session gets only its share,
 * and others are still served.
 */
static void test_buffers(void)
{
	static uint8_t data[2048 * BLOCK];
	static struct io io[60];
	struct wire *a, *b;
	unsigned refused = 0;
	struct io r;

	daemon_start("limits: {commands: 64, buffers: 16M}\n", NULL, NULL);
	a = wire_open(&(struct login_opts){ .isid = 1, .keys = "ImmediateData=No\n" }, 1);
	b = wire_open(&(struct login_opts){ .isid = 2 }, 1);
	for (unsigned i = 0; i < 60; i++) {
		io_write(&io[i], 0, 0, 2048, data);
		io[i].manual = true;
		io_start(a, &io[i]);
	}
	/* The others wait for a buffer, until it is clear that none becomes free. */
	CU_ASSERT(io_wait(&io[59], WIRE_MS));
	for (unsigned i = 0; i < 60; i++)
		if (io[i].done) {
			CU_ASSERT(io[i].status == ST_FULL || io[i].status == ST_BUSY);
			refused++;
		}
	/*
	 * One nexus may have a quarter of the buffers, so there is room for a long write of another
	 * nexus.
	 */
	CU_ASSERT(refused >= 60 - 4);
	io_write(&r, 0, 4096, 2048, data);
	CU_ASSERT(io_good(b, &r));
	for (unsigned i = 0; i < 100; i++) {
		fill_blocks(in, i, 8, i);
		io_write(&r, 0, 100 + i, 8, in);
		CU_ASSERT_FATAL(io_good(b, &r));
		io_read(&r, 0, 100 + i, 8, in);
		CU_ASSERT_FATAL(io_good(b, &r));
	}
	CU_ASSERT_EQUAL(wire_tmf(a, TMF_ABORT_TASK_SET, 0, ISCSI_TAG_NONE, 0), TMF_RSP_COMPLETE);
	for (unsigned i = 0; i < 60; i++)
		io_forget(&io[i]);
	io_write(&r, 0, 0, 2048, data);
	CU_ASSERT(io_good(a, &r));
	daemon_stop();
}

/* Many hosts have long reads at a disk that hangs: those of the other disks find buffers. */
static void test_hung_buffers(void)
{
	enum { HOSTS = 8, EACH = MANY / HOSTS, LONG = 256 };
	static uint8_t data[LONG * BLOCK];
	struct wire *w;
	struct io r;

	start("limits: {buffers: 16M}\n", "backend: memory, size: 16M");
	for (unsigned i = 0; i < HOSTS; i++) {
		w = wire_open(&(struct login_opts){ .isid = (uint8_t)(i + 1) }, 2);
		for (unsigned k = 0; k < EACH; k++) {
			io_read(&hung[i * EACH + k], 1, 0, LONG, data);
			io_start(w, &hung[i * EACH + k]);
		}
		CU_ASSERT(wire_alive(w));
	}
	w = wire_open(&(struct login_opts){ .isid = HOSTS + 1 }, 1);
	for (unsigned i = 0; i < 4; i++) {
		io_read(&r, 0, 0, LONG, data);
		CU_ASSERT(io_good(w, &r));
		io_write(&r, 0, 0, LONG, data);
		CU_ASSERT(io_good(w, &r));
	}
	daemon_remove("hang");
	for (unsigned i = 0; i < MANY; i++)
		io_forget(&hung[i]);
	daemon_stop();
}

/* A LUN that hangs holds all of a host's share of the buffers. */
static void test_hung_share_of_buffers(void)
{
	enum { N = 40, LONG = 256 };
	static uint8_t data[LONG * BLOCK];
	struct wire *w;
	struct io r;

	start("limits: {buffers: 16M}\n", "backend: memory, size: 16M");
	w = wire_open(NULL, 2);
	for (unsigned i = 0; i < N; i++) {
		io_read(&hung[i], 1, 0, LONG, data);
		io_start(w, &hung[i]);
	}
	CU_ASSERT(io_wait(&hung[N - 1], WIRE_MS) && hung[N - 1].status == ST_FULL);
	io_write(&r, 0, 0, LONG, data);
	CU_ASSERT(io_good(w, &r));
	daemon_remove("hang");
	for (unsigned i = 0; i < N; i++)
		CU_ASSERT(io_wait(&hung[i], WIRE_MS));
	daemon_stop();
}

/* Ten LUNs hang, with more commands than the window has. */
static void test_many_hung_luns(void)
{
	enum { HUNG = 10, N = 20 };
	char luns[8192] = "      - {lun: 0, name: m0, backend: memory, size: 1M}\n";
	struct wire *w;
	struct io r;

	daemon_touch("hang");
	for (unsigned i = 1; i <= HUNG; i++)
		snprintf(luns + strlen(luns), sizeof(luns) - strlen(luns),
			 "      - {lun: %u, name: m%u, backend: memory, size: 1M, "
			 "filters: \"fault:while=%s,hang\"}\n",
			 i, i, daemon_path("hang"));
	daemon_start("limits: {commands: 16}\n", luns, NULL);
	w = wire_open(NULL, HUNG + 1);
	for (unsigned i = 0; i < N; i++) {
		io_write(&hung[i], 1 + i / 2, 8 * i, 8, bufs[i]);
		io_start(w, &hung[i]);
		for (uint64_t t = wire_now(); (int32_t)(w->maxcmdsn - w->cmdsn) < 0;) {
			CU_ASSERT_FATAL(wire_now() - t < WIRE_MS);
			(void)io_wait(&hung[0], 20);
		}
	}
	io_read(&r, 0, 0, 8, in);
	CU_ASSERT(io_good(w, &r));
	daemon_remove("hang");
	for (unsigned i = 0; i < N; i++)
		CU_ASSERT(io_wait(&hung[i], WIRE_MS) && hung[i].status == ST_GOOD);
	daemon_stop();
}

UNIT_MAIN("daemon isolation", UNIT(test_reads_memory), UNIT(test_writes_memory),
	  UNIT(test_writes_file), UNIT(test_share), UNIT(test_share_spares_reservations),
	  UNIT(test_lone_lun), UNIT(test_relogin), UNIT(test_sessions), UNIT(test_slow_reader),
	  UNIT(test_ping_flood), UNIT(test_text_hoard), UNIT(test_buffers), UNIT(test_hung_buffers),
	  UNIT(test_hung_share_of_buffers), UNIT(test_many_hung_luns))
