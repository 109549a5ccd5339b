/* SPDX-License-Identifier: Apache-2.0 */
/* Discovery, reconnects, and a restart of the target. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/tools/doctor/doctor.h"

enum { WE_RO = 5, CLOSE_MS = 5000, STEP_MS = 50, RESTART_MS = 60000 };

static const struct step restarted[] = {
	{ C, V_KEYS, "ab", 0, GOOD, "registrations are lost", false },
	{ C, V_HOLDER, "a", WE_RO, GOOD, "the reservation is lost", false },
	{ 0 },
};

/*
 * After a reconnect a node may get one unit attention, for the loss of its I_T nexus. Other nodes
 * must get none.
 */
static void reconnect(struct doctor *d)
{
	struct node *b = &d->nodes[B];
	int worst = 0;

	if (!pr_do(b, PROUT_REGISTER_IGNORE, 0, 0, b->key, GOOD))
		return;
	for (int i = 0; i < 3; i++) {
		uint16_t first;
		int n;

		node_drop(b);
		check_line(d, b->label, "(the connection is cut)", "", 0);
		if (!node_login(b)) {
			check_fail(d, "%s", d->why);
			return;
		}
		n = node_settle(b, &first);
		if (n < 0 || n > 1)
			check_fail(d,
				   "B gets %d unit attentions after a reconnect, the first "
				   "%04Xh",
				   n < 0 ? 16 : n, first);
		else if (n && first != 0x2907)
			check_warn(d,
				   "B gets unit attention %04Xh after a reconnect, expected 2907h "
				   "or none",
				   first);
		worst = n > worst ? n : worst;
	}
	for (int i = 0; i < MAIN_NODES; i++) {
		uint16_t first;

		if (i != B && node_settle(&d->nodes[i], &first))
			check_fail(d, "%s gets unit attention %04Xh when B reconnects",
				   d->nodes[i].label, first);
	}
	check_note(d, "%d unit attentions after a reconnect", worst);
}

/* A new session with the same name and ISID replaces the old one (RFC 7143 6.3.5). */
static void reinstate(struct doctor *d)
{
	struct node *a = &d->nodes[A], *b = &d->nodes[B], *x = &d->nodes[MAIN_NODES];
	struct cdb w = cdb_write(0, 0, d->block, NULL, false), tur = cdb_tur();
	int64_t end;

	if (!pr_do(a, PROUT_REGISTER_IGNORE, 0, 0, a->key, GOOD) ||
	    !pr_do(b, PROUT_REGISTER_IGNORE, 0, 0, b->key, GOOD) ||
	    !pr_do(a, PROUT_RESERVE, WE_RO, a->key, 0, GOOD))
		return;
	snprintf(x->name, sizeof(x->name), "%s", b->name);
	x->isid = b->isid;
	x->portal = b->portal;
	check_line(d, "B again", "login, same name and ISID, while the old session is open", "", 0);
	if (!node_login(x)) {
		check_fail(d, "%s: a node whose connection hangs cannot log in again", d->why);
		return;
	}
	for (end = now_us() + CLOSE_MS * 1000; !node_closed(b) && now_us() < end && !doctor_stop;)
		doctor_wait(d, STEP_MS);
	if (b->ctx)
		check_fail(d, "the target keeps the old session next to the new one");
	node_settle(x, NULL);
	node_expect(x, &tur, GOOD, NULL);
	node_expect(x, &w, GOOD, "the new session did not get the registration");
	node_logout(x);
}

/* Logs in all nodes again, for at most RESTART_MS. */
static bool all_back(struct doctor *d)
{
	int64_t end = now_us() + RESTART_MS * 1000ll;
	int up = 0;

	/* Logins fail while the target starts. These failures do not count as timeouts. */
	while (up < MAIN_NODES && now_us() < end && !doctor_stop) {
		if (node_login(&d->nodes[up]))
			node_settle(&d->nodes[up++], NULL);
		else
			doctor_wait(d, STEP_MS * 5);
	}
	d->timeouts = 0;
	return up == MAIN_NODES;
}

static void restart(struct doctor *d)
{
	struct node *a = &d->nodes[A], *b = &d->nodes[B], *c = &d->nodes[C];
	struct cdb w = cdb_write(0, 0, d->block, NULL, false);
	int status;

	for (int i = A; i <= B; i++) {
		struct cdb r = cdb_pr_out(PROUT_REGISTER, 0, 0, d->nodes[i].key, PR_APTPL);

		if (i != A2 && !node_expect(&d->nodes[i], &r, GOOD, "the target refuses APTPL=1"))
			return;
	}
	if (!pr_do(a, PROUT_RESERVE, WE_RO, a->key, 0, GOOD))
		return;
	for (int i = 0; i < MAIN_NODES; i++)
		node_drop(&d->nodes[i]);
	check_line(d, "", d->restart, "", 0);
	status = system(d->restart);
	if (status) {
		check_skip(d, "the restart command failed (status %d)", status);
		return;
	}
	if (!all_back(d)) {
		check_fail(d, "the target is not back within %d s: %s", RESTART_MS / 1000, d->why);
		return;
	}
	steps_run(d, restarted);
	if (node_expect(c, &w, CONFLICT, "a node that never registered can write") &&
	    node_expect(a, &w, GOOD, "the owner cannot write"))
		node_expect(b, &w, GOOD, "a registered node cannot write");
}

static void discovery(struct doctor *d)
{
	struct node *x = &d->nodes[MAIN_NODES];

	snprintf(x->name, sizeof(x->name), "%s", d->nodes[A].name);
	for (int i = A; i <= A2; i++) {
		x->portal = d->nodes[i].portal;
		x->isid = d->nodes[A].isid + 50;
		if (!node_discover(x)) {
			check_warn(d, "discovery at %s failed (does it need another password?): %s",
				   x->portal, d->why);
			continue;
		}
		check_line(d, d->nodes[i].label, "SendTargets=All",
			   x->found ? "found" : "not found", 0);
		if (!x->found)
			check_fail(d, "%s lists %u targets, but not this one", x->portal,
				   x->targets);
		check_note(d, "%u targets", x->targets);
	}
}

/* clang-format off */
const struct check checks_session[] = {
	{ "discovery", "SendTargets lists the target at every portal", "RFC 7143 appendix C",
	  "A discovery session lists the targets that the initiator may log in to.",
	  "Windows' iSCSI initiator and iscsiadm find nothing to connect to.", 0, discovery },
	{ "reconnect", "a reconnect causes at most one unit attention", "SAM-5 5.14, 6.3.4",
	  "Only the node that reconnects gets one: I_T NEXUS LOSS OCCURRED (29h/07h).",
	  "After other unit attentions Linux and Windows fail I/O or scan the disk again.",
	  NEED_ALONE, reconnect },
	{ "reinstatement", "a node can replace its own session that hangs", "RFC 7143 6.3.5",
	  "The target closes the old session. The new one gets its registration.",
	  "After a network failure a node waits for minutes until it can use the disk.",
	  NEED_ALONE, reinstate },
	{ "restart", "reservations survive a restart of the target", "SPC-4 5.13.5 (APTPL)",
	  "Registrations made with APTPL=1 and the reservation are the same after a restart.",
	  "After a restart of the storage no node owns the disk, and fenced nodes can write.",
	  NEED_ALONE | NEED_RESTART, restart },
	{ 0 },
};
/* clang-format on */
