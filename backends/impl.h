/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Functions for backends and filters. Only they include this header.
 *
 * A backend's submit() starts an I/O. Later the backend completes it with exactly one of:
 *	backend_complete()		in a callback of the reactor (fileio, work, timer, message)
 *	backend_complete_later()	within submit()
 *	backend_complete_from()		on any thread
 */
#ifndef BACKENDS_IMPL_H
#define BACKENDS_IMPL_H

#include <errno.h>
#include <stdatomic.h>

#include "backends/backend.h"
#include "backends/handover.h"

#define container(ptr, type, member) ((type *)((char *)(ptr) - offsetof(type, member)))

/*
 * Completes io with 0 or -errno. Call it on the submitting reactor, but not within
 * backend_submit(). Afterwards io belongs to the submitter again.
 */
void backend_complete(struct io_req *io, int result);

/*
 * The same within submit(), for I/O that ends at once. If io->at_once is set, backend_submit()
 * returns this. Otherwise done() is called at the end of this loop turn, with one deferred call for
 * all of them. Do not use io afterwards.
 */
void backend_complete_later(struct io_req *io, int result);

/*
 * The same on any thread. On the submitting reactor, outside backend_submit(), it completes io at
 * once. Otherwise it sends a message, for which it uses io->msg.
 */
void backend_complete_from(struct io_req *io, int result);

/* Writes a sentence to be->errbuf and returns err, which is -errno. */
int backend_fail(struct backend *be, int err, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Sets backend_cache_epoch(), when the store is opened or may have lost data. Any thread. */
void backend_renew_cache_epoch(struct backend *be, bool may_be_cached);

/* True for a number with one bit set. */
static inline bool is_power_of_two(uint64_t n)
{
	return n && !(n & (n - 1));
}

extern const struct backend_ops file_ops, memory_ops, null_ops, rbd_ops, tcmu_ops, backup_ops;
/*
 * For a filter, open() finds the wrapped backend in be->next. Its own arguments ("ms=50,op=write",
 * or NULL) are in o->filters.
 */
extern const struct backend_ops fault_ops, delay_ops, iolog_ops, volatile_ops, check_ops;

#endif
