/* SPDX-License-Identifier: Apache-2.0 */
#include "target/io/direct.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "target/io/inline_submit.h"
#include "target/io/thread_pool.h"
#include "target/loop/driver.h"
#include "target/base/mailbox.h"
#include "target/io/fileio_queue.h"

enum { DESCRIPTORS = 1024 }; /* size of the hash table */

/*
 * Requests for a thread that submits them. Reads and writes have separate ones, so a write that
 * blocks does not delay reads.
 */
struct mouth {
	struct pile pile;
	unsigned busy; /* atomic: a thread submits the requests, or will */
	struct msg leave;
	struct job_group *post;
	struct descriptor *of;
};

struct descriptor {
	struct mouth reads, writes;
	struct fileio_queue queue;
	int fd;
	bool waits;		    /* submitting may block */
	struct inline_submit *calm; /* if waits: says when it does not; NULL: never */
	bool no_aio;		    /* a context could not be made */
	struct aio *aio;	    /* NULL: none yet */
	struct reactor *from;
	struct descriptor *next_here; /* on this reactor with the same hash */
	struct descriptor *next;      /* in all */
};

static struct descriptor *all; /* atomic: of all reactors */
static __thread struct descriptor *here[DESCRIPTORS];

/* ---- the thread that submits ---------------------------------------------------------------- */

static void direct_go(struct descriptor *d);

/* Call this when the kernel no longer has a request. */
static void descriptor_ended(struct descriptor *d)
{
	fileio_queue_ended(&d->queue);
	if (d->calm)
		inline_submit_completed(d->calm, reactor_now());
}

/* On the reactor, after a thread has done the whole request. */
static void direct_blocked(struct msg *m)
{
	struct fileio *r = (struct fileio *)(void *)((char *)m - offsetof(struct fileio, msg));
	struct descriptor *d = (struct descriptor *)(uintptr_t)r->priv[PRIV_OWNER];

	descriptor_ended(d);
	direct_go(d);
	fileio_finish(r);
}

static unsigned mouth_take(struct mouth *o, struct fileio **batch)
{
	unsigned n = 0;
	struct msg *m;

	while (n < AIO_BATCH && (m = pile_get(&o->pile)))
		batch[n++] = (struct fileio *)(void *)((char *)m - offsetof(struct fileio, msg));
	return n;
}

static void mouth_submit(struct mouth *o, struct fileio **batch, unsigned n)
{
	while (n) {
		int took = aio_give(o->of->aio, batch, n);

		if (took <= 0) {
			/* The request failed, or libaio has no place for it. Then do it here. */
			if (!took || took == -EAGAIN || !fileio_step(*batch, took))
				fileio_block(*batch);
			(*batch)->msg.fn = direct_blocked;
			reactor_send(o->of->from, &(*batch)->msg);
			took = 1;
		}
		batch += took;
		n -= (unsigned)took;
	}
}

static void mouth_serve(struct msg *leave)
{
	struct mouth *o = (struct mouth *)(void *)((char *)leave - offsetof(struct mouth, leave));
	struct fileio *batch[AIO_BATCH];
	unsigned n;

	do {
		while ((n = mouth_take(o, batch)))
			mouth_submit(o, batch, n);
		__atomic_store_n(&o->busy, 0, __ATOMIC_SEQ_CST);
		/* A request may have come before the store, without a new job. So check again. */
	} while (!pile_empty(&o->pile) && !__atomic_exchange_n(&o->busy, 1, __ATOMIC_SEQ_CST));
}

static void mouth_put(struct mouth *o, struct fileio *r)
{
	pile_put(&o->pile, &r->msg);
	if (!__atomic_exchange_n(&o->busy, 1, __ATOMIC_SEQ_CST))
		thread_pool_submit(o->post, &o->leave);
}

/* ---- descriptors ---------------------------------------------------------------------------- */

static int mouth_init(struct mouth *o, struct descriptor *d, enum post_use use)
{
	o->of = d;
	o->leave.fn = mouth_serve;
	o->post = workers_post(d->fd, use);
	return pile_init(&o->pile);
}

static void descriptor_free(struct descriptor *d)
{
	aio_free(d->aio);
	pile_fini(&d->reads.pile);
	pile_fini(&d->writes.pile);
	free(d);
}

static struct descriptor *descriptor_new(int fd)
{
	struct descriptor *d = aligned_alloc(64, (sizeof(*d) + 63) / 64 * 64);

