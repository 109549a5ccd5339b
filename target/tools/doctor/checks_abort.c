/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes that are in progress when they are aborted, when their node is fenced, or when the LUN is
 * reset. The victim logs in without immediate and unsolicited data, sends writes and answers no
 * R2T. So the target has the commands, but not their data, when the other node acts. The victim
 * sends the data afterwards.
 */
#include <stdio.h>
#include <string.h>

#include "target/tools/doctor/doctor.h"

enum {
	WE_RO = 5,
	VICTIMS = 4,
	STREAM = 16,
	R2T_BYTES = 48,
	R2T_SHARE = 5, /* the R2Ts may take this part of the time limit */
	ARRIVE_MS = 60,
	END_MS = 2000,
	LATE_MS = 300,
	SLOW_MS = 2000,
	OLD = 0x61,
	NEW = 0x62,
	FENCED = 0x66
};

/* ---- a victim with writes in the target ------------------------------------------------------ */

struct victim {
	struct node *n;
	struct cmd *c[VICTIMS];
	unsigned count;
};

/* Registers A and B, reserves the disk for A and fills the scratch blocks. */
static bool fence_setup(struct doctor *d)
{
	struct node *a = &d->nodes[A], *b = &d->nodes[B];

	return pr_do(a, PROUT_REGISTER_IGNORE, 0, 0, a->key, GOOD) &&
	       pr_do(b, PROUT_REGISTER_IGNORE, 0, 0, b->key, GOOD) &&
	       pr_do(a, PROUT_RESERVE, WE_RO, a->key, 0, GOOD) && scratch_fill(a, OLD);
}

/* Logs in such that the target must ask for all data with R2Ts. */
static bool login_r2t_only(struct node *n)
{
	n->r2t_only = true;
	if (!node_login(n)) {
		check_fail(n->d, "%s", n->d->why);
		return false;
	}
	node_settle(n, NULL);
	return true;
}

static void victim_start(struct doctor *d, struct victim *v, unsigned count)
{
	static uint8_t data[DATA_MAX];
	uint16_t blocks = (uint16_t)(DATA_MAX / d->block);

	memset(data, FENCED, sizeof(data));
	v->n = &d->nodes[B];
	v->count = count;
	v->n->paused = true;
	for (unsigned i = 0; i < count; i++) {
		struct cdb w = cdb_write(d->scratch + i * blocks, blocks, d->block, data, false);

		v->c[i] = cmd_start(v->n, &w);
	}
	/*
	 * A write that arrives after a reset is rightly carried out. Its R2T proves that it has
	 * arrived, but a target may ask for the data of one write at a time.
	 */
	node_wait_unread(v->n, count * R2T_BYTES, d->limit_ms / R2T_SHARE);
	doctor_wait(d, ARRIVE_MS);
}

/*
 * Answers the R2Ts now. Returns how many of the writes ended with GOOD. Commands without an answer
 * go on until victim_free(), because the checks still use the session.
 */
static unsigned victim_end(struct doctor *d, struct victim *v, bool aborted)
{
	unsigned good = 0, silent = 0;

	v->n->paused = false;
	for (unsigned i = 0; i < v->count; i++) {
		cmd_wait(v->c[i], i ? LATE_MS : END_MS);
		good += v->c[i]->done && answer_is(&v->c[i]->a, GOOD);
		silent += !v->c[i]->done;
	}
	if (silent && !aborted)
		check_warn(d, "%u writes of the fenced node got no answer", silent);
	return good;
}

static void victim_free(struct victim *v)
{
	for (unsigned i = 0; i < v->count; i++)
		cmd_free(v->c[i]);
}

/* Checks now and once more after LATE_MS that none of the victim's data is on the disk. */
static void expect_no_late_write(struct doctor *d, const char *what)
{
	uint8_t found;

	for (int i = 0; i < 2; i++) {
		if (!scratch_is(&d->nodes[A], NEW, &found)) {
			check_fail(d,
				   "an earlier write was carried out after the %s was answered: "
				   "the disk has %02Xh, but %02Xh was written last",
				   what, found, NEW);
			return;
		}
		doctor_wait(d, LATE_MS);
	}
}

