/* SPDX-License-Identifier: Apache-2.0 */
/* Warnings: when each one begins, what it says, and when it is over. */
#include "tests/unit/witness_world.h"

#define A "iqn.1991-05.com.example:node-a"
#define B "iqn.1991-05.com.example:node-b"

static bool warns(enum witness_warning i)
{
	return ww.picture.warnings >> i & 1;
}

static bool says(enum witness_warning i, const char *want)
{
	char text[WITNESS_TEXT_MAX];
	struct witness_time now = ww_now();

	witness_warning_text(&ww, i, &now, text, sizeof(text));
	if (strcmp(text, want))
		printf("--- wanted %s\n--- got    %s\n", want, text);
	return !strcmp(text, want);
}

/* How often a warning began, and ended. */
static unsigned told(enum witness_warning i, bool on)
{
	unsigned n = 0;

	for (unsigned k = 0; k < ww_n; k++)
		n += ww_entry[k].kind == WITNESS_WARNING && ww_entry[k].how == i &&
		     ww_entry[k].flag == on;
	return n;
}

static void test_well(void)
{
	ww_world();
	win_login('a');
	win_register('a');
	win_defend('a', 100);
	CU_ASSERT_EQUAL(ww.picture.warnings, 0);
	CU_ASSERT_EQUAL(ww_count(WITNESS_WARNING, 0), 0);
}

static void test_one_registrant(void)
{
	ww_world();
	ww_login(nx('a'));
	ww_login(nx('b'));
	ww_pr(nx('a'), REGISTER, 0, 0, 0xa);
	ww_wait(70000);
	CU_ASSERT(!warns(WITNESS_ONE_REGISTRANT));
	/* A challenger that comes and goes was no member. */
	ww_pr(nx('b'), REGISTER, 0, 0, 0xb);
	ww_wait(10000);
	ww_pr(nx('a'), PREEMPT, 0, 0xa, 0xb);
	ww_wait(1000);
	CU_ASSERT(!warns(WITNESS_ONE_REGISTRANT));
	ww_pr(nx('b'), REGISTER, 0, 0, 0xb);
	ww_wait(70000);
	ww_pr(nx('b'), REGISTER, 0, 0xb, 0);
	ww_wait(1000);
	CU_ASSERT(warns(WITNESS_ONE_REGISTRANT));
	CU_ASSERT(says(WITNESS_ONE_REGISTRANT, "only one of 2 hosts is still registered"));
	ww_pr(nx('b'), REGISTER, 0, 0, 0xb);
	ww_wait(1000);
	CU_ASSERT(!warns(WITNESS_ONE_REGISTRANT));
	CU_ASSERT_EQUAL(told(WITNESS_ONE_REGISTRANT, true), 1);
	CU_ASSERT_EQUAL(told(WITNESS_ONE_REGISTRANT, false), 1);
	/* All gone: it is not used any more. */
	ww_pr(nx('b'), CLEAR, 0, 0xb, 0);
	ww_pr(nx('b'), REGISTER, 0, 0, 0xb);
	ww_wait(1000);
	CU_ASSERT(!warns(WITNESS_ONE_REGISTRANT));
	CU_ASSERT(ww_replays());
}

static void test_no_defence(void)
{
	ww_world();
	win_login('a');
	win_register('a');
	win_defend('a', 5);
	ww_wait(7000);
	CU_ASSERT(!warns(WITNESS_NO_DEFENCE));
	ww_wait(2000);
	CU_ASSERT(warns(WITNESS_NO_DEFENCE));
	CU_ASSERT(says(WITNESS_NO_DEFENCE, "the owner, " A ", has not defended the disk for 12 s"));
	ww_wait(30000);
	win_defend('a', 2);
	CU_ASSERT(!warns(WITNESS_NO_DEFENCE));
	CU_ASSERT_EQUAL(told(WITNESS_NO_DEFENCE, true), 1);
	CU_ASSERT_EQUAL(told(WITNESS_NO_DEFENCE, false), 1);
	/* An owner that never defends, as KVM's: no warning. */
	ww_world();
	ww_login(nx('a'));
	ww_pr(nx('a'), REGISTER, 0, 0, 0xa);
	ww_pr(nx('a'), RESERVE, 5, 0xa, 0);
	ww_wait(100000);
	CU_ASSERT(!warns(WITNESS_NO_DEFENCE));
	CU_ASSERT(ww_replays());
}

