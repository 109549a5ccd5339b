/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A witness LUN answers and refuses nothing, whatever happens to the data LUNs. One reactor
 * serves these, and a reactor of its own (the lane) serves the witness.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "tests/daemon/control.h"
#include "tests/daemon/wire.h"
#include "tests/figure.h"

#define WITNESS "iqn.2026-11.com.example:witness"
#define MIXED	"iqn.2026-11.com.example:mixed"

enum { ROUNDS = 300, READS = 64, BIG = 512, WRITES = 60 };

#define TOP "reactors: 1\nlimits: {commands: 64, buffers: "
static const char small[] = TOP "16M}\n", large[] = TOP "256M}\n";
static const char more[] =
	"  - name: " WITNESS "\n"
	"    luns: [{lun: 0, name: quorum, type: witness, path: quorum.img, size: 16M}]\n"
	"  - name: " MIXED "\n"
	"    luns:\n"
	"      - {lun: 0, name: small, type: witness, backend: memory, size: 16M}\n"
	"      - {lun: 1, name: big, backend: memory, size: 16M}\n";

static uint8_t block[BLOCK], keys[512], big[READS][BIG * BLOCK];
static struct io bulk[READS];

static void start(const char *top)
{
	char luns[1024];

	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, backend: memory, size: 64M}\n"
		 "      - {lun: 1, name: h1, backend: memory, size: 16M, "
		 "filters: \"fault:while=%s,hang\"}\n"
		 "      - {lun: 2, name: f2, backend: memory, size: 16M, "
		 "filters: \"fault:while=%s,hang\"}\n"
		 "      - {lun: 3, name: f3, backend: memory, size: 16M, "
		 "filters: \"fault:while=%s,hang\"}\n",
		 daemon_path("hang"), daemon_path("hang"), daemon_path("hang"));
	daemon_start(top, luns, more);
}

static uint64_t now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static int order(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return *x < *y ? -1 : *x > *y;
}

/* PERSISTENT RESERVE IN, READ KEYS. */
static void io_keys(struct io *io, uint16_t lun)
{
	io_read(io, lun, 0, 1, keys);
	memset(io->cdb, 0, sizeof(io->cdb));
	io->cdb[0] = 0x5e;
	io->cdb[7] = sizeof(keys) >> 8;
	io->edtl = sizeof(keys);
}

/*
 * PERSISTENT RESERVE OUT, REGISTER AND IGNORE EXISTING KEY: it goes through the LU's home and is
 * stored on disk.
 */
static void io_register(struct io *io, uint16_t lun, uint8_t key)
{
	static uint8_t param[24];

	memset(param, 0, sizeof(param));
	param[15] = key;
	io_write(io, lun, 0, 1, param);
	memset(io->cdb, 0, sizeof(io->cdb));
	io->cdb[0] = 0x5f;
	io->cdb[1] = 6;
	io->cdb[8] = sizeof(param);
	io->edtl = sizeof(param);
}

/*
 * Sends reads, writes and reservation commands to the witness; all must be GOOD. Reports the
 * latency of the slowest.
 */
static void witness_rounds(struct wire *w, const char *beside, unsigned aim_ms)
{
	char name[128];
	static uint64_t us[ROUNDS];

	for (unsigned i = 0; i < ROUNDS; i++) {
		uint64_t start_us = now_us();
		struct io io;

		switch (i % 4) {
		case 0:
			fill_blocks(block, i, 1, i);
			io_write(&io, 0, i, 1, block);
			break;
		case 1:
			io_read(&io, 0, i - 1, 1, block);
			break;
		case 2:
			io_keys(&io, 0);
			break;
		case 3:
			io_register(&io, 0, (uint8_t)(1 + i % 100));
			break;
		}
		CU_ASSERT_FATAL(io_run(w, &io));
		CU_ASSERT_EQUAL(io.status, ST_GOOD);
		us[i] = now_us() - start_us;
		if (i % 4 == 1)
			CU_ASSERT(same_blocks(block, i - 1, 1, i - 1));
	}
	qsort(us, ROUNDS, sizeof(us[0]), order);
	printf("    beside %s: median %.2f ms, 99 %% %.2f ms, longest %.2f ms\n", beside,
	       (double)us[ROUNDS / 2] / 1e3, (double)us[ROUNDS * 99 / 100] / 1e3,
	       (double)us[ROUNDS - 1] / 1e3);
	snprintf(name, sizeof(name), "witness beside %s, highest latency", beside);
	figure(name, (double)us[ROUNDS - 1] / 1e3, "ms", FIGURE_MAX, aim_ms);
}