	if (!d)
		return NULL;
	memset(d, 0, sizeof(*d));
	d->fd = fd;
	d->from = reactor_self();
	if (mouth_init(&d->reads, d, POST_READ) || mouth_init(&d->writes, d, POST_WRITE)) {
		free(d);
		return NULL;
	}
	fileio_queue_init(&d->queue);
	d->next = __atomic_load_n(&all, __ATOMIC_RELAXED);
	while (!__atomic_compare_exchange_n(&all, &d->next, d, true, __ATOMIC_RELEASE,
					    __ATOMIC_RELAXED))
		;
	return d;
}

void direct_free(void)
{
	struct descriptor *d;

	while ((d = all)) {
		all = d->next;
		descriptor_free(d);
	}
	inline_submit_free_all();
}

/*
 * Finds out whether the descriptor is a file or a device. Called for each first request after an
 * idle time, because the descriptor may have been closed and opened again. Does not ask network
 * file systems.
 */
static void descriptor_look(struct descriptor *d)
{
	struct inline_submit *calm = NULL;
	struct statx st;

	d->waits = statx(d->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) ||
		   !S_ISBLK(st.stx_mode);
	if (d->waits)
		calm = inline_submit_of(makedev(st.stx_dev_major, st.stx_dev_minor));
	d->queue.most = d->waits ? AIO_DEPTH : UINT_MAX;
	d->calm = calm;
}

/* Returns this reactor's struct for the descriptor, and makes it if needed. NULL: no memory. */
static struct descriptor *descriptor_of(int fd)
{
	struct descriptor **list = &here[(unsigned)fd % DESCRIPTORS], *d;

	for (d = *list; d && d->fd != fd; d = d->next_here)
		;
	if (!d && (d = descriptor_new(fd))) {
		d->next_here = *list;
		*list = d;
	}
	return d;
}

static bool descriptor_aio(struct descriptor *d)
{
	if (!d->aio && !d->no_aio) {
		d->aio = aio_new();
		d->no_aio = !d->aio;
	}
	return d->aio;
}

/* ---- the reactor ---------------------------------------------------------------------------- */

/*
 * Lets a thread submit r, because that may block. r still counts as given to the kernel, except if
 * a worker does the whole request.
 */
static void direct_wait(struct descriptor *d, struct fileio *r)
{
	if (r->priv[PRIV_RETRIES] > FILEIO_RETRIES || !descriptor_aio(d)) {
		descriptor_ended(d);
		workers_fileio(r);
		return;
	}
	r->priv[PRIV_WAITS] = true;
	mouth_put(r->op == FILEIO_READ ? &d->reads : &d->writes, r);
}

static void direct_give(struct descriptor *d, struct fileio *r)
{
	struct driver *driver = reactor_driver();

	/*
	 * For a file the system call itself may carry out the sync of a durable write, if the write
	 * ends before the call returns.
	 */
	if (r->may_wait || r->priv[PRIV_WAITS] ||
	    (d->waits &&
	     (fileio_durable(r) || !(d->calm && inline_submit_allowed(d->calm, reactor_now())))))
		direct_wait(d, r);
	else if (r->engine == FILEIO_URING && !d->waits)
		driver->ops->fileio(driver, r);
	else if (descriptor_aio(d))
		aio_submit(d->aio, d->calm, r);
	else
		direct_wait(d, r);
}

static void direct_go(struct descriptor *d)
{
	struct fileio *r;

	while ((r = fileio_queue_take(&d->queue))) {
		if (d->calm)
			inline_submit_started(d->calm);
		direct_give(d, r);
	}
}

void direct_submit(struct fileio *r)
{
	struct descriptor *d = descriptor_of(r->fd);

	if (!d) {
		workers_fileio(r);
		return;
	}
	if (!d->queue.given && !d->queue.first)
		descriptor_look(d);
	r->priv[PRIV_OWNER] = (uintptr_t)d;
	fileio_queue_put(&d->queue, r);
	direct_go(d);
}

void direct_completed(struct fileio *r, int64_t res)
{
	struct descriptor *d = (struct descriptor *)(uintptr_t)r->priv[PRIV_OWNER];

	if (res == -EOPNOTSUPP && !r->may_wait && !r->priv[PRIV_WAITS]) {
		r->may_wait = true;
		direct_give(d, r);
		return;
	}
	if (fileio_step(r, res)) {
		if (!r->priv[PRIV_WAITS])
			fileio_queue_fits(&d->queue, r->len);
		descriptor_ended(d);
		direct_go(d);
		fileio_finish(r);
		return;
	}
	if (res == -EAGAIN) {
		/*
		 * For a file the reason may be a timestamp update, so this says nothing about the
		 * disk.
		 */
		if (d->waits || r->priv[PRIV_WAITS] ||
		    !fileio_queue_refused(&d->queue, r, r->priv[PRIV_RETRIES]))
			direct_wait(d, r);
		direct_go(d);
		return;
	}
	direct_give(d, r);
}
