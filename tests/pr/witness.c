/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Uses a witness LUN as clusters do, on the wire, and compares the text that `holdfast witness`
 * prints afterwards. Also tests the journal after kill -9 and with a full state directory. Except
 * in test_kill() the daemon is holdfastd-clock (daemon_clock.c): time passes only in pass().
 *
 *	witness [KILLS]
 */
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/pr/prcmd.h"

enum { PATHS = 2, CHUNK = 512 /* blocks */ };

static struct wire *path[26][PATHS]; /* of the node of a letter */
static unsigned kills = 12;

/* ---- the daemon's clock ---------------------------------------------------------------------- */

static char here[PATH_MAX]; /* the directory of this program: BUILD/tests/pr */
static int clock_fds[2];    /* ours, and that of every daemon */

static void clock_init(void)
{
	char fd[16];

	if (!realpath("/proc/self/exe", here) || socketpair(AF_UNIX, SOCK_STREAM, 0, clock_fds))
		abort();
	*strrchr(here, '/') = 0;
	snprintf(fd, sizeof(fd), "%d", clock_fds[1]);
	setenv("HF_CLOCK_FD", fd, 1);
}

/* Chooses the daemon for the next starts; the path is relative to this program. */
static void use_daemon(const char *program)
{
	char full[PATH_MAX + 32];

	snprintf(full, sizeof(full), "%s/%s", here, program);
	setenv("HOLDFASTD", full, 1);
}

static void start_daemon(const char *program, const char *luns)
{
	use_daemon(program);
	pr_daemon("poll_us: 0\n", luns);
}

/* Advances the daemon's clock, and waits until it has done what is due, writes included. */
static void advance(uint32_t ms)
{
	struct pollfd p = { .fd = clock_fds[0], .events = POLLIN };

	CU_ASSERT_FATAL(write(p.fd, &ms, sizeof(ms)) == sizeof(ms));
	CU_ASSERT_FATAL(poll(&p, 1, WIRE_MS) == 1 && read(p.fd, &ms, sizeof(ms)) == sizeof(ms));
}

/* One second after the other, because the witness has a tick in each. */
static void pass(unsigned seconds)
{
	advance(0);
	while (seconds--)
		advance(1000);
}

/* ---- nodes ----------------------------------------------------------------------------------- */

static void node_open(char n)
{
	char name[16];

	snprintf(name, sizeof(name), "node-%c", n);
	for (unsigned k = 0; k < PATHS; k++)
		path[n - 'a'][k] = pr_open(name, (uint8_t)(k + 1), k + 1);
}

/* The node loses its power. */
static void node_dies(char n)
{
	for (unsigned k = 0; k < PATHS; k++)
		wire_kill(path[n - 'a'][k]);
}

static uint64_t key(char n)
{
	return UINT64_C(0x5d3c11aa0000734d) | (uint64_t)n << 16;
}

static uint32_t out(char n, unsigned k, uint8_t sa, uint64_t key1, uint64_t key2)
{
	return prout_clean(path[n - 'a'][k], sa, TYPE_WERO, key1, key2, 0);
}

static void registers(char n, uint64_t with)
{
	for (unsigned k = 0; k < PATHS; k++)
		CU_ASSERT(!out(n, k, PR_REGISTER_AND_IGNORE, 0, with));
}

/* n times, every 3 s. */
static void defends(char n, unsigned rounds)
{
	while (rounds--) {
		CU_ASSERT(!out(n, 0, PR_RESERVE, key(n), 0));
		pass(3);
	}
}

static void witness_daemon_of(const char *program)
{
	char lun[512];

	snprintf(lun, sizeof(lun),
		 "      - {lun: 0, name: quorum, type: witness, path: \"%s\", size: 16M}\n",
		 daemon_path("quorum.img"));
	unlink(daemon_path("quorum.img"));
	start_daemon(program, lun);
}

static void witness_daemon(void)
{
	witness_daemon_of("holdfastd-clock");
}