static struct wire *witness_open(void)
{
	return wire_open(&(struct login_opts){ .target = WITNESS, .isid = 9 }, 1);
}

/* The reactor of the last login, and the reactor for witnesses. -1: the log does not say. */
static int logged(const char *line, const char *key)
{
	char cmd[1024], out[32] = "";
	FILE *f;

	snprintf(cmd, sizeof(cmd), "grep '%s' '%s' | tail -n 1 | grep -o '%s=[0-9]*' | cut -d= -f2",
		 line, wire_daemon.log, key);
	f = popen(cmd, "r");
	CU_ASSERT_FATAL(f != NULL);
	if (!fgets(out, sizeof(out), f))
		out[0] = '\0';
	pclose(f);
	return out[0] ? atoi(out) : -1;
}

/*
 * The same for an event that has just happened: a thread of its own writes the log, so wait for it.
 */
static int logged_soon(const char *line, const char *key)
{
	uint64_t end = wire_now() + WIRE_MS * wire_slow();
	int n;

	while ((n = logged(line, key)) < 0 && wire_now() < end)
		wire_sleep(20);
	return n;
}

/* On which reactors sessions and homes are, with the lane and without. */
static void test_placed(void)
{
	start(small);
	CU_ASSERT_EQUAL(logged("event=lane", "reactor"), 1);
	CU_ASSERT_EQUAL(logged("event=lun .*name=quorum", "home"), 1);
	CU_ASSERT_EQUAL(logged("event=lun .*name=small", "home"), 1);
	CU_ASSERT_EQUAL(logged("event=lun .*name=big", "home"), 0);
	witness_open();
	CU_ASSERT_EQUAL(logged_soon("event=login .*" WITNESS, "reactor"), 1);
	/* Data on this reactor would delay other witnesses. */
	wire_open(&(struct login_opts){ .target = MIXED }, 2);
	CU_ASSERT_EQUAL(logged_soon("event=login .*" MIXED, "reactor"), 0);
	daemon_stop();

	start(TOP "16M}\nwitness: {lane: off}\n");
	CU_ASSERT_EQUAL(logged("event=lane", "reactor"), -1);
	CU_ASSERT_EQUAL(logged("event=lun .*name=quorum", "home"), 0);
	witness_open();
	CU_ASSERT_EQUAL(logged_soon("event=login .*" WITNESS, "reactor"), 0);
	daemon_stop();
}

/* A data LUN that hangs, with as many commands as it accepts. */
static void test_hung(void)
{
	struct wire *w, *data;

	start(small);
	data = wire_open(NULL, 2);
	w = witness_open();
	daemon_touch("hang");
	for (unsigned i = 0; i < READS; i++) {
		io_write(&bulk[i], 1, 8 * i, 8, big[i]);
		io_start(data, &bulk[i]);
	}
	CU_ASSERT(wire_alive(data));
	witness_rounds(w, "a LUN that hangs", 500);
	daemon_remove("hang");
	daemon_stop();
}

