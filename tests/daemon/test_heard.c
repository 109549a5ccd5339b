/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the target tells an initiator only once counts as told when the initiator has acknowledged
 * the answer. If the connection breaks before, the next session of the same initiator port is told.
 */
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "tests/daemon/control.h"
#include "tests/daemon/wire.h"

enum {
	UA_MODES = 0x2a01,
	WRITE_FAULT = 0x0300,
	LU_RESET = 0x2903,
	NEXUS_LOSS = 0x2907,
	CAPACITY = 0x2a09,
	LUNS = 0x3f0e
};

static struct wire *path(uint8_t isid, unsigned luns)
{
	return wire_open(&(struct login_opts){ .isid = isid }, luns);
}

/* MODE SELECT(6), PF: the caching page. */
static void cache_set(struct wire *w, bool on)
{
	static uint8_t page[24];
	struct io io;

	memset(&io, 0, sizeof(io));
	memset(page, 0, sizeof(page));
	page[4] = 0x08;
	page[5] = 18;
	page[6] = on ? 0x04 : 0;
	io.attr = ATTR_SIMPLE;
	io.wr = true;
	io.buf = page;
	io.edtl = sizeof(page);
	io.cdb[0] = 0x15;
	io.cdb[1] = 0x10;
	io.cdb[4] = sizeof(page);
	CU_ASSERT_FATAL(io_good(w, &io));
}

/* ASC and ASCQ of what TEST UNIT READY says; 0: GOOD. */
static uint16_t ready(struct wire *w)
{
	struct io io;

	io_tur(&io, 0);
	CU_ASSERT_FATAL(io_run(w, &io));
	return io.status == ST_GOOD ? 0 : io_asc(&io);
}

/* The ping acknowledges up to before expstatsn. */
static void ping(struct wire *w, uint32_t expstatsn)
{
	CU_ASSERT_FATAL(wire_ping(w, expstatsn));
}

static void test_attention(void)
{
	struct wire *a, *b;
	bool on = false;

	daemon_start(NULL, NULL, NULL);
	a = path(1, 1);
	b = path(2, 1);
	cache_set(b, on);
	CU_ASSERT_EQUAL(ready(a), UA_MODES);
	wire_kill(a);
	/* A session that was not told either leaves it to the next. */
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), UA_MODES);
	ping(a, a->expstatsn - 1); /* what was before it */
	wire_kill(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), UA_MODES);
	ping(a, a->expstatsn + 1000); /* it cannot have this */
	wire_close(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), UA_MODES);
	CU_ASSERT_EQUAL(ready(a), 0);
	wire_kill(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), 0);
	/* A ping is enough, and so is the logout. */
	cache_set(b, on = !on);
	CU_ASSERT_EQUAL(ready(a), UA_MODES);
	ping(a, a->expstatsn);
	wire_kill(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), 0);
	cache_set(b, on = !on);
	CU_ASSERT_EQUAL(ready(a), UA_MODES);
	CU_ASSERT_EQUAL(wire_logout(a, LOGOUT_SESSION, 0), LOGOUT_RSP_OK);
	wire_close(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), 0);
	/* Another initiator port is not told what was not for it. */
	cache_set(b, on = !on);
	CU_ASSERT_EQUAL(ready(a), UA_MODES);
	wire_kill(a);
	CU_ASSERT_EQUAL(ready(path(3, 0)), 0);
	CU_ASSERT_EQUAL(ready(path(1, 0)), UA_MODES);
	daemon_stop();
}

/* A new session takes the place of the old one, whose connection still stands. */
static void test_replaced(void)
{
	struct wire *a, *b;

	daemon_start(NULL, NULL, NULL);
	a = path(1, 1);
	b = path(2, 1);
	cache_set(b, false);
	CU_ASSERT_EQUAL(ready(a), UA_MODES);
	CU_ASSERT_EQUAL(ready(path(1, 0)), UA_MODES);
	CU_ASSERT(wire_closed(a, WIRE_MS));
	daemon_stop();
}