/* ---- holdfast -------------------------------------------------------------------------------- */

static char *ask(const char *args)
{
	static char text[1 << 22];
	char cmd[PATH_MAX + 512];
	size_t n;
	FILE *f;

	snprintf(cmd, sizeof(cmd), "'%s/../../holdfast' --socket '%s/control.sock' %s 2>&1", here,
		 wire_daemon.dir, args);
	f = popen(cmd, "r");
	CU_ASSERT_FATAL(f != NULL);
	n = fread(text, 1, sizeof(text) - 1, f);
	text[n] = 0;
	if (pclose(f)) {
		printf("    holdfast %s: %s\n", args, text);
		CU_FAIL("holdfast failed");
	}
	return text;
}

/* The first LUN of the answer. The caller releases it. */
static json_t *ask_json(const char *args)
{
	char cmd[256];
	json_t *j, *l;

	snprintf(cmd, sizeof(cmd), "--json %s", args);
	j = json_loads(ask(cmd), 0, NULL);
	l = json_incref(json_array_get(json_object_get(j, "luns"), 0));
	json_decref(j);
	CU_ASSERT_FATAL(json_is_object(l));
	return l;
}

/* Replaces times by "T" and durations by "S", because they differ in each run. */
static void mask(char *text)
{
	char *to = text;

	while (*text) {
		int n = 0;

		if (*text >= '0' && *text <= '9' &&
		    sscanf(text, "%*4d-%*2d-%*2d %*2d:%*2d:%*2d UTC%n", &n) >= 0 && n) {
			*to++ = 'T';
			text += n;
		} else if ((*text == ' ' || *text == '\n') &&
			   sscanf(text, " %*d%*1[ ]%*[ms]%n", &n) >= 0 && n &&
			   (strchr(" ,.\n;", text[n]) || !text[n])) {
			*to++ = *text;
			*to++ = 'S';
			text += n;
		} else {
			*to++ = *text++;
		}
	}
	*to = 0;
}

static bool explains(const char *want)
{
	char *got = ask("witness explain");

	mask(got);
	if (strcmp(got, want))
		printf("--- wanted\n%s--- got\n%s---\n", want, got);
	return !strcmp(got, want);
}

static json_t *node_of(json_t *show, const char *name)
{
	json_t *n;
	size_t i;

	json_array_foreach(json_object_get(show, "nodes"), i, n)
		if (!strcmp(json_string_value(json_object_get(n, "initiator")), name))
			return n;
	return NULL;
}

static long long num(json_t *o, const char *name)
{
	return (long long)json_integer_value(json_object_get(o, name));
}

static long long sessions_of(const char *name)
{
	json_t *show = ask_json("witness show");
	long long n = num(node_of(show, name), "sessions");

	json_decref(show);
	return n;
}

/* How surely a cluster software is recognised, or "unknown". */
static const char *software(json_t *show, const char *name)
{
	static char text[32];
	json_t *s;
	size_t i;

	snprintf(text, sizeof(text), "unknown");
	json_array_foreach(json_object_get(show, "software"), i, s)
		if (!strcmp(json_string_value(json_object_get(s, "name")), name))
			snprintf(text, sizeof(text), "%s",
				 json_string_value(json_object_get(s, "confidence")));
	return text;
}

static bool warns(const char *name)
{
	json_t *show = ask_json("witness show"), *w;
	bool found = false;
	size_t i;

	json_array_foreach(json_object_get(show, "warnings"), i, w)
		found |= !strcmp(json_string_value(json_object_get(w, "name")), name);
	json_decref(show);
	return found;
}

/* Lets at most so many seconds pass until a warning appears or disappears. */
static bool warns_within(const char *name, bool on, unsigned seconds)
{
	while (warns(name) != on) {
		if (!seconds--)
			return false;
		pass(1);
	}
	return true;
}

