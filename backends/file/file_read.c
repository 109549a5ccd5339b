/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads of buffered files. The reactor reads data that is in the page cache, and workers read the
 * rest.
 *
 * A read from the cache on the reactor is the fastest way; a worker costs six times as much. Short
 * reads go through io_uring at the same cost, because one system call is for many of them.
 *
 * A reactor must not request data that is not in the cache. With RWF_NOWAIT and with io_uring the
 * kernel would start the read at once, and block if the disk's queue is full. So a worker does it,
 * with many reads at the same time.
 */
#include "backends/file/file.h"

enum { LONG = 64 << 10 }; /* bytes; for longer reads io_uring has no advantage */

static void read_ended(struct fileio *r)
{
	struct io_req *io = container(r, struct io_req, fileio);
	struct file *f = io->be->priv;

	file_disk_end(f->sync.disk);
	backend_complete(io, file_result(f, io, r->result));
}

/* The same for data that was in the cache. */
static void read_alone_ended(struct fileio *r)
{
	struct io_req *io = container(r, struct io_req, fileio);
	struct file *f = io->be->priv;

	file_disk_end_unused(f->sync.disk);
	backend_complete(io, file_result(f, io, r->result));
}

static void read_prepare(const struct file *f, struct io_req *io, int mode,
			 void (*done)(struct fileio *r))
{
	struct fileio *r = &io->fileio;

	file_fileio(f, r);
	r->op = FILEIO_READ;
	r->mode = mode;
	r->off = io->off;
	r->len = io->len;
	r->buf = io->buf;
	r->done = done;
}

/* Lets a worker read it. Not inlined, to keep the code for cached reads small. */
__attribute__((noinline)) static void read_by_worker(struct file *f, struct io_req *io,
						     uint32_t cannot, bool missed)
{
	struct fileio *r = &io->fileio;

	read_prepare(f, io, 0, missed ? read_ended : read_alone_ended);
	r->engine = FILEIO_WORKERS;
	if (!file_disk_stands(f->sync.disk)) {
		/* A witness is read seldom, at few places, and must answer quickly. */
		if (f->prompt && !(cannot & FILE_NO_READ_NOW))
			file_ahead_once(f, io->off, io->len);
		else
			file_ahead(f, io->off, io->len, missed);
		if (f->engine == FILEIO_URING && !(cannot & FILE_NO_READ_NOW))
			r->mode = FILEIO_MANY;
	}
	file_disk_begin(f->sync.disk, 0);
	fileio_submit(r);
}

/*
 * The data was expected in the cache. It is not there, or a write holds a lock of the file system
 * (XFS).
 */
__attribute__((noinline)) static void read_missed(struct file *f, struct io_req *io, int r)
{
	bool missed;

	if (r == -EOPNOTSUPP)
		atomic_fetch_or(&f->cannot, FILE_NO_READ_NOW);
	missed = !file_cached_now(f, io->off, io->len);
	if (missed)
		file_not_cached(f, io->off);
	read_by_worker(f, io, atomic_load(&f->cannot), missed);
}

static void read_cached_ended(struct fileio *r)
{
	struct io_req *io = container(r, struct io_req, fileio);

	if (r->result)
		read_missed(io->be->priv, io, r->result);
	else
		backend_complete(io, 0);
}

__attribute__((noinline)) static void read_by_uring(struct file *f, struct io_req *io)
{
	read_prepare(f, io, FILEIO_CACHED, read_cached_ended);
	fileio_submit(&io->fileio);
}

/* Reads from the cache: through io_uring, together with others, or directly. */
static inline void read_cached(struct file *f, struct io_req *io, bool by_uring)
{
	int r;

	if (by_uring) {
		read_by_uring(f, io);
		return;
	}
	r = fileio_read_now(f->fd, io->buf, io->off, io->len);
	if (r)
		read_missed(f, io, r);
	else
		backend_complete_later(io, 0);
}

/* Asks whether the data is in the cache, and then reads it. */
__attribute__((noinline)) static void read_ask(struct file *f, struct io_req *io)
{
	uint32_t cannot = atomic_load_explicit(&f->cannot, memory_order_relaxed);
	enum file_cached cached;

	cached = cannot & FILE_NO_READ_NOW ? NOT_CACHED : file_cached(f, io->off, io->len);
	if (cached == NOT_CACHED || cached == CACHED_ALONE) {
		read_by_worker(f, io, cannot, cached == NOT_CACHED);
		return;
	}
	if (cached == CACHED_PARTLY)
		file_ahead(f, io->off, io->len, false);
	/*
	 * Read directly the first time, to find out whether this file system supports reads without
	 * waiting.
	 */
	if (!(cannot & FILE_READS_NOW))
		atomic_fetch_or(&f->cannot, FILE_READS_NOW);
	read_cached(f, io, f->together && io->len < LONG && cannot & FILE_READS_NOW);
}

void file_read(struct file *f, struct io_req *io)
{
	if (file_cached_known(f, io->off, io->len))
		read_cached(f, io, f->together && io->len < LONG);
	else
		read_ask(f, io);
}
