/* SPDX-License-Identifier: Apache-2.0 */
#include "target/io/crew.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "target/log/log.h"
#include "target/io/thread_limit.h"

enum { POSTS = 256 }; /* size of the hash table */

struct post {
	struct crew *crew;
	uintptr_t key;
	struct post *next;		     /* with the same hash */
	struct cds_wfcq_node *first, **last; /* jobs that no thread has started */
	unsigned threads;		     /* working here */
	bool ready;			     /* it is in crew.ready, because it has such jobs */
	struct post *next_ready;
};

struct crew {
	struct post common;   /* the post with key 0 */
	pthread_mutex_t lock; /* protects all members below, and the posts */
	pthread_cond_t wake;  /* idle threads and crew_free() wait for it */
	char name[8];
	unsigned shared;
	unsigned count, numbers; /* threads now; threads ever made */
	unsigned resting;	 /* idle threads */
	unsigned starting;	 /* threads being made: 0 or 1 */
	unsigned extra;		 /* threads at work beyond the first of each post */
	bool closed, at_limit;	 /* at_limit: the system allowed no more threads */
	time_t retry_at;	 /* earliest time to try again to make one, seconds */
	unsigned surplus;	 /* the least number of idle threads since */
	time_t since;		 /* this time, seconds */
	struct post *ready, **ready_end;
	struct post *posts[POSTS];
	bool ended;	/* a thread has ended and was not joined yet: */
	pthread_t last; /* this one */
};

static time_t seconds(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec;
}

/* ---- the next job (all locked) -------------------------------------------------------------- */

/* Whether one more thread may work there. A post may use a quarter of the free shared threads. */
static bool post_may(const struct post *p)
{
	const struct crew *c = p->crew;

	return !p->threads || p->threads - 1 < (c->shared - c->extra + 3) / 4;
}

static void ready_put(struct post *p)
{
	struct crew *c = p->crew;

	p->next_ready = NULL;
	*c->ready_end = p;
	c->ready_end = &p->next_ready;
	p->ready = true;
}

/* Takes the first post that may get a thread out of the list. */
static struct post *ready_take(struct crew *c)
{
	struct post **at = &c->ready, *p;

	while ((p = *at) && !post_may(p))
		at = &p->next_ready;
	if (!p)
		return NULL;
	*at = p->next_ready;
	if (c->ready_end == &p->next_ready)
		c->ready_end = at;
	p->ready = false;
	return p;
}

static bool ready_any(const struct crew *c)
{
	for (const struct post *p = c->ready; p; p = p->next_ready)
		if (post_may(p))
			return true;
	return false;
}

static struct msg *post_take(struct post *p)
{
	struct cds_wfcq_node *n = p->first;

	p->first = n->next;
	if (p->first)
		ready_put(p);
	else
		p->last = &p->first;
	return caa_container_of(n, struct msg, node);
}

/* ---- threads -------------------------------------------------------------------------------- */

static void *crew_main(void *arg);

/* Starts a thread. Returns 0 or -errno. Releases the lock meanwhile. */
static int thread_make(struct crew *c)
{
	pthread_t thread;
	int err;

	c->count++;
	c->starting = 1;
	pthread_mutex_unlock(&c->lock);
	err = -pthread_create(&thread, NULL, crew_main, c);
	pthread_mutex_lock(&c->lock);
	if (!err)
		return 0;
	c->starting = 0;
	c->count--;
	c->retry_at = seconds() + 1;
	return err;
}

/* Makes sure that one thread is idle, so no job waits for jobs that hang. May release the lock. */
static void crew_spare(struct crew *c)
{
	char why[160];
	unsigned have;
	int err;

	if (c->resting || c->starting || c->closed || (c->at_limit && seconds() < c->retry_at))
		return;
	err = thread_make(c);
	if (!err == !c->at_limit)
		return;
	c->at_limit = err;
	have = c->count;
	pthread_mutex_unlock(&c->lock);
	if (err)
		log_warn("event=threads_short crew=%s have=%u errno=%d why=%s "
			 "effect=\"fewer jobs that may block run at a time\"",
			 c->name, have, -err, LOG_Q(thread_limit(why, sizeof(why))));
	else
		log_info("event=threads_enough crew=%s have=%u", c->name, have);
	pthread_mutex_lock(&c->lock);
}

/*
 * Whether this thread may end: more than one thread was idle all the time in the last CREW_REST_S.
 */
static bool crew_too_many(struct crew *c)
{
	time_t now = seconds();
	bool leave;

	if (c->resting < c->surplus)
		c->surplus = c->resting;
	if (now - c->since < CREW_REST_S)
		return false;
	leave = c->surplus > 0;
	if (leave)
		c->surplus--;
	else {
		c->surplus = c->resting;
		c->since = now;
	}
	return leave;
}