/*
 * Checks between two reads, LATE_MS apart, that the disk does not change. A target may hold back
 * writes of the new owner until older writes of the same blocks are done: then only a read shows
 * that the older ones were not done yet.
 */
static void expect_no_change(struct doctor *d, const char *what)
{
	uint64_t before = scratch_sum(&d->nodes[A]), after;

	doctor_wait(d, LATE_MS);
	after = scratch_sum(&d->nodes[A]);
	if (before && after && before != after)
		check_fail(d,
			   "an earlier write was carried out after the %s was answered: "
			   "the disk changed between two reads",
			   what);
}

/*
 * Checks that the node was fenced: its next write must end with RESERVATION CONFLICT. had_ua: it
 * had its unit attention already.
 */
static bool expect_fenced(struct node *n, bool had_ua)
{
	struct cdb tur = cdb_tur(), w = cdb_write(0, 0, n->d->block, NULL, false);
	uint16_t first;

	if (!n->ctx && !node_login(n)) {
		check_fail(n->d, "%s", n->d->why);
		return false;
	}
	if (node_settle(n, &first) < 0)
		check_fail(n->d, "%s gets unit attentions without end: %s", n->label, tur.text);
	if (!had_ua && first >> 8 != 0x2a)
		check_warn(
			n->d,
			"%s was fenced and gets unit attention %04Xh (0000h: none), expected 2A05h",
			n->label, first);
	return node_expect(n, &w, CONFLICT, "the fenced node can still write");
}

static void preempt_paused(struct doctor *d, enum pr_out sa)
{
	struct node *a = &d->nodes[A], *b = &d->nodes[B];
	struct cdb p = cdb_pr_out(sa, WE_RO, a->key, b->key, 0);
	const char *name = sa == PROUT_PREEMPT ? "PREEMPT" : "PREEMPT AND ABORT";
	struct victim v;
	struct answer r;
	unsigned good;
	bool had_ua = false;

	if (!login_r2t_only(b) || !fence_setup(d))
		return;
	victim_start(d, &v, VICTIMS);
	r = node_do(a, &p);
	if (expect(a, &p, &r, GOOD, "a node with running writes cannot be fenced")) {
		if (r.ms > SLOW_MS)
			check_warn(d, "%s took %.0f ms", name, r.ms);
		if (scratch_fill(a, NEW)) {
			good = victim_end(d, &v, sa == PROUT_PREEMPT_ABORT);
			if (good)
				check_fail(d,
					   "%u writes of the fenced node ended with GOOD after "
					   "the %s was answered",
					   good, name);
			for (unsigned i = 0; i < v.count; i++)
				had_ua |=
					v.c[i]->done && v.c[i]->a.key == 6 && v.c[i]->a.asc == 0x2a;
			expect_no_late_write(d, name);
			expect_fenced(b, had_ua || !b->ctx);
		}
		check_note(d, "answered after %.1f ms, with %u writes running", r.ms, v.count);
	}
	victim_free(&v);
}

static void preempt_writes(struct doctor *d)
{
	preempt_paused(d, PROUT_PREEMPT);
}

static void preempt_abort_writes(struct doctor *d)
{
	preempt_paused(d, PROUT_PREEMPT_ABORT);
}

/* ---- a victim that writes at full speed ------------------------------------------------------ */