/* REQUEST SENSE takes along what it tells, and nothing that is cut off. */
static void test_request_sense(void)
{
	uint8_t buf[18];
	struct wire *a, *b;
	struct io io;

	daemon_start(NULL, NULL, NULL);
	a = path(1, 1);
	b = path(2, 1);
	cache_set(b, false);
	for (uint8_t len = 0; len < 14; len++) {
		io_sense(&io, 0, buf, len);
		io.rd = len;
		CU_ASSERT(io_run(a, &io) && io.status == ST_GOOD);
	}
	/* The allocation length says 18, and the initiator expects less. */
	io_sense(&io, 0, buf, sizeof(buf));
	io.edtl = 8;
	CU_ASSERT(io_run(a, &io) && io.status == ST_GOOD && io.got == 8);
	for (unsigned i = 0; i < 2; i++) {
		io_sense(&io, 0, buf, sizeof(buf));
		CU_ASSERT(io_run(a, &io) && io.status == ST_GOOD);
		CU_ASSERT((buf[2] & 0xf) == KEY_ATTENTION && get_be16(buf + 12) == UA_MODES);
		if (i)
			break;
		wire_kill(a);
		a = path(1, 0);
	}
	io_sense(&io, 0, buf, sizeof(buf));
	CU_ASSERT(io_run(a, &io) && io.status == ST_GOOD && !(buf[2] & 0xf));
	daemon_stop();
}

/* RESERVE(6) or RELEASE(6). */
static uint8_t reserve(struct wire *w, bool take)
{
	struct io io;

	memset(&io, 0, sizeof(io));
	io.attr = ATTR_SIMPLE;
	io.cdb[0] = take ? 0x16 : 0x17;
	CU_ASSERT_FATAL(io_run(w, &io));
	return io.status;
}

/*
 * A RESERVE(6) ends with its session (SPC-2 5.5.1), and another host may have written since. The
 * holder learns that when it is back, and after a reconnect of another kind nobody is told
 * anything.
 */
static void test_reserve6(void)
{
	struct wire *a, *b;

	daemon_start(NULL, NULL, NULL);
	a = path(1, 1);
	b = path(2, 1);
	CU_ASSERT_EQUAL(reserve(a, true), ST_GOOD);
	CU_ASSERT_EQUAL(reserve(b, true), ST_CONFLICT);
	wire_kill(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), NEXUS_LOSS);
	wire_kill(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), NEXUS_LOSS);
	CU_ASSERT_EQUAL(ready(a), 0);
	wire_kill(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), 0);
	/* Released before, or ended by the host itself: it knows. */
	CU_ASSERT_EQUAL(reserve(a, true), ST_GOOD);
	CU_ASSERT_EQUAL(reserve(a, false), ST_GOOD);
	wire_kill(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(reserve(a, true), ST_GOOD);
	CU_ASSERT_EQUAL(wire_logout(a, LOGOUT_SESSION, 0), LOGOUT_RSP_OK);
	wire_close(a);
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), 0);
	daemon_stop();
}

/* SYNCHRONIZE CACHE(10): ASC and ASCQ, or 0. */
static uint16_t flush(struct wire *w)
{
	struct io io;

	memset(&io, 0, sizeof(io));
	io.attr = ATTR_SIMPLE;
	io.cdb[0] = 0x35;
	CU_ASSERT_FATAL(io_run(w, &io));
	return io.status == ST_GOOD ? 0 : io_asc(&io);
}

/* Whether it is stored that somebody has written. */
static bool noted(void)
{
	static char slots[128 << 10];
	char pattern[WIRE_PATH];
	bool found = false;
	glob_t g;

	strcpy(pattern, daemon_path("state/lu-*.writers"));
	if (glob(pattern, 0, NULL, &g))
		return false;
	for (size_t i = 0; i < g.gl_pathc; i++) {
		FILE *f = fopen(g.gl_pathv[i], "r");
		size_t n = f ? fread(slots, 1, sizeof(slots), f) : 0;

		found |= memmem(slots, n, WIRE_INITIATOR, strlen(WIRE_INITIATOR)) != NULL;
		if (f)
			fclose(f);
	}
	globfree(&g);
	return found;
}