static void test_owner_gone(void)
{
	ww_world();
	win_login('a');
	win_register('a');
	win_defend('a', 1);
	ww_logout(nx_of('a', 1, 1), false);
	ww_wait(20000);
	CU_ASSERT(!warns(WITNESS_OWNER_GONE));
	CU_ASSERT(warns(WITNESS_PATH_LOST));
	CU_ASSERT(says(WITNESS_PATH_LOST, A " has lost a path"));
	ww_logout(nx_of('a', 2, 2), true);
	ww_wait(10000);
	CU_ASSERT(!warns(WITNESS_OWNER_GONE));
	ww_wait(1000);
	CU_ASSERT(warns(WITNESS_OWNER_GONE));
	CU_ASSERT(says(WITNESS_OWNER_GONE, "the owner, " A ", has had no session for 11 s"));
	CU_ASSERT(!warns(WITNESS_PATH_LOST));
	ww_login(nx_of('a', 2, 2));
	ww_login(nx_of('a', 1, 1));
	ww_wait(1000);
	CU_ASSERT(!ww.picture.warnings);
	/* The daemon starts again; the owner comes back at once, or does not. */
	ww_start();
	ww_wait(5000);
	CU_ASSERT(!warns(WITNESS_OWNER_GONE));
	ww_wait(6000);
	CU_ASSERT(warns(WITNESS_OWNER_GONE));
	CU_ASSERT(ww_replays());
}

/* Logged out in order: no path is missed. Back with another ISID: neither. */
static void test_path_lost(void)
{
	ww_world();
	ww_login(nx_of('a', 1, 1));
	ww_login(nx_of('a', 2, 2));
	ww_logout(nx_of('a', 2, 2), true);
	ww_wait(60000);
	CU_ASSERT(!ww.picture.warnings);
	ww_login(nx_of('a', 2, 2));
	ww_logout(nx_of('a', 2, 2), false);
	ww_wait(5000);
	CU_ASSERT(!ww.picture.warnings);
	ww_wait(6000);
	CU_ASSERT(warns(WITNESS_PATH_LOST));
	ww_login(nx_of('a', 7, 2));
	ww_wait(1000);
	CU_ASSERT(!ww.picture.warnings);
	CU_ASSERT_EQUAL(witness_node_sessions(&ww.picture.node[0]), 2);
	CU_ASSERT(ww_replays());
}

/* The storage restarts, and hosts come back on one path, on both, or not at all. */
static void test_restart(void)
{
	for (unsigned in_order = 0; in_order < 2; in_order++) {
		ww_world();
		for (char n = 'a'; n <= 'd'; n++)
			win_login(n);
		/* d went by itself. */
		ww_logout(nx_of('d', 1, 1), true);
		ww_wait(1000);
		ww_restart(in_order, 60000);
		ww_login(nx_of('a', 1, 1));
		ww_login(nx_of('b', 1, 1));
		ww_login(nx_of('d', 2, 2));
		ww_wait(10000);
		CU_ASSERT_EQUAL(ww.picture.warnings, 0);
		ww_wait(1000);
		CU_ASSERT_EQUAL(ww.picture.warnings, 1u << WITNESS_PATH_LOST);
		CU_ASSERT(says(WITNESS_PATH_LOST, A " and " B " have each lost a path"));
		ww_login(nx_of('b', 2, 2));
		CU_ASSERT(says(WITNESS_PATH_LOST, A " has lost a path"));
		/* Still so after another restart; a day later it was taken away on purpose. */
		ww_restart(in_order, 1000);
		win_login('b');
		ww_login(nx_of('a', 1, 1));
		ww_wait(11000);
		CU_ASSERT(says(WITNESS_PATH_LOST, A " has lost a path"));
		ww_restart(in_order, 25 * 3600 * 1000);
		win_login('b');
		ww_login(nx_of('a', 1, 1));
		ww_wait(11000);
		CU_ASSERT_EQUAL(ww.picture.warnings, 0);
		/* But what was there when the storage was switched off is missed. */
		ww_restart(in_order, 25 * 3600 * 1000);
		ww_login(nx_of('a', 1, 1));
		ww_login(nx_of('b', 2, 2));
		ww_wait(11000);
		CU_ASSERT(says(WITNESS_PATH_LOST, B " has lost a path"));
		CU_ASSERT(ww_replays());
	}
}

