/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which gateways one host reaches, and when it has lost this one. Pure; times are those of the
 * table clock (failover_rules.h). Sets of gateways are bit masks, and `self` is this gateway's bit.
 *
 * Gateways ping their idle sessions. A session is *silent* from a second after an unanswered ping
 * until it sends something. A host is *stranded* if it was here, and has since answered only at
 * other gateways for longer than a crash, a boot or the end of a network outage explains. A
 * *visitor* answers only at other gateways, too, but has not been here (lun_demand.h).
 */
#ifndef TARGET_CLUSTER_PROTOCOL_HOST_REACH_H
#define TARGET_CLUSTER_PROTOCOL_HOST_REACH_H

#include <stdint.h>

/* Seconds for which a session is idle before a gateway pings it. */
unsigned host_ping_s(unsigned nop_interval);

struct host_answers {
	uint32_t open;	    /* it has a session there */
	uint32_t silent;    /* all its sessions there are silent */
	uint32_t answering; /* one is not. A gateway that reports no silence is in neither set */
	unsigned lag_ms;    /* the longest host_lag_ms() of the answering gateways */
};

/*
 * How much later than this gateway another one may report that a crashed host is silent.
 * report_ms: the sum of both gateways' pauses after a report, in which they exchange none.
 */
unsigned host_lag_ms(unsigned ping_s, unsigned report_ms);
/* The gateways that the host can use. One that is silent everywhere may return everywhere. */
uint32_t host_reach(const struct host_answers *s, uint32_t self);

/* What this gateway remembers of a host. Zeroed at first. */
struct host_watch {
	enum {
		HOST_UNKNOWN,	/* it has not been here, and answers nowhere */
		HOST_VISITOR,	/* it has not been here, and has had its time to come at `until` */
		HOST_HERE,	/* it reaches this gateway */
		HOST_ELSEWHERE, /* it reaches only others, and is stranded from `until` on */
		HOST_ABSENT,	/* it answers nowhere, and is unknown from `until` on */
	} state;
	uint64_t until;
};

/*
 * Call this after each change of s. Returns `until` of a host that is elsewhere or a visitor, or 0.
 */
uint64_t host_watch_step(struct host_watch *w, const struct host_answers *s, uint32_t self,
			 unsigned nop_interval, uint64_t now);
/* The host has no session, or this gateway has missed what its sessions did. */
void host_watch_absent(struct host_watch *w, uint64_t now);

#endif
