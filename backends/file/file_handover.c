/* SPDX-License-Identifier: Apache-2.0 */
/* What a file or device keeps over a handover besides its descriptor (backends/handover.h). */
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

void file_restore(struct file *f, const struct backend_handover *h)
{
	f->sync.error = -(int)h->error;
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