/* Waits for a job. Returns false if this thread is no longer needed. */
static bool crew_rest(struct crew *c)
{
	struct timespec until;

	if (crew_too_many(c))
		return false;
	c->resting++;
	if (c->resting > 1) {
		clock_gettime(CLOCK_MONOTONIC, &until);
		until.tv_sec += CREW_REST_S;
		pthread_cond_timedwait(&c->wake, &c->lock, &until);
	} else {
		pthread_cond_wait(&c->wake, &c->lock);
	}
	c->resting--;
	if (c->resting < c->surplus)
		c->surplus = c->resting;
	return true;
}

/* Runs the next job of the post, without the lock. */
static void crew_work(struct crew *c, struct post *p)
{
	struct msg *m = post_take(p);

	c->extra += p->threads++ > 0;
	crew_spare(c);
	pthread_mutex_unlock(&c->lock);
	m->fn(m);
	pthread_mutex_lock(&c->lock);
	c->extra -= --p->threads > 0;
}

static void *crew_main(void *arg)
{
	struct crew *c = arg;
	pthread_t before;
	char name[16];
	bool join;

	pthread_mutex_lock(&c->lock);
	c->starting = 0;
	snprintf(name, sizeof(name), "hf-%s%u", c->name, c->numbers++ % 10000);
	pthread_setname_np(pthread_self(), name);
	while (!c->closed) {
		struct post *p = ready_take(c);

		if (p)
			crew_work(c, p);
		else if (!crew_rest(c))
			break;
	}
	/* Each thread joins the one that ended before it. crew_free() joins the last. */
	join = c->ended;
	before = c->last;
	c->ended = true;
	c->last = pthread_self();
	c->count--;
	pthread_cond_broadcast(&c->wake);
	pthread_mutex_unlock(&c->lock);
	if (join)
		pthread_join(before, NULL);
	return NULL;
}

static void post_init(struct post *p, struct crew *c)
{
	p->crew = c;
	p->last = &p->first;
}

/* ---- interface ------------------------------------------------------------------------------ */

struct crew *crew_new(const char *name, unsigned shared)
{
	struct crew *c = calloc(1, sizeof(*c));
	pthread_condattr_t attr;
	int err;

	if (!c)
		return NULL;
	snprintf(c->name, sizeof(c->name), "%s", name);
	c->shared = shared;
	c->ready_end = &c->ready;
	post_init(&c->common, c);
	c->since = seconds();
	pthread_mutex_init(&c->lock, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&c->wake, &attr);
	pthread_condattr_destroy(&attr);
	pthread_mutex_lock(&c->lock);
	err = thread_make(c);
	pthread_mutex_unlock(&c->lock);
	if (!err)
		return c;
	crew_free(c);
	errno = -err;
	return NULL;
}

void crew_free(struct crew *c)
{
	struct post *p;

	if (!c)
		return;
	pthread_mutex_lock(&c->lock);
	c->closed = true;
	pthread_cond_broadcast(&c->wake);
	while (c->count)
		pthread_cond_wait(&c->wake, &c->lock);
	pthread_mutex_unlock(&c->lock);
	if (c->ended)
		pthread_join(c->last, NULL);
	for (unsigned i = 0; i < POSTS; i++)
		while ((p = c->posts[i])) {
			c->posts[i] = p->next;
			free(p);
		}
	pthread_cond_destroy(&c->wake);
	pthread_mutex_destroy(&c->lock);
	free(c);
}

struct post *crew_post(struct crew *c, uintptr_t key)
{
	struct post **list = &c->posts[(key ^ key >> 4 ^ key >> 12) % POSTS], *p;

	if (!key)
		return &c->common;
	pthread_mutex_lock(&c->lock);
	for (p = *list; p && p->key != key; p = p->next)
		;
	if (!p && (p = calloc(1, sizeof(*p)))) {
		post_init(p, c);
		p->key = key;
		p->next = *list;
		*list = p;
	}
	pthread_mutex_unlock(&c->lock);
	return p ? p : &c->common;
}

void crew_put(struct post *p, struct msg *m)
{
	struct crew *c = p->crew;
	bool wake;

	assert(m->fn);
	m->node.next = NULL;
	pthread_mutex_lock(&c->lock);
	*p->last = &m->node;
	p->last = &m->node.next;
	if (!p->ready)
		ready_put(p);
	wake = c->resting && post_may(p);
	pthread_mutex_unlock(&c->lock);
	if (wake)
		pthread_cond_signal(&c->wake);
}

void crew_tick(struct crew *c)
{
	pthread_mutex_lock(&c->lock);
	if (ready_any(c))
		crew_spare(c);
	pthread_mutex_unlock(&c->lock);
}

unsigned crew_threads(struct crew *c)
{
	unsigned n;

	pthread_mutex_lock(&c->lock);
	n = c->count;
	pthread_mutex_unlock(&c->lock);
	return n;
}
