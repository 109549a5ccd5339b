/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a session's command window open while several of its LUs hang. One LU cannot fill the
 * window, but two can, and a smaller share for each would refuse commands of busy LUs.
 *
 * So a session whose window is nearly full is checked every STALL_MS. A LU hangs if its oldest
 * command is the same as at the previous check; its commands are stalled, except recent ones.
 * Together, stalled commands count for at most three quarters of the window. While there are more,
 * LUs that have many of them get TASK SET FULL, or they would fill the rest again.
 *
 * All functions run on the session's reactor.
 */
#ifndef TARGET_NET_STALL_H
#define TARGET_NET_STALL_H

#include "target/net/session.h"

enum { STALL_MS = 2000 };

/* Begins the checks. They end by themselves, or with timer_cancel(&s->stall_timer). */
void stall_start(struct session *s);

static inline bool stall_possible(const struct session *s)
{
	return s->inuse > session_lun_window(s) && s->nsets > 1;
}

/* Call this when a command has entered the session. */
static inline void stall_watch(struct session *s)
{
	if (stall_possible(s) && !timer_armed(&s->stall_timer))
		stall_start(s);
}

/* Whether a new command is refused. A healthy LU may have a few long commands, such as UNMAP. */
static inline bool stall_refuses(const struct session *s, const struct task_set *ts)
{
	return ts->stalled > s->window / 16 && s->stalled > session_lun_window(s);
}

#endif
