/* SPDX-License-Identifier: Apache-2.0 */
#include <assert.h>
#include <limits.h>

#include "target/io/fileio_queue.h"

void fileio_queue_init(struct fileio_queue *q)
{
	*q = (struct fileio_queue){ .limit = UINT_MAX, .most = UINT_MAX };
	q->last = q->behind = &q->first;
}

void fileio_queue_put(struct fileio_queue *q, struct fileio *r)
{
	r->next = NULL;
	*q->last = r;
	q->last = &r->next;
}

struct fileio *fileio_queue_take(struct fileio_queue *q)
{
	struct fileio *r = q->first;

	if (!r || q->given >= q->limit || q->given >= q->most)
		return NULL;
	q->first = r->next;
	if (q->last == &r->next)
		q->last = &q->first;
	if (q->behind == &r->next)
		q->behind = &q->first;
	q->given++;
	return r;
}

void fileio_queue_ended(struct fileio_queue *q)
{
	assert(q->given);
	q->given--;
	/* Raise the limit only if there is one, and while requests wait. */
	if (!q->first || q->limit == UINT_MAX || ++q->ended < FILEIO_QUEUE_STEP)
		return;
	q->ended = 0;
	q->limit++;
}

bool fileio_queue_refused(struct fileio_queue *q, struct fileio *r, uint64_t times)
{
	assert(q->given && times);
	if (times > 1 || q->given <= FILEIO_QUEUE_LEAST || r->len > q->fits)
		return false;
	q->given--;
	q->limit = q->given - q->given / 8;
	q->ended = 0;
	r->next = *q->behind;
	*q->behind = r;
	q->behind = &r->next;
	if (!r->next)
		q->last = &r->next;
	return true;
}
