/* SPDX-License-Identifier: Apache-2.0 */
/* What a file or device keeps over a handover besides its descriptor (backends/handover.h). */
#include <fcntl.h>
#include <unistd.h>

#include "backends/file/file.h"
#include "backends/trouble.h"

/*
 * The kernel reports a failed write-back once. So the thread must not get one after file_save(),
 * when nobody would learn of it.
 */
bool file_rest(struct backend *be)
{
	struct file_sync *s = &((struct file *)be->priv)->sync;
	bool at_rest;

	pthread_mutex_lock(&s->lock);
	s->stop |= !s->waiting && !s->forget;
	at_rest = s->stop && !s->syncing;
	pthread_mutex_unlock(&s->lock);
	return at_rest;
}

void file_save(struct backend *be, bool at_rest, struct backend_handover *h)
{
	struct file *f = be->priv;
	const uint32_t troubles = trouble_of(be);

	pthread_mutex_lock(&f->sync.lock);
	h->error = (uint32_t)-f->sync.error;
	pthread_mutex_unlock(&f->sync.lock);
	h->space_level = f->space_level;
	if (!at_rest)
		return;
	h->fd = f->fd;
	h->shrunk = atomic_load(&f->cannot) & FILE_SHRANK;
	h->full = troubles & 1U << TROUBLE_FULL;
	h->image = troubles & 1U << TROUBLE_IMAGE;
}

/*
 * A flush that hangs in the previous program may still fail. The kernel then takes the error for
 * reported, and repeats it only to descriptors that were open before.
 */
void file_observe(struct file *f)
{
	if (f->observer < 0)
		f->observer = open(f->path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
}

/* Returns 0, or -errno of a write-back that has failed since file_observe(). */
static int observed_error(struct file *f)
{
	int r;

	if (f->observer < 0)
		return 0;
	r = sync_file_range(f->observer, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) < 0 ? -errno : 0;
	close(f->observer);
	f->observer = -1;
	return r;
}

void file_restore(struct file *f, const struct backend_handover *h)
{
	f->sync.error = observed_error(f) ?: -(int)h->error;
	f->flushes |= (fcntl(f->fd, F_GETFL) & O_ACCMODE) == O_RDWR;
	f->space_level = h->space_level;
	f->space_inherited = true;
	if (!f->be->inherited)
		return;
	if (h->shrunk)
		file_shrank(f);
	f->full = h->full;
	trouble_set(f->be, TROUBLE_FULL, h->full);
	trouble_set(f->be, TROUBLE_IMAGE, h->image && !h->reconfigured);
}
