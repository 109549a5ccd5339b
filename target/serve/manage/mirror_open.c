/* SPDX-License-Identifier: Apache-2.0 */
/* Part of mirror_parts.h: opens the copy, at the beginning or when the move resumes. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <xxhash.h>

#include "backends/drive_id.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/mirror_parts.h"
#include "target/state/device_id.h"
#include "target/state/tie.h"

uint64_t mirror_mtime_of(const struct stat *st)
{
	return S_ISREG(st->st_mode)
		       ? (uint64_t)st->st_mtim.tv_sec * 1000000000 + (uint64_t)st->st_mtim.tv_nsec
		       : 0;
}

/* Returns why the file or device that is open must not be overwritten, or NULL. */
static const char *obstacle_of(const struct mirror *m)
{
	struct disk_mark mark;
	bool copied;
	const int unmarked = mark_get(m->place.path, daemon_state.state_dir, &mark, &copied);

	if (mark_is_unread(unmarked))
		return strerror(-unmarked);
	if (!unmarked && memcmp(mark.uuid, m->mark.uuid, sizeof(mark.uuid)) != 0 &&
	    !tie_is_freed_device(daemon_state.state_dir, &mark))
		return "it is the disk of another LUN";
	if (m->to.size < m->size || (!m->to.device && m->to.size > m->size))
		return "its size is not that of the disk";
	/* As for the disk of a LU. */
	if (flock(m->to.fd, (m->to.device ? LOCK_SH : LOCK_EX) | LOCK_NB))
		return errno == EWOULDBLOCK ? "it is in use" : strerror(errno);
	return m->to.device == m->to_file ? "it is neither a device nor a partial copy" : NULL;
}

/* The same. After a reboot, the name of a device may be that of another one. */
static const char *identify(struct mirror *m)
{
	struct device_id device;
	struct stat st;
	uint64_t id;
	int err = fstat(m->to.fd, &st) ? -errno : 0;

	if (!err && m->to.device)
		err = device_id_read(st.st_rdev, &device);
	if (err)
		return strerror(-err);
	id = m->to.device ? XXH3_64bits(device.text, strlen(device.text)) : st.st_ino;
	if (m->resumed &&
	    (id != m->copy_id || (m->copy_mtime && m->copy_mtime != mirror_mtime_of(&st))))
		return "it was changed or replaced while the daemon was stopped";
	m->copy_id = id;
	return NULL;
}

/* A new file has only holes, on which the copy relies. */
static int empty_file(struct mirror *m)
{
	if (ftruncate(m->to.fd, 0) || ftruncate(m->to.fd, (off_t)m->size))
		return -errno;
	m->written++;
	return m->preallocate ? store_fallocate(&m->to, 0, 0, m->size) : 0;
}

void mirror_open_copy(struct mirror *m)
{
	const int flags = O_RDWR | (m->to_file ? O_NOFOLLOW : O_EXCL);
	int err = store_open(&m->to, m->place, flags, STORE_STRICT);
	const char *obstacle = err ? store_error_text(err) : obstacle_of(m) ?: identify(m);

	err = obstacle || m->to.device || m->resumed ? 0 : empty_file(m);
	if (obstacle || err) {
		mirror_fail(m, ERROR_FAILED, "cannot copy to %s: %s", m->place.path,
			    obstacle ?: strerror(-err));
		return;
	}
	m->to_drive = drive_id_of(m->to.fd);
	m->written += m->resumed; /* the previous program may have left dirty pages */
	pthread_mutex_lock(&m->lock);
	m->is_open = true;
	pthread_cond_broadcast(&m->changed);
	pthread_mutex_unlock(&m->lock);
	if (m->resumed)
		return;
	m->copy_io_ms = 0;
	pthread_mutex_lock(&m->lu_lock);
	if (m->lu)
		mirror_insert_filter(m);
	pthread_mutex_unlock(&m->lu_lock);
}
