/* SPDX-License-Identifier: Apache-2.0 */
#include "target/io/async_read.h"

#include <assert.h>
#include <liburing.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "target/io/thread_pool.h"
#include "target/loop/driver.h"
#include "target/base/mailbox.h"

enum {
	LISTS = 256,	 /* size of the hash table, by descriptor */
	UNDER_WAY = 256, /* most reads that a worker has in the kernel; a power of two */
	LINGER_MS = 20, /* an idle worker waits so long for more reads before it leaves the queue */
};

/* The io_uring of a worker. A worker serves one queue at a time. */
struct ring {
	struct io_uring uring;
	unsigned out;  /* reads in the kernel */
	bool bell;     /* a read of the queue's doorbell is in the kernel */
	uint64_t rung; /* buffer for that read */
};

/* The reads of one descriptor on one reactor. */
struct queue {
	struct pile pile;     /* reads that no worker has taken yet */
	struct doorbell bell; /* wakes the worker that serves the queue */
	struct msg serve;     /* the job for that worker */
	int fd;
	struct job_group *post;
	struct reactor *from; /* its reactor; only this one uses the members below */
	unsigned given;	      /* reads that have not ended */
	bool served, changed;
	struct queue *next_changed;
	struct queue *next_here; /* on this reactor with the same hash */
	struct queue *next;	 /* in queues_all */
};

static struct queue *queues_all; /* atomic: the queues of all reactors */
static bool no_rings;		 /* atomic: io_uring is not possible here */
static pthread_key_t ring_key;
static pthread_once_t ring_once = PTHREAD_ONCE_INIT;
static __thread struct {
	struct queue *of[LISTS];
	struct queue *changed; /* reads_flush() handles these */
} queues;

/* ---- the worker ------------------------------------------------------------------------------ */

static void ring_free(void *p)
{
	struct ring *ring = p;

	io_uring_queue_exit(&ring->uring);
	free(ring);
}

static void ring_key_make(void)
{
	if (pthread_key_create(&ring_key, ring_free))
		__atomic_store_n(&no_rings, true, __ATOMIC_RELAXED);
}

/* Returns this thread's ring, which lives as long as the thread. NULL: not possible. */
static struct ring *ring_here(void)
{
	static const unsigned flags[] = {
		IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN, /* Linux 6.1 */
		0,
	};
	struct ring *ring;
	int err = -1;

	pthread_once(&ring_once, ring_key_make);
	if (__atomic_load_n(&no_rings, __ATOMIC_RELAXED))
		return NULL;
	ring = pthread_getspecific(ring_key);
	if (ring || !(ring = calloc(1, sizeof(*ring))))
		return ring;
	for (unsigned i = 0; err && i < sizeof(flags) / sizeof(flags[0]); i++)
		err = io_uring_queue_init(UNDER_WAY, &ring->uring, flags[i]);
	if (!err && !pthread_setspecific(ring_key, ring))
		return ring;
	if (!err)
		io_uring_queue_exit(&ring->uring);
	free(ring);
	__atomic_store_n(&no_rings, true, __ATOMIC_RELAXED);
	return NULL;
}

static struct io_uring_sqe *ring_sqe(struct ring *ring)
{
	struct io_uring_sqe *sqe;

	while (!(sqe = io_uring_get_sqe(&ring->uring)))
		(void)io_uring_submit(&ring->uring);
	return sqe;
}

static void read_prepare(struct ring *ring, struct fileio *r)
{
	struct io_uring_sqe *sqe = ring_sqe(ring);

	io_uring_prep_read(sqe, r->fd, fileio_place(r), fileio_chunk(r), r->off + r->pos);
	io_uring_sqe_set_data(sqe, r);
}

static void read_ended(struct msg *m);

/* Starts reading ahead, after the earlier reads were submitted and before the later ones. */
static void ahead_begin(struct ring *ring, struct fileio *r, struct queue *q)
{
	if (ring && io_uring_sq_ready(&ring->uring))
		(void)io_uring_submit(&ring->uring);
	fileio_block(r);
	r->msg.fn = read_ended;
	reactor_send(q->from, &r->msg);
}

/* Sends all completed reads to the reactor and wakes it once. */
static void ring_reap(struct ring *ring, struct queue *q)
{
	struct io_uring_cqe *cqe;
	bool wake = false;

	while (!io_uring_peek_cqe(&ring->uring, &cqe)) {
		struct fileio *r = io_uring_cqe_get_data(cqe);
		int res = cqe->res;

		io_uring_cqe_seen(&ring->uring, cqe);
		if (r == (void *)ring) {
			ring->bell = false;
			continue;
		}
		if (!r) /* the completion of a cancellation */
			continue;
		if (!fileio_step(r, res)) {
			if (!fileio_tired(r)) {
				read_prepare(ring, r);
				continue;
			}
			fileio_block(r);
		}
		ring->out--;
		r->msg.fn = read_ended;
		reactor_send_quietly(q->from, &r->msg); /* from here on r belongs to the reactor */
		wake = true;
	}
	if (wake)
		reactor_wake(q->from);
}

