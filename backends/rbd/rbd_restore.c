/* SPDX-License-Identifier: Apache-2.0 */
/* Part of rbd_snapshot.h: overwrites an image with the data of a backup. */
#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

#include "backends/rbd/rbd.h"
#include "backends/rbd/rbd_snapshot.h"

enum { QUEUE_DEPTH = 16, ZERO_MAX = 256 << 20 };

struct writer {
	const struct image *image;
	sem_t slots;
	_Atomic int err;
};

struct request {
	struct writer *writer;
	char data[];
};

static void take_slots(struct writer *w, unsigned n)
{
	while (n)
		n -= !sem_wait(&w->slots);
}

static void request_end(struct request *rq, rbd_completion_t done, ssize_t result)
{
	struct writer *w = rq->writer;

	if (result < 0)
		w->err = (int)result;
	if (done)
		w->image->ceph->rbd_aio_release(done);
	free(rq);
	sem_post(&w->slots);
}

static void completed(rbd_completion_t done, void *arg)
{
	struct request *rq = arg;

	request_end(rq, done, rq->writer->image->ceph->rbd_aio_get_return_value(done));
}

/* len 0: a flush, which librbd completes after all earlier writes. */
static int submit(struct writer *w, uint64_t off, const void *data, size_t len)
{
	const struct ceph *c = w->image->ceph;
	struct request *rq = malloc(sizeof(*rq) + (data ? len : 0));
	rbd_completion_t done = NULL;
	int r;

	if (!rq)
		return -ENOMEM;
	rq->writer = w;
	take_slots(w, 1);
	r = c->rbd_aio_create_completion(rq, completed, &done);
	if (!r && data)
		r = c->rbd_aio_write(w->image->image, off, len, memcpy(rq->data, data, len), done);
	else if (!r && len)
		r = c->rbd_aio_write_zeroes(w->image->image, off, len, done, 0, 0);
	else if (!r)
		r = c->rbd_aio_flush(w->image->image, done);
	if (r)
		request_end(rq, done, r);
	return w->err;
}

static int write_range(void *writer, uint64_t off, const void *data, uint64_t len)
{
	int err = 0;

	for (uint64_t n; !err && len; off += n, len -= n) {
		n = data || len < ZERO_MAX ? len : ZERO_MAX;
		err = submit(writer, off, data, n);
	}
	return err;
}

static int ignore_progress(uint64_t done, uint64_t total, void *arg)
{
	return 0;
}

int image_restore(const struct image *m, const char *name, uint64_t size,
		  int (*fill)(void *arg, image_write_fn *write, void *writer), void *arg)
{
	struct writer w = { m };
	uint64_t end = size;
	int err = image_rollback_begin(m, name, &end, ignore_progress, NULL);

	sem_init(&w.slots, 0, QUEUE_DEPTH);
	err = err ?: m->ceph->rbd_resize(m->image, end) ?: fill(arg, write_range, &w);
	err = err ?: write_range(&w, size, NULL, end - size) ?: submit(&w, 0, NULL, 0);
	take_slots(&w, QUEUE_DEPTH);
	sem_destroy(&w.slots);
	if (!err)
		err = w.err;
	return err ?: m->ceph->rbd_metadata_remove(m->image, ROLLBACK_KEY);
}
