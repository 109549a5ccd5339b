/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits of a LUN: measured rates, fairness between hosts, and what never waits for a limit:
 * aborts, resets, reservations, and the witness. A slow machine lowers every rate, so only rates
 * above a limit fail here; the measured ones are figures.
 */
#include <stdlib.h>
#include <string.h>

#include "tests/daemon/control.h"
#include "tests/daemon/wire.h"
#include "tests/figure.h"

enum { MANY = 180, KEY_A = 0xa, KEY_B = 0xb, PROMPT_MS = 1500 };

static struct io ios[MANY];
static uint8_t bufs[MANY][64 * BLOCK], in[64 * BLOCK];

/* LUN 0 has these limits, LUN 1 is a witness, and LUN 2 has no limit. */
static void start_hosts(const char *hosts, const char *limits)
{
	char luns[512];

	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, backend: memory, size: 16M, %s}\n"
		 "      - {lun: 1, name: w1, backend: memory, size: 16M, type: witness}\n"
		 "      - {lun: 2, name: m2, backend: memory, size: 16M}\n",
		 limits);
	daemon_start(hosts, luns, NULL);
}

static void start(const char *limits)
{
	start_hosts(NULL, limits);
}

static struct wire *host(const char *name)
{
	return wire_open(&(struct login_opts){ .initiator = name }, 3);
}

/* A host that keeps `depth` reads or writes in flight, in its part of ios. */
struct load {
	struct wire *w;
	struct io *io;
	unsigned depth, blocks, done;
	uint16_t lun;
	bool writes;
};

static void load_send(struct load *l, unsigned i)
{
	uint8_t *buf = bufs[&l->io[i] - ios];

	if (l->writes)
		io_write(&l->io[i], l->lun, 64 * i, (uint16_t)l->blocks, buf);
	else
		io_read(&l->io[i], l->lun, 64 * i, (uint16_t)l->blocks, buf);
	io_start(l->w, &l->io[i]);
}

/* Keeps n loads going for so long, and until each has progressed. The counts are of that time. */
static void load_run(struct load *l, unsigned n, unsigned ms)
{
	const uint64_t end = wire_now() + ms;
	unsigned idle = n;
	struct wire *w[4];
	struct pdu p;

	for (unsigned i = 0; i < n; i++) {
		w[i] = l[i].w;
		l[i].done = 0;
	}
	for (unsigned turn = 0; idle || wire_now() < end; turn++) {
		int i = (int)(turn %
			      n); /* in turn, so that a fast one does not starve the others */

		if (wire_poll(&w[i], 1, 0) < 0)
			i = wire_poll(w, n, WIRE_MS * wire_slow());
		CU_ASSERT_FATAL(i >= 0 && wire_now() < end + (uint64_t)WIRE_MS * wire_slow());
		CU_ASSERT_FATAL(wire_pump(w[i], &p, 0) >= 0);
		for (unsigned k = 0; k < l[i].depth; k++) {
			if (!l[i].io[k].done)
				continue;
			CU_ASSERT_EQUAL(l[i].io[k].status, ST_GOOD);
			idle -= !l[i].done++;
			load_send(&l[i], k);
		}
	}
}

static void load_begin(struct load *l)
{
	for (unsigned i = 0; i < l->depth; i++)
		load_send(l, i);
}

/* Aborts what still waits. */
static void abort_all(struct wire *w, struct io *io, unsigned n)
{
	CU_ASSERT_EQUAL(wire_tmf(w, TMF_ABORT_TASK_SET, 0, 0, 0), TMF_RSP_COMPLETE);
	for (unsigned i = 0; i < n; i++)
		if (!io[i].done)
			io_forget(&io[i]);
}

/* ---- rates ---------------------------------------------------------------------------------- */

/*
 * Starts n loads, and checks that the first `limited` of them together get no more than `rate`
 * commands a second. Then, for figures, it runs them for 2 s more, and leaves the commands a second
 * in `done`.
 */
