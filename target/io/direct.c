/* SPDX-License-Identifier: Apache-2.0 */
#include "target/io/direct.h"

#include <errno.h>
#include <limits.h>

#include "target/base/mailbox.h"
#include "target/io/aio.h"
#include "target/io/blocking_io.h"
#include "target/io/bulk_window.h"
#include "target/io/fd_table.h"
#include "target/io/fileio_queue.h"
#include "target/io/inline_submit.h"
#include "target/io/thread_pool.h"
#include "target/io/transfer.h"
#include "target/io/workers.h"

/*
 * Requests for a thread that submits them. Reads and writes have separate ones, so a write that
 * blocks does not delay reads.
 */
struct submitter {
	struct pile pile;
	unsigned busy; /* atomic: a thread submits the requests, or will */
	struct msg job;
	struct defer wake;
	struct job_group *group;
	struct descriptor *of;
};

struct descriptor {
	struct fd_entry entry;
	struct submitter reads, writes;
	struct bulk_window bulk; /* long requests pass it before the queue */
	struct fileio_queue queue;
	bool may_block;		    /* submitting may block */
	struct inline_submit *disk; /* if may_block: says when it does not; NULL: never */
	struct aio *aio;	    /* only while there are requests; may be NULL */
};

/* ---- the thread that submits ---------------------------------------------------------------- */

static void submit_queued(struct descriptor *d);
static void direct_completed(struct fileio *r, int64_t res);

static bool descriptor_idle(const struct descriptor *d)
{
	return !d->queue.given && !d->queue.first;
}

static void queue_bulk(struct descriptor *d)
{
	struct fileio *r;

	while ((r = bulk_window_take(&d->bulk)))
		fileio_queue_put(&d->queue, r);
}

/*
 * Call this when the kernel no longer has r, and then submit_queued(). completed: false if a worker
 * takes over.
 */
static void descriptor_ended(struct descriptor *d, const struct fileio *r, bool completed)
{
	if (r->len >= BULK_MIN) {
		bulk_window_ended(&d->bulk, r->len, reactor_now());
		queue_bulk(d);
	}
	fileio_queue_ended(&d->queue);
	reactor_count_disk_requests(-1);
	if (d->disk && completed)
		inline_submit_completed(d->disk, reactor_now());
	else if (d->disk)
		inline_submit_withdrawn(d->disk);
	if (d->aio && descriptor_idle(d)) {
		aio_put(d->aio);
		d->aio = NULL;
	}
}

/* On the reactor, after a thread has done the whole request. */
static void worker_finished(struct msg *m)
{
	struct fileio *r = fileio_of(m);
	struct descriptor *d = r->owner;

	descriptor_ended(d, r, true);
	submit_queued(d);
	transfer_finish(r);
}

static unsigned submitter_take(struct submitter *s, struct fileio **batch)
{
	unsigned n = 0;
	struct msg *m;

	while (n < AIO_BATCH && (m = pile_get(&s->pile)))
		batch[n++] = fileio_of(m);
	return n;
}

static void submitter_submit(struct submitter *s, struct fileio **batch, unsigned n)
{
	while (n) {
		int took = aio_submit_blocking(s->of->aio, batch, n);

		if (took <= 0) {
			/* The request failed, or libaio has no place for it. Then do it here. */
			if (!took || took == -EAGAIN || !transfer_step(*batch, took))
				transfer_blocking(*batch);
			(*batch)->msg.fn = worker_finished;
			reactor_send(s->of->entry.reactor, &(*batch)->msg);
			took = 1;
		}
		batch += took;
		n -= (unsigned)took;
	}
}

static void submitter_serve(struct msg *job)
{
	struct submitter *s = caa_container_of(job, struct submitter, job);
	struct fileio *batch[AIO_BATCH];
	unsigned n;

	do {
		while ((n = submitter_take(s, batch)))
			submitter_submit(s, batch, n);
		__atomic_store_n(&s->busy, 0, __ATOMIC_SEQ_CST);
		/* A request may have come before the store, without a new job. So check again. */
	} while (!pile_empty(&s->pile) && !__atomic_exchange_n(&s->busy, 1, __ATOMIC_SEQ_CST));
}

/*
 * At the end of the turn. A thread that was woken for each request would submit them one by one,
 * and on a shared core interrupt the reactor each time.
 */
static void submitter_wake(struct defer *wake)
{
	struct submitter *s = caa_container_of(wake, struct submitter, wake);

	if (!pile_empty(&s->pile) && !__atomic_exchange_n(&s->busy, 1, __ATOMIC_SEQ_CST))
		thread_pool_submit(s->group, &s->job);
}

static void submitter_put(struct submitter *s, struct fileio *r)
{
	pile_put(&s->pile, &r->msg);
	reactor_defer_submit(&s->wake);
}

/* ---- descriptors ---------------------------------------------------------------------------- */

static int submitter_init(struct submitter *s, struct descriptor *d, enum io_job kind)
{
	s->of = d;
	s->wake.fn = submitter_wake;
	s->job.fn = submitter_serve;
	s->group = workers_io_group(d->entry.fd, kind);
	return pile_init(&s->pile);
}

static int descriptor_init(struct fd_entry *e)
{
	struct descriptor *d = caa_container_of(e, struct descriptor, entry);
	int err = submitter_init(&d->reads, d, IO_JOB_SUBMIT_READS);

	if (!err && (err = submitter_init(&d->writes, d, IO_JOB_SUBMIT_WRITES)))
		pile_fini(&d->reads.pile);
	fileio_queue_init(&d->queue);
	return err;
}