static void preempt_abort_load(struct doctor *d)
{
	static uint8_t data[DATA_MAX];
	static const unsigned waits[] = { 0, 2, 10 };
	struct node *a = &d->nodes[A], *b = &d->nodes[B];
	uint16_t blocks = (uint16_t)(DATA_MAX / d->block);
	struct cdb p = cdb_pr_out(PROUT_PREEMPT_ABORT, WE_RO, a->key, b->key, 0);
	double most = 0;

	memset(data, FENCED, sizeof(data));
	for (unsigned round = 0; round < sizeof(waits) / sizeof(waits[0]); round++) {
		struct cmd *c[STREAM];
		struct answer r;

		if ((!b->ctx && !node_login(b)) || !fence_setup(d)) {
			check_fail(d, "%s", d->why);
			return;
		}
		for (unsigned i = 0; i < STREAM; i++) {
			struct cdb w = cdb_write(d->scratch + i % 8 * blocks, blocks, d->block,
						 data, false);

			c[i] = cmd_start(b, &w);
		}
		doctor_wait(d, waits[round]);
		r = node_do(a, &p);
		if (expect(a, &p, &r, GOOD, "a node that writes cannot be fenced")) {
			most = r.ms > most ? r.ms : most;
			expect_no_change(d, "PREEMPT AND ABORT");
			if (scratch_fill(a, NEW)) {
				expect_no_late_write(d, "PREEMPT AND ABORT");
				expect_fenced(b, true);
			}
		}
		for (unsigned i = 0; i < STREAM; i++)
			cmd_free(c[i]);
	}
	if (most > SLOW_MS)
		check_warn(d, "PREEMPT AND ABORT took %.0f ms", most);
	check_note(d, "answered after at most %.1f ms, with up to %u writes running", most, STREAM);
}

/* ---- task management ------------------------------------------------------------------------- */

/* Waits for a task management function and checks its response. */
static bool tmf_complete(struct cmd *c)
{
	struct doctor *d = c->node->d;
	char text[100];

	cmd_wait(c, 0);
	if (c->a.how == HOW_STATUS && !c->a.status)
		return true;
	if (c->a.how == HOW_STATUS)
		check_fail(d, "%s: response %u, expected 0 (function complete)", c->cdb.text,
			   c->a.status);
	else
		check_fail(d, "%s: %s", c->cdb.text, answer_text(&c->a, text));
	return false;
}

static void abort_task(struct doctor *d)
{
	struct node *a = &d->nodes[A], *b = &d->nodes[B];
	struct cdb tur = cdb_tur();
	struct victim v;
	struct cmd *t;

	if (!scratch_fill(a, OLD) || !login_r2t_only(b))
		return;
	victim_start(d, &v, 1);
	t = cmd_abort_task(b, v.c[0]);
	doctor_wait(d, ARRIVE_MS);
	b->paused = false;
	if (tmf_complete(t)) {
		check_note(d, "answered after %.1f ms", t->a.ms - ARRIVE_MS);
		if (scratch_fill(a, NEW)) {
			if (victim_end(d, &v, true))
				check_warn(d, "the aborted write ended with GOOD");
			expect_no_late_write(d, "ABORT TASK");
			node_expect(b, &tur, GOOD,
				    "the session does not work after ABORT TASK, so VMware and "
				    "Linux log in again");
		}
	}
	cmd_free(t);
	victim_free(&v);
}

/* Each I_T nexus gets a unit attention after a reset (SAM-5 6.3.3). optional: this one may not. */
static void expect_reset_ua(struct doctor *d, int node, bool optional)
{
	uint16_t first;
	struct node *n = &d->nodes[node];

	if (!n->ctx && !node_login(n))
		return;
	if (node_settle(n, &first) < 0)
		check_fail(d, "%s gets unit attentions without end", n->label);
	if (first >> 8 == 0x29)
		return;
	if (optional)
		check_note(d, "%s gets unit attention %04Xh (0000h: none)", n->label, first);
	else
		check_warn(d,
			   "%s gets unit attention %04Xh (0000h: none) after the reset, expected "
			   "29xxh",
			   n->label, first);
}

