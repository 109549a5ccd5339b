/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The filter "check" is for tests. It ends the program if the contract of backend.h is broken in a
 * way that backend_submit() does not see. It always checks that the buffer of a write does not
 * change before the write ends, and that no I/O is running at close.
 *
 *	verify		read back after each write, discard and zero of at most 1 MiB. Do not use it
 *			with overlapping writes at the same time
 *	atomic=64K	report that writes up to this length are atomic (caps.atomic_max). This does
 *			not make them atomic
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "backends/filter/filter.h"
#include "scsi/limits.h"

struct check {
	bool verify;
	uint64_t atomic;
	_Atomic uint64_t under_way;
};

/* Data about an I/O, in filter_io.p. */
struct check_io {
	uint64_t sum; /* checksum of a write's data when it was submitted */
	char *copy;   /* the data that was read back */
};

static const struct filter_arg check_args[] = {
	{ "verify", ARG_SWITCH, offsetof(struct check, verify) },
	{ "atomic", ARG_U64, offsetof(struct check, atomic) },
};

static int check_open(struct backend *be, const struct backend_options *o)
{
	struct check *c = calloc(1, sizeof(*c));
	int r;

	if (!c)
		return -ENOMEM;
	r = filter_args(be, o->filters, check_args, sizeof(check_args) / sizeof(check_args[0]), c);
	if (!r && (c->atomic > IO_UNIT_MAX || c->atomic % o->block_size))
		r = backend_fail(be, -EINVAL,
				 "filter check: atomic must be whole blocks and at most 1M");
	if (r) {
		free(c);
		return r;
	}
	if (c->atomic)
		be->caps.atomic_max = (uint32_t)c->atomic;
	be->priv = c;
	return 0;
}

static void check_close(struct backend *be)
{
	struct check *c = be->priv;

	assert(!atomic_load(&c->under_way));
	free(c);
}

static void check_fail(const struct io_req *io, const char *what)
{
	fprintf(stderr, "check: %s: %s off=%llu len=%llu\n", what, io_op_name(io->op),
		(unsigned long long)io->off, (unsigned long long)io->len);
	abort();
}

static void check_end(struct filter_io *f, int result)
{
	struct check *c = f->be->priv;
	struct check_io *w = f->p;

	if (w)
		free(w->copy);
	atomic_fetch_sub(&c->under_way, 1);
	filter_io_end(f, result);
}

static void check_read_back(struct io_req *io)
{
	struct filter_io *f = filter_io_of(io);
	struct io_req *up = f->up;
	struct check_io *w = f->p;

	if (io->result)
		check_fail(up, "written data cannot be read");
	if (up->op == IO_WRITE && memcmp(w->copy, up->buf, up->len))
		check_fail(up, "written data reads back differently");
	if (up->op != IO_WRITE && (w->copy[0] || memcmp(w->copy, w->copy + 1, up->len - 1)))
		check_fail(up, "cleared data does not read back as zeroes");
	check_end(f, 0);
}

static void check_done(struct io_req *io)
{
	struct filter_io *f = filter_io_of(io);
	struct check *c = f->be->priv;
	struct check_io *w = f->p;

	if (io->op == IO_WRITE && XXH3_64bits(io->buf, io->len) != w->sum)
		check_fail(io, "the buffer changed during a write");
	if (io->result || !c->verify || !io_changes_medium(io->op) || io->len > IO_UNIT_MAX ||
	    (io->op == IO_DISCARD && f->be->caps.discard_is_hint)) {
		check_end(f, io->result);
		return;
	}
	w->copy = aligned_alloc(4096, (io->len + 4095) / 4096 * 4096);
	if (!w->copy)
		abort();
	memset(w->copy, 0xaa, io->len);
	f->io = (struct io_req){
		.op = IO_READ,
		.off = io->off,
		.len = io->len,
		.buf = w->copy,
		.done = check_read_back,
	};
	filter_io_down(f);
}

static void check_submit(struct backend *be, struct io_req *io)
{
	struct filter_io *f = filter_io_new(be, io, check_done);
	struct check *c = be->priv;
	struct check_io *w;

	if (!f)
		return;
	f->p = w = calloc(1, sizeof(*w));
	if (!w)
		abort();
	atomic_fetch_add(&c->under_way, 1);
	if (io->op == IO_WRITE)
		w->sum = XXH3_64bits(io->buf, io->len);
	f->io.flags &= ~(uint32_t)IO_F_ATOMIC;
	filter_io_down(f);
}

const struct backend_ops check_ops = {
	.type = "check",
	.open = check_open,
	.close = check_close,
	.submit = check_submit,
};
