/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Unit attentions that a nexus has not acknowledged yet. Home adds those of a change before it
 * publishes the change. The gate of a nexus takes them when it learns of the change. A nexus that
 * has no gate gets them with its next one (SPC-4 5.13.11). A session that ends gives back those of
 * all kinds that its initiator has not acknowledged.
 *
 * What a gate has taken stays on the list until it is acknowledged. The list is stored with each
 * change of reservations, so that a restart of the daemon forgets nothing.
 *
 * There is a lock. But only changes of a LU and the opening and closing of gates use it, no I/O.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "target/lu/lu.h"
#include "target/state/saved.h"

enum {
	/* Those of one change, and as many for nexuses that have not come back. */
	OWED_MAX = 2 * (PR_REGISTRANTS_MAX + 1),
	OWED_FIRST = 16,
};

void pending_uas_init(struct pending_uas *o)
{
	pthread_mutex_init(&o->lock, NULL);
}

void pending_uas_free(struct pending_uas *o)
{
	pthread_mutex_destroy(&o->lock);
	free(o->v);
}

/* Locked. Removes the oldest entries, as many as `gone`, of those that have nothing of `but`. */
static uint32_t give_up(struct pending_uas *o, uint32_t gone, uint32_t but)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < o->n; i++) {
		if (gone && !((o->v[i].ua | o->v[i].out) & but))
			gone--;
		else if (kept++ != i)
			o->v[kept - 1] = o->v[i];
	}
	o->n = kept;
	return gone;
}

/* Locked. */
static bool make_room(struct pending_uas *o, uint32_t n)
{
	uint32_t room = o->room ? o->room : OWED_FIRST;
	struct owed *v;

	assert(n <= PR_REGISTRANTS_MAX + 1);
	/* The oldest go: their nexuses have been away for the longest time. */
	if (o->n + n > OWED_MAX)
		give_up(o, give_up(o, o->n + n - OWED_MAX, UA_OWN), 0);
	while (room < o->n + n)
		room *= 2;
	if (room == o->room)
		return true;
	v = realloc(o->v, room * sizeof(*v));
	if (!v)
		return false;
	o->v = v;
	o->room = room;
	return true;
}

bool pending_uas_reserve(struct pending_uas *o, uint32_t n)
{
	bool ok;

	if (!n)
		return true;
	pthread_mutex_lock(&o->lock);
	ok = make_room(o, n);
	pthread_mutex_unlock(&o->lock);
	return ok;
}

/* Locked. */
static struct owed *find(struct pending_uas *o, const struct nexus *who)
{
	for (uint32_t i = 0; i < o->n; i++)
		if (nexus_eq(&o->v[i].to, who))
			return &o->v[i];
	return NULL;
}

/* Locked. A nexus has one entry, and reports each unit attention once (SAM-5 5.14). */
static void put(struct pending_uas *o, const struct nexus *to, uint32_t ua)
{
	struct owed *e = find(o, to);

	if (e)
		e->ua |= ua;
	else if (make_room(o, 1))
		o->v[o->n++] = (struct owed){ .to = *to, .ua = ua };
}

void pending_uas_put(struct pending_uas *o, const struct ua_order *orders, uint32_t n)
{
	if (!n)
		return;
	pthread_mutex_lock(&o->lock);
	for (uint32_t i = 0; i < n; i++)
		put(o, &orders[i].to, 1u << orders[i].ua);
	pthread_mutex_unlock(&o->lock);
}

/* Locked. */
static void drop_if_empty(struct pending_uas *o, struct owed *e)
{
	if (e->ua | e->out)
		return;
	o->n--;
	memmove(e, e + 1, (size_t)(o->v + o->n - e) * sizeof(*e));
}

void pending_uas_return(struct pending_uas *o, const struct nexus *to, uint32_t ua, bool logged_out)
{
	struct owed *e;

	pthread_mutex_lock(&o->lock);
	e = find(o, to);
	if (e)
		e->out = 0;
	if (logged_out)
		ua &= UA_OWN;
	if (ua)
		put(o, to, ua);
	else if (e)
		drop_if_empty(o, e);
	o->behind |= ua || e;
	pthread_mutex_unlock(&o->lock);
}

uint32_t pending_uas_take(struct pending_uas *o, const struct nexus *who)
{
	struct owed *e;
	uint32_t ua = 0;

	pthread_mutex_lock(&o->lock);
	e = find(o, who);
	if (e) {
		ua = e->ua;
		e->out |= ua;
		e->ua = 0;
	}
	pthread_mutex_unlock(&o->lock);
	return ua;
}

void pending_uas_heard(struct pending_uas *o, const struct nexus *who, uint32_t ua)
{
	struct owed *e;

	pthread_mutex_lock(&o->lock);
	e = find(o, who);
	if (e && e->out & ua) {
		e->out &= ~ua;
		drop_if_empty(o, e);
		o->behind = true;
	}
	pthread_mutex_unlock(&o->lock);
}

/* ---- over a restart -------------------------------------------------------------------------- */

void pending_uas_load(struct pending_uas *o, const struct saved_image *img)
{
	pthread_mutex_lock(&o->lock);
	for (uint32_t i = 0; i < img->owed.n; i++)
		put(o, &img->owed.v[i].to, img->owed.v[i].ua);
	o->behind = img->power_on && img->owed.n;
	pthread_mutex_unlock(&o->lock);
}

void pending_uas_save(struct pending_uas *o, struct saved *s, struct saved_image *img,
		      void (*done)(void *arg, int err), void *arg)
{
	pthread_mutex_lock(&o->lock);
	img->owed.v = o->v;
	img->owed.n = o->n;
	saved_put(s, img, done, arg);
	o->behind = false;
	pthread_mutex_unlock(&o->lock);
}

void pending_uas_unsaved(struct pending_uas *o)
{
	pthread_mutex_lock(&o->lock);
	o->behind = true;
	pthread_mutex_unlock(&o->lock);
}

bool pending_uas_behind(struct pending_uas *o)
{
	bool behind;

	pthread_mutex_lock(&o->lock);
	behind = o->behind;
	pthread_mutex_unlock(&o->lock);
	return behind;
}
