/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes to a file whose write cache is off are on the medium when they are answered, also those
 * that were under way when somebody turned the cache on, and those of a host that has not noticed.
 */
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/daemon/control.h"
#include "tests/daemon/wire.h"

/* MODE SELECT(6), PF: the caching page with WCE. */
static void io_cache_on(struct io *io, uint8_t buf[24])
{
	memset(io, 0, sizeof(*io));
	memset(buf, 0, 24);
	buf[4] = 0x08;
	buf[5] = 18;
	buf[6] = 0x04;
	io->attr = ATTR_SIMPLE;
	io->wr = true;
	io->buf = buf;
	io->edtl = 24;
	io->cdb[0] = 0x15;
	io->cdb[1] = 0x10;
	io->cdb[4] = 24;
}

static void test_turned_on_under_a_write(void)
{
	static uint8_t data[BLOCK], page[24];
	char luns[1024], hang[WIRE_PATH], noflush[WIRE_PATH];
	struct io wr, on;
	struct wire *a, *b;

	daemon_touch("hang");
	strcpy(hang, daemon_path("hang"));
	strcpy(noflush, daemon_path("noflush"));
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, path: %s, size: 1M, write_cache: off, filters: "
		 "\"fault:op=write,count=1,hang,while=%s|fault:op=flush,while=%s\"}\n",
		 daemon_path("m0.img"), hang, noflush);
	daemon_start(NULL, luns, NULL);
	a = wire_open(&(struct login_opts){ .isid = 1 }, 1);
	b = wire_open(&(struct login_opts){ .isid = 2 }, 1);
	io_write(&wr, 0, 0, 1, data);
	io_start(a, &wr);
	CU_ASSERT(wire_alive(a)); /* so it is in the store */
	io_cache_on(&on, page);
	CU_ASSERT(io_good(b, &on) && !wr.done);
	daemon_touch("noflush");
	daemon_remove("hang");
	/* The flush that fails tells that there is one. */
	CU_ASSERT(io_wait(&wr, WIRE_MS) && wr.status == ST_CHECK);
	daemon_remove("noflush");
	daemon_stop();
}

/* Whether the caching page says WCE. */
static bool has_cache(struct wire *w)
{
	static uint8_t page[24];
	struct io io;

	do {
		memset(&io, 0, sizeof(io));
		io.attr = ATTR_SIMPLE;
		io.rd = true;
		io.buf = page;
		io.edtl = sizeof(page);
		io.cdb[0] = 0x1a;
		io.cdb[1] = 0x08; /* DBD */
		io.cdb[2] = 0x08;
		io.cdb[4] = sizeof(page);
		CU_ASSERT_FATAL(io_run(w, &io));
	} while (io.status != ST_GOOD);
	return page[6] & 0x04;
}

/* A host that has turned the cache off does not flush any more, whatever becomes of the daemon. */
static void test_off_stays_off(void)
{
	static uint8_t page[24];
	char luns[400];
	struct io off;
	struct wire *w;

	snprintf(luns, sizeof(luns), "      - {lun: 0, name: m0, path: %s, size: 1M}\n",
		 daemon_path("m1.img"));
	daemon_start(NULL, luns, NULL);
	w = wire_open(NULL, 1);
	CU_ASSERT(has_cache(w));
	io_cache_on(&off, page);
	page[6] = 0; /* WCE 0, and not to be saved (SP 0) */
	CU_ASSERT(io_good(w, &off));
	CU_ASSERT_FALSE(has_cache(w));
	kill(wire_daemon.pid, SIGKILL);
	CU_ASSERT(daemon_wait(WIRE_MS));
	daemon_restart();
	w = wire_open(NULL, 1);
	CU_ASSERT_FALSE(has_cache(w));
	daemon_stop();
}

/* ---- hosts that take the cache for off ---- */

static void serve_with(const char *keys)
{
	char luns[1024], busy[WIRE_PATH];
	glob_t shown;

	daemon_remove("v.img");
	strcpy(busy, daemon_path("busy"));
	snprintf(luns, sizeof(luns),
		 "      - {lun: 0, name: m0, path: %s, size: 1M, %s, filters: "
		 "\"fault:op=flush,err=EAGAIN,while=%s\"}\n",
		 daemon_path("v.img"), keys, busy);
	daemon_start(NULL, luns, NULL);
	/* The cache mode is recorded just after the LUN has become ready. */
	for (const uint64_t start = wire_now();
	     glob(daemon_path("state/shown-*-0"), 0, NULL, &shown); usleep(1000))
		CU_ASSERT_FATAL(wire_now() - start < WIRE_MS);
	globfree(&shown);
}

static struct wire *start_with(const char *keys)
{
	serve_with(keys);
	return wire_open(NULL, 1);
}

