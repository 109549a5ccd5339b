/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Threads for jobs that may block. There is a pool (thread_pool.h) for file I/O and one for each class of
 * work. So a disk or a journal that hangs cannot keep reservations from being stored. Within a pool
 * each descriptor, and each thing that work is about, has its own group. The witness's reactor has
 * its own set of pools.
 *
 * Waking a thread costs more than a write to the page cache. So each reactor has a queue of
 * requests for each descriptor, and a worker that serves a queue takes one request after the other.
 * Completed requests wait in the reactor's mailbox, and one wake-up is for several of them.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/list.h>

#include "target/io/thread_pool.h"
#include "target/loop/driver.h"
#include "target/log/log.h"
#include "target/base/mailbox.h"
#include "target/io/async_read.h"

enum {
	WORKERS_DEFAULT = 64, /* shared threads for file I/O, beyond one for each descriptor */
	WORKERS_MAX = 256,
	QUEUES = 1024, /* size of the hash table, by descriptor */
	PERMITS = 16,  /* most workers that serve one queue at the same time */
	/*
	 * A permit is for SERVE_MAX requests. A request that may be slow counts as SERVE_SLOW, and
	 * each SERVE_BYTES of a long request count as one more. A new permit costs a wake-up.
	 */
	SERVE_MAX = 256,
	SERVE_SLOW = 64,
	SERVE_BYTES = 64 << 10,
	/* The most requests and bytes that may be completed before the reactor is woken. */
	QUIET_MAX = 32,
	QUIET_BYTES = 256 << 10,
	/*
	 * How often a reactor checks whether requests that should be quick are stuck. If they are,
	 * the interval grows up to LOOK_MS_MAX.
	 */
	LOOK_MS = 4,
	LOOK_MS_MAX = 32,
};

enum { POOL_IO = WORK_RECORD + 1, POOLS };
enum { SET_OTHERS, SET_LANE, SETS };

/* Names of the pools and their shared threads. 0: as configured. */
static const struct {
	const char *name;
	unsigned shared;
} kinds[SETS][POOLS] = {
	[SET_OTHERS] = { [WORK_STORE] = { "s", 16 },
			 [WORK_MEDIUM] = { "m", 16 },
			 [WORK_RECORD] = { "j", 16 },
			 [POOL_IO] = { "w", 0 } },
	[SET_LANE] = { [WORK_STORE] = { "ls", 8 },
		       [WORK_MEDIUM] = { "lm", 8 },
		       [WORK_RECORD] = { "lj", 8 },
		       [POOL_IO] = { "lw", 16 } },
};

/* A permit lets one worker serve a queue. */
struct permit {
	struct msg msg;
	struct queue *queue;
	struct permit *next; /* in queue.permits */
};

struct queue {
	struct pile pile; /* requests that no worker has taken yet */
	int fd;
	struct job_group *group;
	struct reactor *from;	/* its reactor; only this one uses the members below */
	unsigned given;		/* requests that have not ended */
	unsigned slow;		/* those of them that may be slow: !fileio_quick() */
	unsigned serving;	/* permits in use */
	unsigned stuck;		/* those of them whose worker hangs in a request */
	uint64_t ended, looked; /* requests that have ended; the same at the last check */
	bool changed;
	struct queue *next_changed;
	struct cds_list_head busy; /* in queues.busy while given is not 0 */
	struct queue *next_here;   /* on this reactor with the same hash */
	struct queue *next;	   /* in queues_all */
	struct permit *permits;	   /* not in use */
	struct permit mem[PERMITS];
};

static struct thread_pool *pools[SETS][POOLS];
static unsigned pending;	 /* atomic: see works_pending() */
static struct queue *queues_all; /* atomic: the queues of all reactors */
static __thread struct {
	struct queue *of[QUEUES];
	struct queue *changed; /* workers_flush() handles these */
	struct cds_list_head busy;
	struct timer look;
	unsigned look_ms; /* 0: not armed */
} queues;

int workers_start(unsigned count, bool lane, const char **why)
{
	if (!count)
		count = WORKERS_DEFAULT;
	if (count > WORKERS_MAX) {
		*why = "more than 256 workers";
		return -EINVAL;
	}
	*why = "the threads for jobs that may block cannot be made";
	for (unsigned set = 0; set < (lane ? SETS : SET_LANE); set++) {
		for (unsigned i = 0; i < POOLS; i++) {
			unsigned shared = kinds[set][i].shared;

			pools[set][i] =
				thread_pool_new(kinds[set][i].name, shared ? shared : count);
			if (!pools[set][i]) {
				int err = -errno;

				workers_stop();
				return err;
			}
		}
	}
	return 0;
}