/* The server loses power with unflushed writes of a host: its next flush fails, until it knows. */
static void test_lost_writes(void)
{
	static uint8_t data[BLOCK];
	uint64_t end;
	char lun[512];
	struct wire *a;
	struct io io;

	snprintf(lun, sizeof(lun), "      - {lun: 0, name: m0, path: %s, size: 1M}\n",
		 daemon_path("m0.img"));
	setenv("HOLDFAST_BOOT_ID", "before", 1);
	daemon_start(NULL, lun, NULL);
	a = path(1, 1);
	io_write(&io, 0, 0, 1, data);
	CU_ASSERT(io_good(a, &io));
	end = wire_now() + WIRE_MS * wire_slow();
	while (!noted() && wire_now() < end)
		wire_sleep(10);
	CU_ASSERT_FATAL(noted());
	io_write(&io, 0, 0, 1, data);
	CU_ASSERT(io_good(a, &io));
	kill(wire_daemon.pid, SIGKILL);
	CU_ASSERT_FATAL(daemon_wait(WIRE_MS));
	wire_close(a);
	setenv("HOLDFAST_BOOT_ID", "after", 1);
	daemon_restart();
	for (unsigned i = 0; i < 3; i++) {
		a = path(1, 1);
		CU_ASSERT_EQUAL(flush(a), WRITE_FAULT);
		if (i < 2)
			wire_kill(a);
	}
	CU_ASSERT_EQUAL(flush(a), 0);
	wire_kill(a);
	a = path(1, 1);
	CU_ASSERT_EQUAL(flush(a), 0);
	unsetenv("HOLDFAST_BOOT_ID");
	daemon_stop();
}

/* Stops the daemon and starts it again with this change of its configuration. */
static void restart_with(const char *from, const char *to)
{
	daemon_stop();
	daemon_edit(from, to);
	daemon_restart();
}

/* A restart gives a LUN another size, or puts another disk behind its number. */
static void test_other_disk(void)
{
	struct wire *a;

	daemon_start(NULL, "      - {lun: 0, name: m0, backend: memory, size: 16M}\n", NULL);
	a = path(1, 1);
	restart_with("size: 16M", "size: 32M");
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), CAPACITY);
	wire_kill(a);
	daemon_stop();
	daemon_restart();
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), CAPACITY);
	CU_ASSERT_EQUAL(ready(a), 0);
	/* A host that was never here finds it as it is. */
	CU_ASSERT_EQUAL(ready(path(7, 0)), 0);
	restart_with("name: m0", "name: m1");
	a = path(1, 0);
	CU_ASSERT_EQUAL(ready(a), LUNS);
	CU_ASSERT_EQUAL(ready(a), 0);
	daemon_stop();
	daemon_restart();
	CU_ASSERT_EQUAL(ready(path(1, 0)), 0);
	CU_ASSERT_EQUAL(ready(path(7, 0)), LUNS);
	daemon_stop();
}

/* Starts with a disk that has a write cache, switched off, and with an entry for the host. */
static void start_uncached(const char *file)
{
	char lun[512];

	snprintf(lun, sizeof(lun),
		 "      - {lun: 0, name: m0, path: %s, size: 1M, write_cache: off, readonly: no}\n",
		 daemon_path(file));
	daemon_start("hosts: [{name: h, initiators: [\"" WIRE_INITIATOR "\"]}]\n", lun,
		     "    hosts: [{name: h, readonly: off}]\n");
}