/* A registered path is lost, and the host comes back there with another ISID. */
static void test_new_isid(void)
{
	ww_world();
	win_login('a');
	win_register('a');
	ww_logout(nx_of('a', 2, 2), false);
	ww_wait(11000);
	CU_ASSERT(warns(WITNESS_PATH_LOST));
	/* Another group is another way. */
	ww_login(nx_of('a', 3, 7));
	ww_wait(1000);
	CU_ASSERT(warns(WITNESS_PATH_LOST));
	ww_login(nx_of('a', 3, 2));
	ww_wait(1000);
	CU_ASSERT(!warns(WITNESS_PATH_LOST));
	CU_ASSERT_EQUAL(witness_node_keys(&ww.picture.node[0]), 2);
	CU_ASSERT(ww_replays());
}

/* All registrants own the disk, and one after the other is gone. */
static void test_all_gone(void)
{
	ww_world();
	for (char n = 'a'; n <= 'b'; n++) {
		ww_login(nx(n));
		ww_pr(nx(n), REGISTER, 0, 0, (uint64_t)n);
	}
	ww_login(nx('c'));
	ww_pr(nx('a'), RESERVE, 7, 'a', 0);
	ww_logout(nx('a'), false);
	ww_wait(20000);
	CU_ASSERT(!warns(WITNESS_OWNER_GONE));
	ww_logout(nx('b'), false);
	ww_wait(12000);
	CU_ASSERT(warns(WITNESS_OWNER_GONE));
	CU_ASSERT(
		says(WITNESS_OWNER_GONE, "no host that owns the disk has had a session for 12 s"));
	ww_login(nx('a'));
	ww_wait(1000);
	CU_ASSERT(!warns(WITNESS_OWNER_GONE));
}

static void latency(uint32_t us, unsigned seconds)
{
	while (seconds--) {
		ww_event((struct witness_event){ .kind = WITNESS_EV_LATENCY,
						 .latency = { 10, us, us * UINT64_C(10) } });
		ww_wait(1000);
	}
}

static void test_slow(void)
{
	ww_world();
	latency(2000, 60);
	latency(60000, 20);
	CU_ASSERT(!warns(WITNESS_SLOW));
	latency(60000, 20);
	CU_ASSERT(warns(WITNESS_SLOW));
	CU_ASSERT(says(WITNESS_SLOW, "latency is 60 ms, usually 2 ms"));
	latency(60000, 600);
	CU_ASSERT(warns(WITNESS_SLOW));
	latency(2500, 20);
	CU_ASSERT(!warns(WITNESS_SLOW));
	CU_ASSERT_EQUAL(told(WITNESS_SLOW, true), 1);
	CU_ASSERT_EQUAL(ww.pace.longest_us, 60000);
	/* Four times as long as very short is short. */
	latency(10000, 100);
	CU_ASSERT(!warns(WITNESS_SLOW));
}

static void space(enum witness_space which, uint64_t free, uint64_t size)
{
	ww_event(
		(struct witness_event){ .kind = WITNESS_EV_SPACE, .space = { which, free, size } });
	ww_wait(1000);
}

static void test_full(void)
{
	ww_world();
	space(WITNESS_SPACE_STORE, 5ull << 30, 100ull << 30);
	CU_ASSERT(!ww.picture.warnings);
	space(WITNESS_SPACE_STORE, 4ull << 30, 100ull << 30);
	CU_ASSERT(warns(WITNESS_FULL));
	CU_ASSERT(says(WITNESS_FULL, "the file system of the disk has 4 % left"));
	space(WITNESS_SPACE_STATE, 0, 1 << 20);
	CU_ASSERT(says(WITNESS_FULL, "the file system of the state directory has 0 % left"));
	space(WITNESS_SPACE_STATE, 1 << 20, 1 << 20);
	space(WITNESS_SPACE_STORE, 6ull << 30, 100ull << 30);
	CU_ASSERT(!ww.picture.warnings);
	CU_ASSERT_EQUAL(told(WITNESS_FULL, true), 1);
	ww_event((struct witness_event){ .kind = WITNESS_EV_JOURNAL, .journal.lost = 3 });
	ww_wait(1000);
	CU_ASSERT(warns(WITNESS_JOURNAL_LOST));
	CU_ASSERT(says(WITNESS_JOURNAL_LOST, "3 entries are missing from the journal"));
}