void workers_stop(void)
{
	struct queue *q;

	for (unsigned i = 0; i < SETS * POOLS; i++) {
		thread_pool_free(pools[i / POOLS][i % POOLS]);
		pools[i / POOLS][i % POOLS] = NULL;
	}
	reads_stop();
	while ((q = queues_all)) {
		queues_all = q->next;
		pile_fini(&q->pile);
		free(q);
	}
}

unsigned workers_count(void)
{
	unsigned n = 0;

	for (unsigned i = 0; i < SETS * POOLS; i++)
		if (pools[i / POOLS][i % POOLS])
			n += thread_pool_size(pools[i / POOLS][i % POOLS]);
	return n;
}

void workers_tick(void)
{
	for (unsigned i = 0; i < SETS * POOLS; i++)
		if (pools[i / POOLS][i % POOLS])
			thread_pool_tick(pools[i / POOLS][i % POOLS]);
}

/*
 * Returns this reactor's pool. The witness's reactor has its own, so its jobs do not wait for
 * others.
 */
static struct thread_pool *pool_here(unsigned kind)
{
	return pools[reactor_self() == reactor_witness() ? SET_LANE : SET_OTHERS][kind];
}

/* ---- work ----------------------------------------------------------------------------------- */

static struct work *work_of(struct msg *m)
{
	return (struct work *)(void *)((char *)m - offsetof(struct work, msg));
}

static void work_done(struct msg *m)
{
	struct work *w = work_of(m);

	w->done(w); /* may free it */
	__atomic_sub_fetch(&pending, 1, __ATOMIC_RELEASE);
}

static void work_run(struct msg *m)
{
	struct work *w = work_of(m);

	w->run(w);
	m->fn = work_done;
	reactor_send(w->from, m);
}

void work_submit(struct work *w)
{
	w->from = reactor_self();
	assert(w->from && w->run && w->done && (unsigned)w->class < POOL_IO);
	w->msg.fn = work_run;
	__atomic_add_fetch(&pending, 1, __ATOMIC_RELAXED);
	thread_pool_submit(thread_pool_group(pool_here(w->class), (uintptr_t)w->about), &w->msg);
}

unsigned works_pending(void)
{
	return __atomic_load_n(&pending, __ATOMIC_ACQUIRE);
}

/* ---- file I/O ------------------------------------------------------------------------------- */

static struct fileio *fileio_of(struct msg *m)
{
	return (struct fileio *)(void *)((char *)m - offsetof(struct fileio, msg));
}

/*
 * Whether the request is usually quick: a write to the page cache, or the start of reading ahead.
 * One worker does all of them for a file, because writes to one file take turns anyway (the inode's
 * lock). More workers help only if that one is stuck.
 */
static bool fileio_quick(const struct fileio *r)
{
	return r->op == FILEIO_FADVISE || (r->op == FILEIO_WRITE && !r->direct);
}

static void queue_serve(struct msg *m_permit);

/* Makes workers_flush() look at this queue. */
static void queue_change(struct queue *q)
{
	if (q->changed)
		return;
	q->changed = true;
	q->next_changed = queues.changed;
	queues.changed = q;
}

static void permit_give(struct queue *q)
{
	struct permit *l = q->permits;

	q->permits = l->next;
	q->serving++;
	l->msg.fn = queue_serve;
	thread_pool_submit(q->group, &l->msg);
}

static void permit_returned(struct msg *m)
{
	struct permit *l = (struct permit *)(void *)((char *)m - offsetof(struct permit, msg));
	struct queue *q = l->queue;

	assert(q->serving);
	q->serving--;
	if (q->stuck > q->serving)
		q->stuck = q->serving;
	l->next = q->permits;
	q->permits = l;
	if (q->given)
		queue_change(q);
}

static void fileio_ended(struct msg *m)
{
	struct fileio *r = fileio_of(m);
	struct queue *q = (struct queue *)(uintptr_t)r->priv[PRIV_QUEUE];

	assert(q->given);
	q->given--;
	q->slow -= !fileio_quick(r);
	q->ended++;
	if (!q->given)
		cds_list_del(&q->busy);
	fileio_finish(r);
}