static void load_measure(struct load *l, unsigned n, unsigned limited, unsigned rate)
{
	enum { SLACK_MS = 100 }; /* a limit allows 50 ms at once, and hands out portions ahead */
	uint64_t t = wire_now(), sum = 0;

	for (unsigned i = 0; i < n; i++)
		load_begin(&l[i]);
	load_run(l, n, 700);
	for (unsigned i = 0; i < limited; i++)
		sum += l[i].done;
	CU_ASSERT(sum * 1000 <= (wire_now() - t + SLACK_MS) * rate);
	if (!getenv("HF_FIGURES"))
		return;
	t = wire_now();
	load_run(l, n, 2000);
	t = wire_now() - t;
	for (unsigned i = 0; i < n; i++)
		l[i].done = (unsigned)(l[i].done * 1000ull / t);
}

static void rate_is(const char *limits, unsigned depth, unsigned blocks, bool writes, unsigned rate)
{
	struct load l = { .io = ios, .depth = depth, .blocks = blocks, .writes = writes };
	char name[128];

	start(limits);
	l.w = host("iqn.2026-11.com.example:a");
	load_measure(&l, 1, 1, rate);
	snprintf(name, sizeof(name), "%s under a LUN's rate limit (%s), deviation",
		 writes ? "writes" : "reads", limits);
	figure(name, 100.0 * abs((int)l.done - (int)rate) / rate, "%", FIGURE_MAX, 5);
	abort_all(l.w, ios, depth);
	daemon_stop();
}

static void test_rate(void)
{
	rate_is("iops: 500", 16, 8, false, 500);
	rate_is("iops: 1000, bandwidth: 1G", 32, 8, true, 1000);
	rate_is("bandwidth: 8M", 8, 64, false, 256);
	rate_is("iops: 10000, bandwidth: 8M", 32, 64, true, 256);
}

/* Hosts with 80, 1 and 20 commands in flight share a limit. */
static void test_fair(void)
{
	struct load l[] = { { .io = ios, .depth = 80, .blocks = 8, .writes = true },
			    { .io = ios + 80, .depth = 1, .blocks = 8 },
			    { .io = ios + 81, .depth = 20, .blocks = 8 } };

	start("iops: 600");
	l[0].w = host("iqn.2026-11.com.example:a");
	l[1].w = host("iqn.2026-11.com.example:b");
	l[2].w = host("iqn.2026-11.com.example:c");
	load_measure(l, 3, 3, 600);
	/* Each should have 200. With a common queue they would have 475, 6 and 120. */
	figure("three hosts share 600 IOPS, queue depth 80", l[0].done, "IOPS", FIGURE_MAX, 230);
	figure("three hosts share 600 IOPS, queue depth 1", l[1].done, "IOPS", FIGURE_MIN, 150);
	figure("three hosts share 600 IOPS, queue depth 20", l[2].done, "IOPS", FIGURE_MIN, 170);
	abort_all(l[0].w, l[0].io, 80);
	abort_all(l[1].w, l[1].io, 1);
	abort_all(l[2].w, l[2].io, 20);
	daemon_stop();
}

/* How many commands of this session a limit has delayed. -1: the target does not list it. */
static json_int_t delayed(const struct wire *w)
{
	json_t *a = ask("{\"cmd\":\"session list\"}"), *s;
	json_int_t n = -1;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(a, "result"), "sessions"), i, s)
		if (json_integer_value(json_object_get(s, "tsih")) == w->tsih)
			n = json_integer_value(
				json_object_get(json_object_get(s, "delayed"), "commands"));
	json_decref(a);
	return n;
}

/*
 * All sessions of a host have one limit, on whichever LUN and with whichever of its names. Another
 * host has none, and the witness is no part of it.
 */
