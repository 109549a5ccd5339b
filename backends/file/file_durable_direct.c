/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Durable writes (IO_F_DURABLE) with O_DIRECT. The kernel writes and syncs in one step. A thread
 * only submits that, and the completion comes straight to the reactor. This needs half of the
 * thread switches of a write by the thread of the file.
 */
#include "backends/file/file.h"

/*
 * With more durable writes under way, ordinary ones and one flush for all of them are faster. With
 * fewer, each flush would hold up the writes that come meanwhile.
 */
enum { STEPS = 32 };

/* The end of an ordinary write, and of all others. */
static void write_ended(struct fileio *r)
{
	struct file *f = container(r, struct io_req, fileio)->be->priv;

	atomic_fetch_sub(&f->durable, 1);
	file_io_ended(r);
}

/* The sync after a write that failed twice. */
static void sync_ended(struct fileio *r)
{
	struct io_req *io = container(r, struct io_req, fileio);
	struct file *f = io->be->priv;

	(void)file_sync_step_end(&f->sync, r->result);
	r->result = io->result;
	write_ended(r);
}

/* The second try of a write whose first one failed: it has no sync. */
static void again_ended(struct fileio *r)
{
	struct io_req *io = container(r, struct io_req, fileio);
	struct file *f = io->be->priv;
	int err = file_durable_lost(io->result) ? io->result : 0;

	if (err && r->result) {
		/* Perhaps the disk has lost more than this write. A sync finds that out. */
		io->result = r->result;
		r->op = FILEIO_FDATASYNC;
		r->done = sync_ended;
		fileio_submit(r);
		return;
	}
	(void)file_sync_step_end(&f->sync, err);
	write_ended(r);
}

static void step_ended(struct fileio *r)
{
	struct io_req *io = container(r, struct io_req, fileio);
	struct file *f = io->be->priv;

	if (r->result) {
		/* Write again without a sync, to find out which of the two failed. */
		io->result = r->result;
		r->mode = 0;
		r->done = again_ended;
		fileio_submit(r);
		return;
	}
	/* If it is not durable, a flush follows, and says what is wrong. */
	io->answer.durable = file_sync_step_end(&f->sync, 0) && !file_short(f->fd, f->sync.size);
	write_ended(r);
}

bool file_durable_submit(struct file *f, struct io_req *io)
{
	struct fileio *r = &io->fileio;

	if (!f->direct || !f->sync.one_step)
		return file_sync_write(&f->sync, io);
	r->done = write_ended;
	if (atomic_fetch_add(&f->durable, 1) < STEPS && file_sync_step_begin(&f->sync)) {
		r->mode = FILEIO_DURABLE;
		r->done = step_ended;
	}
	fileio_submit(r);
	return true;
}
