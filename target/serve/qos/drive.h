/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A drive that has been slow, and how its window (drive_window.h) is shared. All LUs and jobs on
 * the drive use the same object. Fast drives have none.
 *
 * A flow is a source of requests with a queue of its own: one kind of command of one session, or a
 * job. Half of the window is divided equally among the flows that want something, and half by the
 * length of their queues. So no command waits more than twice as long as in one common queue.
 * Each flow may always have one request in the drive. So a quiet host and a heartbeat never wait
 * here, and a flow never has to wake another one.
 *
 * The window may delay only a request that would have waited in the drive anyway. But a store need
 * not be one queue: it may have an ailing disk, a cache or several tiers. So a flow earns an
 * allowance beyond its share with each request that is quick while others are slow, and loses three
 * times as much with each slow one. Flows that saturate a disk behind a cache earn one, too. So a
 * flow that has waited in a very deep queue pays more, and in advance, while the drive stays slow.
 *
 * Times are ns of reactor_now(). Any thread; a flow is used by one thread at a time.
 */
#ifndef TARGET_QOS_DRIVE_H
#define TARGET_QOS_DRIVE_H

#include <pthread.h>
#include <urcu/list.h>

#include "target/serve/qos/drive_request.h"
#include "target/serve/qos/drive_window.h"

enum {
	/*
	 * If a flow has neither begun nor ended a request for so long, beyond twice the drive's
	 * latency, its requests may hang. They then no longer count against its share.
	 */
	DRIVE_OVERDUE_MS = 500,
	/* A drive is saturated when requests have waited for so long, with no longer gap. */
	DRIVE_SATURATED_MS = 5000,
	DRIVE_SATURATED_GAP_MS = 2000,
};

struct drive {
	uint64_t id;	 /* backends/drive_id.h */
	bool has_window; /* atomic */
	unsigned refs;	 /* under the lock of the list, like `link` */
	struct cds_list_head link;
	pthread_mutex_t lock __attribute__((aligned(64))); /* protects the rest, and its flows */
	struct drive_window window;
	uint64_t running, wanted;	 /* cost in the window; with that of the waiting requests */
	uint64_t completed;		 /* cost, as a running count */
	unsigned flows;			 /* that want something */
	unsigned arrivals;		 /* of flows */
	uint64_t held_since_ns, held_ns; /* completions while requests waited: first and last */
	uint64_t slow_since_ns, slow_ns; /* slow completions without a long gap: first and last */
	uint64_t peak_ns, peak_at_ns;	 /* the longest recent latency, and when it ended */
};

/* All zeroes is a flow that wants nothing. Only then may it change its drive. */
struct drive_flow {
	uint64_t running, wanted;
	uint64_t overdue;    /* of `running` */
	uint64_t overdue_ns; /* requests that were admitted before then are overdue */
	uint64_t progress_ns;
	uint64_t allowance, allowance_ns; /* cost; and when it last changed */
	uint64_t deep_ns;		  /* when it last waited in a very deep queue */
	unsigned dice;
};

/* Returns a reference to the drive, or NULL if it has not been slow. */
struct drive *drive_find(uint64_t id);
/* The same, but creates it if need be, with a window of that size. NULL: out of memory. */
struct drive *drive_get(uint64_t id, uint64_t window);
void drive_put(struct drive *d); /* also NULL */

/* While this is false, requests may bypass the drive's flows, unless they turn out slow. */
static inline bool drive_has_window(const struct drive *d)
{
	return __atomic_load_n(&d->has_window, __ATOMIC_RELAXED);
}

/* r, a request of len bytes, begins to wait. drive_leave() must follow. */
void drive_enter(struct drive *d, struct drive_flow *f, struct drive_request *r, uint64_t len);
/* Whether r may go to the drive now. If not, ask again after f's next leave, or some ms later. */
bool drive_admit(struct drive *d, struct drive_flow *f, struct drive_request *r, uint64_t now);
void drive_leave(struct drive *d, struct drive_flow *f, const struct drive_request *r,
		 uint64_t now);
/* The drive has read or written len bytes in latency_ns. */
void drive_measure(struct drive *d, uint64_t len, uint64_t latency_ns, uint64_t now);

struct drive_state {
	uint64_t window;     /* the one that is kept, without probes; 0: none */
	uint64_t backlog_ms; /* to do all that is wanted; UINT64_MAX: not known */
	uint64_t completed;  /* cost, as a running count */
	bool has_waiters;    /* requests wait for the window now */
	bool saturated;	     /* it works, but has been getting more than it can do */
};
struct drive_state drive_state(struct drive *d, uint64_t now);
/* The same by id. A drive that has not been slow has no window, and is not saturated. */
struct drive_state drive_state_of(uint64_t id, uint64_t now);

#endif