/* The node loses its power, and the daemon notices that before any time passes. */
static void node_gone(char n, const char *name)
{
	uint64_t end = wire_now() + WIRE_MS;

	node_dies(n);
	while (sessions_of(name))
		CU_ASSERT_FATAL(wire_now() < end);
}

#define TARGET WIRE_TARGET "/0 (quorum):\n"
#define A      "iqn.1991-05.com.example:node-a"
#define B      "iqn.1991-05.com.example:node-b"
#define C      "iqn.1991-05.com.example:node-c"

/* ---- what clusters do ------------------------------------------------------------------------ */

static void test_windows(void)
{
	json_t *show, *owner;

	witness_daemon();
	node_open('a');
	node_open('b');
	registers('a', key('a'));
	defends('a', 5);
	show = ask_json("witness show");
	CU_ASSERT_STRING_EQUAL(software(show, "windows"), "likely");
	owner = json_object_get(show, "owner");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(owner, "initiator")), A);
	CU_ASSERT(json_is_true(json_object_get(owner, "in_rhythm")));
	CU_ASSERT_EQUAL(num(owner, "defences"), 4);
	CU_ASSERT_EQUAL(num(owner, "type"), 5);
	CU_ASSERT_EQUAL(num(owner, "defended_ms"), 3000);
	CU_ASSERT_EQUAL(num(node_of(show, A), "sessions"), 2);
	CU_ASSERT_EQUAL(num(node_of(show, A), "keys"), 2);
	CU_ASSERT_EQUAL(num(node_of(show, B), "keys"), 0);
	CU_ASSERT_EQUAL(json_array_size(json_object_get(show, "warnings")), 0);
	json_decref(show);
	/* The owner dies. The other node waits and takes over. */
	node_gone('a', A);
	registers('b', key('b'));
	CU_ASSERT_EQUAL(out('b', 0, PR_RESERVE, key('b'), 0), RES_CONFLICT);
	/* Each warning comes after more than 10 s. The last defence was 3 s before. */
	pass(7);
	CU_ASSERT(!warns("no_defence"));
	pass(1);
	CU_ASSERT(warns("no_defence"));
	pass(2);
	CU_ASSERT(!warns("owner_gone"));
	pass(1);
	CU_ASSERT(warns("owner_gone"));
	CU_ASSERT(!out('b', 0, PR_PREEMPT, key('b'), key('a')));
	defends('b', 1);
	CU_ASSERT(explains(
		TARGET
		"  " B " took this disk from " A " at T, with PREEMPT; 2 registrations removed.\n"
		"  " A " had owned it for S, and defended it regularly until T, S before; its last "
		"session had ended S before.\n"
		"  " B " had challenged it at T, and waited S.\n"
		"  Why: " A " was disconnected and had stopped defending its reservation.\n"
		"  This looks like Windows Server failover clustering (sure).\n"));
	CU_ASSERT(!warns("no_defence"));
	CU_ASSERT(!warns("owner_gone"));
	show = ask_json("witness show");
	CU_ASSERT_EQUAL(num(node_of(show, A), "sessions"), 0);
	CU_ASSERT(json_is_string(json_object_get(node_of(show, A), "gone")));
	CU_ASSERT_EQUAL(num(json_object_get(show, "counts"), "changes"), 2);
	CU_ASSERT_EQUAL(num(json_object_get(show, "counts"), "challenges"), 1);
	json_decref(show);
	CU_ASSERT_EQUAL(daemon_log_await("event=witness_warning lun=quorum what=no_defence "
					 "state=begins",
					 1),
			1);
	/* A planned move back. */
	CU_ASSERT(!out('b', 0, PR_RELEASE, key('b'), 0));
	node_open('a');
	registers('a', key('a'));
	CU_ASSERT(!out('a', 0, PR_RESERVE, key('a'), 0));
	CU_ASSERT(explains(TARGET
			   "  " A " took this disk at T, with RESERVE.\n"
			   "  " B " had released it S before, with RELEASE.\n"
			   "  Why: a planned move; nothing was forced.\n"
			   "  This looks like Windows Server failover clustering (sure).\n"));
	daemon_stop();
	/* Everything is still known after a restart. */
	daemon_restart();
	CU_ASSERT(explains(TARGET
			   "  " A " took this disk at T, with RESERVE.\n"
			   "  " B " had released it S before, with RELEASE.\n"
			   "  Why: a planned move; nothing was forced.\n"
			   "  This looks like Windows Server failover clustering (sure).\n"));
	show = ask_json("witness show");
	CU_ASSERT_EQUAL(num(show, "run"), 2);
	CU_ASSERT_EQUAL(num(json_object_get(show, "counts"), "changes"), 4);
	json_decref(show);
	daemon_stop();
}