/* A session that fills its window with long reads and never reads the data. */
static void test_slow_reader(void)
{
	struct wire *w, *data;

	start(small);
	data = wire_open(NULL, 2);
	w = witness_open();
	for (unsigned i = 0; i < READS; i++) {
		io_read(&bulk[i], 0, 0, BIG, big[i]);
		io_start(data, &bulk[i]);
	}
	daemon_sync();
	witness_rounds(w, "an initiator that does not read", 500);
	daemon_stop();
}

/* Sessions that start writes until no buffer is left, and never send the data. */
static void test_r2t(void)
{
	static struct io io[8][WRITES];
	struct wire *w, *data[8];

	start(small);
	for (unsigned k = 0; k < 8; k++) {
		data[k] = wire_open(&(struct login_opts){ .isid = (uint8_t)(10 + k),
							  .keys = "ImmediateData=No\n" },
				    2);
		for (unsigned i = 0; i < WRITES; i++) {
			io_write(&io[k][i], 0, 0, 2048, big[0]);
			io[k][i].manual = true;
			io_start(data[k], &io[k][i]);
		}
		CU_ASSERT(wire_quiet(data[k], 20));
	}
	w = witness_open();
	witness_rounds(w, "eight initiators that never send their data", 500);
	daemon_stop();
}

/* Sends long reads on a session of its own, as fast as they are answered. Never returns. */
static void flood(uint8_t isid)
{
	struct wire *w = wire_open(&(struct login_opts){ .isid = isid }, 1);
	unsigned i = 0;

	for (unsigned k = 0; k < READS / 2; k++) {
		io_read(&bulk[k], 0, 0, BIG, big[k]);
		io_start(w, &bulk[k]);
	}
	while (io_wait(&bulk[i], WIRE_MS)) {
		io_read(&bulk[i], 0, 0, BIG, big[i]);
		io_start(w, &bulk[i]);
		i = (i + 1) % (READS / 2);
	}
	_exit(1);
}

static void test_flood(void)
{
	struct wire *w;
	pid_t pids[4];

	start(small);
	for (unsigned i = 0; i < 4; i++) {
		pids[i] = fork();
		CU_ASSERT_FATAL(pids[i] >= 0);
		if (!pids[i])
			flood((uint8_t)(20 + i));
	}
	CU_ASSERT_EQUAL(daemon_log_await("event=login ", 4), 4);
	w = witness_open();
	witness_rounds(w, "four initiators that read at full speed", 1000);
	for (unsigned i = 0; i < 4; i++) {
		int status;

		kill(pids[i], SIGKILL);
		waitpid(pids[i], &status, 0);
		CU_ASSERT(WIFSIGNALED(status));
	}
	daemon_stop();
}

/*
 * Sends long reads for 8 MiB of data, and behind them a read of the witness. Returns how many of
 * the long reads were answered before it. Nothing is read until the target has had its turns, and
 * the socket takes little, so the result does not depend on who runs when.
 */
static unsigned reads_before(struct wire *w)
{
	static const int room = 128 << 10;
	unsigned before = 0;
	struct io io;

	CU_ASSERT(!setsockopt(w->fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof(room)));
	for (unsigned i = 0; i < READS / 2; i++) {
		io_read(&bulk[i], 1, 0, BIG, big[i]);
		io_start(w, &bulk[i]);
	}
	io_read(&io, 0, 0, 1, block);
	io_start(w, &io);
	daemon_sync();
	CU_ASSERT_FATAL(io_wait(&io, WIRE_MS) && io.status == ST_GOOD);
	for (unsigned i = 0; i < READS / 2; i++)
		before += bulk[i].done;
	printf("    %u of %u long reads were answered before it\n", before, READS / 2);
	for (unsigned i = 0; i < READS / 2; i++)
		CU_ASSERT(io_wait(&bulk[i], WIRE_MS) && bulk[i].status == ST_GOOD);
	return before;
}

/*
 * One session for the witness and for data: some of its long reads and writes are in front of the
 * witness's commands, but not all.
 */
