/* SPDX-License-Identifier: Apache-2.0 */
#include "target/order/stale_write.h"

#include <assert.h>

#include "target/base/mutate.h"
#include "target/order/write_map.h"

void stale_set_init(struct stale_set *s, unsigned id)
{
	*s = (struct stale_set){ .id = id };
	pthread_mutex_init(&s->mutex, NULL);
	CDS_INIT_LIST_HEAD(&s->watches);
}

void stale_set_fini(struct stale_set *s)
{
	pthread_mutex_destroy(&s->mutex);
}

/* With the mutex held. */
static void count_range(struct stale_set *s, struct span range, int n)
{
	if (range.len > WRITE_MAP_MAX)
		__atomic_add_fetch(&s->wide, n, __ATOMIC_RELAXED);
	else
		write_map_add_waiting(s->id, range, n);
	__atomic_store_n(&s->count, s->count + n, __ATOMIC_RELAXED);
}

static bool may_overlap(const struct stale_set *s, struct span range)
{
	return range.len > WRITE_MAP_MAX || __atomic_load_n(&s->wide, __ATOMIC_RELAXED) ||
	       write_map_has_waiting(s->id, range);
}

void stale_watch(struct stale_set *s, struct stale_watch *w, const void *session,
		 const struct spans *range)
{
	pthread_mutex_lock(&s->mutex);
	/* The new range first: the counters are read without the mutex, and must show no gap. */
	count_range(s, range->all, 1);
	if (w->ticket) {
		count_range(s, w->range.all, -1);
	} else {
		w->ticket = ++s->tickets;
		w->stale = false;
		w->session = session;
		cds_list_add_tail(&w->link, &s->watches);
	}
	w->range = *range;
	pthread_mutex_unlock(&s->mutex);
}

/* With the mutex held. */
static void watch_remove(struct stale_set *s, struct stale_watch *w)
{
	assert(w->ticket && s->count > 0);
	count_range(s, w->range.all, -1);
	cds_list_del(&w->link);
	w->ticket = 0;
}

bool stale_check(struct stale_set *s, struct stale_watch *w, const void *session,
		 const struct spans *range)
{
	uint64_t ticket = UINT64_MAX;
	struct stale_watch *other;
	bool stale = false;

	if (!w->ticket && !(range && may_overlap(s, range->all)))
		return false;
	pthread_mutex_lock(&s->mutex);
	if (w->ticket) {
		ticket = w->ticket;
		stale = w->stale && !MUTATION(MUT_WAITED_TOO_LONG);
		watch_remove(s, w);
	}
	if (range && !stale)
		cds_list_for_each_entry(other, &s->watches, link)
			other->stale |= other->ticket < ticket && other->session != session &&
					spans_meet(&other->range, range);
	pthread_mutex_unlock(&s->mutex);
	return stale;
}

bool stale_marked(struct stale_set *s, const struct stale_watch *w)
{
	bool stale;

	pthread_mutex_lock(&s->mutex);
	stale = w->stale;
	pthread_mutex_unlock(&s->mutex);
	return stale;
}

void stale_forget(struct stale_set *s, struct stale_watch *w)
{
	pthread_mutex_lock(&s->mutex);
	watch_remove(s, w);
	pthread_mutex_unlock(&s->mutex);
}