static void test_fence_scsi(void)
{
	json_t *show;

	witness_daemon();
	for (char n = 'a'; n <= 'c'; n++) {
		node_open(n);
		CU_ASSERT(tur_good(path[n - 'a'][0], 0));
		registers(n, UINT64_C(0x4d2a0001) + (uint64_t)(n - 'a'));
	}
	CU_ASSERT(!out('a', 0, PR_RESERVE, 0x4d2a0001, 0));
	CU_ASSERT_EQUAL(out('b', 0, PR_RESERVE, 0x4d2a0002, 0), RES_CONFLICT);
	CU_ASSERT(!out('b', 0, PR_PREEMPT_AND_ABORT, 0x4d2a0002, 0x4d2a0003));
	pass(3);
	CU_ASSERT(explains(TARGET "  " A " took this disk at T, with RESERVE.\n"
				  "  Nobody owned it before.\n"
				  "  " B " fenced " C
				  " at T, with PREEMPT AND ABORT: 2 registrations "
				  "removed; the owner did not change.\n"
				  "  This looks like Pacemaker with fence_scsi (sure).\n"));
	CU_ASSERT(!out('b', 0, PR_PREEMPT_AND_ABORT, 0x4d2a0002, 0x4d2a0001));
	CU_ASSERT(explains(TARGET "  " B " took this disk from " A " at T, with PREEMPT AND ABORT; "
				  "2 registrations removed.\n"
				  "  " A " had owned it for S.\n"
				  "  Why: " B " fenced " A ", which was logged in.\n"
				  "  This looks like Pacemaker with fence_scsi (sure).\n"));
	show = ask_json("witness show");
	CU_ASSERT_STRING_EQUAL(software(show, "windows"), "unknown");
	json_decref(show);
	daemon_stop();
}

static void reads(char n, uint32_t block)
{
	static uint8_t buf[BLOCK];
	struct io io;

	io_read(&io, 0, block, 1, buf);
	CU_ASSERT(io_good(path[n - 'a'][0], &io));
}

static void test_sbd(void)
{
	json_t *show;

	witness_daemon();
	node_open('a');
	node_open('b');
	for (unsigned i = 0; i < 7; i++) {
		for (char n = 'a'; n <= 'b'; n++) {
			reads(n, 0);
			reads(n, 1u + 2 * (unsigned)(n - 'a'));
			reads(n, 2u + 2 * (unsigned)(n - 'a'));
		}
		pass(1);
	}
	show = ask_json("witness show");
	CU_ASSERT_STRING_EQUAL(software(show, "sbd"), "sure");
	CU_ASSERT_EQUAL(json_array_size(json_object_get(show, "software")), 1);
	json_decref(show);
	CU_ASSERT(explains(TARGET "  Nobody has reserved this disk: it has no owner.\n"
				  "  Nobody is registered.\n"
				  "  The sbd heartbeat of " A " is running.\n"
				  "  The sbd heartbeat of " B " is running.\n"
				  "  This looks like sbd (sure).\n"));
	/* A heartbeat is overdue after more than 5 s. The last one was a second ago. */
	node_gone('b', B);
	pass(4);
	CU_ASSERT(!warns("heartbeat_lost"));
	pass(1);
	CU_ASSERT(warns("heartbeat_lost"));
	daemon_stop();
}