static void test_same_session(void)
{
	static struct io wr[WRITES];
	static uint8_t data[2048 * BLOCK];
	struct wire *w;
	unsigned done = 0;
	struct io io;

	start(large);
	w = wire_open(&(struct login_opts){ .target = MIXED,
					    .keys = "ImmediateData=No\nInitialR2T=Yes\n" },
		      2);
	io_read(&io, 0, 0, 1, block);
	CU_ASSERT(io_good(w, &io));
	/* The witness's answer comes before nearly all of them. */
	CU_ASSERT(reads_before(w) < READS / 4);

	/*
	 * Writes of 1 MiB: the target asks only for a part of their data at once, and for all of it
	 * in the end.
	 */
	for (unsigned i = 0; i < 8; i++) {
		io_write(&wr[i], 1, 0, 2048, data);
		wr[i].manual = true;
		io_start(w, &wr[i]);
	}
	CU_ASSERT(wire_alive(w));
	for (unsigned i = 0; i < 8; i++)
		done += wr[i].nr2t;
	CU_ASSERT(done && done * w->max_burst <= 1u << 20);
	/* Aborted writes do not count any more. */
	CU_ASSERT_EQUAL(wire_tmf(w, TMF_ABORT_TASK_SET, 1, ISCSI_TAG_NONE, 0), TMF_RSP_COMPLETE);
	for (unsigned i = 0; i < 8; i++)
		io_forget(&wr[i]);
	for (unsigned i = 0; i < 8; i++) {
		io_write(&wr[i], 1, 0, 2048, data);
		io_start(w, &wr[i]);
	}
	witness_rounds(w, "its own session's data", 500);
	for (unsigned i = 0; i < 8; i++)
		CU_ASSERT(io_wait(&wr[i], WIRE_MS) && wr[i].status == ST_GOOD);
	daemon_stop();
}

/*
 * Starts writes of 1 MiB on a session with a witness and data, and does not send their data.
 * Returns how many bytes the target asks for.
 */
static uint32_t open_writes(struct wire *w, struct io *wr, unsigned n)
{
	static uint8_t data[2048 * BLOCK];
	uint32_t asked = 0;

	for (unsigned i = 0; i < n; i++) {
		io_write(&wr[i], 1, 0, 2048, data);
		wr[i].manual = true;
		io_start(w, &wr[i]);
	}
	CU_ASSERT(wire_alive(w));
	for (unsigned i = 0; i < n; i++)
		for (unsigned k = 0; k < wr[i].nr2t; k++)
			asked += be32_get(wr[i].r2t[k].length);
	return asked;
}

static struct wire *mixed_open(void)
{
	return wire_open(&(struct login_opts){ .target = MIXED,
					       .keys = "ImmediateData=No\nInitialR2T=Yes\n" },
			 2);
}

/*
 * The target has asked for as much data as allowed, and still asks for the data of the witness's
 * own write.
 */
static void test_r2t_beside(void)
{
	static struct io wr[8];
	uint32_t asked;
	struct wire *w;
	struct io io;

	start(large);
	w = mixed_open();
	io_read(&io, 0, 0, 1, block);
	CU_ASSERT(io_good(w, &io));
	asked = open_writes(w, wr, 8);
	CU_ASSERT(asked >= 512 << 10 && asked <= 1 << 20);
	for (unsigned i = 0; i < 8; i++) {
		io_register(&io, 0, (uint8_t)(i + 1));
		CU_ASSERT_FATAL(io_run(w, &io));
		CU_ASSERT(io.status == ST_GOOD && io.r2ts == 1);
		fill_blocks(block, i, 1, i);
		io_write(&io, 0, i, 1, block);
		CU_ASSERT_FATAL(io_run(w, &io));
		CU_ASSERT(io.status == ST_GOOD && io.r2ts == 1);
	}
	daemon_stop();
}

