/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Filters are backends that wrap another one, for tests and for diagnosis. The configuration has a
 * list of them, outermost first: "log|delay:ms=50|fault:op=write,err=EIO,every=100". Their
 * arguments are key=value, or only the key for a switch, separated by commas. Sizes may end with K,
 * M, G or T. The comments in fault.c, delay.c, iolog.c, volatile.c and check.c list the arguments
 * of each filter.
 */
#ifndef BACKENDS_FILTER_H
#define BACKENDS_FILTER_H

#include "backends/impl.h"

/* ---- arguments ------------------------------------------------------------------------------- */

enum arg_kind {
	ARG_U64,    /* uint64_t: a number, which may end with K, M, G or T */
	ARG_SWITCH, /* bool: only the key, or yes or no */
	ARG_OPS,   /* uint32_t: names joined by '+', or "all"; the value has bits 1 << enum io_op */
	ARG_ERRNO, /* int: a name such as EIO; the value is negative */
	ARG_PATH,  /* char[ARG_PATH_MAX] */
};
enum { ARG_PATH_MAX = 200 };

struct filter_arg {
	const char *name;
	enum arg_kind kind;
	size_t at; /* offset of the value in the struct to fill */
};

/*
 * Parses args (NULL: none) and stores the values in `into`. The table has n rows. Arguments that
 * are not given keep their value. Returns 0, or -EINVAL with a sentence in be->errbuf that names
 * the argument and what was expected.
 */
int filter_args(struct backend *be, const char *args, const struct filter_arg *table, unsigned n,
		void *into);

/* ---- I/O in a filter ------------------------------------------------------------------------ */

/*
 * The filter's copy of an I/O. The caller's I/O, up, does not change until it ends. Each copy is
 * allocated, because filters need not be fast.
 */
struct filter_io {
	struct io_req io; /* the I/O for the wrapped backend; the filter sets io.done */
	struct io_req *up;
	struct backend *be; /* the filter */
	struct timer timer;
	uint64_t began; /* reactor_now(), ns */
	uint64_t n;	/* free for the filter */
	void *p;	/* free for the filter; freed with this struct */
};

/*
 * Copies up. The copy calls done at its end. Returns NULL if there is no memory; then up has been
 * completed with -ENOMEM. Call it only in submit().
 */
struct filter_io *filter_io_new(struct backend *be, struct io_req *up,
				void (*done)(struct io_req *io));
static inline struct filter_io *filter_io_of(struct io_req *io)
{
	return container(io, struct filter_io, io);
}
/* Submits the copy to the wrapped backend. */
void filter_io_down(struct filter_io *f);
/* Frees the copy and completes up with its answer. Do not call it in submit(). */
void filter_io_end(struct filter_io *f, int result);
/* A done() that only calls filter_io_end(). */
void filter_io_pass(struct io_req *io);

/* Returns the first filter of this kind in the chain that begins with be, or NULL. */
struct backend *filter_find(struct backend *be, const struct backend_ops *ops);

/* Returns a pseudo-random number that depends only on seed and counter (splitmix64). */
uint64_t filter_random(uint64_t seed, uint64_t counter);

/* ---- for tests ------------------------------------------------------------------------------- */

/* Ends all hangs in the fault filters of the chain, also later ones. Any thread. */
void fault_release(struct backend *be);

/*
 * Simulates a power failure: the volatile filter of the chain loses the data that was not flushed,
 * except the part that its arguments keep. Any thread. The caller must ignore answers that still
 * come.
 */
void volatile_crash(struct backend *be);

#endif