static void test_host(void)
{
	struct load l[] = { { .io = ios, .depth = 20, .blocks = 8 },
			    { .io = ios + 20, .depth = 20, .blocks = 8, .lun = 2, .writes = true },
			    { .io = ios + 40, .depth = 4, .blocks = 8, .lun = 2 },
			    { .io = ios + 44, .depth = 1, .blocks = 8, .lun = 1 } };

	start_hosts(
		"hosts:\n"
		"  - name: a\n"
		"    initiators: [\"iqn.2026-11.com.example:a\", \"iqn.2026-11.com.example:a2\"]\n"
		"    iops: 600\n",
		"iops: 100000");
	l[0].w = host("iqn.2026-11.com.example:a");
	l[1].w = host("iqn.2026-11.com.example:a2");
	l[2].w = host("iqn.2026-11.com.example:b");
	l[3].w = wire_open(
		&(struct login_opts){ .initiator = "iqn.2026-11.com.example:a", .isid = 7 }, 3);
	load_measure(l, 4, 2, 600);
	CU_ASSERT_EQUAL(delayed(l[2].w), 0);
	CU_ASSERT_EQUAL(delayed(l[3].w), 0);
	figure("host limit of 600 IOPS, deviation", abs((int)(l[0].done + l[1].done) - 600) / 6.0,
	       "%", FIGURE_MAX, 5);
	figure("host limit of 600 IOPS, the slower of two sessions",
	       l[0].done < l[1].done ? l[0].done : l[1].done, "IOPS", FIGURE_MIN, 250);
	figure("host limit of 600 IOPS, another host", l[2].done, "IOPS", FIGURE_MIN, 650);
	figure("host limit of 600 IOPS, its witness", l[3].done, "IOPS", FIGURE_MIN, 50);
	daemon_stop();
}

/* A unit attention that waits for another command does not exempt I/O from the limit. */
static void test_deferred_attention(void)
{
	static uint8_t no_cache[4 + 20] = { [4] = 0x08, 0x12 };
	struct load l = { .io = ios, .depth = 20, .blocks = 8 };
	struct io io = { .attr = ATTR_SIMPLE,
			 .cdb = { 0x15, 0x10, 0, 0, sizeof(no_cache) }, /* MODE SELECT(6) */
			 .edtl = sizeof(no_cache),
			 .wr = true,
			 .buf = no_cache };

	start("iops: 100");
	l.w = host("iqn.2026-11.com.example:a");
	CU_ASSERT_FATAL(io_run(host("iqn.2026-11.com.example:b"), &io) && io.status == ST_GOOD);
	load_measure(&l, 1, 1, 100);
	io_tur(&io, 0);
	CU_ASSERT(io_run(l.w, &io) && io_asc(&io) == 0x2a01);
	abort_all(l.w, ios, l.depth);
	daemon_stop();
}

/* ---- what does not wait --------------------------------------------------------------------- */

static void pr_out(struct io *io, uint8_t action, uint64_t key, uint64_t other)
{
	static uint8_t param[24];

	memset(io, 0, sizeof(*io));
	io->attr = ATTR_SIMPLE;
	io->cdb[0] = 0x5f;
	io->cdb[1] = action;
	io->cdb[2] = 0x05; /* WRITE EXCLUSIVE, REGISTRANTS ONLY */
	io->cdb[8] = io->edtl = sizeof(param);
	io->wr = true;
	io->buf = param;
	put_be64(param, key);
	put_be64(param + 8, other);
}

static bool is_zero(const uint8_t *p, size_t len)
{
	return !p[0] && !memcmp(p, p + 1, len - 1);
}

static uint64_t filled; /* wire_now() before the last fill() */

/* Fills LUN 0 with writes that wait for seconds: 10 a second are allowed. */
static unsigned fill(struct wire *w, unsigned n)
{
	filled = wire_now();
	for (unsigned i = 0; i < n; i++) {
		fill_blocks(bufs[i], 8 * i, 8, 0x1111);
		io_write(&ios[i], 0, 8 * i, 8, bufs[i]);
		io_start(w, &ios[i]);
	}
	CU_ASSERT_FATAL(wire_alive(w));
	return n;
}