/* Runs on a worker: does requests of the queue until the permit is used up. */
static void queue_serve(struct msg *m_permit)
{
	struct permit *l =
		(struct permit *)(void *)((char *)m_permit - offsetof(struct permit, msg));
	struct queue *q = l->queue;
	unsigned served = 0, quiet = 0;
	uint64_t bytes = 0;
	struct msg *m;

	while (served < SERVE_MAX && (m = pile_get(&q->pile))) {
		struct fileio *r = fileio_of(m);
		bool quick = fileio_quick(r);

		if (quiet && (!quick || quiet == QUIET_MAX || bytes >= QUIET_BYTES)) {
			reactor_wake(q->from);
			quiet = 0;
			bytes = 0;
		}
		fileio_block(r);
		m->fn = fileio_ended;
		if (!quick) {
			reactor_send(q->from, m);
			served += SERVE_SLOW;
			continue;
		}
		quiet++;
		bytes += r->len;
		served += 1 + (unsigned)(r->len / SERVE_BYTES);
		reactor_send_quietly(q->from, m); /* r is the reactor's */
	}
	l->msg.fn = permit_returned;
	reactor_send(q->from, &l->msg);
}

/*
 * Checks whether quick requests are stuck. Such a request delays those behind it, and the results
 * of earlier ones may wait in the mailbox without a wake-up. So the reactor wakes up regularly
 * while there are quick requests, and gives further permits to stuck queues.
 */
static void queues_look(struct timer *t)
{
	bool quick = false, stuck = true;
	struct cds_list_head *at;

	/*
	 * cds_list_for_each_entry() would also convert the list head to a queue, with a wrong
	 * alignment.
	 */
	cds_list_for_each(at, &queues.busy) {
		struct queue *q = cds_list_entry(at, struct queue, busy);

		if (q->given == q->slow)
			continue;
		quick = true;
		if (q->ended != q->looked) {
			stuck = false;
		} else {
			q->stuck = q->serving;
			queue_change(q);
		}
		q->looked = q->ended;
	}
	queues.look_ms = !quick				? 0
			 : !stuck			? LOOK_MS
			 : queues.look_ms < LOOK_MS_MAX ? queues.look_ms * 2
							: LOOK_MS_MAX;
	if (queues.look_ms)
		timer_arm(t, queues.look_ms);
}

void workers_flush(void)
{
	struct queue *q;

	reads_flush();
	while ((q = queues.changed)) {
		unsigned want = q->stuck + q->slow + (q->given > q->slow);

		queues.changed = q->next_changed;
		q->changed = false;
		while (q->permits && q->serving < want && q->serving < q->given)
			permit_give(q);
		if (q->given > q->slow && !queues.look_ms) {
			queues.look.fn = queues_look;
			queues.look_ms = LOOK_MS;
			timer_arm(&queues.look, LOOK_MS);
		}
	}
}

struct job_group *workers_post(int fd, enum post_use use)
{
	return thread_pool_group(pool_here(POOL_IO), (uintptr_t)fd * POST_USES + use + 1);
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
	q->group = workers_post(fd, POST_BLOCK);
	q->fd = fd;
	q->from = reactor_self();
	for (unsigned i = 0; i < PERMITS; i++) {
		q->mem[i].queue = q;
		q->mem[i].next = q->permits;
		q->permits = &q->mem[i];
	}
	q->next = __atomic_load_n(&queues_all, __ATOMIC_RELAXED);
	while (!__atomic_compare_exchange_n(&queues_all, &q->next, q, true, __ATOMIC_RELEASE,
					    __ATOMIC_RELAXED))
		;
	if (!queues.busy.next)
		CDS_INIT_LIST_HEAD(&queues.busy);
	return q;
}

/* Returns this reactor's queue for the descriptor, and makes it if needed. NULL: no memory. */
static struct queue *queue_of(int fd)
{
	struct queue **list = &queues.of[(unsigned)fd % QUEUES], *q;

	for (q = *list; q && q->fd != fd; q = q->next_here)
		;
	if (!q && (q = queue_new(fd))) {
		q->next_here = *list;
		*list = q;
	}
	return q;
}

/* Whether a worker may do many such requests at the same time (async_read.c). */
static bool fileio_many(const struct fileio *r)
{
	return (r->op == FILEIO_READ && r->mode == FILEIO_MANY) ||
	       (r->op == FILEIO_FADVISE && !r->direct && reactor_driver_ops()->fileio);
}

void workers_fileio(struct fileio *r)
{
	struct queue *q;

	if (fileio_many(r) && reads_take(r))
		return;
	q = queue_of(r->fd);
	if (!q) {
		fileio_finish_later(r, -ENOMEM);
		return;
	}
	r->priv[PRIV_QUEUE] = (uintptr_t)q;
	if (!q->given++)
		cds_list_add_tail(&q->busy, &queues.busy);
	q->slow += !fileio_quick(r);
	pile_put(&q->pile, &r->msg);
	queue_change(q);
}
