/* SPDX-License-Identifier: Apache-2.0 */
#include "target/observe/paths.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/log/log.h"
#include "target/loop/reactor.h"

enum {
	BUCKETS = 1024,
	/*
	 * Hosts that have lost all paths and may come back on fewer. If there are more, all of them
	 * are forgotten: anybody can make up names.
	 */
	AWAY_MAX = 1024,
};

struct host {
	struct host *next;
	unsigned paths;
	unsigned lost; /* and not come back */
	uint64_t since_ms;
	bool logged;
	const char *initiator; /* behind the target in names */
	char names[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct host *buckets[BUCKETS];
static unsigned away;

/* FNV-1a. */
static struct host **find(const char *target, const char *initiator)
{
	uint32_t h = 2166136261u;
	struct host **at;

	for (const char *p = initiator; *p; p++)
		h = (h ^ (uint8_t)*p) * 16777619u;
	for (const char *p = target; *p; p++)
		h = (h ^ (uint8_t)*p) * 16777619u;
	at = &buckets[h % BUCKETS];
	while (*at && (strcmp((*at)->initiator, initiator) || strcmp((*at)->names, target)))
		at = &(*at)->next;
	return at;
}

static struct host *host_new(const char *target, const char *initiator)
{
	size_t t = strlen(target) + 1, i = strlen(initiator) + 1;
	struct host *h = calloc(1, sizeof(*h) + t + i);

	if (!h)
		return NULL;
	memcpy(h->names, target, t);
	memcpy(h->names + t, initiator, i);
	h->initiator = h->names + t;
	return h;
}

static void forget(struct host **at)
{
	struct host *h = *at;

	*at = h->next;
	free(h);
}

/* The caller has the lock. */
static void forget_away(void)
{
	for (unsigned i = 0; i < BUCKETS; i++)
		for (struct host **at = &buckets[i]; *at;)
			if ((*at)->paths)
				at = &(*at)->next;
			else
				forget(at);
	away = 0;
}

/* Adds a path; returns its host, or NULL. The caller has the lock. */
static struct host *path_add(const char *target, const char *initiator)
{
	struct host **at = find(target, initiator), *h = *at;

	if (!h)
		h = *at = host_new(target, initiator);
	if (h) {
		away -= !h->paths && h->lost;
		h->paths++;
	}
	return h;
}

void path_begins(const char *target, const char *initiator)
{
	struct host *h;
	bool back = false;

	pthread_mutex_lock(&lock);
	h = path_add(target, initiator);
	if (h) {
		h->lost -= h->lost != 0;
		back = h->logged;
		h->logged = false;
	}
	pthread_mutex_unlock(&lock);
	if (back)
		log_info("event=path_back ini=%s target=%s", initiator, target);
}

void path_ends(const char *target, const char *initiator, bool logged_out)
{
	struct host **at;

	pthread_mutex_lock(&lock);
	at = find(target, initiator);
	if (*at && (*at)->paths) {
		struct host *h = *at;

		h->paths--;
		if (!logged_out) {
			h->lost++;
			h->since_ms = reactor_now_ms();
		}
		if (!h->paths && (logged_out || !h->lost))
			forget(at);
		else if (!h->paths && ++away > AWAY_MAX)
			forget_away();
	}
	pthread_mutex_unlock(&lock);
}

struct paths_lost paths_lost(const char *target, const char *initiator)
{
	struct paths_lost lost = { 0 };
	const struct host *h;

	pthread_mutex_lock(&lock);
	h = *find(target, initiator);
	if (h)
		lost = (struct paths_lost){ h->lost, h->since_ms, h->logged };
	pthread_mutex_unlock(&lock);
	return lost;
}

void path_resumes(const char *target, const char *initiator, struct paths_lost lost)
{
	struct host *h;

	pthread_mutex_lock(&lock);
	h = path_add(target, initiator);
	if (h) {
		h->lost = lost.count;
		h->since_ms = lost.since_ms;
		h->logged = lost.logged;
	}
	pthread_mutex_unlock(&lock);
}

static bool has_one_left(const struct host *h, uint64_t now)
{
	return h->paths == 1 && h->lost && now >= h->since_ms + PATHS_MS;
}

/* Calls fn for each host with one path left; with `fresh` only if that was not logged yet. */
static unsigned left_each(uint64_t now, bool fresh,
			  void (*fn)(struct host *h, struct path_left *to), struct path_left *v)
{
	unsigned n = 0;

	for (unsigned i = 0; i < BUCKETS; i++)
		for (struct host *h = buckets[i]; h; h = h->next)
			if (has_one_left(h, now) && !(fresh && h->logged)) {
				if (fn)
					fn(h, &v[n]);
				n++;
			}
	return n;
}

static void left_put(struct host *h, struct path_left *to)
{
	snprintf(to->target, sizeof(to->target), "%s", h->names);
	snprintf(to->initiator, sizeof(to->initiator), "%s", h->initiator);
	to->had = h->paths + h->lost;
	to->since_ms = h->since_ms;
}

static struct path_left *left(uint64_t now, unsigned *n, bool fresh)
{
	struct path_left *v;

	pthread_mutex_lock(&lock);
	*n = left_each(now, fresh, NULL, NULL);
	v = *n ? calloc(*n, sizeof(*v)) : NULL;
	*n = v ? left_each(now, fresh, left_put, v) : 0;
	pthread_mutex_unlock(&lock);
	return v;
}

static int order(const void *a, const void *b)
{
	const struct path_left *x = a, *y = b;
	int d = strcmp(x->target, y->target);

	return d ? d : strcmp(x->initiator, y->initiator);
}

struct path_left *paths_left(uint64_t now_ms, unsigned *n)
{
	struct path_left *v = left(now_ms, n, false);

	if (*n)
		qsort(v, *n, sizeof(*v), order);
	return v;
}

void paths_log(void)
{
	unsigned n;
	struct path_left *v = left(reactor_now_ms(), &n, true);

	for (unsigned i = 0; i < n; i++)
		log_warn("event=path_lost ini=%s target=%s had=%u msg=\"this host has one path "
			 "left\"",
			 v[i].initiator, v[i].target, v[i].had);
	free(v);
}

void paths_forget(void)
{
	pthread_mutex_lock(&lock);
	forget_away();
	pthread_mutex_unlock(&lock);
}
