/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How commands reach a LU. The caller opens a gate for each session that uses the LU, and runs
 * each command with a runner (runner.h). That has a struct lu_cmd, and hands each unit of I/O
 * to lu_view_submit(), which says at once what happened, or calls back when the unit has ended
 * (struct lun_gate_ops). So this folder knows no connections, tasks and task sets.
 *
 * A gate and its commands belong to one reactor.
 */
#ifndef TARGET_LU_CMD_H
#define TARGET_LU_CMD_H

#include <assert.h>

#include "scsi/cmd.h"
#include "target/serve/cache/cache_unit.h"
#include "target/serve/lu/lu.h"
#include "target/serve/qos/drive_request.h"

struct gate_flow;
struct lun_gate;

/*
 * How a view calls whoever opened a gate. Only the event loop leads here, never a function that the
 * owner has called.
 */
struct lun_gate_ops {
	/* A unit that was LU_IO_PENDING has ended; c->scsi.io has the result. */
	void (*ended)(struct lu_cmd *c);
	/*
	 * What c waited for is there: the view's first value (lu_view_await()), a range lock
	 * (lu_cmd_lock()), or its turn (LU_IO_WAITS: submit it again).
	 */
	void (*turn)(struct lu_cmd *c);
	/* Drops a reference to c. */
	void (*put)(struct lu_cmd *c);
	/* The gate is not closed any more: commands may begin. */
	void (*opened)(struct lun_gate *g);
	/*
	 * Aborts the gate's commands, except for changes that home has begun. tell: they answer
	 * TASK ABORTED.
	 */
	void (*abort)(struct lun_gate *g, bool tell);
	/* An aborted write hangs in the disk: the command is over for its initiator. */
	void (*leave)(struct lu_cmd *c);
	/* Before a copy writes: whether the host's device is outdated. May be NULL. */
	bool (*is_outdated)(struct lun_gate *g);
};

/*
 * What one session may do on a LU. The owner has it at the start of a structure from calloc(),
 * which is freed with the last reference.
 */
struct lun_gate {
	struct gate g;
	struct lu_view *view;
	struct nexus_ref *nexus;
	const struct lun_gate_ops *ops;
	struct order_client order;
	struct cds_list_head link; /* view->gates */
	unsigned refs;		   /* the session's, and one for each command */
	/*
	 * Units in the backend whose commands are over for this nexus, in earlier sessions too.
	 * When they are many the gate is closed: commands that use the medium have to wait.
	 */
	unsigned left;
	uint64_t left_bytes;   /* of buffers */
	struct lun_gate *heir; /* the gate of the next session, which counts them now */
	/* Identifies its proxy session at the LU's owner; 0: nothing was forwarded yet. */
	uint64_t proxy_id;
	bool is_proxy; /* of a host that uses another gateway (proxy_session.h); no task set */
	bool orphan;   /* the session is gone, I/O of it may still run; or it never had one */
	bool readonly; /* the host may only read */
	bool closed;
	bool reserve6; /* it has sent a RESERVE(6/10), which the end of its session releases */
	bool witness;  /* the LU is a quorum disk */
	bool watched;  /* and watched: witness_ended() is told of its commands */
	/*
	 * Whether home knows that this nexus writes (unflushed.h). NOTED_IDLE: it has not written
	 * since the last look. NOTED_SAMPLED: as NOTED, but its next write has to set `wrote`.
	 */
	enum { NOT_NOTED, NOTED_IDLE, NOTED, NOTED_SAMPLED } noted;
	bool asking;
	bool wrote; /* since the last sample (activity.h) */
	/* How often all its commands were aborted. Copies that were sent to another LU watch it. */
	unsigned aborts;
	/* How often it has lost the right to read or to write. Running copies watch it. */
	unsigned fences;
	/* reactor_now_ms() of its last write (activity.h) and reservation command; 0: none. */
	uint64_t write_ms, pr_ms;
	struct buffer_waiters buffer_waiters;
	struct gate_flow *flows;		 /* drive_queue.c allocates them; or NULL */
	unsigned drive_waiters;			 /* commands that wait in them */
	struct heartbeat_history *cache_history; /* read_cache.c allocates it; or NULL */
	struct unmap_repeat *unmap_repeats;	 /* unmap_queue.c allocates them; or NULL */
};

