/* SPDX-License-Identifier: Apache-2.0 */
/*
 * File I/O: chooses the engine, and handles short transfers, the end of a file and interrupted
 * calls for all engines.
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "target/io/direct.h"
#include "target/loop/driver.h"

/*
 * Whether the file or device ends before the range of the next system call. Does not access the
 * disk.
 */
static bool fileio_past_end(const struct fileio *r)
{
	uint64_t end = r->off + r->pos + (r->op == FILEIO_WRITE ? r->len - r->pos : 1), size;
	struct stat st;

	if (fstat(r->fd, &st))
		return false;
	if (S_ISREG(st.st_mode))
		return end > (uint64_t)st.st_size;
	return S_ISBLK(st.st_mode) && !ioctl(r->fd, BLKGETSIZE64, &size) && end > size;
}

static bool fileio_end(struct fileio *r, int result)
{
	r->result = result;
	return true;
}

static bool fileio_step_error(struct fileio *r, int err)
{
	if (err == -EINTR)
		return false;
	if (err == -EAGAIN && r->priv[PRIV_RETRIES] < UINT64_MAX) {
		r->priv[PRIV_RETRIES]++;
		return false;
	}
	/*
	 * A direct read that stopped within the last block of a file cannot be continued. Its rest
	 * begins at an unaligned offset, so the kernel returns EINVAL instead of 0. A write after
	 * the end of a device that shrank returns ENOSPC.
	 */
	if (((err == -EINVAL && r->op == FILEIO_READ && r->pos) ||
	     (err == -ENOSPC && r->op == FILEIO_WRITE)) &&
	    fileio_past_end(r))
		err = -ENXIO;
	return fileio_end(r, err);
}

bool fileio_step(struct fileio *r, int64_t res)
{
	if (res < 0)
		return fileio_step_error(r, (int)res);
	r->priv[PRIV_RETRIES] = 0;
	switch (r->op) {
	case FILEIO_READ:
		if (!res)
			return fileio_end(r, -ENXIO);
		r->pos += (uint64_t)res;
		break;
	case FILEIO_WRITE:
		if (!res) /* no progress and no error: repeating could go on for ever */
			return fileio_end(r, -EIO);
		r->pos += (uint64_t)res;
		break;
	case FILEIO_FADVISE:
		r->pos += fileio_chunk(r);
		break;
	case FILEIO_FDATASYNC:
	case FILEIO_FALLOCATE:
		return fileio_end(r, 0);
	}
	assert(r->pos <= r->len);
	return r->pos == r->len ? fileio_end(r, 0) : false;
}

bool fileio_tired(const struct fileio *r)
{
	return r->priv[PRIV_RETRIES] > FILEIO_RETRIES;
}

static int64_t fileio_call(struct fileio *r)
{
	void *buf = fileio_place(r);
	off_t at = (off_t)(r->off + r->pos);
	int64_t res = 0;

	switch (r->op) {
	case FILEIO_READ:
		res = pread(r->fd, buf, fileio_chunk(r), at);
		break;
	case FILEIO_WRITE:
		res = fileio_durable(r) ? pwritev2(r->fd, &(struct iovec){ buf, fileio_chunk(r) },
						   1, at, fileio_durable(r))
					: pwrite(r->fd, buf, fileio_chunk(r), at);
		break;
	case FILEIO_FDATASYNC:
		res = fdatasync(r->fd);
		break;
	case FILEIO_FALLOCATE:
		res = fallocate(r->fd, r->mode, (off_t)r->off, (off_t)r->len);
		break;
	case FILEIO_FADVISE:
		return -posix_fadvise(r->fd, at, fileio_chunk(r), fileio_advice(r));
	}
	return res < 0 ? -errno : res;
}

void fileio_block(struct fileio *r)
{
	while (!fileio_step(r, fileio_call(r))) {
		/*
		 * The kernel lacks some resource. A worker may wait here, but not for ever.
		 */
		if (r->priv[PRIV_RETRIES] > 1000)
			r->priv[PRIV_RETRIES] = UINT64_MAX;
		else if (r->priv[PRIV_RETRIES])
			poll(NULL, 0, 1);
	}
}

void fileio_finish(struct fileio *r)
{
	reactor_count_fileio();
	r->done(r);
}

static void fileio_finish_msg(struct msg *m)
{
	fileio_finish((struct fileio *)(void *)((char *)m - offsetof(struct fileio, msg)));
}

void fileio_finish_later(struct fileio *r, int result)
{
	r->result = result;
	r->msg.fn = fileio_finish_msg;
	reactor_send(reactor_self(), &r->msg);
}

/* ---- submitting ----------------------------------------------------------------------------- */

static bool fileio_queued(const struct fileio *r)
{
	return r->direct && (r->op == FILEIO_READ || r->op == FILEIO_WRITE);
}

