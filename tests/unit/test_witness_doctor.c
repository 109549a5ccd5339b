/* SPDX-License-Identifier: Apache-2.0 */
/* A run of the doctor leaves no trace in the picture, but posing as one hides nothing. */
#include "tests/unit/witness_world.h"

#include "witness/doctor.h"

enum { KEY = 0x484644 };

static struct nexus doctor(char name)
{
	struct nexus n = { .tpgt = 1, .isid = { 0x80, 1, 2, (uint8_t)name, 'H', 'D' } };

	snprintf(n.initiator, sizeof(n.initiator), "iqn.2026-11.io.holdfast:doctor-%c", name);
	return n;
}

static bool listed(struct nexus n)
{
	int i = witness_node_find(&ww.picture, n.initiator);

	return i >= 0 && witness_node_listed(&ww.picture, (unsigned)i);
}

static bool story_has(const char *text)
{
	char story[WITNESS_STORY_MAX];
	struct witness_time now = ww_now();

	return strstr(witness_story(&ww, &now, story, sizeof(story)), text) != NULL;
}

static void join(struct nexus n, uint64_t key)
{
	ww_login(n);
	CU_ASSERT_EQUAL(ww_pr(n, REGISTER_AND_IGNORE, 0, 0, key), 0);
}

static void leave(struct nexus n)
{
	CU_ASSERT_EQUAL(ww_pr(n, REGISTER_AND_IGNORE, 0, 0, 0), 0);
	ww_logout(n, true);
}

/* It defends like Windows, fences like Pacemaker, and drops a connection. */
static void doctor_run(struct nexus a, struct nexus b)
{
	join(a, KEY);
	join(b, KEY + 1);
	for (unsigned i = 0; i < 12; i++) {
		CU_ASSERT_EQUAL(ww_pr(a, RESERVE, 5, KEY, 0), 0);
		ww_wait(3000);
	}
	CU_ASSERT(listed(a) && witness_owner_node(&ww.picture));
	CU_ASSERT_NOT_EQUAL(ww_pr(b, RESERVE, 5, KEY + 1, 0), 0);
	CU_ASSERT_EQUAL(ww_pr(b, PREEMPT_AND_ABORT, 5, KEY + 1, KEY), 0);
	CU_ASSERT_EQUAL(ww_pr(b, RELEASE, 5, KEY + 1, 0), 0);
	CU_ASSERT_EQUAL(ww_pr(b, RESERVE, 7, KEY + 1, 0), 0);
	ww_logout(a, false);
	leave(b);
	ww_wait(20000);
}

static void expect_no_trace(struct nexus a, struct nexus b)
{
	const struct witness_picture *p = &ww.picture;
	struct witness_time now;

	ww_world();
	win_login('a');
	win_register('a');
	win_defend('a', 1);
	CU_ASSERT_EQUAL(ww_pr(nx('a'), CLEAR, 0, win_key('a'), 0), 0);
	doctor_run(a, b);
	now = ww_now();
	CU_ASSERT(listed(nx('a')) && !listed(doctor('a')) && !listed(doctor('b')));
	CU_ASSERT(p->changes == 2 && !p->challenges && !p->removals && !p->defences);
	CU_ASSERT(!p->aborted && ww_only(-1) && !witness_health(&ww, &now));
	CU_ASSERT(story_has("CLEAR by iqn.1991-05.com.example:node-a") && !story_has("doctor"));
	CU_ASSERT(ww_count(WITNESS_OWNED, 0) > 2);

	/* An owner that defends by reading the keys, and begins late. */
	win_register('a');
	win_defend('a', 1);
	ww_wait(20000);
	for (unsigned i = 0; i < 15; i++) {
		ww_look(nx('a'), 0);
		ww_wait(3000);
	}
	CU_ASSERT(ww_sure(WITNESS_WINDOWS) == WITNESS_SURE && ww_only(WITNESS_WINDOWS));
	CU_ASSERT(ww_replays());
}

static void test_no_trace(void)
{
	expect_no_trace(doctor('a'), doctor('b'));
}

/* doctor --initiator with the name of a cluster node. */
static void test_borrowed_name(void)
{
	struct nexus a = doctor('a'), b = doctor('b'), host = nx('a');

	memcpy(a.initiator, host.initiator, sizeof(a.initiator));
	memcpy(b.initiator, host.initiator, sizeof(b.initiator));
	expect_no_trace(a, b);
}

static void cluster_begin(void)
{
	ww_world();
	join(nx('a'), 1);
	CU_ASSERT_EQUAL(ww_pr(nx('a'), RESERVE, 5, 1, 0), 0);
	join(nx('b'), 2);
	join(doctor('a'), KEY);
}

