/* SPDX-License-Identifier: Apache-2.0 */
/* Part of mirror_parts.h: writes to the copy, through the page cache. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backends/file/file_thin.h"
#include "target/runtime/base/job.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/mirror_parts.h"
#include "target/state/successor.h"

void mirror_get(struct mirror *m)
{
	m->refs++;
}

static void mirror_free(void *mirror)
{
	struct mirror *m = mirror;

	if (m->to.fd >= 0)
		close(m->to.fd);
	snapshot_set_put(m->snapshots);
	pthread_mutex_destroy(&m->lu_lock);
	pthread_mutex_destroy(&m->lock);
	pthread_mutex_destroy(&m->sync_lock);
	pthread_mutex_destroy(&m->offer_lock);
	pthread_cond_destroy(&m->changed);
	free((void *)m->place.path);
	for (struct mirror_piece *p = m->pieces; p < m->pieces + MIRROR_PIECES; p++) {
		free(p->data);
		free(p->changes);
	}
	free(m);
}

void mirror_put(struct mirror *m)
{
	if (!m || --m->refs)
		return;
	/* Closing the copy may hang. */
	if (!reactor_self() || job_spawn(JOB_SNAPSHOT, mirror_free, m))
		mirror_free(m);
}

void mirror_fail(struct mirror *m, enum error_code code, const char *fmt, ...)
{
	va_list ap;

	pthread_mutex_lock(&m->lock);
	if (m->state < MIRROR_HANDED_OVER) {
		m->state = MIRROR_FAILED;
		m->failed = true;
		m->error.code = code;
		va_start(ap, fmt);
		(void)vsnprintf(m->error.text, sizeof(m->error.text), fmt, ap);
		va_end(ap);
		pthread_cond_broadcast(&m->changed);
	}
	pthread_mutex_unlock(&m->lock);
}

static void write_failed(struct mirror *m, int err)
{
	mirror_fail(m, ERROR_FAILED, "cannot write %s: %s", m->place.path, strerror(-err));
}

void mirror_write(struct mirror *m, const void *data, uint64_t off, uint64_t len)
{
	const int err = data ? store_write(&m->to, data, len, off)
			     : file_zero_store(&m->to, off, len, m->preallocate);

	m->written += len;
	if (err)
		write_failed(m, err);
}

/* Callers that have waited for one flush share the next. */
void mirror_sync(struct mirror *m)
{
	const uint64_t wanted = m->written;

	pthread_mutex_lock(&m->sync_lock);
	if (m->synced < wanted && !m->failed) {
		const uint64_t covered = m->written;

		if (fdatasync(m->to.fd))
			write_failed(m, -errno);
		posix_fadvise(m->to.fd, 0, 0, POSIX_FADV_DONTNEED);
		m->synced = covered;
	}
	pthread_mutex_unlock(&m->sync_lock);
}

bool mirror_is_open_copy(const struct mirror *m, const char *path)
{
	struct stat named, open;

	if (stat(path, &named) || fstat(m->to.fd, &open))
		return false;
	if (S_ISBLK(open.st_mode))
		return S_ISBLK(named.st_mode) && named.st_rdev == open.st_rdev;
	return named.st_dev == open.st_dev && named.st_ino == open.st_ino;
}

int mirror_withdraw(struct mirror *m)
{
	int err;

	pthread_mutex_lock(&m->offer_lock);
	err = m->durable ? successor_forget(daemon_state.state_dir, m->mark.uuid) : 0;
	m->durable = err;
	pthread_mutex_unlock(&m->offer_lock);
	return err;
}