/*
 * One node reads many blocks at once. The witness examines only a part of that, but still sees all
 * other nodes.
 */
static void test_flood(void)
{
	json_t *show;

	witness_daemon();
	for (char n = 'a'; n <= 'c'; n++)
		node_open(n);
	for (unsigned i = 0; i < 8; i++) {
		for (unsigned k = 0; k < 100; k++)
			reads('c', 1000 + pr_random(1000));
		for (char n = 'a'; n <= 'b'; n++) {
			reads(n, 1u + 2 * (unsigned)(n - 'a'));
			reads(n, 2u + 2 * (unsigned)(n - 'a'));
		}
		pass(1);
	}
	show = ask_json("witness show");
	CU_ASSERT_STRING_EQUAL(software(show, "sbd"), "sure");
	CU_ASSERT_EQUAL(num(show, "samples_dropped"), 8 * (100 - 16)); /* a nexus has 16 */
	CU_ASSERT_EQUAL(json_array_size(json_object_get(show, "warnings")), 0);
	json_decref(show);
	daemon_stop();
}

/* ---- the journal ----------------------------------------------------------------------------- */

/* Sends any command, soon after the last one. */
static void something(void)
{
	static uint8_t buf[BLOCK];
	struct io io;
	char n = (char)('a' + pr_random(3));
	struct wire *w = path[n - 'a'][pr_random(PATHS)];

	switch (pr_random(8)) {
	case 0:
	case 1:
		prout_clean(w, PR_REGISTER_AND_IGNORE, 0, 0, pr_random(5) ? (uint64_t)n : 0, 0);
		break;
	case 2:
	case 3:
		prout_clean(w, PR_RESERVE, TYPE_WERO, (uint64_t)n, 0, 0);
		break;
	case 4:
		prout_clean(w, PR_RELEASE, TYPE_WERO, (uint64_t)n, 0, 0);
		break;
	case 5:
		prout_clean(w, PR_PREEMPT, TYPE_WERO, (uint64_t)n, 'a' + pr_random(3), 0);
		break;
	case 6:
		node_dies(n);
		node_open(n);
		break;
	default:
		io_read(&io, 0, pr_random(100), 1, buf);
		io_run(w, &io); /* a unit attention is an answer, too */
	}
}

/* The witness and the reservations agree about registrations and their owner. */
static void same_as_pr(void)
{
	json_t *show = ask_json("witness show"), *pr = ask_json("pr show"), *r, *n;
	json_t *owner = json_object_get(show, "owner");
	unsigned keys = 0;
	size_t i;

	json_array_foreach(json_object_get(show, "nodes"), i, n)
		keys += (unsigned)num(n, "keys");
	CU_ASSERT_EQUAL(keys, json_array_size(json_object_get(pr, "registrants")));
	CU_ASSERT_EQUAL(json_is_object(owner), num(pr, "type") != 0);
	json_array_foreach(json_object_get(pr, "registrants"), i, r)
		if (json_is_true(json_object_get(r, "holder")))
			CU_ASSERT_STRING_EQUAL(
				json_string_value(json_object_get(r, "initiator")),
				json_string_value(json_object_get(owner, "initiator")) ?: "-");
	json_decref(show);
	json_decref(pr);
}

/* The first entry may still be on its way to the file. */
static void journal_whole(void)
{
	uint64_t end = wire_now() + WIRE_MS;
	size_t entries;

	do {
		json_t *l = ask_json("witness log");

		CU_ASSERT_EQUAL(num(l, "damaged_lines"), 0);
		CU_ASSERT(json_is_null(json_object_get(l, "error")));
		entries = json_array_size(json_object_get(l, "entries"));
		json_decref(l);
	} while (!entries && wire_now() < end);
	CU_ASSERT(entries > 0);
}

