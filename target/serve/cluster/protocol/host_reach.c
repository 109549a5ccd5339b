/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cluster/protocol/host_reach.h"

enum {
	PINGS_PER_NOP_INTERVAL = 15, /* each second by default */
	/*
	 * Timers fire at full seconds, and a report needs up to a second to arrive. The third
	 * second covers TCP, which resends a ping 3 s late after a stall of 2 s.
	 */
	LAG_MS = 3000,
	LOGINS_APART_MS = 10000,
	/* A host that loses its disks often resets itself, and then logs in only where it can. */
	ABSENT_MS = 3600000,
};

unsigned host_ping_s(unsigned nop_interval)
{
	return nop_interval / PINGS_PER_NOP_INTERVAL ?: 1;
}

unsigned host_lag_ms(unsigned ping_s, unsigned report_ms)
{
	return ping_s * 1000 + report_ms + LAG_MS;
}

uint32_t host_reach(const struct host_answers *s, uint32_t self)
{
	const uint32_t not_silent = s->open & ~s->silent;

	if (!not_silent)
		return s->open;
	/* Unless a session is known to answer, silence here may be a crash. */
	if (!s->answering)
		return not_silent | (s->open & self);
	/* A move within seconds needs a gateway that tells whether the other hosts answer there. */
	return s->silent & self ? s->answering : not_silent;
}

static void forget_if_due(struct host_watch *w, uint64_t now)
{
	if (w->state == HOST_ABSENT && now >= w->until)
		*w = (struct host_watch){ HOST_UNKNOWN };
}

void host_watch_absent(struct host_watch *w, uint64_t now)
{
	forget_if_due(w, now);
	if (w->state == HOST_VISITOR)
		*w = (struct host_watch){ HOST_UNKNOWN };
	else if (w->state == HOST_HERE || w->state == HOST_ELSEWHERE)
		*w = (struct host_watch){ HOST_ABSENT, now + ABSENT_MS };
}

uint64_t host_watch_step(struct host_watch *w, const struct host_answers *s, uint32_t self,
			 unsigned nop_interval, uint64_t now)
{
	const bool fell_silent = w->state == HOST_HERE && s->silent & self;
	const uint64_t logged_in = now + LOGINS_APART_MS + nop_interval * UINT64_C(1000);

	if (s->open == s->silent) {
		host_watch_absent(w, now);
		return 0;
	}
	if (host_reach(s, self) & self) {
		*w = (struct host_watch){ HOST_HERE };
		return 0;
	}
	forget_if_due(w, now);
	/*
	 * A host that boots, shuts down or returns from an outage turns to one gateway after the
	 * other, and the sessions of a crashed one time out up to nop_interval apart.
	 */
	if (fell_silent)
		*w = (struct host_watch){ HOST_ELSEWHERE, now + s->lag_ms };
	else if (w->state == HOST_HERE || w->state == HOST_ABSENT)
		*w = (struct host_watch){ HOST_ELSEWHERE, logged_in };
	else if (w->state == HOST_UNKNOWN)
		*w = (struct host_watch){ HOST_VISITOR, logged_in };
	return w->until;
}