/* What people read. */
static void test_text(void)
{
	struct {
		int64_t ms;
		const char *text;
	} spans[] = { { -1, "some time" },	 { 0, "0 ms" },
		      { 999, "999 ms" },	 { 1000, "1 s" },
		      { 119400, "119 s" },	 { 120000, "2 min" },
		      { 7140000, "119 min" },	 { 7200000, "2 h 0 min" },
		      { 9000000, "2 h 30 min" }, { 172799000, "47 h 59 min" },
		      { 172800000, "2 days" } };
	struct {
		uint64_t s;
		const char *text;
	} times[] = { { 0, "1970-01-01 00:00:00 UTC" },
		      { 951782400, "2000-02-29 00:00:00 UTC" },
		      { 1709251199, "2024-02-29 23:59:59 UTC" },
		      { 1709251200, "2024-03-01 00:00:00 UTC" },
		      { 4107542400, "2100-03-01 00:00:00 UTC" },
		      { 1798761599, "2026-12-31 23:59:59 UTC" } };
	char buf[64];

	for (unsigned i = 0; i < sizeof(spans) / sizeof(spans[0]); i++)
		CU_ASSERT_STRING_EQUAL(witness_span_text(spans[i].ms, buf, sizeof(buf)),
				       spans[i].text);
	for (unsigned i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
		struct witness_time t = { .utc_ms = times[i].s * 1000, .run = 1 };

		CU_ASSERT_STRING_EQUAL(witness_time_text(&t, buf, sizeof(buf)), times[i].text);
	}
	for (unsigned i = 0; i < WITNESS_KINDS; i++)
		CU_ASSERT(witness_kind_name(i) != NULL);
	for (unsigned i = 0; i < WITNESS_WARNINGS; i++)
		CU_ASSERT(witness_warning_name(i) != NULL);
	for (unsigned i = 0; i < WITNESS_HOWS; i++)
		CU_ASSERT(witness_how_name(i) != NULL);
	for (unsigned i = 0; i < WITNESS_SOFTWARES; i++)
		CU_ASSERT(witness_software_name(i) != NULL);
	CU_ASSERT_PTR_NULL(witness_kind_name(WITNESS_KINDS));
}