/* With g->orphan set, the gate takes nothing from the nexus's session; lun_gate_put() closes it. */
void lun_gate_open(struct lun_gate *g, struct lu_view *p, struct nexus_ref *nexus,
		   uint64_t login_seq, const struct lun_gate_ops *ops);
void lun_gate_free(struct lun_gate *g); /* its last reference is gone */
static inline void lun_gate_put(struct lun_gate *g)
{
	if (--g->refs == 0)
		lun_gate_free(g);
}
/* The session is gone. Drops its reference. logged_out: the initiator has ended it by itself. */
void lun_gate_orphan(struct lun_gate *g, bool logged_out);

/* What the backend or the LU's home is doing for a command. Drains wait for that. */
enum lu_cmd_state {
	LU_CMD_IDLE,
	LU_CMD_DECIDING,  /* aborted when home had begun its change, or while its copy writes */
	LU_CMD_SUBMITTED, /* a unit is in the backend */
	LU_CMD_MARKED,	  /* the same, and the drain of the last change covers that unit */
	LU_CMD_STATES
};

/* One command on its way through a gate. */
struct lu_cmd {
	/* These are not cleared: most commands use little of them. */
	struct io_req io;      /* the unit in the backend */
	uint64_t submitted_ns; /* reactor_now() when that unit became pending */
	struct order_req order;
	struct cds_list_head deciding_link; /* view->deciding */
	struct cds_list_head unmap_link;    /* view->unmaps */
	uint64_t unmap_since_ns;	    /* with that: its arrival, or that of its first try */
	struct cache_unit cache;	    /* with `cache_role` */
	struct drive_request drive_request; /* with `flow` */
	uint64_t queued_ns;		    /* likewise: when it got there */

	struct scsi_cmd scsi;
	struct lun_gate *gate; /* holds a reference; NULL: no such LU, and no I/O */
	unsigned refs;	       /* the owner frees the memory with the last one */
	enum lu_cmd_state state;
	struct cds_list_head wait; /* a list where it waits: the view's, or one of its owner's */
	uint64_t hooked_ns;	   /* since when its unit has waited for the write hook; or 0 */
	bool dead;		   /* aborted: no further unit begins */
	bool through; /* has FUA only because home does not know yet that its nexus writes */
	bool barred;  /* its IO_EXTENT covers blocks that have a barrier */
	enum cache_role cache_role;
	enum cache_right cache_right;
	uint8_t unmap_place;	/* enum unmap_place */
	uint32_t left;		/* not 0: over for its initiator; bytes of buffers, plus 1 */
	struct gate_flow *flow; /* drive_queue.h: it has a place in the window, or waits; or NULL */
	uint64_t seq;		/* number of the unit in the backend */
	uint64_t begun_ns;	/* when it began; of a watched LU only */
	/*
	 * Internal commands of a copy only: the last check before a unit changes the medium. False
	 * is LU_IO_REFUSED.
	 */
	bool (*may_submit)(struct lu_cmd *c);
};

/* For each new command; the owner has cleared everything from `scsi` on. */
static inline void lu_cmd_init(struct lu_cmd *c)
{
	c->io.pending = false;
	order_req_init(&c->order);
	c->refs = 1;
	CDS_INIT_LIST_HEAD(&c->wait);
}