/* Fetches the unit attentions of another LUN. Its hosts may cause some, but none for a reset. */
static void sibling_settle(struct doctor *d, bool after_reset)
{
	int lun = d->lun;
	uint16_t first;

	if (d->sibling < 0)
		return;
	d->lun = d->sibling;
	for (int i = A; i <= A2; i++)
		if (node_settle(&d->nodes[i], &first) && after_reset && first >> 8 == 0x29)
			check_fail(
				d,
				"%s: the reset of LUN %d causes a unit attention on LUN %d: %04Xh",
				d->nodes[i].label, lun, d->sibling, first);
	d->lun = lun;
}

static void lun_reset(struct doctor *d)
{
	struct node *a = &d->nodes[A], *b = &d->nodes[B];
	struct victim v = { .count = 0 };
	uint64_t keys[8], holder;
	uint8_t type;
	struct cmd *t;

	sibling_settle(d, false);
	if (d->writes ? !login_r2t_only(b) || !fence_setup(d)
		      : !pr_do(a, PROUT_REGISTER, 0, 0, a->key, GOOD) ||
				!pr_do(b, PROUT_REGISTER, 0, 0, b->key, GOOD) ||
				!pr_do(a, PROUT_RESERVE, WE_RO, a->key, 0, GOOD))
		return;
	if (d->writes)
		victim_start(d, &v, 2);
	t = cmd_lun_reset(&d->nodes[C]);
	if (tmf_complete(t)) {
		expect_reset_ua(d, A, false);
		expect_reset_ua(d, A2, false);
		expect_reset_ua(d, C, true);
		if (d->writes && scratch_fill(a, NEW)) {
			victim_end(d, &v, true);
			expect_no_late_write(d, "reset");
		}
		expect_reset_ua(d, B, true);
		sibling_settle(d, true);
		if (pr_keys(a, keys, 8, NULL) != 2 || !pr_holder(a, &holder, &type) ||
		    holder != a->key || type != WE_RO)
			check_fail(d, "the reset removed registrations or the reservation");
		check_note(d, "answered after %.1f ms%s", t->a.ms,
			   d->sibling < 0 ? "; the target has no other LUN to compare" : "");
	}
	cmd_free(t);
	victim_free(&v);
}

/* clang-format off */
const struct check checks_abort[] = {
	{ "preempt-writes", "PREEMPT while the fenced node's writes are running",
	  "SPC-4 5.13.11.2.4",
	  "After the answer to PREEMPT no write of the fenced node changes the disk.",
	  "Old writes of a fenced node overwrite the new owner's data: data corruption.",
	  NEED_WRITES | NEED_ALONE, preempt_writes },
	{ "preempt-abort-writes", "PREEMPT AND ABORT while the fenced node's writes are running",
	  "SPC-4 5.13.11.2.6", "The target aborts the fenced node's commands before it answers.",
	  "fence_scsi and LVM rely on it. Some targets hang here or carry out the writes.",
	  NEED_WRITES | NEED_ALONE, preempt_abort_writes },
	{ "preempt-abort-load", "PREEMPT AND ABORT of a node that writes at full speed",
	  "SPC-4 5.13.11.2.6", "As before, but the node also sends its data. Three rounds.",
	  "LVM fences hosts while they write. Some kernel targets lock up then.",
	  NEED_WRITES | NEED_ALONE, preempt_abort_load },
	{ "abort-task", "ABORT TASK aborts a write", "RFC 7143 11.5, 11.6; SAM-5 7.2",
	  "The response is \"function complete\", the write changes nothing, the session works.",
	  "One command's timeout ends the session, or an old write overwrites its retry.",
	  NEED_WRITES | NEED_ALONE, abort_task },
	{ "lun-reset", "LOGICAL UNIT RESET affects only its LUN and keeps reservations",
	  "SAM-5 6.3.3, 7.7; RFC 7143 11.5; WHCP",
	  "All nodes get unit attention 29h for this LUN, none for others. Registrations stay.",
	  "Windows resets LUNs during arbitration. A problem of one disk then affects all.",
	  NEED_ALONE, lun_reset },
	{ 0 },
};
/* clang-format on */