/* Whether it is too early for the limit to have let write i of fill() begin. */
static bool too_early_for(unsigned i)
{
	return wire_now() + 200 < filled + 100ull * i;
}

/*
 * Runs a command that needs no disk after fill(w, 40), and checks that it does not wait behind the
 * writes: if it was sent before half of them could begin, it ends before the last one. A
 * target that stands still does not make up for that time, so the rest still takes 2 s.
 */
static bool overtakes(struct wire *w, struct io *io)
{
	const bool sent = io_start(w, io), early = too_early_for(20);

	CU_ASSERT_FATAL(sent && io_wait(io, WIRE_MS));
	return io->status == ST_GOOD && !(early && ios[39].done);
}

/* While writes wait, all else is answered: to the same LUN, to others, to the witness. */
static void test_others(void)
{
	static const uint8_t plain[] = { 0x00, 0x12, 0x25, 0x35, 0xa0 };
	unsigned ended = 0;
	struct wire *w;
	uint64_t t;
	struct io io;

	start("iops: 10");
	w = host("iqn.2026-11.com.example:a");
	fill(w, 40);
	t = wire_now();
	for (unsigned i = 0; i < sizeof(plain); i++) {
		io_sense(&io, 0, in, 36);
		memset(io.cdb, 0, sizeof(io.cdb));
		io.cdb[0] = plain[i];
		io.cdb[plain[i] == 0xa0 ? 9 : 4] = plain[i] == 0x12 || plain[i] == 0xa0 ? 36 : 0;
		CU_ASSERT(overtakes(w, &io));
	}
	for (unsigned i = 0; i < 50; i++) {
		fill_blocks(in, i, 8, i);
		io_write(&io, 1 + i % 2, i, 8, in);
		CU_ASSERT(overtakes(w, &io));
		io_read(&io, 1 + i % 2, i, 8, in);
		CU_ASSERT(overtakes(w, &io) && same_blocks(in, i, 8, i));
	}
	pr_out(&io, 6, 0, KEY_A);
	CU_ASSERT(io_run(w, &io) && io.status == ST_GOOD);
	figure("106 other commands while writes wait for a rate limit, time",
	       (double)(wire_now() - t), "ms", FIGURE_MAX, PROMPT_MS);
	t = wire_now();
	abort_all(w, ios, 40);
	figure("ABORT TASK SET under a rate limit, latency", (double)(wire_now() - t), "ms",
	       FIGURE_MAX, PROMPT_MS);
	/* The limit has delayed none but writes that have ended. */
	for (unsigned i = 0; i < 40; i++)
		ended += ios[i].done;
	CU_ASSERT(delayed(w) <= ended);
	daemon_stop();
}

/* A host with one command does not wait behind the queue of another: it reads the old data. */
static void test_other_host(void)
{
	struct wire *a, *b;
	struct io io;
	bool early;

	start("iops: 10");
	a = host("iqn.2026-11.com.example:a");
	b = host("iqn.2026-11.com.example:b");
	fill(a, 40);
	io_read(&io, 0, 8 * 39, 8, in);
	io_start(b, &io);
	early = too_early_for(10);
	CU_ASSERT(io_wait(&io, WIRE_MS) && io.status == ST_GOOD);
	CU_ASSERT(!early || is_zero(in, 8 * BLOCK));
	daemon_stop();
}

