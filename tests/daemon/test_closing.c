/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands that are under way when their disk is closed, as a reload or a planned move between
 * gateways does it. Hosts repeat a command after BUSY. For QEMU's initiator TASK ABORTED is an I/O
 * error.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "tests/daemon/wire.h"

/* hangs: "read" or "write"; these hang while there is a file "hang". */
static struct wire *served(const char *hangs)
{
	char lun[3 * WIRE_PATH];

	/* The last test's disk would miss its saved state. */
	snprintf(lun, sizeof(lun), "%s.img", hangs);
	remove(daemon_path(lun));
	snprintf(lun, sizeof(lun),
		 "      - {lun: 0, name: disk, path: %s/%s.img, size: 1M, write_cache: off, "
		 "filters: \"fault:op=%s,while=%s/hang,hang\"}\n",
		 wire_daemon.dir, hangs, hangs, wire_daemon.dir);
	daemon_start(NULL, lun, NULL);
	return wire_open(NULL, 1);
}

/* Switches the write cache in the configuration, so that the disk is closed and opened again. */
static void reopen_begin(void)
{
	static const char key[] = "write_cache: ";
	char text[4096] = "", *at;
	FILE *f = fopen(wire_daemon.config, "r+");

	if (!f || !fread(text, 1, sizeof(text) - 1, f) || !(at = strstr(text, key)))
		abort();
	at += strlen(key);
	if (fseek(f, at - text, SEEK_SET) || fputs(at[1] == 'f' ? "on " : "off", f) < 0 ||
	    fclose(f))
		abort();
	kill(wire_daemon.pid, SIGHUP);
}

/* Returns when the old disk is behind the LUN no more. */
static void reopen(void)
{
	const unsigned n = daemon_log_count("event=reload ") + 1;

	reopen_begin();
	CU_ASSERT_EQUAL_FATAL(daemon_log_await("event=reload ", n), n);
}

/* Starts an ORDERED write that has been asked for its data, and has sent none. */
static void write_begin(struct wire *w, struct io *io)
{
	static uint8_t block[BLOCK];

	fill_blocks(block, 0, 1, 1);
	io_write(io, 0, 0, 1, block);
	io->attr = ATTR_ORDERED;
	io->no_imm = io->no_unsol = io->manual = true;
	CU_ASSERT_FATAL(io_start(w, io));
	CU_ASSERT_FATAL(io_await_r2ts(io, 1));
}

/* The disk is served, and nothing was written to it. */
static void expect_unwritten(struct wire *w)
{
	static const uint8_t zeroes[BLOCK];
	const uint64_t until = wire_now() + WIRE_MS * wire_slow();
	uint8_t block[BLOCK];
	struct io io;

	do {
		wire_sleep(2);
		io_read(&io, 0, 0, 1, block);
		CU_ASSERT_FATAL(io_run(w, &io));
	} while ((io.status == ST_BUSY || io_key(&io) == KEY_ATTENTION) && wire_now() < until);
	CU_ASSERT(io.status == ST_GOOD && !memcmp(block, zeroes, BLOCK));
}

static void test_waiting(void)
{
	struct wire *w = served("write");
	struct io write, behind;
	uint8_t block[BLOCK];

	write_begin(w, &write);
	io_read(&behind, 0, 0, 1, block);
	CU_ASSERT_FATAL(io_start(w, &behind) && wire_alive(w));
	reopen();
	CU_ASSERT_FATAL(io_wait(&behind, WIRE_MS));
	CU_ASSERT_EQUAL(behind.status, ST_BUSY);
	/* The status follows the data that was asked for (RFC 7143 11.4.2), and delays nobody. */
	expect_unwritten(w);
	CU_ASSERT_FATAL(!write.done);
	CU_ASSERT_FATAL(io_answer(&write, &write.r2t[0]) && io_wait(&write, WIRE_MS));
	CU_ASSERT_EQUAL(write.status, ST_BUSY);
	expect_unwritten(w);
	daemon_stop();
}

/* The host gives such a write up instead, or its whole connection. */
static void test_given_up(void)
{
	static const uint8_t ways[] = { TMF_ABORT_TASK, TMF_ABORT_TASK_SET, TMF_LU_RESET };
	struct wire *w = served("write");
	struct io write;

	for (unsigned i = 0; i < sizeof(ways); i++) {
		write_begin(w, &write);
		reopen();
		CU_ASSERT_EQUAL(wire_tmf(w, ways[i], 0,
					 ways[i] == TMF_ABORT_TASK ? write.itt : ISCSI_TAG_NONE,
					 write.cmdsn),
				TMF_RSP_COMPLETE);
		CU_ASSERT_FATAL(!write.done);
		CU_ASSERT(io_answer(&write, &write.r2t[0]));
		io_forget(&write);
		expect_unwritten(w);
	}
	write_begin(w, &write);
	reopen();
	wire_kill(w);
	expect_unwritten(wire_open(NULL, 0));
	daemon_stop();
}

/* Only what may change the disk counts as aborted, and is answered when it has ended. */
static void test_hanging(void)
{
	static uint8_t block[BLOCK];

	for (unsigned writes = 0; writes < 2; writes++) {
		struct wire *w = served(writes ? "write" : "read");
		struct io io;

		daemon_touch("hang");
		(writes ? io_write : io_read)(&io, 0, 1, 1, block);
		CU_ASSERT_FATAL(io_start(w, &io) && wire_alive(w));
		reopen();
		CU_ASSERT_FATAL(wire_alive(w));
		CU_ASSERT_EQUAL(io.done, !writes);
		daemon_remove("hang");
		CU_ASSERT_FATAL(io_wait(&io, WIRE_MS));
		CU_ASSERT_EQUAL(io.status, writes ? ST_ABORTED : ST_BUSY);
		expect_unwritten(w);
		daemon_stop();
	}
}

UNIT_MAIN("daemon closing", UNIT(test_waiting), UNIT(test_given_up), UNIT(test_hanging))
