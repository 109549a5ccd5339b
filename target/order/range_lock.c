/* SPDX-License-Identifier: Apache-2.0 */
/* Message handlers are named after where they run and what arrives. */
#include "target/order/range_lock.h"

#include <assert.h>
#include <stdlib.h>
#include <urcu/compiler.h>

#include "target/base/mutate.h"

static void home_enforced(struct msg *m);
static void home_drained(struct msg *m);
static void home_removed(struct msg *m);
static void requester_enforced(struct msg *m);
static void requester_granted(struct msg *m);
static void requester_removed(struct msg *m);

static void post(struct reactor *to, struct msg *m, void (*fn)(struct msg *m))
{
	m->fn = fn;
	reactor_send(to, m);
}

/* ---- a view --------------------------------------------------------------------------------- */

void range_lock_drained(struct lock_note *n)
{
	if (!n->late)
		post(n->view->domain->home, &n->add, home_drained);
}

static void view_add(struct msg *m)
{
	struct lock_note *n = caa_container_of(m, struct lock_note, add);
	struct order_view *v = n->view;
	const struct order_req *r;

	assert(!n->late || cds_list_empty(&v->active));
	cds_list_add_tail(&n->link, &v->locks);
	n->seq = v->seq;
	/* home_drained() follows, so `remove` and `release` are free again before the grant. */
	if (n->lock->enforced && !n->late)
		post(v->domain->home, &n->remove, home_enforced);
	cds_list_for_each_entry(r, &v->active, link)
		n->blockers += range_lock_conflicts(n->lock, r) && !MUTATION(MUT_HOLD_AT_ONCE);
	if (!n->blockers)
		range_lock_drained(n);
}

static void view_remove(struct msg *m)
{
	struct lock_note *n = caa_container_of(m, struct lock_note, remove);
	struct order_view *v = n->view;

	cds_list_del(&n->link);
	post(v->domain->home, &n->remove, home_removed); /* n may be freed from here on */
	order_resume_parked(v);
}

/* ---- home ----------------------------------------------------------------------------------- */

static void tell(struct range_lock *l, struct order_view *v, bool late)
{
	struct lock_note *n = &l->notes[reactor_index(v->reactor)];

	assert(!n->lock);
	l->acks += !late;
	n->lock = l;
	n->view = v;
	n->late = late;
	post(v->reactor, &n->add, view_add);
}

void order_subscribe(struct order_view *v)
{
	struct range_lock *l;

	v->domain->views[reactor_index(v->reactor)] = v;
	cds_list_for_each_entry(l, &v->domain->locks, link)
		if (l->state != LOCK_LEAVING)
			tell(l, v, true);
}

/* An older lock that is leaving does not count: its request has exited. */
static bool behind_older(const struct range_lock *l)
{
	const struct range_lock *older;

	cds_list_for_each_entry(older, &l->view->domain->locks, link) {
		if (older == l)
			break;
		if (older->state != LOCK_LEAVING && spans_meet(&older->range, &l->range))
			return true;
	}
	return false;
}

static void try_grant(struct range_lock *l)
{
	if (l->state != LOCK_QUEUED || l->acks || behind_older(l))
		return;
	l->state = LOCK_GRANTED;
	post(l->view->reactor, &l->request, requester_granted);
}

static void home_requested(struct msg *m)
{
	struct range_lock *l = caa_container_of(m, struct range_lock, request);
	struct order_domain *d = l->view->domain;

	cds_list_add_tail(&l->link, &d->locks);
	for (unsigned i = 0; i < reactor_count(); i++)
		if (d->views[i] && (!MUTATION(MUT_HOLD_LOCAL) || d->views[i] == l->view))
			tell(l, d->views[i], false);
	assert(l->acks > 0); /* the requester's own view */
	l->unaware = l->acks;
}

static void home_enforced(struct msg *m)
{
	struct range_lock *l = caa_container_of(m, struct lock_note, remove)->lock;

	assert(l->state == LOCK_QUEUED && l->unaware > 0);
	if (!--l->unaware)
		post(l->view->reactor, &l->release, requester_enforced);
}

static void home_drained(struct msg *m)
{
	struct range_lock *l = caa_container_of(m, struct lock_note, add)->lock;

	if (l->state == LOCK_LEAVING) /* home_removed() follows */
		return;
	assert(l->state == LOCK_QUEUED && l->acks > 0);
	l->acks--;
	try_grant(l);
}

static void home_released(struct msg *m)
{
	struct range_lock *l = caa_container_of(m, struct range_lock, release), *other;

	assert(l->state != LOCK_LEAVING);
	l->state = LOCK_LEAVING;
	cds_list_for_each_entry(other, &l->view->domain->locks, link)
		if (spans_meet(&other->range, &l->range))
			try_grant(other);
	l->acks = 0;
	for (unsigned i = 0; i < reactor_count(); i++) {
		struct lock_note *n = &l->notes[i];

		if (!n->lock)
			continue;
		l->acks++;
		post(n->view->reactor, &n->remove, view_remove);
	}
}

static void home_removed(struct msg *m)
{
	struct range_lock *l = caa_container_of(m, struct lock_note, remove)->lock;

	assert(l->state == LOCK_LEAVING && l->acks > 0);
	if (--l->acks)
		return;
	cds_list_del(&l->link);
	post(l->view->reactor, &l->release, requester_removed);
}

/* ---- the requester -------------------------------------------------------------------------- */

static void requester_enforced(struct msg *m)
{
	struct range_lock *l = caa_container_of(m, struct range_lock, release);

	l->enforced(l);
}

static void requester_granted(struct msg *m)
{
	struct range_lock *l = caa_container_of(m, struct range_lock, request);

	if (!l->released)
		l->granted(l);
}

static void requester_removed(struct msg *m)
{
	struct range_lock *l = caa_container_of(m, struct range_lock, release);
	struct order_req *r = l->req;

	spans_free(&l->range);
	free(l);
	r->client->ops->put(r);
}

struct range_lock *range_lock_new(struct order_req *r, const struct spans *range, bool exclusive,
				  void (*granted)(struct range_lock *l))
{
	struct range_lock *l = calloc(1, sizeof(*l) + reactor_count() * sizeof(l->notes[0]));

	if (!l)
		return NULL;
	l->req = r;
	l->view = r->client->view;
	l->range = *range;
	l->exclusive = exclusive;
	l->granted = granted;
	r->client->ops->get(r);
	return l;
}

void range_lock_request(struct range_lock *l)
{
	post(l->view->domain->home, &l->request, home_requested);
}

void range_lock_release(struct range_lock *l)
{
	assert(!l->released);
	l->released = true;
	post(l->view->domain->home, &l->release, home_released);
}
