/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Direct reads and writes through libaio, for direct.c. Each descriptor has a context on each
 * reactor, so a device that hangs cannot use up the slots of others. The reactor watches the
 * context's eventfd like a socket. Use it only with O_DIRECT: io_submit() does other transfers
 * synchronously.
 */
#ifndef TARGET_IO_AIO_H
#define TARGET_IO_AIO_H

#include "target/io/fileio.h"

enum {
	AIO_DEPTH = 128, /* most requests of a context at the same time */
	AIO_BATCH = 64,	 /* most requests in one system call */
};
struct aio;
struct inline_submit;

/* Returns 0 if libaio is available, or -ENOTSUP with a static sentence in *why. Any thread. */
int aio_probe(const char **why);
/*
 * Creates a context on this reactor. completed() gets the result of each system call there: bytes
 * or -errno. Returns NULL after a log line if that is not possible.
 */
struct aio *aio_new(void (*completed)(struct fileio *r, int64_t res));
/* Main thread, after the context's reactor has ended. Waits for its requests. a may be NULL. */
void aio_free(struct aio *a);

/*
 * Submits r together with the other requests of this turn, and reports to disk, unless it is NULL,
 * whether that blocked. On the context's reactor.
 */
void aio_submit(struct aio *a, struct inline_submit *disk, struct fileio *r);
/*
 * Submits up to AIO_BATCH requests now, and may block. Returns how many the kernel took, from the
 * first on; those belong to the reactor again. Or returns -errno for the first one. On a worker.
 */
int aio_submit_blocking(struct aio *a, struct fileio *const *requests, unsigned n);

#endif
