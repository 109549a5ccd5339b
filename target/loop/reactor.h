/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reactor is a thread with an event loop. A connection, a session and a lu_view each live on one
 * reactor, so they need no locks. Reactors communicate only with reactor_send(). The simulation has
 * another implementation of this header.
 *
 * Call these functions on the reactor's own thread, unless a comment says otherwise.
 */
#ifndef TARGET_REACTOR_H
#define TARGET_REACTOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <urcu/wfcqueue.h>

#include "target/base/msg.h"

enum { REACTORS_MAX = 256 };

struct reactor;

/* ---- the set of reactors -------------------------------------------------------------------- */

enum reactor_driver { DRIVER_AUTO, DRIVER_URING, DRIVER_EPOLL };

struct reactor_options {
	unsigned count;		    /* 0: one per core this process may run on */
	enum reactor_driver driver; /* DRIVER_AUTO: io_uring if the kernel allows it, else epoll */
	unsigned workers;	    /* threads for jobs that may block; 0: default */
	unsigned poll_us;	    /* poll for so long before sleeping, if it pays; 0: never */
	bool lane;		    /* add a reactor for witnesses: see reactor_witness() */
	unsigned stall_ms;	    /* abort() if a turn takes longer; 0: 5000 */
};

/*
 * Starts the reactors and the workers. Main thread. Returns 0, or -errno after a log line with the
 * reason.
 */
int reactors_start(const struct reactor_options *o);

/*
 * Stops the reactors after their current turn and frees everything. Main thread. The caller must
 * have completed all I/O before.
 */
void reactors_stop(void);

/*
 * Returns the lane: an extra reactor for witnesses, which must answer in time even if all others
 * are busy. It has its own workers, a reserve of buffers (buf.h) and, if the system allows it, a
 * higher priority. It is the last one in reactor_at(). NULL: there is none. Any thread.
 */
struct reactor *reactor_witness(void);
/* Returns the number of other reactors. They share the connections and LUs. Any thread. */
unsigned reactor_dealt(void);

unsigned reactor_count(void);			 /* with the lane; any thread */
struct reactor *reactor_at(unsigned i);		 /* any thread; 0 <= i < reactor_count() */
struct reactor *reactor_self(void);		 /* the reactor of this thread, or NULL */
unsigned reactor_index(const struct reactor *r); /* any thread */
const char *reactor_driver_name(void); /* "io_uring" or "epoll"; any thread, after start */

/*
 * CLOCK_MONOTONIC in ns. A reactor reads it once in each turn; other threads get the current time.
 */
uint64_t reactor_now(void);
static inline uint64_t reactor_now_ms(void)
{
	return reactor_now() / 1000000;
}

/*
 * Tells the reactor that the events of this turn, such as pings, are no reason to poll
 * (reactor_options.poll_us).
 */
void reactor_earns_nothing(void);

/* ---- messages ------------------------------------------------------------------------------- */

/*
 * Any thread. Never fails and never blocks. A reactor may send to itself; then fn runs later.
 */
void reactor_send(struct reactor *to, struct msg *m);

/* ---- end of turn ---------------------------------------------------------------------------- */

/*
 * Calls fn once at the end of the current turn. Adding it again before that has no effect.
 * Connections use this to send their data.
 */
struct defer {
	struct defer *next;
	bool queued;
	void (*fn)(struct defer *d);
};
void reactor_defer(struct defer *d);
void reactor_defer_cancel(struct defer *d); /* slow if many calls are queued; for cleanup */

/* ---- timers --------------------------------------------------------------------------------- */

struct timer {
	uint64_t at; /* ns; private to the reactor */
	size_t slot; /* private; 0 if not armed */
	void (*fn)(struct timer *t);
};
/*
 * Replaces the previous time if the timer is armed. A new timer needs only fn; its other members
 * must be 0.
 */
void timer_arm(struct timer *t, uint64_t ms_from_now);
void timer_arm_us(struct timer *t, uint64_t us_from_now);
void timer_cancel(struct timer *t); /* it need not be armed */

/* ---- sockets and other descriptors: readiness, level triggered ------------------------------ */

enum { FD_READ = 1, FD_WRITE = 2, FD_ERROR = 4 };
struct rfd {
	int fd;
	uint32_t want; /* FD_READ | FD_WRITE; change it with rfd_want() */
	void (*fn)(struct rfd *f, uint32_t ready);
	void *priv; /* for the driver */
};
int rfd_add(struct rfd *f, uint32_t want);   /* 0 or -errno */
void rfd_want(struct rfd *f, uint32_t want); /* cheap if nothing changes */
/*
 * Afterwards fn is not called again, even if the driver has already collected an event. The caller
 * may free the struct at once, and must close the descriptor itself.
 */
void rfd_del(struct rfd *f);

/* ---- within a long turn --------------------------------------------------------------------- */

/*
 * With on, reactor_look() also looks at this descriptor, which rfd_add() has added. Without on, it
 * does so no more; that must come before rfd_del(). Returns 0 or -errno.
 */
