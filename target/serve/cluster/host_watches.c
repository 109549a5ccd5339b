/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cluster/host_watches.h"

#include <search.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "scsi/nexus.h"

enum { ABSENT_HOSTS_MAX = 16384, KEY_MAX = 2 * (ISCSI_NAME_MAX + 1) };

struct known_host {
	struct known_host *next;
	struct host_watch watch;
	bool has_session;
	char key[]; /* "TARGET INITIATOR" */
};

static struct known_host *entries; /* the newest first */
static void *keys;		   /* a tree of their keys, for tsearch() */

static int compare_keys(const void *a, const void *b)
{
	return strcmp(a, b);
}

static struct known_host *known_host_add(const char *key)
{
	const size_t size = strlen(key) + 1;
	struct known_host *e = calloc(1, sizeof(*e) + size);

	if (!e)
		return NULL;
	memcpy(e->key, key, size);
	if (!tsearch(e->key, &keys, compare_keys)) {
		free(e);
		return NULL;
	}
	e->next = entries;
	entries = e;
	return e;
}

/* Also writes its key. */
static struct known_host *known_host_find(const char *target, const char *initiator,
					  char key[KEY_MAX])
{
	char *const *found;

	(void)snprintf(key, KEY_MAX, "%s %s", target, initiator);
	found = (char *const *)tfind(key, &keys, compare_keys);
	return found ? (struct known_host *)(*found - offsetof(struct known_host, key)) : NULL;
}

struct host_watch *host_watches_get(const char *target, const char *initiator)
{
	char key[KEY_MAX];
	struct known_host *e = known_host_find(target, initiator, key) ?: known_host_add(key);

	if (!e)
		return NULL;
	e->has_session = true;
	return &e->watch;
}

const struct host_watch *host_watches_find(const char *target, const char *initiator)
{
	char key[KEY_MAX];
	const struct known_host *e = known_host_find(target, initiator, key);

	return e ? &e->watch : NULL;
}

uint64_t host_watches_sweep(uint64_t now)
{
	uint64_t first = UINT64_MAX;
	unsigned absent = 0;

	for (struct known_host **link = &entries, *e; (e = *link);) {
		bool keep = e->has_session;

		if (!keep) {
			host_watch_absent(&e->watch, now);
			keep = e->watch.state != HOST_UNKNOWN && ++absent <= ABSENT_HOSTS_MAX;
		}
		e->has_session = false;
		if (keep) {
			if (e->watch.state == HOST_ABSENT && e->watch.until < first)
				first = e->watch.until;
			link = &e->next;
			continue;
		}
		*link = e->next;
		tdelete(e->key, &keys, compare_keys);
		free(e);
	}
	return first;
}

void host_watches_each_absent(const char *target, void (*visit)(void *arg, const char *initiator),
			      void *arg)
{
	const size_t len = strlen(target);

	for (const struct known_host *e = entries; e; e = e->next)
		if (e->watch.state == HOST_ABSENT && !strncmp(e->key, target, len) &&
		    e->key[len] == ' ')
			visit(arg, e->key + len + 1);
}