/* Waits until a read ends or comes. Returns false if there was nothing to do for LINGER_MS. */
static bool ring_wait(struct ring *ring, struct queue *q)
{
	struct __kernel_timespec linger = { .tv_nsec = LINGER_MS * 1000000 };
	struct io_uring_cqe *cqe;
	int err;

	if (!ring->bell) {
		struct io_uring_sqe *sqe = ring_sqe(ring);

		io_uring_prep_read(sqe, q->bell.fd, &ring->rung, sizeof(ring->rung), 0);
		io_uring_sqe_set_data(sqe, ring);
		ring->bell = true;
	}
	doorbell_doze(&q->bell);
	if (!pile_empty(&q->pile) && ring->out < UNDER_WAY) {
		doorbell_awake(&q->bell);
		return true;
	}
	err = io_uring_submit_and_wait_timeout(&ring->uring, &cqe, 1, ring->out ? NULL : &linger,
					       NULL);
	doorbell_awake(&q->bell);
	return ring->out || err != -ETIME;
}

/* Cancels the read of the queue's doorbell. */
static void ring_cancel_bell(struct ring *ring, struct queue *q)
{
	struct io_uring_sqe *sqe;

	if (!ring->bell)
		return;
	sqe = ring_sqe(ring);
	io_uring_prep_cancel(sqe, ring, 0);
	io_uring_sqe_set_data(sqe, NULL);
	while (ring->bell) {
		(void)io_uring_submit_and_wait(&ring->uring, 1);
		ring_reap(ring, q);
	}
}

static void queue_returned(struct msg *m);

/* Runs on a worker until the queue has been empty for LINGER_MS. */
static void queue_serve(struct msg *m_serve)
{
	struct queue *q = (struct queue *)(void *)((char *)m_serve - offsetof(struct queue, serve));
	struct ring *ring = ring_here();
	struct msg *m;

	do {
		while ((!ring || ring->out < UNDER_WAY) && (m = pile_get(&q->pile))) {
			struct fileio *r =
				(struct fileio *)(void *)((char *)m - offsetof(struct fileio, msg));

			if (r->op == FILEIO_FADVISE) {
				ahead_begin(ring, r, q);
				continue;
			}
			if (ring) {
				ring->out++;
				read_prepare(ring, r);
				continue;
			}
			fileio_block(r);
			m->fn = read_ended;
			reactor_send(q->from, m);
		}
		if (ring)
			ring_reap(ring, q);
	} while (ring && ring_wait(ring, q));
	if (ring)
		ring_cancel_bell(ring, q);
	q->serve.fn = queue_returned;
	reactor_send(q->from, &q->serve);
}

/* ---- the reactor ----------------------------------------------------------------------------- */

/* Makes reads_flush() look at this queue. */
static void queue_change(struct queue *q)
{
	if (q->changed)
		return;
	q->changed = true;
	q->next_changed = queues.changed;
	queues.changed = q;
}

static void queue_returned(struct msg *m)
{
	struct queue *q = (struct queue *)(void *)((char *)m - offsetof(struct queue, serve));

	q->served = false;
	if (q->given)
		queue_change(q);
}

static void read_ended(struct msg *m)
{
	struct fileio *r = (struct fileio *)(void *)((char *)m - offsetof(struct fileio, msg));
	struct queue *q = (struct queue *)(uintptr_t)r->priv[PRIV_QUEUE];

	assert(q->given);
	q->given--;
	fileio_finish(r);
}

void reads_flush(void)
{
	struct queue *q;

	while ((q = queues.changed)) {
		queues.changed = q->next_changed;
		q->changed = false;
		if (q->served) {
			doorbell_ring(&q->bell);
			continue;
		}
		q->served = true;
		q->serve.fn = queue_serve;
		thread_pool_submit(q->post, &q->serve);
	}
}

static struct queue *queue_new(int fd)
{
	struct queue *q = aligned_alloc(64, (sizeof(*q) + 63) / 64 * 64);

	if (!q)
		return NULL;
	memset(q, 0, sizeof(*q));
	if (pile_init(&q->pile)) {
		free(q);
		return NULL;
	}
	if (doorbell_init(&q->bell)) {
		pile_fini(&q->pile);
		free(q);
		return NULL;
	}
	q->post = workers_post(fd, POST_READ);
	q->fd = fd;
	q->from = reactor_self();
	q->next = __atomic_load_n(&queues_all, __ATOMIC_RELAXED);
	while (!__atomic_compare_exchange_n(&queues_all, &q->next, q, true, __ATOMIC_RELEASE,
					    __ATOMIC_RELAXED))
		;
	return q;
}

/*
 * Returns this reactor's queue for the descriptor, and makes it if needed. NULL: no memory or
 * eventfd.
 */
static struct queue *queue_of(int fd)
{
	struct queue **list = &queues.of[(unsigned)fd % LISTS], *q;

	for (q = *list; q && q->fd != fd; q = q->next_here)
		;
	if (!q && (q = queue_new(fd))) {
		q->next_here = *list;
		*list = q;
	}
	return q;
}

bool reads_take(struct fileio *r)
{
	struct queue *q;

	assert(!r->direct);
	if (__atomic_load_n(&no_rings, __ATOMIC_RELAXED) || !(q = queue_of(r->fd)))
		return false;
	r->priv[PRIV_QUEUE] = (uintptr_t)q;
	q->given++;
	pile_put(&q->pile, &r->msg);
	queue_change(q);
	return true;
}

void reads_stop(void)
{
	struct queue *q;

	while ((q = queues_all)) {
		queues_all = q->next;
		pile_fini(&q->pile);
		doorbell_fini(&q->bell);
		free(q);
	}
}