/* Each entry in words. */
static void test_entries(void)
{
	struct {
		struct witness_entry e;
		const char *text;
	} rows[] = {
		{ { .kind = WITNESS_STARTED }, "the daemon started serving it" },
		{ { .kind = WITNESS_STOPPED }, "the daemon stopped serving it" },
		{ { .kind = WITNESS_LOGGED_IN, .who = nx('a') }, A " logged in" },
		{ { .kind = WITNESS_LOGGED_OUT, .who = nx('a'), .flag = true }, A " logged out" },
		{ { .kind = WITNESS_LOGGED_OUT, .who = nx('a') }, A " lost its connection" },
		{ { .kind = WITNESS_REGISTERED, .who = nx('a'), .how = 6, .value = 0xabc },
		  A " registered key 0000000000000abc: REGISTER AND IGNORE EXISTING KEY" },
		{ { .kind = WITNESS_UNREGISTERED, .who = nx('a'), .how = 3, .other = B },
		  A " is no longer registered: CLEAR by " B },
		{ { .kind = WITNESS_UNREGISTERED, .who = nx('a'), .how = 0, .other = A },
		  A " is no longer registered: REGISTER" },
		{ { .kind = WITNESS_REMOVED, .who = nx('a'), .how = 5, .other = B },
		  B " removed the registration of " A ": PREEMPT AND ABORT" },
		{ { .kind = WITNESS_OWNED, .who = nx('a'), .how = 4, .other = A, .type = 5 },
		  A " owns the disk now: PREEMPT, type 5" },
		{ { .kind = WITNESS_OWNED, .how = 1, .other = A, .type = 7, .flag = true },
		  "every registered host owns the disk now: RESERVE by " A ", type 7" },
		{ { .kind = WITNESS_OWNED, .how = 2, .other = A },
		  "the disk no longer has an owner: RELEASE by " A },
		{ { .kind = WITNESS_DEFENDED, .who = nx('a'), .count = 1 },
		  A " defended the disk 1 time" },
		{ { .kind = WITNESS_DEFENDED, .who = nx('a'), .count = 200, .flag = true },
		  A " defended the disk 200 times, regularly" },
		{ { .kind = WITNESS_CHALLENGED, .who = nx('a'), .how = 1, .other = B },
		  A " challenged " B ": RESERVE, reservation conflict" },
		{ { .kind = WITNESS_CHALLENGED, .who = nx('a'), .how = 4 },
		  A " challenged every registered host: PREEMPT, reservation conflict" },
		{ { .kind = WITNESS_BEAT,
		    .who = nx('a'),
		    .how = WITNESS_SBD,
		    .flag = true,
		    .value = 1024 },
		  "the heartbeat of " A " (sbd, at byte 1024) is running" },
		{ { .kind = WITNESS_BEAT, .who = nx('a'), .how = WITNESS_O2CB },
		  "the heartbeat of " A " (o2cb, at byte 0) stopped" },
		{ { .kind = WITNESS_BEAT,
		    .at = { 9000, 9000, 1 },
		    .when = { 3000, 3000, 1 },
		    .who = nx('a'),
		    .how = WITNESS_O2CB },
		  "the heartbeat of " A " (o2cb, at byte 0) stopped; last seen 6 s before" },
		{ { .kind = WITNESS_MESSAGE, .who = nx('a'), .how = WITNESS_SBD, .other = B },
		  A " wrote a message (sbd) to " B },
		{ { .kind = WITNESS_SOFTWARE, .how = WITNESS_SANLOCK, .type = WITNESS_LIKELY },
		  "it looks like sanlock (likely)" },
		{ { .kind = WITNESS_SOFTWARE, .how = WITNESS_SANLOCK },
		  "it was not sanlock after all" },
		{ { .kind = WITNESS_WARNING, .how = WITNESS_FULL, .flag = true },
		  "warning begins: a file system is nearly full" },
		{ { .kind = 200 }, "an entry of a later version of Holdfast" },
	};

	for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char got[WITNESS_TEXT_MAX], want[WITNESS_TEXT_MAX];
		const char *rest = rows[i].text;
		bool nexus =
			rows[i].e.kind >= WITNESS_LOGGED_IN && rows[i].e.kind <= WITNESS_REMOVED;

		/* Where a nexus is told of, its path is, too. */
		want[0] = 0;
		if (nexus) {
			const char *at = strstr(rest, A);

			snprintf(want, sizeof(want), "%.*s" A " (ISID 800000110001, group 1)",
				 (int)(at - rest), rest);
			rest = at + strlen(A);
		}
		snprintf(want + strlen(want), sizeof(want) - strlen(want), "%s", rest);
		witness_entry_text(&rows[i].e, got, sizeof(got));
		if (strcmp(got, want))
			printf("--- wanted %s\n--- got    %s\n", want, got);
		CU_ASSERT_STRING_EQUAL(got, want);
	}
}

/*
 * The owner loses the path that made the reservation and goes on over the other one. MPIO sends
 * RESERVE there, which is a conflict (SPC-4 5.13.9), and the owner still removes challengers' keys
 * there. It defends its disk: no warning says that it does not.
 */
static void test_defence_over_other_path(void)
{
	ww_world();
	win_login('a');
	win_register('a');
	win_defend('a', 20);
	ww_logout(nx_of('a', 1, 1), false);
	for (unsigned i = 0; i < 5; i++) {
		ww_pr(nx('b'), REGISTER, 0, 0, 0xb);
		CU_ASSERT_EQUAL(ww_pr(nx_of('a', 2, 2), PREEMPT, 5, win_key('a'), 0xb), 0);
		ww_pr(nx_of('a', 2, 2), RESERVE, 5, win_key('a'), 0);
		CU_ASSERT_EQUAL(fx.status, SAM_RESERVATION_CONFLICT);
		ww_wait(3000);
	}
	CU_ASSERT(warns(WITNESS_PATH_LOST));
	CU_ASSERT(!warns(WITNESS_NO_DEFENCE));
}