/* An aborted command that waited never begins, and its tag and number are free at once. */
static void test_abort(void)
{
	struct wire *w;
	struct pdu p;
	struct io io;
	uint64_t t;
	bool early;

	start("iops: 10");
	w = host("iqn.2026-11.com.example:a");
	fill(w, 20);
	t = wire_now();
	for (unsigned i = 10; i < 20; i++) {
		wire_tmf_send(w, TMF_ABORT_TASK, 0, ios[i].itt, ios[i].cmdsn);
		early = too_early_for(i);
		CU_ASSERT_FATAL(wire_expect(w, OP_TMF_RSP, &p, WIRE_MS));
		CU_ASSERT_EQUAL(p.tmf_rsp.response,
				ios[i].done ? TMF_RSP_NO_TASK : TMF_RSP_COMPLETE);
		CU_ASSERT(!(early && ios[i].done));
		io_forget(&ios[i]);
	}
	figure("ten ABORT TASKs under a rate limit, time", (double)(wire_now() - t), "ms",
	       FIGURE_MAX, 500);
	for (unsigned i = 0; i < 10; i++)
		CU_ASSERT(io_wait(&ios[i], WIRE_MS) && ios[i].status == ST_GOOD);
	/* The limit was not used by what was aborted: this comes soon. */
	t = wire_now();
	io_read(&io, 0, 8 * 10, 64, in);
	CU_ASSERT(io_good(w, &io));
	figure("READ after aborts under a rate limit, latency", (double)(wire_now() - t), "ms",
	       FIGURE_MAX, 600);
	for (unsigned k = 0; k < 8; k++)
		CU_ASSERT_EQUAL(is_zero(in + k * 8 * BLOCK, 8 * BLOCK), !ios[10 + k].done);
	fill(w, 40);
	t = wire_now();
	wire_tmf_send(w, TMF_LU_RESET, 0, 0, 0);
	early = too_early_for(20);
	CU_ASSERT(wire_expect(w, OP_TMF_RSP, &p, WIRE_MS) &&
		  p.tmf_rsp.response == TMF_RSP_COMPLETE);
	figure("LU RESET under a rate limit, latency", (double)(wire_now() - t), "ms", FIGURE_MAX,
	       500);
	CU_ASSERT(!(early && ios[39].done));
	for (unsigned i = 0; i < 40; i++)
		if (!ios[i].done)
			io_forget(&ios[i]);
	daemon_stop();
}

/*
 * A host is fenced while its writes wait. None of them reaches the disk after the PREEMPT is
 * answered.
 */
static void preempt(const char *what, uint8_t action)
{
	struct wire *a, *b;
	bool before[40];
	char name[100];
	struct io io;
	uint64_t t;

	start("iops: 10");
	a = host("iqn.2026-11.com.example:a");
	b = host("iqn.2026-11.com.example:b");
	pr_out(&io, 6, 0, KEY_A);
	CU_ASSERT(io_run(a, &io) && io.status == ST_GOOD);
	pr_out(&io, 6, 0, KEY_B);
	CU_ASSERT(io_run(b, &io) && io.status == ST_GOOD);
	pr_out(&io, 1, KEY_A, 0);
	CU_ASSERT(io_run(a, &io) && io.status == ST_GOOD);
	fill(a, 40);
	t = wire_now();
	pr_out(&io, action, KEY_B, KEY_A);
	CU_ASSERT(io_run(b, &io) && io.status == ST_GOOD);
	snprintf(name, sizeof(name), "%s under a rate limit, latency", what);
	figure(name, (double)(wire_now() - t), "ms", FIGURE_MAX, 500);
	CU_ASSERT(wire_alive(a)); /* what was written before is answered by now */
	for (unsigned i = 0; i < 40; i++)
		before[i] = ios[i].done;
	for (unsigned i = 0; i < 40; i++) {
		CU_ASSERT(io_wait(&ios[i], WIRE_MS));
		CU_ASSERT((ios[i].status == ST_GOOD && before[i]) || ios[i].status == ST_CONFLICT ||
			  ios[i].status == ST_ABORTED || ios[i].status == ST_CHECK);
	}
	/* They should not wait for their turn to be refused. */
	snprintf(name, sizeof(name), "%s under a rate limit, time until the fenced writes end",
		 what);
	figure(name, (double)(wire_now() - t), "ms", FIGURE_MAX, PROMPT_MS);
	for (unsigned i = 0; i < 40; i += 8) {
		io_read(&io, 0, 8 * i, 64, in);
		CU_ASSERT(io_good(b, &io));
		for (unsigned k = 0; k < 8; k++) {
			bool written = !is_zero(in + k * 8 * BLOCK, 8 * BLOCK);

			CU_ASSERT_EQUAL(written, ios[i + k].status == ST_GOOD);
		}
	}
	daemon_stop();
}
static void test_preempt(void)
{
	preempt("PREEMPT", 4);
}
static void test_preempt_abort(void)
{
	preempt("PREEMPT AND ABORT", 5);
}

