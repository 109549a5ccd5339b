/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes of a LU's value. lu_change() takes the old value and a request, and returns the next
 * value and its effects. The LU's home runs one change at a time: it saves what must be durable,
 * publishes the new value, drains, and only then answers.
 */
#ifndef SCSI_CHANGE_H
#define SCSI_CHANGE_H

#include "scsi/lu.h"
#include "scsi/sense.h"

enum lu_change_kind {
	LU_CHANGE_CMD,	 /* MODE SELECT(6/10), RESERVE/RELEASE(6/10), PERSISTENT RESERVE OUT */
	LU_CHANGE_RESET, /* LOGICAL UNIT RESET */
	LU_CHANGE_TARGET_RESET, /* TARGET WARM / COLD RESET, for this LU */
	/* the session of this nexus ended: release its RESERVE(6) (SPC-2 5.5.1) */
	LU_CHANGE_NEXUS_LOST,
	LU_CHANGE_FAILED,   /* a flush failed */
	LU_CHANGE_REPAIRED, /* the administrator repaired the LU after a failed flush */
	/*
	 * The capabilities or the readiness of the disk changed: caps, not_ready, soon, damaged,
	 * away, last_size, active.
	 */
	LU_CHANGE_CAPS,
	LU_CHANGE_SPACE,     /* the space for its data runs out */
	LU_CHANGE_PR_CLEAR,  /* the administrator clears all registrations and the reservation */
	LU_CHANGE_PR_IMPORT, /* the administrator replaces them with rq->pr */
	LU_CHANGE_PR_PRUNE,  /* the administrator removes those that are in rq->pr */
	/* Who is still to be told something: only saves that. soon: also if it is not ready. */
	LU_CHANGE_OWED,
	LU_CHANGE_TARGET, /* its target has other LUNs or ports: rq->target */
	/* The administrator switches copy offload: rq->copy_offload. */
	LU_CHANGE_COPY_OFFLOAD,
	LU_CHANGE_RELAY, /* a command for the gateway that serves the LU; never for lu_change() */
	LU_CHANGE_WCE_UNREAD, /* a reservation kept a host from reading the caching mode page */
};

/* Tells which initiators the configuration restricts to reading a LU. has == NULL: none. */
struct readonly_hosts {
	bool (*has)(const void *arg, const char *initiator);
	const void *arg;
};

static inline bool host_is_readonly(const struct readonly_hosts *h, const char *initiator)
{
	return h->has && h->has(h->arg, initiator);
}

/* Plain data without references to the sender's reactor, because it is sent to another one. */
struct lu_request {
	enum lu_change_kind kind;
	uint64_t seq; /* number of this event for LU-wide events; unique, growing, never 0 */
	bool has_nexus;
	bool readonly;			      /* LU_CHANGE_CMD: the sender may only read */
	struct nexus nexus;		      /* that sent the request */
	struct readonly_hosts readonly_hosts; /* set by the LU's home, like seq */
	uint8_t cdb[SCSI_CDB_MAX];
	uint8_t cdb_len;
	uint32_t param_len;
	const uint8_t *param; /* parameter list, owned by the request */
	struct io_caps caps;
	/* LU_CHANGE_CAPS: the complete identity, which lives as long as the LU; NULL: unchanged. */
	const struct lu_ident *id;
	bool not_ready, soon, damaged;
	enum lu_away away;
	uint64_t last_size;
	struct lu_active active;
	/*
	 * LU_CHANGE_CAPS: the reservations in the saved state, not copied; NULL: unchanged.
	 * LU_CHANGE_PR_IMPORT, _PRUNE: owned by the request, like param.
	 */
	const struct pr_state *pr;
	bool failed;	 /* with pr: a flush failed, and the LU has not been repaired */
	uint64_t stored; /* with pr: version of the saved state */
	bool has_saved;	 /* with pr: `saved` is valid; otherwise the defaults apply */
	struct lu_modes saved;
	bool has_modes; /* with pr: `modes` are in force, and not `saved` */
	struct lu_modes modes;
	bool wce_changed; /* with pr */
	/* LU_CHANGE_TARGET: it lives as long as a published value refers to it. */
	const struct scsi_target *target;
	uint32_t uid;	   /* LU_CHANGE_PR_*: user id of the administrator */
	bool copy_offload; /* LU_CHANGE_COPY_OFFLOAD */
	bool pr_holders;   /* LU_CHANGE_PR_PRUNE: may also remove holders */
};

/* A unit attention for one nexus. */
struct ua_order {
	struct nexus to;
	enum ua ua;
};

/* The effects of a change besides the next value. The caller provides the arrays. */
struct lu_fx {
	uint8_t status; /* enum scsi_status; sent when everything else is done */
	struct sense sense;
	bool changed; /* next differs from old and must be published */
	bool persist; /* the saved state differs: save it before publishing */
	/* if saving fails, the change does not happen; otherwise it happens all the same */
	bool refusable;
	bool event;	/* one of next->events is new: send unit attentions */
	bool flush;	/* WCE was switched off: flush the cache before the answer */
	bool abort_all; /* abort and drain every command of every nexus on this LU */
	uint32_t nabort;
	struct nexus *abort; /* PREEMPT AND ABORT: abort and drain the commands of these */
	uint32_t nua;
	struct ua_order *ua;
	uint32_t cap; /* room in abort[] and ua[], at least PR_REGISTRANTS_MAX + 1 each */
	struct pr_state
		/* Memory for a new PR value. If it changed, next->pr points here. */
		*pr_buf;
	uint32_t pr_cap; /* size of pr_buf in bytes, at least pr_state_max() */
};

/* Returns whether a change affects commands or nexuses, besides the next value. */
static inline bool lu_fx_reach(const struct lu_fx *fx)
{
	return fx->abort_all || fx->nabort || fx->nua || fx->event || fx->flush;
}

/* Whether a reservation of either kind leaves write access to read-only hosts only. Pure. */
bool lu_readonly_holders(const struct lu_value *v, const struct readonly_hosts *hosts);

/*
 * Applies rq to old. *next starts as a copy of old. On return it is the next value if fx->changed
 * is set, otherwise unspecified. The caller sets next->epoch. Pure.
 */
void lu_change(const struct lu_value *old, const struct lu_request *rq, struct lu_value *next,
	       struct lu_fx *fx);

#endif
