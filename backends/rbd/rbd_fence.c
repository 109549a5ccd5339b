/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/rbd/rbd_fence.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the blocklist --------------------------------------------------------------------------- */

int rbd_blocklist_add(const struct ceph *c, rados_t cluster, const char *address)
{
	char text[256];
	const char *command = text;
	int r;

	snprintf(text, sizeof(text),
		 "{\"prefix\": \"osd blocklist\", \"blocklistop\": \"add\", \"addr\": \"%.95s\", "
		 "\"expire\": %d.0}",
		 address, RBD_FENCE_S);
	r = c->rados_mon_command(cluster, &command, 1, NULL, 0, NULL, NULL, NULL, NULL);
	return r < 0 ? r : 0;
}

int rbd_blocklist_get(const struct ceph *c, rados_t cluster, char **list)
{
	const char *command = "{\"prefix\": \"osd blocklist ls\"}";
	char *text = NULL;
	size_t len = 0;
	int r = c->rados_mon_command(cluster, &command, 1, NULL, 0, &text, &len, NULL, NULL);

	*list = r < 0 ? NULL : strndup(text ? text : "", len);
	if (text)
		c->rados_buffer_free(text);
	return r < 0 ? r : *list ? 0 : -ENOMEM;
}

/* A line is "ADDRESS EXPIRY". */
bool rbd_blocklist_has(const char *list, const char *address)
{
	const size_t len = strlen(address);

	for (const char *at = list; len && (at = strstr(at, address)); at += len)
		if ((at == list || at[-1] == '\n') && strchr(" \n", at[len]))
			return true;
	return false;
}

static bool is_fenced(const struct ceph *c, rados_t cluster, const char *address)
{
	char *list;
	const bool is = !rbd_blocklist_get(c, cluster, &list) && rbd_blocklist_has(list, address);

	free(list);
	return is;
}

/*
 * All images of a gateway have one client. Adding an entry takes the monitors up to a second, so
 * only the first image does that. The others wait for it, and then read the list, which is quick.
 */
int rbd_fence(const struct ceph *c, rados_t cluster, const char *address)
{
	static pthread_mutex_t one = PTHREAD_MUTEX_INITIALIZER;
	static char added[RBD_FENCES_MAX][RBD_ADDRESS_MAX];
	static unsigned next;
	bool known = false;
	int r = 0;

	pthread_mutex_lock(&one);
	for (unsigned i = 0; i < RBD_FENCES_MAX; i++)
		known |= !strcmp(added[i], address);
	if (!known)
		r = rbd_blocklist_add(c, cluster, address);
	if (!known && !r)
		snprintf(added[next++ % RBD_FENCES_MAX], sizeof(added[0]), "%s", address);
	pthread_mutex_unlock(&one);
	return known && !is_fenced(c, cluster, address) ? rbd_blocklist_add(c, cluster, address)
							: r;
}

/* ---- predecessors ---------------------------------------------------------------------------- */

static struct {
	pthread_mutex_t lock;
	struct rbd_predecessor all[RBD_FENCES_MAX];
	unsigned n;
} queue = { .lock = PTHREAD_MUTEX_INITIALIZER };

void rbd_predecessor_put(const struct rbd_predecessor *p)
{
	unsigned i = 0;

	pthread_mutex_lock(&queue.lock);
	while (i < queue.n && strcmp(queue.all[i].address, p->address) != 0)
		i++;
	if (i < queue.n)
		queue.all[i].fenced |= p->fenced;
	else if (i < RBD_FENCES_MAX)
		queue.all[queue.n++] = *p;
	pthread_mutex_unlock(&queue.lock);
}

unsigned rbd_predecessors_take(struct rbd_predecessor out[RBD_FENCES_MAX])
{
	unsigned n;

	pthread_mutex_lock(&queue.lock);
	n = queue.n;
	memcpy(out, queue.all, n * sizeof(*out));
	queue.n = 0;
	pthread_mutex_unlock(&queue.lock);
	return n;
}