/*
 * More than the limit lets through in 15 s: the host is told at once to send fewer. The simulation
 * checks when the others end.
 */
static void test_too_many(void)
{
	enum { WRITES = MANY, ACCEPTED = 152 };
	unsigned full = 0;
	struct wire *w;
	uint64_t t;

	start("iops: 10");
	w = wire_open(&(struct login_opts){ .isid = 1 }, 3); /* libiscsi, with ISID 0, waits */
	t = wire_now();
	fill(w, WRITES);
	for (unsigned i = 0; i < WRITES; i++)
		full += ios[i].done && ios[i].status == ST_FULL;
	/* Each write that ended meanwhile made room for another. */
	CU_ASSERT(full + (wire_now() - t) / 100 + 2 >= WRITES - ACCEPTED);
	CU_ASSERT(full <= WRITES - ACCEPTED);
	daemon_stop();
}

/* UNMAP of 8 blocks. */
static void io_unmap(struct io *io, uint32_t lba, uint8_t list[24])
{
	memset(io, 0, sizeof(*io));
	memset(list, 0, 24);
	put_be16(list, 22);
	put_be16(list + 2, 16);
	put_be64(list + 8, lba);
	put_be32(list + 16, 8);
	io->cdb[0] = 0x42;
	io->cdb[8] = 24;
	io->attr = ATTR_SIMPLE;
	io->wr = true;
	io->edtl = 24;
	io->buf = list;
}

/*
 * While UNMAPs wait for the limit of their host, another one writes. Only the UNMAP of blocks that
 * were written is too late.
 */
static void test_unmap(void)
{
	static uint8_t lists[2][24];
	struct io apart, same, io;
	struct wire *a, *b;
	bool waited;

	start_hosts("hosts:\n"
		    "  - {name: a, initiators: [\"iqn.2026-11.com.example:a\"], iops: 10}\n",
		    "iops: 100000");
	a = host("iqn.2026-11.com.example:a");
	b = host("iqn.2026-11.com.example:b");
	fill(a, 10);
	io_unmap(&apart, 8192, lists[0]);
	io_start(a, &apart);
	io_unmap(&same, 16384, lists[1]);
	io_start(a, &same);
	CU_ASSERT(wire_alive(a));
	for (uint32_t lba = 4096; lba <= 16384; lba += 4096) {
		fill_blocks(in, lba, 8, 1);
		io_write(&io, 0, lba == 8192 ? lba + 8 : lba, 8, in);
		CU_ASSERT(io_good(b, &io));
	}
	CU_ASSERT(wire_alive(a));
	CU_ASSERT(!apart.done || !too_early_for(10));
	waited = !same.done;
	CU_ASSERT(io_wait(&apart, WIRE_MS) && apart.status == ST_GOOD);
	CU_ASSERT(io_wait(&same, WIRE_MS));
	CU_ASSERT(same.status == ST_BUSY || (!waited && same.status == ST_GOOD));
	io_read(&io, 0, 16384, 8, in);
	CU_ASSERT(io_good(b, &io) && (same.status == ST_GOOD || same_blocks(in, 16384, 8, 1)));
	daemon_stop();
}

UNIT_MAIN("limits", UNIT(test_rate), UNIT(test_fair), UNIT(test_host), UNIT(test_others),
	  UNIT(test_other_host), UNIT(test_abort), UNIT(test_preempt), UNIT(test_preempt_abort),
	  UNIT(test_too_many), UNIT(test_unmap), UNIT(test_deferred_attention))