static void test_kill(void)
{
	witness_daemon_of("../../holdfastd");
	for (unsigned i = 0; i < kills; i++) {
		for (char n = 'a'; n <= 'c'; n++)
			node_open(n);
		for (unsigned n = pr_random(300); n; n--)
			something();
		pr_daemon_kill();
		for (char n = 'a'; n <= 'c'; n++)
			node_dies(n);
		pr_daemon_restart();
		same_as_pr();
		journal_whole();
	}
	/* After a clean stop nothing is missing, if the stop does not run out of time. */
	pr_daemon_kill();
	use_daemon("holdfastd-clock");
	pr_daemon_restart();
	for (char n = 'a'; n <= 'c'; n++)
		node_open(n);
	for (unsigned i = 0; i < 100; i++)
		something();
	{
		json_t *before = ask_json("witness show"), *after;
		json_t *was = json_object_get(before, "counts");

		daemon_stop();
		daemon_restart();
		after = ask_json("witness show");
		CU_ASSERT(json_equal(was, json_object_get(after, "counts")));
		CU_ASSERT(json_equal(json_object_get(before, "owner"), json_null()) ==
			  json_is_null(json_object_get(after, "owner")));
		json_decref(before);
		json_decref(after);
	}
	same_as_pr();
	journal_whole();
	CU_ASSERT(!daemon_log_count("bad="));
	daemon_stop();
}

/* The last line of the journal is incomplete, with every possible length. */
static void test_torn(void)
{
	char cmd[512], name[WIRE_PATH + 32] = "";
	unsigned cut[] = { 1, 2, 9, 40, 100 };
	FILE *f;

	witness_daemon();
	node_open('a');
	registers('a', key('a'));
	CU_ASSERT(!out('a', 0, PR_RESERVE, key('a'), 0));
	daemon_stop();
	snprintf(cmd, sizeof(cmd), "ls '%s'/state/*.witness.0", wire_daemon.dir);
	f = popen(cmd, "r");
	CU_ASSERT_FATAL(f && fgets(name, sizeof(name), f));
	pclose(f);
	name[strcspn(name, "\n")] = 0;
	for (unsigned i = 0; i < sizeof(cut) / sizeof(cut[0]); i++) {
		struct stat st;

		CU_ASSERT_FATAL(!stat(name, &st));
		CU_ASSERT_FATAL(!truncate(name, st.st_size - cut[i]));
		daemon_restart();
		same_as_pr();
		journal_whole();
		CU_ASSERT(explains(TARGET "  " A " took this disk at T, with RESERVE.\n"
					  "  Nobody owned it before.\n"
					  "  The cluster software is unknown.\n"));
		daemon_stop();
	}
	/* The journal is gone. The stored reservations are still found. */
	CU_ASSERT_FATAL(!truncate(name, 0));
	daemon_restart();
	same_as_pr();
	CU_ASSERT(explains(
		TARGET
		"  " A
		" owned this disk when the daemon started at T; the journal does not record why.\n"
		"  The cluster software is unknown.\n"));
	daemon_stop();
}

/*
 * A node registers again and again. The journal keeps its limited history, and the witness keeps
 * the current state.
 */
static void test_burst(void)
{
	json_t *before, *after, *l;

	witness_daemon();
	node_open('a');
	node_open('b');
	registers('a', key('a'));
	CU_ASSERT(!out('a', 0, PR_RESERVE, key('a'), 0));
	for (unsigned i = 1; i <= 3000; i++)
		CU_ASSERT(!out('b', i % PATHS, PR_REGISTER_AND_IGNORE, 0, i));
	CU_ASSERT_EQUAL(out('b', 0, PR_RESERVE, 3000, 0), RES_CONFLICT);
	CU_ASSERT(warns_within("journal_lost", true, 3));
	same_as_pr();
	CU_ASSERT(warns_within("journal_lost", false, 40));
	before = ask_json("witness show");
	CU_ASSERT_EQUAL(num(json_object_get(before, "counts"), "challenges"), 1);
	l = ask_json("witness log --last 10000");
	CU_ASSERT(json_array_size(json_object_get(l, "entries")) < 2500);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(
				       json_array_get(json_object_get(l, "entries"), 0), "kind")),
			       "started");
	json_decref(l);
	advance(0);
	pr_daemon_kill();
	pr_daemon_restart();
	after = ask_json("witness show");
	CU_ASSERT(json_equal(json_object_get(before, "counts"), json_object_get(after, "counts")));
	same_as_pr();
	journal_whole();
	json_decref(before);
	json_decref(after);
	daemon_stop();
}

