/* SPDX-License-Identifier: Apache-2.0 */
#include "target/net/stall.h"

#include "target/net/conn.h"
#include "target/net/reply.h"

static void mark_stalled(struct session *s)
{
	const uint64_t now = reactor_now();
	struct task *t;

	cds_list_for_each_entry(t, &s->tasks, link) { /* the oldest first */
		struct task_set *ts = t->set;

		if (!ts || t->immediate)
			continue;
		if (ts->checked_ns != now) {
			ts->hangs = ts->checked_ns && ts->oldest_cmdsn == t->cmdsn;
			ts->checked_ns = now;
			ts->oldest_cmdsn = t->cmdsn;
		}
		/* HEAD OF QUEUE is never refused, so the widening needs a limit of its own. */
		if (t->stalled || !ts->hangs || ts->stalled >= s->window ||
		    now - t->run.came_ns < STALL_MS / 2 * UINT64_C(1000000))
			continue;
		t->stalled = true;
		ts->stalled++;
		s->stalled++;
	}
}

static void stall_check(struct timer *timer)
{
	static const uint8_t lun0[8];
	struct session *s = caa_container_of(timer, struct session, stall_timer);
	const unsigned before = s->stalled;

	if (!stall_possible(s))
		return;
	stall_start(s);
	/* There may be no response to carry the new MaxCmdSN (RFC 7143 11.19). */
	if (s->stalled > before && s->stalled > session_lun_window(s))
		reply_nop_in(s->conn, ISCSI_TAG_NONE, ISCSI_TAG_NONE, lun0, NULL, 0);
}

void stall_start(struct session *s)
{
	mark_stalled(s);
	s->stall_timer.fn = stall_check;
	timer_arm(&s->stall_timer, STALL_MS);
}