/* An initiator that only looks for LUNs does not use the witness, so its data is not held back. */
static void test_look_around(void)
{
	static struct io wr[8];
	static uint8_t in[512];
	struct wire *w;
	struct io io;

	start(large);
	w = mixed_open();
	io_sense(&io, 0, in, 96);
	io.cdb[0] = 0x12; /* INQUIRY */
	CU_ASSERT(io_run(w, &io) && io.status == ST_GOOD);
	io_read(&io, 0, 0, 1, in);
	memset(io.cdb, 0, sizeof(io.cdb));
	io.cdb[0] = 0xa0; /* REPORT LUNS */
	io.cdb[8] = sizeof(in) >> 8;
	CU_ASSERT(io_run(w, &io) && io.status == ST_GOOD);
	CU_ASSERT_EQUAL(wire_tmf(w, TMF_ABORT_TASK_SET, 0, ISCSI_TAG_NONE, 0), TMF_RSP_COMPLETE);
	CU_ASSERT(open_writes(w, wr, 8) >= 8 * w->max_burst);
	CU_ASSERT_EQUAL(wire_tmf(w, TMF_ABORT_TASK_SET, 1, ISCSI_TAG_NONE, 0), TMF_RSP_COMPLETE);
	for (unsigned i = 0; i < 8; i++)
		io_forget(&wr[i]);
	io_keys(&io, 0);
	CU_ASSERT(io_run(w, &io) && io.status == ST_GOOD);
	CU_ASSERT(open_writes(w, wr, 8) <= 1 << 20);
	daemon_stop();
}

/*
 * Unsolicited data arrives before the witness's commands. So a target with a witness and data
 * allows only little of it.
 */
static void test_first_burst(void)
{
	static const struct {
		const char *top, *target;
		uint32_t want;
	} t[] = {
		{ large, MIXED, 8192 },
		{ large, NULL, 262144 },
		{ large, WITNESS, 262144 },
		{ TOP "256M}\nwitness: {lane: off}\n", MIXED, 262144 },
	};

	for (unsigned i = 0; i < sizeof(t) / sizeof(t[0]); i++) {
		struct wire *w;

		start(t[i].top);
		w = wire_open(&(struct login_opts){ .target = t[i].target,
						    .keys = "FirstBurstLength=262144\n" },
			      1);
		CU_ASSERT_EQUAL(w->first_burst, t[i].want);
		daemon_stop();
	}
}

/*
 * Nexuses that ask for text until all buffers are used, and do not read it. One nexus gets only its
 * share, and all of them leave enough for the witness and for a login.
 */
static void test_pages(void)
{
	enum { SESSIONS = 6, PAGES = 2400, LOGINS = 2500, TOGETHER = 50, HALF = 8000 };
	static struct io io[SESSIONS][PAGES];
	static uint8_t page[4096], half[HALF];
	struct login_opts to = { .target = WITNESS, .isid = 77 };
	struct wire *w, *data[SESSIONS], *x;
	char keys_8k[6000] = "";
	struct rlimit files;
	int status = -1;
	struct io r;

	start(TOP "16M, logins: 4096}\n");
	w = witness_open();
	for (unsigned k = 0; k < SESSIONS; k++) {
		data[k] = wire_open(&(struct login_opts){ .isid = (uint8_t)(20 + k) }, 4);
		for (unsigned i = 0; i < PAGES; i++) {
			/*
			 * Behind a filter, so that the store does not lend its memory. One LU gets
			 * half of the buffers, the next half of the rest.
			 */
			io_read(&io[k][i], 1 + k % 3, 8 * i, 8, page);
			io[k][i].immediate = true;
			io_start(data[k], &io[k][i]);
		}
	}
	wire_sleep(300 * wire_slow());
	for (unsigned i = 0; i < 8; i++) {
		io_read(&r, 0, 0, 32, big[0]);
		CU_ASSERT(io_run(w, &r) && r.status == ST_GOOD);
		io_register(&r, 0, (uint8_t)(i + 1));
		CU_ASSERT(io_run(w, &r) && r.status == ST_GOOD);
	}
	witness_rounds(w, "initiators that use up the buffers", 500);
	x = wire_connect();
	CU_ASSERT_EQUAL(wire_login(x, &to), 0);
	for (size_t n = 0; n < sizeof(keys_8k) - 300;)
		n += (size_t)sprintf(keys_8k + n, "X-com.example.k%zu=%0200d\n", n, 0);
	to.isid = 78;
	to.keys = keys_8k;
	/*
	 * Logins that stop half way use up the buffers for logins. Then the next login of that size
	 * is refused with this reason.
	 */
	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
	for (unsigned i = 0; i < LOGINS && status != 0x0302; i++) {
		struct bhs_login_req h = { .opcode = OP_LOGIN_REQ | PDU_IMMEDIATE,
					   .data_len = be24_of(HALF + 1) };

		x = wire_connect();
		CU_ASSERT_FATAL(x != NULL);
		CU_ASSERT(wire_send_raw(x, &h, sizeof(h)) && wire_send_raw(x, half, HALF));
		if (i % TOGETHER)
			continue;
		wire_sleep(10 * wire_slow()); /* until they have arrived */
		x = wire_connect();
		status = wire_login(x, &to);
		wire_close(x);
	}
	CU_ASSERT_EQUAL(status, 0x0302);
	daemon_stop();
}

