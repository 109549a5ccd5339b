/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Inside the reactor: the interface of the drivers (io_uring, epoll), and functions that the files
 * of the event loop share. Only files in target/loop/ include this header.
 */
#ifndef TARGET_DRIVER_H
#define TARGET_DRIVER_H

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
	/* Queues an operation, which the next wait() submits. NULL: not supported. */
	void (*submit)(struct driver *d, struct ring_op *op);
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

struct driver *reactor_driver(void);			       /* of this reactor */
uint64_t reactor_turns(const struct reactor *r, bool *asleep); /* any thread; for the watchdog */
int reactor_tid(const struct reactor *r); /* gettid(2) of its thread; for the watchdog */
uint64_t clock_ns(void);		  /* CLOCK_MONOTONIC, now */

#endif