/* Only this folder changes the state. */
static inline void lu_cmd_move(struct lu_cmd *c, enum lu_cmd_state to)
{
	static const unsigned sources[LU_CMD_STATES] = {
		[LU_CMD_IDLE] = ~(1U << LU_CMD_IDLE),
		[LU_CMD_DECIDING] = 1 << LU_CMD_IDLE,
		[LU_CMD_SUBMITTED] = 1 << LU_CMD_IDLE | 1 << LU_CMD_MARKED,
		[LU_CMD_MARKED] = 1 << LU_CMD_SUBMITTED,
	};

	assert(sources[to] >> c->state & 1);
	c->state = to;
}

/* Whether a unit of c is in the backend. */
static inline bool lu_cmd_pending(const struct lu_cmd *c)
{
	return c->state >= LU_CMD_SUBMITTED;
}

/* The same, and it changes the medium. */
static inline bool lu_cmd_writing(const struct lu_cmd *c)
{
	return lu_cmd_pending(c) && io_changes_medium(c->io.op);
}

/* The commands of a view that are reading or changing the medium, oldest first. */
#define lu_view_for_each_active(c, p) cds_list_for_each_entry(c, &(p)->order.active, order.link)

/*
 * The owner holds c back before scsi_step() has seen it. If it is a write, newer data for its
 * blocks now makes it end with BUSY (order_announce()). `received` bytes of c->scsi.out are valid.
 */
void lu_cmd_announce(struct lu_cmd *c, uint32_t received);

/* The view has no value yet: c waits for turn(). */
static inline void lu_view_await(struct lu_cmd *c)
{
	cds_list_add_tail(&c->wait, &c->gate->view->starting);
}

static inline void lu_view_count(struct lu_view *p, enum io_op op, uint64_t len)
{
	p->count[op].ios++;
	p->count[op].bytes += len;
}

/* How many units have written, zeroed, discarded or cloned blocks through this view. */
static inline uint64_t lu_view_changes(const struct lu_view *p)
{
	return p->count[IO_WRITE].ios + p->count[IO_DISCARD].ios + p->count[IO_ZERO].ios +
	       p->count[IO_CLONE].ios;
}

enum lu_io {
	LU_IO_ENDED,   /* only with at_once: c->scsi.io has the result */
	LU_IO_PENDING, /* it is in the backend; ended() follows */
	LU_IO_WAITS,   /* for others that use the same blocks; turn() follows */
	LU_IO_REFUSED, /* not made, and the command is over: c->scsi.status says why */
};
/* Hands the unit in c->scsi.io to the backend, if its nexus may do that now. */
enum lu_io lu_view_submit(struct lu_cmd *c, bool at_once);
/*
 * A unit that reads may use the store's memory instead: backend_lend(). NULL: submit it. The
 * owner calls lu_view_count() for what it uses.
 */
static inline const uint8_t *lu_view_lend(struct lu_cmd *c)
{
	struct lu_view *p = c->gate->view;

	if (!order_view_unlocked(&p->order))
		return NULL;
	return backend_lend(p->be, c->scsi.io.off, c->scsi.io.len);
}

/*
 * Asks for the range lock that SCSI_LOCK wants; turn() follows. lu_cmd_end() gives it back. False:
 * as LU_IO_REFUSED.
 */
__attribute__((warn_unused_result)) bool lu_cmd_lock(struct lu_cmd *c);
/* The command has ended, and uses the LU no more. */
void lu_cmd_end(struct lu_cmd *c);
/*
 * The command is over for its initiator while a unit is in the backend. Drains wait for that unit
 * if it changes the medium; otherwise it is in nobody's way. bytes: of buffers that it keeps.
 */
void lu_cmd_leave(struct lu_cmd *c, uint32_t bytes);
/* It was aborted when home had begun its change: drains wait until that is decided. */
void lu_cmd_deciding(struct lu_cmd *c);
void lu_cmd_decided(struct lu_cmd *c);

/*
 * For the filter of a move: the LU's drive has ended its part of io, which may be a command's unit.
 * The wait for the copy does not count against that drive's window.
 */
void lu_cmd_drive_ended(struct io_req *io, int result);

#endif