/*
 * Sessions that repeat the tag of a read that hangs, until the daemon stops reading. Each Reject
 * that it cannot send keeps memory, which logins, pings and the Rejects of others must not lack.
 */
static void test_rejects(void)
{
	enum { SESSIONS = 16, COMMANDS = 2000 };
	static struct bhs_scsi_cmd burst[COMMANDS];
	struct pdu p = { .h = { .opcode = OP_SNACK, .flags = PDU_FINAL } };
	struct wire *other;

	start(small);
	daemon_touch("hang");
	for (unsigned k = 0; k < SESSIONS; k++) {
		struct wire *w = wire_open(&(struct login_opts){ .isid = (uint8_t)(20 + k) }, 2);

		io_read(&bulk[k], 1, 0, 1, big[k]);
		io_start(w, &bulk[k]);
		for (unsigned i = 0; i < COMMANDS; i++)
			burst[i] = (struct bhs_scsi_cmd){ .opcode = OP_SCSI_CMD | PDU_IMMEDIATE,
							  .flags = PDU_FINAL,
							  .itt = be32_of(bulk[k].itt) };
		while (send(w->fd, burst, sizeof(burst), MSG_DONTWAIT) == sizeof(burst))
			daemon_sync();
	}
	witness_rounds(witness_open(), "initiators that do not read their Rejects", 500);
	/* Linux ends its session at a Reject without the header. */
	other = wire_open(&(struct login_opts){ .isid = 1 }, 0);
	wire_send(other, &p, NULL, 0);
	CU_ASSERT(wire_expect(other, OP_REJECT, &p, WIRE_MS) && p.len == BHS_LEN);
	p = (struct pdu){ .nop_out = { .opcode = OP_NOP_OUT | PDU_IMMEDIATE,
				       .flags = PDU_FINAL,
				       .ttt = be32_of(ISCSI_TAG_NONE),
				       .cmdsn = be32_of(other->cmdsn) } };
	wire_send(other, &p, block, BLOCK);
	CU_ASSERT(wire_expect(other, OP_NOP_IN, &p, WIRE_MS) && p.len == BLOCK);
	daemon_remove("hang");
	daemon_stop();
}

UNIT_MAIN("daemon lane", UNIT(test_placed), UNIT(test_hung), UNIT(test_slow_reader), UNIT(test_r2t),
	  UNIT(test_flood), UNIT(test_same_session), UNIT(test_r2t_beside), UNIT(test_look_around),
	  UNIT(test_first_burst), UNIT(test_pages), UNIT(test_rejects))