/* Whatever a supposed doctor does to the cluster stays in the picture after it has left. */
static void test_impostor(void)
{
	static const struct {
		uint8_t action;
		uint64_t victim, changes, removals, challenges;
	} t[] = {
		{ PREEMPT, 1, 3, 1, 0 },
		{ PREEMPT_AND_ABORT, 2, 1, 1, 0 },
		{ CLEAR, 0, 2, 0, 0 },
		{ RESERVE, 0, 1, 0, 1 },
	};

	for (unsigned i = 0; i < sizeof(t) / sizeof(t[0]); i++) {
		cluster_begin();
		ww_pr(doctor('a'), t[i].action, 5, KEY, t[i].victim);
		leave(doctor('a'));
		CU_ASSERT(listed(doctor('a')));
		CU_ASSERT_EQUAL(ww.picture.changes, t[i].changes);
		CU_ASSERT_EQUAL(ww.picture.removals, t[i].removals);
		CU_ASSERT_EQUAL(ww.picture.challenges, t[i].challenges);
		CU_ASSERT(t[i].challenges || story_has("doctor-a"));
		CU_ASSERT(ww_replays());
	}
	/* doctor --foreign-ok only registers. */
	cluster_begin();
	CU_ASSERT(listed(doctor('a')));
	leave(doctor('a'));
	CU_ASSERT(!listed(doctor('a')));
}

/* A reservation that keeps a host out is no trial. */
static void test_in_the_way(void)
{
	for (unsigned registers = 0; registers < 2; registers++) {
		ww_world();
		join(doctor('a'), KEY);
		CU_ASSERT_EQUAL(ww_pr(doctor('a'), RESERVE, 5, KEY, 0), 0);
		ww_restart(false, 1000);
		CU_ASSERT(listed(doctor('a')) && story_has("doctor-a took this disk"));
		ww_login(nx('a'));
		ww_pr(nx('a'), registers ? REGISTER_AND_IGNORE : RESERVE, 5, 0, registers);
		leave(doctor('a'));
		CU_ASSERT(listed(doctor('a')) && story_has("doctor-a had owned it"));
		CU_ASSERT_EQUAL(ww.picture.changes, 2);
	}
}

/* Nor is one on a disk where a host is registered already. */
static void test_beside_a_host(void)
{
	ww_world();
	join(nx('a'), 1);
	join(doctor('a'), KEY);
	CU_ASSERT_EQUAL(ww_pr(doctor('a'), RESERVE, 1, KEY, 0), 0);
	leave(doctor('a'));
	CU_ASSERT(listed(doctor('a')) && story_has("doctor-a had owned it"));
	CU_ASSERT_EQUAL(ww.picture.changes, 2);
}

/* What 0.2.0 concluded from a doctor's PREEMPT AND ABORT. */
static void test_old_conclusions(void)
{
	struct witness_entry e = { .kind = WITNESS_SOFTWARE,
				   .how = WITNESS_FENCE_MPATH,
				   .type = WITNESS_SURE };

	ww_world();
	win_login('a');
	win_register('a');
	win_defend('a', 15);
	e.at = ww_now();
	witness_picture_apply(&ww.picture, &e);
	e.how = WITNESS_WINDOWS;
	e.type = WITNESS_UNKNOWN;
	witness_picture_apply(&ww.picture, &e);
	CU_ASSERT(ww_sure(WITNESS_WINDOWS) == WITNESS_SURE && ww_only(WITNESS_WINDOWS));
}

/* An upgrade in the middle of a run keeps the paths that have a session or a registration. */
static void test_old_picture(void)
{
	ww_world();
	ww_login(doctor('a'));
	join(doctor('b'), KEY);
	ww_logout(doctor('b'), false);
	ww_login(doctor('c'));
	ww_logout(doctor('c'), false);
	for (unsigned i = 0; i < WITNESS_NODES; i++)
		ww.picture.node[i].doctor = false;
	witness_doctor_upgrade(&ww.picture);
	CU_ASSERT(listed(doctor('a')) && listed(doctor('b')) && !listed(doctor('c')));
}

/* The journal may have a stored picture from the middle of a run. */
static void test_stored(void)
{
	static uint8_t image[WITNESS_IMAGE_MAX];
	struct rcur in;

	ww_world();
	join(doctor('a'), KEY);
	CU_ASSERT_EQUAL(ww_pr(doctor('a'), RESERVE, 5, KEY, 0), 0);
	in = rcur_of(image, ww_image(&ww.picture, image));
	CU_ASSERT_FATAL(witness_picture_get(&in, &ww.picture));
	leave(doctor('a'));
	CU_ASSERT(!listed(doctor('a')) && !ww.picture.changes && !story_has("doctor"));
}

UNIT_MAIN("witness doctor", UNIT(test_no_trace), UNIT(test_borrowed_name), UNIT(test_impostor),
	  UNIT(test_in_the_way), UNIT(test_beside_a_host), UNIT(test_old_conclusions),
	  UNIT(test_old_picture), UNIT(test_stored))