int fileio_durable(const struct fileio *r)
{
	return r->op == FILEIO_WRITE && r->mode == FILEIO_DURABLE ? RWF_DSYNC : 0;
}

static bool fileio_cached(const struct fileio *r)
{
	return r->op == FILEIO_READ && r->mode == FILEIO_CACHED;
}

/*
 * Without RWF_NOWAIT io_uring tries a buffered read once more if it would wait. That second try
 * waits for locks of the file system, and a write to a hung disk may hold them (XFS).
 */
int fileio_flags(const struct fileio *r)
{
	return (fileio_cached(r) || (fileio_queued(r) && !r->may_wait) ? RWF_NOWAIT : 0) |
	       fileio_durable(r);
}

/* Returns the result of a read of len bytes with RWF_NOWAIT: n is bytes or -errno. */
static int cached_result(int64_t n, uint64_t len)
{
	if (n < 0)
		return n == -EOPNOTSUPP || n == -ENOSYS ? -EOPNOTSUPP : -EAGAIN;
	return (uint64_t)n == len ? 0 : -EAGAIN;
}

static void engine_submit(struct fileio *r)
{
	struct driver *d = reactor_driver();

	assert(d->ops->fileio);
	d->ops->fileio(d, r);
}

void fileio_completed(struct fileio *r, int64_t res)
{
	if (fileio_queued(r)) {
		direct_completed(r, res);
		return;
	}
	assert(fileio_cached(r));
	r->result = cached_result(res, r->len);
	fileio_finish(r);
}

/*
 * Whether the engine does this request. The workers do the others.
 *
 * libaio is asynchronous only for direct reads and writes. io_uring uses kernel threads for all but
 * reads and writes, and a few that hang would delay requests for other files. It would do buffered
 * writes at once, if the file system does not wait. But XFS does wait for all of its dirty data
 * when it has little free space. Buffered reads may wait for the disk, if the data is not cached.
 */
static bool engine_has(const struct fileio *r)
{
	switch (r->engine) {
	case FILEIO_URING:
		return fileio_queued(r) || fileio_cached(r);
	case FILEIO_AIO:
		return fileio_queued(r);
	case FILEIO_WORKERS:
		return false;
	case FILEIO_AUTO:
		break;
	}
	assert(!"rio.engine must come from fileio_engine()");
	return false;
}

void fileio_submit(struct fileio *r)
{
	assert(reactor_self() && r->done);
	r->result = 0;
	r->pos = 0;
	r->next = NULL;
	memset(r->priv, 0, sizeof(r->priv));
	if (r->op != FILEIO_FDATASYNC && !r->len) {
		fileio_finish_later(r, 0);
		return;
	}
	assert(r->op == FILEIO_FDATASYNC || (r->off <= INT64_MAX && r->len <= INT64_MAX - r->off));
	if (!engine_has(r))
		workers_fileio(r);
	else if (fileio_queued(r))
		direct_submit(r);
	else
		engine_submit(r);
}

int fileio_read_now(int fd, void *buf, uint64_t off, uint64_t len)
{
	struct iovec v = { buf, len };
	ssize_t n = preadv2(fd, &v, 1, (off_t)off, RWF_NOWAIT);

	return cached_result(n < 0 ? -errno : n, len);
}

static int engine_is(enum fileio_engine e, const char *sentence, enum fileio_engine *got,
		     const char **why)
{
	*got = e;
	*why = sentence;
	return 0;
}

int fileio_engine(enum fileio_engine asked, bool direct, enum fileio_engine *got, const char **why)
{
	bool uring = reactor_driver_ops()->fileio;
	const char *not_aio;

	switch (asked) {
	case FILEIO_AUTO:
		if (uring)
			return engine_is(FILEIO_URING, "the reactors run on io_uring", got, why);
		if (!direct)
			return engine_is(
				FILEIO_WORKERS,
				"no io_uring here, and libaio would block on a buffered file", got,
				why);
		if (aio_probe(&not_aio))
			return engine_is(FILEIO_WORKERS, not_aio, got, why);
		return engine_is(FILEIO_AIO, "no io_uring here, and the file is opened O_DIRECT",
				 got, why);
	case FILEIO_URING:
		if (uring)
			return engine_is(FILEIO_URING, "as configured", got, why);
		*why = "io_uring was asked for, but the reactors run on epoll";
		return -ENOTSUP;
	case FILEIO_AIO:
		if (!direct)
			return engine_is(FILEIO_WORKERS, "libaio would block on a buffered file",
					 got, why);
		if (!aio_probe(why))
			return engine_is(FILEIO_AIO, "as configured", got, why);
		return -ENOTSUP;
	case FILEIO_WORKERS:
		return engine_is(FILEIO_WORKERS, "as configured", got, why);
	}
	*why = "unknown engine";
	return -ENOTSUP;
}