/* Flushes cannot begin meanwhile, so a write that waits for one gets BUSY. */
static bool write_is_durable(struct wire *w)
{
	static uint8_t data[BLOCK];
	static unsigned count;
	struct io io;

	io_write(&io, 0, 0, 1, data);
	if (++count % 2)
		io.cdb[0] = io.cdb[0] == 0x2a ? 0x41 : 0x93; /* WRITE SAME */
	daemon_touch("busy");
	CU_ASSERT_FATAL(io_run(w, &io));
	daemon_remove("busy");
	CU_ASSERT(io.status == ST_GOOD || io.status == ST_BUSY);
	return io.status == ST_BUSY;
}

static void flush(struct wire *w)
{
	struct io io = { .attr = ATTR_SIMPLE, .cdb = { 0x35 } };

	CU_ASSERT(io_good(w, &io));
}

/* Many writes, because the first ones of any nexus are durable (lu/unflushed.h). */
static void expect_write_through(struct wire *w)
{
	unsigned lost = 0;

	CU_ASSERT(has_cache(w));
	for (unsigned i = 0; i < 200; i++)
		lost += !write_is_durable(w);
	CU_ASSERT_EQUAL(lost, 0);
}

static void expect_cached(struct wire *w)
{
	const uint64_t start = wire_now();

	while (write_is_durable(w))
		CU_ASSERT_FATAL(wire_now() - start < WIRE_MS);
}

static void write_and_flush(struct wire *w, unsigned n)
{
	while (n--) {
		(void)write_is_durable(w);
		flush(w);
	}
}

static void cache_set(struct wire *w, bool on)
{
	static uint8_t page[24];
	struct io io;

	CU_ASSERT_NOT_EQUAL(has_cache(w), on);
	io_cache_on(&io, page);
	page[6] = on ? 0x04 : 0;
	CU_ASSERT(io_good(w, &io));
}

static struct wire *crash(void)
{
	kill(wire_daemon.pid, SIGKILL);
	CU_ASSERT_FATAL(daemon_wait(WIRE_MS));
	daemon_restart();
	return wire_open(NULL, 1);
}

static bool slow_mode_is(const char *expected)
{
	json_t *answer = ask("{\"cmd\": \"status\"}"), *modes = NULL;
	const char *kind = "none";
	bool same;

	CU_ASSERT(!json_unpack(answer, "{s:{s:o}}", "result", "slow_modes", &modes));
	CU_ASSERT(!json_array_size(modes) || !json_unpack(modes, "[{s:s}!]", "kind", &kind));
	same = !strcmp(kind, expected);
	json_decref(answer);
	return same;
}

static void test_status_shows_it(void)
{
	struct wire *w = start_with("write_cache: on");

	(void)write_is_durable(w);
	CU_ASSERT(slow_mode_is("none"));
	cache_set(w, false);
	(void)write_is_durable(w);
	CU_ASSERT(slow_mode_is("write_cache_off"));
	cache_set(w, true);
	w = crash();
	CU_ASSERT(slow_mode_is("none")); /* nobody writes */
	expect_write_through(w);
	CU_ASSERT(slow_mode_is("write_through"));
	write_and_flush(w, 4);
	expect_cached(w);
	CU_ASSERT(slow_mode_is("none"));
	daemon_stop();
}

static void test_turned_on_by_reload(void)
{
	struct wire *w = start_with("write_cache: off"), *other;

	write_and_flush(w, 4);
	daemon_edit("write_cache: off", "write_cache: on");
	daemon_reload();
	daemon_log_await("event=lun target", 2);
	expect_write_through(w);
	for (unsigned i = 0; i < 8; i++) /* sg_sync */
		flush(w);
	other = wire_open(&(struct login_opts){ .isid = 9 }, 1);
	write_and_flush(other, 4);
	expect_cached(other);
	expect_write_through(w);
	daemon_upgrade();
	expect_write_through(w);
	expect_write_through(crash());
	daemon_stop();
}

static void test_turned_on_over_restart(void)
{
	static const char *const keys[] = { "write_cache: off", "type: witness" };

	for (unsigned i = 0; i < 2; i++) {
		CU_ASSERT_FALSE(has_cache(start_with(keys[i])));
		daemon_stop();
		daemon_edit(keys[i], "write_cache: on");
		for (unsigned k = 0; k < 2; k++) {
			daemon_restart();
			expect_write_through(wire_open(NULL, 1));
			daemon_stop();
		}
	}
}

/* A target remembers only so many nexuses, so no unit attention may be owed. */
static void test_turned_on_for_unknown_host(void)
{
	serve_with("write_cache: off");
	daemon_stop();
	daemon_edit("write_cache: off", "write_cache: on");
	daemon_restart();
	expect_write_through(crash());
	daemon_stop();
}

