/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Inside the reactor: the interface of the drivers (io_uring, epoll), and functions that the files
 * of the event loop share. Only files in target/loop/ include this header.
 */
#ifndef TARGET_DRIVER_H
#define TARGET_DRIVER_H

#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>

#include "target/loop/reactor.h"

struct driver {
	const struct driver_ops *ops;
};

/* Everything but probe() runs on the reactor's own thread. */
struct driver_ops {
	const char *name;
	/*
	 * Whether this process may use it: 0, or -errno with a static sentence in *why. Any thread.
	 */
	int (*probe)(const char **why);
	/* wake_fd: an eventfd that ends wait(). Returns 0, or -errno with *why. */
	int (*open)(struct driver **out, int wake_fd, const char **why);
	void (*close)(struct driver *d);	     /* drops running requests */
	int (*add)(struct driver *d, struct rfd *f); /* f->want is set; 0 or -errno */
	void (*want)(struct driver *d, struct rfd *f, uint32_t old); /* f->want has changed */
	void (*del)(struct driver *d, struct rfd *f);
	/* Queues a request, which the next wait() submits. NULL: not supported. */
	void (*fileio)(struct driver *d, struct fileio *r);
	/*
	 * Submits queued requests and waits for events. ns < 0: without limit; 0: not at all. Calls
	 * no callbacks. Returns false if there is more to submit; then call it again without
	 * sleeping.
	 */
	bool (*wait)(struct driver *d, int64_t ns);
	bool (*ready)(const struct driver *d); /* whether there are events to dispatch */
	void (*dispatch)(struct driver *d);    /* calls the callbacks for the events */
};

extern const struct driver_ops driver_uring, driver_epoll;

const struct driver_ops *reactor_driver_ops(void);	       /* any thread, after start */
struct driver *reactor_driver(void);			       /* of this reactor */
uint64_t reactor_turns(const struct reactor *r, bool *asleep); /* any thread; for the watchdog */
int reactor_tid(const struct reactor *r); /* gettid(2) of its thread; for the watchdog */
void reactor_count_fileio(void);	  /* counts a completed request */
/*
 * reactor_send() without waking the reactor. It gets the message after reactor_wake(), or when it
 * wakes up for another reason. Any thread.
 */
void reactor_send_quietly(struct reactor *to, struct msg *m);
void reactor_wake(struct reactor *r);
uint64_t clock_ns(void); /* CLOCK_MONOTONIC, now */

/* ---- fileio.c: for all engines --------------------------------------------------------------- */

enum {
	/* Bytes in one system call. read(2) stops at 2 GiB - 4 KiB, and an sqe has 32 bits. */
	FILEIO_CHUNK = 1 << 30,
	/* After so many EAGAIN in a row a worker does the request, because it can wait. */
	FILEIO_RETRIES = 16,
};

/* Indices of fileio.priv. */
enum {
	PRIV_RETRIES, /* fileio.c: how many EAGAIN in a row */
	PRIV_QUEUE,   /* workers.c */
	PRIV_OWNER,
	PRIV_WAITS, /* direct.c */
};

/* Returns the bytes of the next system call. */
static inline uint32_t fileio_chunk(const struct fileio *r)
{
	uint64_t left = r->len - r->pos;

	return left < FILEIO_CHUNK ? (uint32_t)left : FILEIO_CHUNK;
}

/* Returns the buffer for the next system call, or NULL for operations without a buffer. */
static inline void *fileio_place(const struct fileio *r)
{
	return r->buf ? (char *)r->buf + r->pos : NULL;
}

/* Returns the advice of FILEIO_FADVISE. It is in r->mode, and 0 means POSIX_FADV_WILLNEED. */
static inline int fileio_advice(const struct fileio *r)
{
	return r->mode ? r->mode : POSIX_FADV_WILLNEED;
}

/*
 * Handles the result of a system call: bytes or -errno. Returns true if the request has ended with
 * r->result. Returns false if another system call is needed.
 */
bool fileio_step(struct fileio *r, int64_t res);
/*
 * After fileio_step() returned false: whether there were more than FILEIO_RETRIES EAGAIN in a row.
 */
bool fileio_tired(const struct fileio *r);
/* An engine calls this when a system call has ended. Calls done() or continues the request. */
void fileio_completed(struct fileio *r, int64_t res);
int fileio_flags(const struct fileio *r);   /* the flags for preadv2(2), on a reactor */
int fileio_durable(const struct fileio *r); /* the same where a thread may wait */
void fileio_block(struct fileio *r);	    /* on a worker: does the whole request and blocks */
void fileio_finish(struct fileio *r);	    /* counts the request and calls done() */
void fileio_finish_later(struct fileio *r, int result); /* within fileio_submit() */

/* ---- aio.c: libaio -------------------------------------------------------------------------- */

enum {
	AIO_DEPTH = 128, /* most requests of a context at the same time */
	AIO_BATCH = 64,	 /* most requests in one system call */
};
struct aio;
struct inline_submit;

int aio_probe(const char **why); /* any thread */
/*
 * Makes a context on this reactor, which gets its results through fileio_completed(). Returns NULL
 * after a log line if that is not possible.
 */
struct aio *aio_new(void);
/*
 * On its reactor: submits r at the end of the turn and reports the duration to calm, if not NULL.
 */
void aio_submit(struct aio *a, struct inline_submit *calm, struct fileio *r);
/*
 * Any thread that may wait for the disk: submits n requests. Returns how many the kernel took,
 * beginning with the first, or -errno for the first one. Do not use those that it took again.
 */
int aio_give(struct aio *a, struct fileio *const *rios, unsigned n);
bool aio_flush(void);	      /* at the end of the turn. False: call it again in the next turn */
void aio_stop(void);	      /* on a reactor that ends: stops its contexts */
void aio_free(struct aio *a); /* after that, on any thread; NULL is allowed */

/* ---- workers.c ------------------------------------------------------------------------------- */

/* Main thread. count: threads for file I/O, 0 for the default. Returns 0, or -errno with *why. */
int workers_start(unsigned count, bool lane, const char **why);
void workers_stop(void);
unsigned workers_count(void); /* current number of threads */
void workers_tick(void);      /* call it about once a second */
/* On a reactor: lets a worker do the whole request. */
void workers_fileio(struct fileio *r);
/*
 * Returns the post (thread_pool.h) for jobs of a descriptor. POST_BLOCK: workers do the requests.
 * POST_READ, POST_WRITE: they only submit them. On a reactor.
 */
enum post_use { POST_BLOCK, POST_READ, POST_WRITE, POST_USES };
struct job_group;
struct job_group *workers_post(int fd, enum post_use use);
void workers_flush(void); /* at the end of the turn: wakes workers */

#endif
