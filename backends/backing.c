/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/backing.h"

#include <pthread.h>

#include "backends/backend.h"

/* Protects `backing` of all backends: a query may run while a LUN is being closed. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

bool backing_same(const struct backing_chain *a, const struct backing_chain *b)
{
	if (a->n != b->n)
		return false;
	for (unsigned i = 0; i < a->n; i++) {
		const struct backing_file *x = &a->files[i], *y = &b->files[i];

		if (x->device != y->device || x->inode != y->inode || x->qcow2 != y->qcow2)
			return false;
	}
	return true;
}

void backing_publish(struct backend *be, const struct backing_chain *chain)
{
	pthread_mutex_lock(&lock);
	be->backing = chain;
	pthread_mutex_unlock(&lock);
}

void backing_each(const struct backend *be, void (*fn)(void *arg, const struct backing_file *f),
		  void *arg)
{
	while (be->next)
		be = be->next;
	pthread_mutex_lock(&lock);
	for (unsigned i = 0; be->backing && i < be->backing->n; i++)
		fn(arg, &be->backing->files[i]);
	pthread_mutex_unlock(&lock);
}