static void test_turned_on_by_upgrade(void)
{
	struct wire *w = start_with("write_cache: off");

	daemon_edit("write_cache: off", "write_cache: on");
	daemon_upgrade();
	expect_write_through(w);
	daemon_stop();
}

static void test_turned_on_by_other_host(void)
{
	struct wire *w = start_with("write_cache: on");
	struct wire *other = wire_open(&(struct login_opts){ .isid = 9 }, 1);

	cache_set(other, false);
	cache_set(other, true);
	expect_write_through(w);
	write_and_flush(w, 3);
	expect_write_through(w);
	flush(w);
	expect_cached(w);
	/* Earlier flushes do not count, nor those without WCE. A reset restores the saved value. */
	cache_set(other, false);
	CU_ASSERT_FALSE(has_cache(w));
	write_and_flush(w, 4);
	CU_ASSERT_EQUAL(wire_tmf(other, TMF_LU_RESET, 0, ISCSI_TAG_NONE, 0), TMF_RSP_COMPLETE);
	expect_write_through(w);
	expect_write_through(crash());
	daemon_stop();
}

static void test_turned_on_while_offline_and_renamed(void)
{
	struct wire *w = start_with(
		"write_cache: off, online: on, uuid: 0a0b0c0d-0000-4000-8000-000000000001");

	daemon_edit("online: on", "online: off");
	daemon_reload();
	daemon_edit("write_cache: off", "write_cache: on");
	daemon_edit("name: m0", "name: m1");
	daemon_reload();
	daemon_edit("online: off", "online: on");
	daemon_reload();
	expect_write_through(w);
	daemon_stop();
}

/* A host scans a new number, but may still have its device for the old one. */
static void test_turned_on_at_another_number(void)
{
	CU_ASSERT_FALSE(has_cache(start_with("write_cache: off")));
	daemon_stop();
	daemon_edit("write_cache: off", "write_cache: on");
	daemon_edit("lun: 0", "lun: 1");
	daemon_restart();
	daemon_edit("lun: 1", "lun: 0");
	expect_write_through(crash());
	daemon_stop();
}

/* --failover refuses a configuration on the root file system. */
__attribute__((constructor)) static void use_other_file_system(void)
{
	setenv("TMPDIR", "/dev/shm", 1);
}

static void test_turned_on_by_leaving_failover(void)
{
	wire_daemon.option = "--failover";
	CU_ASSERT_FALSE(has_cache(start_with("online: on")));
	wire_daemon.option = NULL;
	expect_write_through(crash());
	daemon_stop();
}

/* MODE SENSE(6) under another host's RESERVE(6). */
static void sense_in_conflict(struct wire *w, struct wire *holder, uint8_t page)
{
	static uint8_t data[4];
	struct io io = { .attr = ATTR_SIMPLE, .cdb = { 0x16 } };

	CU_ASSERT(io_good(holder, &io));
	io_sense(&io, 0, data, sizeof(data));
	io.cdb[0] = 0x1a;
	io.cdb[2] = page;
	CU_ASSERT(io_run(w, &io) && io.status == ST_CONFLICT);
	io = (struct io){ .attr = ATTR_SIMPLE, .cdb = { 0x17 } };
	CU_ASSERT(io_good(holder, &io));
}

static void test_scanned_under_reservation(void)
{
	struct wire *w = start_with("write_cache: on");
	struct wire *holder = wire_open(&(struct login_opts){ .isid = 9 }, 1);

	sense_in_conflict(w, holder, 0x0a);
	expect_cached(w);
	for (unsigned scan = 0; scan < 2; scan++) {
		sense_in_conflict(w, holder, 0x08);
		expect_write_through(w);
		write_and_flush(w, 4);
		expect_cached(w);
	}
	expect_write_through(crash());
	daemon_stop();
}

static void test_always_on_needs_no_flush(void)
{
	struct wire *w = start_with("write_cache: on");

	expect_cached(w);
	daemon_upgrade();
	expect_cached(w);
	expect_cached(crash());
	daemon_stop();
}

UNIT_MAIN("daemon write_cache", UNIT(test_turned_on_under_a_write), UNIT(test_off_stays_off),
	  UNIT(test_status_shows_it), UNIT(test_turned_on_by_reload),
	  UNIT(test_turned_on_over_restart), UNIT(test_turned_on_for_unknown_host),
	  UNIT(test_turned_on_by_upgrade), UNIT(test_turned_on_by_other_host),
	  UNIT(test_turned_on_while_offline_and_renamed), UNIT(test_turned_on_at_another_number),
	  UNIT(test_turned_on_by_leaving_failover), UNIT(test_scanned_under_reservation),
	  UNIT(test_always_on_needs_no_flush))