static void descriptor_fini(struct fd_entry *e)
{
	struct descriptor *d = caa_container_of(e, struct descriptor, entry);

	pile_fini(&d->reads.pile);
	pile_fini(&d->writes.pile);
}

/* For each first request after an idle time: the number may belong to another file by now. */
static void descriptor_classify(struct descriptor *d, const struct fileio *r)
{
	d->may_block = !r->device;
	d->queue.most = d->may_block ? AIO_DEPTH : UINT_MAX;
	if (!d->may_block)
		d->disk = NULL;
	else if (!d->disk || d->disk->disk != r->disk)
		d->disk = inline_submit_of(r->disk);
}

static bool descriptor_aio(struct descriptor *d)
{
	if (!d->aio)
		d->aio = aio_get(direct_completed);
	return d->aio;
}

/* ---- the reactor ---------------------------------------------------------------------------- */

/*
 * Lets a thread submit r, because that may block. r still counts as given to the kernel, except if
 * a worker does the whole request.
 */
static void submit_by_worker(struct descriptor *d, struct fileio *r)
{
	if (transfer_must_block(r) || !descriptor_aio(d)) {
		descriptor_ended(d, r, false);
		blocking_io_submit(r);
		return;
	}
	r->by_worker = true;
	submitter_put(r->op == FILEIO_READ ? &d->reads : &d->writes, r);
}

static void ring_prepare(struct ring_op *op, struct io_uring_sqe *sqe)
{
	const struct fileio *r = caa_container_of(op, struct fileio, ring);

	transfer_prepare(r, sqe, transfer_direct_flags(r));
}

static void ring_done(struct ring_op *op, int res)
{
	direct_completed(caa_container_of(op, struct fileio, ring), res);
}

static void ring_submit(struct fileio *r)
{
	r->ring.prepare = ring_prepare;
	r->ring.done = ring_done;
	reactor_ring_submit(&r->ring);
}

/* Whether the reactor could block if it submitted r. */
static bool needs_worker(const struct descriptor *d, const struct fileio *r)
{
	if (r->may_wait || r->by_worker)
		return true;
	/*
	 * A write to a file waits in io_submit() while the file system is frozen, even with
	 * RWF_NOWAIT, and nothing announces a freeze. The call may also carry out a write's sync.
	 */
	return d->may_block && (r->op == FILEIO_WRITE || !d->disk ||
				!inline_submit_allowed(d->disk, reactor_now()));
}

static void refused_later(struct msg *m)
{
	struct fileio *r = fileio_of(m);

	direct_completed(r, r->result);
}

/*
 * Submits a read of a file, without waiting for the end of the turn. Its disk has few requests, and
 * would be idle while the reactor collects a batch.
 */
static void submit_inline(struct descriptor *d, struct fileio *r)
{
	bool blocked;

	r->result = aio_submit_now(d->aio, r, &blocked);
	inline_submit_report(d->disk, blocked);
	if (r->result) {
		r->msg.fn = refused_later;
		reactor_send(d->entry.reactor, &r->msg);
	}
}

static void submit_one(struct descriptor *d, struct fileio *r)
{
	bool here = !needs_worker(d, r);

	if (here && r->engine == FILEIO_URING && !d->may_block)
		ring_submit(r);
	else if (!here || !descriptor_aio(d))
		submit_by_worker(d, r);
	else if (d->may_block)
		submit_inline(d, r);
	else
		aio_submit(d->aio, r);
}

static void submit_queued(struct descriptor *d)
{
	struct fileio *r;

	while ((r = fileio_queue_take(&d->queue))) {
		reactor_count_disk_requests(1);
		if (d->disk)
			inline_submit_started(d->disk);
		submit_one(d, r);
	}
}

void direct_submit(struct fileio *r)
{
	static const struct fd_entry_type type = { sizeof(struct descriptor), descriptor_init,
						   descriptor_fini };
	struct descriptor *d = fd_table_get(&type, r->fd);

	if (!d) {
		blocking_io_submit(r);
		return;
	}
	if (descriptor_idle(d))
		descriptor_classify(d, r);
	r->owner = d;
	if (r->len >= BULK_MIN) {
		bulk_window_put(&d->bulk, r, reactor_now());
		queue_bulk(d);
	} else {
		fileio_queue_put(&d->queue, r);
	}
	submit_queued(d);
}

/* A system call for r has ended with res: bytes or -errno. */
static void direct_completed(struct fileio *r, int64_t res)
{
	struct descriptor *d = r->owner;

	if (res == -EOPNOTSUPP && !r->may_wait && !r->by_worker) {
		r->may_wait = true;
		submit_one(d, r);
		submit_queued(d);
		return;
	}
	if (transfer_step(r, res)) {
		if (!r->by_worker)
			fileio_queue_fits(&d->queue, r->len);
		descriptor_ended(d, r, true);
		submit_queued(d);
		transfer_finish(r);
		return;
	}
	if (res == -EAGAIN) {
		/*
		 * For a file the reason may be a timestamp update, so this says nothing about the
		 * disk.
		 */
		if (d->may_block || r->by_worker || !fileio_queue_refused(&d->queue, r, r->retries))
			submit_by_worker(d, r);
		else
			reactor_count_disk_requests(-1); /* it waits in the queue again */
		submit_queued(d);
		return;
	}
	submit_one(d, r);
	submit_queued(d);
}