/* The state directory has space only for the reservations. */
static void test_full(void)
{
	const char *state = NULL;
	char dir[WIRE_PATH];

	witness_daemon();
	daemon_stop();
	snprintf(dir, sizeof(dir), "%s", daemon_path("state"));
	state = dir;
	/* The LU's state file takes 48 KiB. */
	CU_ASSERT_FATAL(!mount("none", state, "tmpfs", 0, "size=60k"));
	daemon_restart();
	node_open('a');
	node_open('b');
	for (unsigned i = 0; i < 30; i++) {
		registers('a', key('a'));
		CU_ASSERT(!out('a', 0, PR_RESERVE, key('a'), 0));
		CU_ASSERT(!out('a', 0, PR_RELEASE, key('a'), 0));
		CU_ASSERT(!out('a', 0, PR_CLEAR, key('a'), 0));
	}
	registers('a', key('a'));
	CU_ASSERT(!out('a', 0, PR_RESERVE, key('a'), 0));
	reads('b', 7);
	CU_ASSERT(warns_within("nearly_full", true, 15));
	CU_ASSERT(warns_within("journal_lost", true, 15));
	same_as_pr();
	/* There is room again. */
	CU_ASSERT_FATAL(!mount("none", state, "tmpfs", MS_REMOUNT, "size=64m"));
	CU_ASSERT(warns_within("nearly_full", false, 15));
	CU_ASSERT(warns_within("journal_lost", false, 40));
	CU_ASSERT_EQUAL(daemon_log_await("what=nearly_full state=begins", 1), 1);
	same_as_pr();
	journal_whole();
	daemon_stop();
	daemon_restart();
	same_as_pr();
	CU_ASSERT(explains(TARGET "  " A " took this disk at T, with RESERVE.\n"
				  "  " A " had released it S before, with RELEASE.\n"
				  "  Why: the same host reserved it again.\n"
				  "  The cluster software is unknown.\n"));
	daemon_stop();
	CU_ASSERT(!umount(state));
}

/* At some time the host is told once that the space runs out; then the command is repeated. */
static uint32_t data_io(bool wr, uint32_t lba, uint8_t *buf)
{
	static const uint32_t runs_out = RES_SENSE(6, 0x3807);
	uint32_t r = runs_out;
	struct io io;

	for (unsigned i = 0; i < 2 && r == runs_out; i++) {
		(wr ? io_write : io_read)(&io, 1, lba, CHUNK, buf);
		r = io_run(path[0][0], &io) ? io_result(&io) : RES_NONE;
	}
	return r;
}

/*
 * A data LUN and a witness are on a full file system. The data LUN returns the sense data for this
 * (SBC-3 4.7.3.6) and still works where it has blocks. The witness and the stored reservations have
 * all their blocks allocated. The administrator gets a warning.
 */
