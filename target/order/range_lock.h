/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Range locks, the slow path of order.h. Private to this folder.
 *
 *	requester                home                         every subscribed view
 *	range_lock_request ----> queues it -----------------> holds back later requests
 *	enforced() <------------ all know it <--------------- (barriers only)
 *	granted() <------------- all have drained, and <----- earlier requests have exited
 *	                         no older lock overlaps
 *	range_lock_release ----> grants the next -----------> forgets it, resumes parked reads
 *	frees it <-------------- all have forgotten it <-----
 *
 * Views learn of a lock at once, even if it has to wait for older ones, so nothing passes it. The
 * protocol relies on messages from one reactor to another arriving in order.
 */
#ifndef TARGET_ORDER_RANGE_LOCK_H
#define TARGET_ORDER_RANGE_LOCK_H

#include "target/loop/reactor.h"
#include "target/order/order.h"

/* A lock as one view knows it. */
struct lock_note {
	/* Two, because the first may still be on its way when the lock is released. */
	struct msg add, remove;
	struct range_lock *lock; /* NULL: this view was not told */
	struct order_view *view;
	bool late; /* the view subscribed after the request; home awaits nothing from it */
	struct cds_list_head link; /* view->locks */
	uint64_t seq;		   /* view->seq on arrival: later requests are held back */
	unsigned blockers;	   /* earlier requests that conflict and have not exited */
};

struct range_lock {
	/* Constant from range_lock_request() on. The callbacks run on the requester's reactor. */
	struct order_req *req;
	struct order_view *view; /* the requester's */
	struct spans range;
	bool exclusive; /* otherwise it does not conflict with reads */
	bool hold;	/* from order_hold() */
	void (*granted)(struct range_lock *l);
	void (*enforced)(struct range_lock *l); /* optional; always before granted() */
	struct {
		uint64_t seq;
		void (*done)(void *arg);
		void *arg;
	} barrier; /* for order_barrier() */

	bool released; /* the requester's */
	struct msg request, release;

	/* Home's. */
	enum { LOCK_QUEUED, LOCK_GRANTED, LOCK_LEAVING } state;
	struct cds_list_head link; /* domain->locks */
	unsigned acks;		   /* views that have yet to drain, or to forget it */
	unsigned unaware;	   /* views that have yet to confirm that they enforce it */
	struct lock_note notes[];  /* by reactor_index() */
};

/* Takes over the parts of range, unless it returns NULL: out of memory. */
struct range_lock *range_lock_new(struct order_req *r, const struct spans *range, bool exclusive,
				  void (*granted)(struct range_lock *l));
void range_lock_request(struct range_lock *l);
/* Also before granted(), which is then not called. The lock frees itself later. */
void range_lock_release(struct range_lock *l);

static inline bool range_lock_conflicts(const struct range_lock *l, const struct order_req *r)
{
	/* While there is a lock, every request comes here; the inline test mostly decides. */
	return (l->exclusive || r->access != ORDER_READ) &&
	       span_meets(&l->range.all, &r->range.all) && spans_meet(&l->range, &r->range);
}

/* Whether a lock that v learned of before request number seq holds r back. */
static inline bool range_locks_block(const struct order_view *v, const struct order_req *r,
				     uint64_t seq)
{
	const struct lock_note *n;

	cds_list_for_each_entry(n, &v->locks, link)
		if (n->seq < seq && range_lock_conflicts(n->lock, r))
			return true;
	return false;
}

void range_lock_drained(struct lock_note *n); /* it has no blockers left */

/* r leaves v->active. */
static inline void range_locks_leave(struct order_view *v, const struct order_req *r)
{
	struct lock_note *n;

	cds_list_for_each_entry(n, &v->locks, link)
		if (n->blockers && r->seq <= n->seq && range_lock_conflicts(n->lock, r) &&
		    !--n->blockers)
			range_lock_drained(n);
}

/* In order.c: parked reads try again, oldest first. */
void order_resume_parked(struct order_view *v);

#endif