static bool last_entry_is(const char *text)
{
	char got[WITNESS_TEXT_MAX];

	return !strcmp(witness_entry_text(&ww_entry[ww_n - 1], got, sizeof(got)), text);
}

static void take_over(const struct witness_gateway *g)
{
	ww_event((struct witness_event){
		.kind = WITNESS_EV_START, .gateway = g, .begun_ms = 1, .pr.after = pr_now });
}

/* A gateway misses paths to its own ports, and none to those of the gateway before it. */
static void test_gateways(void)
{
	static const struct witness_gateway gw1 = { "gw1", { { 1, 2 }, 2 } },
					    gw2 = { "gw2", { { 3 }, 1 } };
	const struct nexus first = nx_of('a', 1, 1);

	ww_world();
	take_over(&gw2);
	ww_login(nx_of('a', 3, 3));
	ww_stop();
	CU_ASSERT(last_entry_is("gateway gw2 stopped serving it"));
	take_over(&gw1);
	CU_ASSERT(last_entry_is("gateway gw1 started serving it"));
	CU_ASSERT_EQUAL(witness_entry_time(&ww_entry[ww_n - 1])->mono_ms, ww_ms);
	ww_event((struct witness_event){
		.kind = WITNESS_EV_LOGIN, .who = &first, .login.already = true });
	CU_ASSERT(last_entry_is(A " (ISID 800000110001, group 1) was logged in already"));
	ww_login(nx_of('a', 2, 2));
	ww_wait(20000);
	CU_ASSERT(!warns(WITNESS_PATH_LOST));
	/* The same gateway starts again, and one of its paths does not come back. */
	take_over(&gw1);
	ww_login(first);
	ww_wait(20000);
	CU_ASSERT(warns(WITNESS_PATH_LOST));
	/* It dies. */
	take_over(&gw2);
	ww_login(nx_of('a', 3, 3));
	ww_wait(20000);
	CU_ASSERT(!warns(WITNESS_PATH_LOST));
	CU_ASSERT(ww_replays());
}

/* The owner may be logged in to other gateways. */
static void test_gone_from_gateway(void)
{
	char got[WITNESS_TEXT_MAX];
	struct witness_time now;

	ww_world();
	win_login('a');
	win_register('a');
	win_defend('a', 1);
	take_over(&(struct witness_gateway){ "gw2", { { 3 }, 1 } });
	ww_wait(20000);
	now = ww_now();
	CU_ASSERT_STRING_EQUAL(
		witness_warning_text(&ww, WITNESS_OWNER_GONE, &now, got, sizeof(got)),
		"the owner, " A ", has had no session with gateway gw2 for 20 s");
}

static void test_summaries(void)
{
	struct witness_entry e = { .who = nx('a'), .other = B, .type = 5, .value = 0xabc };
	char got[WITNESS_TEXT_MAX];

	for (e.kind = 0; e.kind < WITNESS_KINDS; e.kind++)
		for (e.how = 0; e.how < WITNESS_WARNINGS; e.how++) {
			witness_entry_summary(&e, got, sizeof(got));
			CU_ASSERT(e.kind == WITNESS_SOFTWARE || e.kind == WITNESS_MESSAGE ||
				  (!strpbrk(got, "_?EI") && !strstr(got, "abc")));
		}
	e.kind = WITNESS_OWNED;
	e.how = WITNESS_MOVE;
	CU_ASSERT_STRING_EQUAL(witness_entry_summary(&e, got, sizeof(got)),
			       A " owns the disk now: handed over by " B);
	e.who.initiator[0] = '\0';
	e.how = WITNESS_RELEASE;
	CU_ASSERT_STRING_EQUAL(witness_entry_summary(&e, got, sizeof(got)),
			       "the disk no longer has an owner: released by " B);
}

UNIT_MAIN("witness health", UNIT(test_summaries), UNIT(test_well), UNIT(test_one_registrant),
	  UNIT(test_no_defence), UNIT(test_owner_gone), UNIT(test_path_lost), UNIT(test_restart),
	  UNIT(test_new_isid), UNIT(test_all_gone), UNIT(test_slow), UNIT(test_full),
	  UNIT(test_text), UNIT(test_defence_over_other_path), UNIT(test_entries),
	  UNIT(test_gateways), UNIT(test_gone_from_gateway))