/* Path 1 logs in, gets these unit attentions (or 0) and no other, and loses its connection. */
static void returns_to_two(uint16_t asc, uint16_t second)
{
	struct wire *a = path(1, 0);

	CU_ASSERT_EQUAL(ready(a), asc);
	CU_ASSERT_EQUAL(ready(a), second);
	CU_ASSERT_EQUAL(ready(a), 0);
	wire_kill(a);
}

static void returns_to(uint16_t asc)
{
	returns_to_two(asc, 0);
}

static void test_changed_while_away(void)
{
	struct wire *b;

	start_uncached("changed.img");
	returns_to(0);
	CU_ASSERT_EQUAL(daemon_log_await("event=logout", 1), 1);
	b = path(2, 1);
	cache_set(b, true);
	CU_ASSERT_EQUAL(ready(b), 0);
	CU_ASSERT_EQUAL(ready(path(7, 0)), 0); /* it was never here */
	wire_kill(path(1, 0));		       /* a login without a command hears nothing */
	returns_to(UA_MODES);
	returns_to(0);
	/* A reset restores the saved values. */
	CU_ASSERT_EQUAL(wire_tmf(b, TMF_LU_RESET, 0, 0xffffffff, 0), 0);
	returns_to(LU_RESET);
	daemon_edit("size: 1M", "size: 2M");
	daemon_reload();
	CU_ASSERT_EQUAL(daemon_log_await("event=lun_grown", 1), 1);
	daemon_stop();
	daemon_restart();
	returns_to(CAPACITY);
	/* It has not logged in to this daemon, which is killed before it does. */
	daemon_stop();
	daemon_restart();
	cache_set(path(2, 1), true);
	kill(wire_daemon.pid, SIGKILL);
	CU_ASSERT_FATAL(daemon_wait(WIRE_MS));
	daemon_restart();
	returns_to(UA_MODES);
	daemon_stop();
}

/* Each change is made by a reload, and undone between two starts. */
static void test_configured_while_away(void)
{
	static const struct {
		const char *from, *to;
		uint16_t asc, second;
	} changes[] = {
		{ "write_cache: off", "write_cache: on", UA_MODES, 0 },
		{ "readonly: no", "readonly: yes", UA_MODES, CAPACITY }, /* the LUN: no LBPME */
		{ "readonly: off", "readonly: on", UA_MODES, 0 },	 /* the host */
		{ "    hosts: [{",
		  "      - {lun: 1, name: m1, backend: memory, size: 1M}\n    hosts: [{", LUNS, 0 },
	};

	start_uncached("configured.img");
	returns_to(0);
	for (unsigned i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		const unsigned opened = daemon_log_count("event=lun target");
		const bool opens = !strstr(changes[i].from, "readonly: off");

		daemon_edit(changes[i].from, changes[i].to);
		daemon_reload();
		daemon_log_await("event=lun target", opened + opens);
		daemon_sync();
		returns_to_two(changes[i].asc, changes[i].second);
		restart_with(changes[i].to, changes[i].from);
		returns_to_two(changes[i].asc, changes[i].second);
		daemon_stop();
		daemon_restart();
		returns_to(0);
	}
	daemon_stop();
}

/* The record of the last start is made to say that the disk had no LBPRZ. */
static void test_lbprz_changed(void)
{
	char edit[WIRE_PATH + 64];

	start_uncached("lbprz.img");
	returns_to(0);
	daemon_stop();
	snprintf(edit, sizeof(edit), "sed -i 's/ 31$/ 71/' %s/shown-*", daemon_path("state"));
	CU_ASSERT_EQUAL(system(edit), 0);
	daemon_restart();
	returns_to(CAPACITY);
	daemon_stop();
}

UNIT_MAIN("daemon heard", UNIT(test_attention), UNIT(test_replaced), UNIT(test_request_sense),
	  UNIT(test_reserve6), UNIT(test_lost_writes), UNIT(test_other_disk),
	  UNIT(test_changed_while_away), UNIT(test_configured_while_away), UNIT(test_lbprz_changed))