static void test_data_full(void)
{
	static uint8_t buf[CHUNK * BLOCK], back[CHUNK * BLOCK];
	static struct prout p;
	char space[400];
	char lun[1024];
	uint32_t n = 0, r;

	snprintf(space, sizeof(space), "%s", daemon_path("space"));
	CU_ASSERT_FATAL(!mkdir(space, 0700) && !mount("none", space, "tmpfs", 0, "size=40m"));
	snprintf(lun, sizeof(lun),
		 "      - {lun: 0, name: quorum, type: witness, path: \"%s/q.img\", size: 16M}\n"
		 "      - {lun: 1, name: data, path: \"%s/data.img\", size: 256M}\n",
		 space, space);
	start_daemon("holdfastd-clock", lun);
	path[0][0] = pr_open("node-a", 1, 1);
	CU_ASSERT(!prout_clean(path[0][0], PR_REGISTER_AND_IGNORE, TYPE_WERO, 0, key('a'), 0));
	(void)data_io(false, 0, back); /* unit attentions */
	do {
		fill_blocks(buf, n * CHUNK, CHUNK, n);
		r = data_io(true, n * CHUNK, buf);
	} while (!r && ++n < (256u << 20) / sizeof(buf));
	printf("    %u writes of %u KiB until there was no room\n", n, CHUNK / 2);
	CU_ASSERT_EQUAL(r, RES_SENSE(7, 0x2707));
	CU_ASSERT_FATAL(n > 1);
	CU_ASSERT_EQUAL(data_io(true, (n + 1) * CHUNK, buf), RES_SENSE(7, 0x2707));
	/* Allocated blocks can be read and written. */
	CU_ASSERT(!data_io(false, 0, back) && same_blocks(back, 0, CHUNK, 0));
	fill_blocks(buf, 0, CHUNK, 77);
	CU_ASSERT(!data_io(true, 0, buf) && !data_io(false, 0, back) &&
		  same_blocks(back, 0, CHUNK, 77));
	/* The whole witness still works, and so do the reservations of both LUNs. */
	for (uint32_t i = 0; i < 32; i++) {
		struct io io;

		fill_blocks(buf, i * 1024, 1, i);
		io_write(&io, 0, i * 1024, 1, buf);
		CU_ASSERT(io_good(path[0][0], &io));
	}
	CU_ASSERT(!out('a', 0, PR_RESERVE, key('a'), 0));
	prout_set(&p, 1, PR_REGISTER_AND_IGNORE, 0, 0, key('a'), 0);
	CU_ASSERT(io_run(path[0][0], &p.io) && !io_result(&p.io));
	CU_ASSERT(warns_within("nearly_full", true, 15));
	same_as_pr();
	/* There is room again. */
	CU_ASSERT_FATAL(!mount("none", space, "tmpfs", MS_REMOUNT, "size=512m"));
	fill_blocks(buf, n * CHUNK, CHUNK, n);
	CU_ASSERT(!data_io(true, n * CHUNK, buf));
	CU_ASSERT(warns_within("nearly_full", false, 15));
	daemon_stop();
	CU_ASSERT(!umount(space));
}

/* Only root can mount a file system. */
static bool can_mount(void)
{
	char dir[] = "/tmp/hf-mount-XXXXXX";
	bool ok = mkdtemp(dir) && !mount("none", dir, "tmpfs", 0, "size=64k");

	if (!ok)
		printf("SKIP full file systems: mount: %s\n", strerror(errno));
	else
		umount(dir);
	rmdir(dir);
	return ok;
}

int main(int argc, char **argv)
{
	static const struct unit_test tests[] = {
		UNIT(test_windows), UNIT(test_fence_scsi), UNIT(test_sbd),
		UNIT(test_flood),   UNIT(test_torn),	   UNIT(test_kill),
		UNIT(test_burst),   UNIT(test_data_full),  UNIT(test_full), /* the last two */
	};
	unsigned n = sizeof(tests) / sizeof(tests[0]);
	const char *only = getenv("WITNESS_ONLY");
	int rc;

	clock_init();
	if (argc > 1)
		kills = (unsigned)atoi(argv[1]);
	for (unsigned i = 0; only && i < n; i++)
		if (!strcmp(only, tests[i].name))
			return unit_run("witness", &tests[i], 1);
	if (can_mount())
		return unit_run("witness", tests, n);
	rc = unit_run("witness", tests, n - 2);
	if (!rc)
		printf("witness: %u passed, 0 failed, 2 skipped\n", n - 2);
	return rc;
}