int rfd_prompt(struct rfd *f, bool on);
/*
 * Call this between two pieces of work of a turn that may be long. If the last look was some time
 * ago, it handles messages, and what has come for prompt descriptors: these need not wait for the
 * end of the turn. Returns whether it has looked.
 */
bool reactor_look(void);

/* ---- file I/O (the backends' interface) ----------------------------------------------------- */

enum fileio_op { FILEIO_READ, FILEIO_WRITE, FILEIO_FDATASYNC, FILEIO_FALLOCATE, FILEIO_FADVISE };
enum fileio_engine { FILEIO_AUTO, FILEIO_URING, FILEIO_AIO, FILEIO_WORKERS };
/* fileio.mode of FILEIO_READ */
enum {
	/* On workers: one worker may do many such reads at the same time (reads.c). */
	FILEIO_MANY = 1,
	/*
	 * On FILEIO_URING, for a buffered file: read from the page cache without waiting. The
	 * result is as that of fileio_read_now(), but one system call does many such reads.
	 */
	FILEIO_CACHED,
	/*
	 * fileio.mode of FILEIO_WRITE, for a file opened with O_DIRECT: it ends when the data is on
	 * stable storage, as with O_DSYNC.
	 */
	FILEIO_DURABLE,
};

/*
 * A request on a descriptor. done() is called on the reactor that submitted it, but never within
 * fileio_submit(). Short transfers are continued automatically. So result is 0 or -errno for the
 * whole length. -ENXIO means that the file or device ends before that.
 */
struct fileio {
	enum fileio_op op;
	int fd;
	int mode;	   /* FILEIO_FALLOCATE: fallocate(2) mode; FILEIO_READ: see above, or 0 */
	uint64_t off, len; /* bytes */
	void *buf;
	bool direct; /* fd was opened with O_DIRECT */
	/*
	 * The file or device does not support RWF_NOWAIT. Also set when a request finds that out.
	 */
	bool may_wait;
	enum fileio_engine engine; /* the result of fileio_engine() */
	int result;
	void (*done)(struct fileio *r);
	struct msg msg; /* private from here on */
	uint64_t pos;
	struct fileio *next;
	uint64_t priv[4];
};
void fileio_submit(struct fileio *r);
/*
 * Reads [off, off + len) of fd from the page cache without waiting. Returns 0; -EAGAIN if not all
 * of it is there, and then fileio_submit() must read all of it; -EOPNOTSUPP if the file system does
 * not support this. Any thread.
 */
int fileio_read_now(int fd, void *buf, uint64_t off, uint64_t len);

/*
 * Chooses the engine for the requests of a descriptor. FILEIO_AUTO becomes io_uring if the reactors
 * use it, else libaio for O_DIRECT, else the workers. libaio for a buffered file becomes the
 * workers, because io_submit() would block. *why gets a static sentence for the log. Returns 0, or
 * -ENOTSUP if the engine is not available. Any thread, after the start.
 */
int fileio_engine(enum fileio_engine asked, bool direct, enum fileio_engine *got, const char **why);

/* ---- work that may block -------------------------------------------------------------------- */

/*
 * Each class of work has its own threads, and within a class each object that work is about. So
 * work never waits for other work that hangs.
 */
enum work_class {
	WORK_STORE,  /* saving reservations; commands wait for it */
	WORK_MEDIUM, /* queries and changes of a disk */
	WORK_RECORD, /* journals; no command waits for them */
};

/* Calls run() on a worker and then done() on the reactor that submitted the work. */
struct work {
	enum work_class class;
	const void *about; /* the object that it may hang in; all work with NULL counts as one */
	void (*run)(struct work *w);
	void (*done)(struct work *w);
	struct msg msg; /* private from here on */
	struct reactor *from;
};
void work_submit(struct work *w);
/* Returns how much submitted work has not finished done() yet. Any thread. */
unsigned works_pending(void);

/* ---- a volume that another server may take over --------------------------------------------- */

/*
 * With holdfastd --failover another server goes on with the volume when this one has lost it. Hosts
 * wait for a server that is gone, but an I/O error makes their file systems read-only. So no error
 * is answered before it is known that the volume is still there.
 */
extern bool volume_watched; /* does not change once there are reactors */
/* dir: a directory on the volume. Returns 0 or -errno. Main thread, before reactors_start(). */
int volume_watch(const char *dir);
/*
 * Call it with each -errno that an I/O on the volume ended with. Returns if a write to the volume
 * succeeds. Otherwise closes all connections and ends the process. On a thread that may block.
 */
void volume_judge(int err);

/* ---- statistics ----------------------------------------------------------------------------- */

struct reactor_stats {
	uint64_t turns, sleeps, messages, rios, cpu_ns;
};
void reactor_stats(const struct reactor *r,
		   struct reactor_stats *out); /* any thread; values may be a turn old */

#endif
