/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Events on a witness LUN, as the daemon reports them: the input of everything in witness/. The
 * caller supplies all times; nothing here reads a clock.
 */
#ifndef WITNESS_EVENT_H
#define WITNESS_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "scsi/lu.h"
#include "scsi/nexus.h"

struct pr_state;

/*
 * A moment. UTC is shown to people, but somebody may set that clock. Durations use the monotonic
 * clock, which is only comparable within one run of the daemon. run 0 means "never".
 */
struct witness_time {
	uint64_t utc_ms, mono_ms;
	uint32_t run;
};

static inline bool witness_time_is(const struct witness_time *t)
{
	return t->run != 0;
}

/*
 * Returns the milliseconds from one moment to a later one. Returns -1 if that is unknown: one of
 * them is "never", or they are from different runs and the clock was set back.
 */
static inline int64_t witness_time_between(const struct witness_time *from,
					   const struct witness_time *to)
{
	bool mono = from->run == to->run;
	uint64_t a = mono ? from->mono_ms : from->utc_ms, b = mono ? to->mono_ms : to->utc_ms;

	return witness_time_is(from) && witness_time_is(to) && a <= b ? (int64_t)(b - a) : -1;
}

enum witness_event_kind {
	WITNESS_EV_START, /* the daemon has started; pr.after: saved state, NULL: unreadable */
	WITNESS_EV_LOGIN, /* of nexus `who` */
	WITNESS_EV_LOGOUT,
	WITNESS_EV_PR,	     /* a PERSISTENT RESERVE OUT ended, or the administrator's change */
	WITNESS_EV_LOOK,     /* a PERSISTENT RESERVE IN ended with GOOD */
	WITNESS_EV_IO,	     /* a READ or WRITE ended with GOOD */
	WITNESS_EV_LATENCY,  /* totals of many commands */
	WITNESS_EV_SPACE,    /* free space of a file system that the witness needs */
	WITNESS_EV_JOURNAL,  /* the number of entries that the journal lost */
	WITNESS_EV_BLIND,    /* too much I/O: some was not reported (who: of this nexus) */
	WITNESS_EV_TICK,     /* only time has passed; about once a second */
	WITNESS_EV_STOP,     /* the daemon begins to stop: all sessions end, by no fault of hosts */
	WITNESS_EV_HANDOVER, /* another program takes over the sessions; its START follows */
};

enum witness_space { WITNESS_SPACE_STORE, WITNESS_SPACE_STATE, WITNESS_SPACES };

/* One of several daemons that serve the LUN in turn. Each sees the sessions of its own ports. */
struct witness_gateway {
	char name[ISCSI_NAME_MAX + 1];
	struct lu_active ports;
};

struct witness_event {
	enum witness_event_kind kind;
	uint64_t utc_ms, mono_ms;
	const struct nexus *who; /* PR: NULL means the administrator */
	uint64_t begun_ms;	 /* START: when the daemon itself started, monotonic; 0: now */
	bool continues;		 /* START: it follows a HANDOVER, so the sessions have not ended */
	/* START: the gateway that takes the LUN; NULL: it has only this server. */
	const struct witness_gateway *gateway;
	union {
		struct {
			bool already; /* the session is older than this daemon's START */
		} login;
		struct {
			bool clean; /* by a logout request; otherwise the connection broke */
		} logout;
		struct {
			uint8_t sa;	/* service action; LOOK: of PERSISTENT RESERVE IN */
			uint8_t status; /* enum scsi_status */
			uint64_t key, sa_key;
			const struct pr_state *before, *after; /* equal pointers: nothing changed */
		} pr;
		struct {
			bool write;
			uint64_t off; /* bytes */
			uint32_t len; /* bytes */
		} io;
		struct {
			uint32_t n, max_us;
			uint64_t sum_us;
		} latency;
		struct {
			enum witness_space which;
			uint64_t free, size; /* bytes */
		} space;
		struct {
			uint64_t lost; /* lost entries that no later entry makes up for */
		} journal;
	};
};

#endif
