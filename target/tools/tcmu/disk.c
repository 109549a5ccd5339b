/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/tcmu/disk.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "backends/qemu_lock.h"

uint32_t disk_sense;
struct backing_chain disk_chain;

void disk_reply(const struct tcmu_reply *r)
{
	/* Without a daemon the next recv() ends the loop. */
	while (send(TCMU_FD_SOCKET, r, sizeof(*r), MSG_NOSIGNAL) < 0 && errno == EINTR)
		;
}

int disk_fail(char *err, int result, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(err, DISK_ERR_MAX, fmt, ap);
	va_end(ap);
	return result;
}

int disk_same(int fd, const char *path, const struct tcmu_open *o, struct tcmu_opened *out,
	      char *err)
{
	struct stat st;

	if (fstat(fd, &st))
		return disk_fail(err, -errno, "cannot open %s: %s", path, strerror(errno));
	out->device = st.st_dev;
	out->inode = st.st_ino;
	if (!o->inode || (o->device == out->device && o->inode == out->inode))
		return 0;
	return disk_fail(err, -ESTALE,
			 "%s is another file than the one that hosts use, and is not served: move "
			 "the right one back. If this one is right, use 'holdfast lun offline' and "
			 "'holdfast lun online'",
			 path);
}

int disk_lock(int fd, int how, const char *path, const struct tcmu_open *o, struct tcmu_opened *out,
	      char *err)
{
	int r = flock(fd, how | LOCK_NB) ? -errno : 0;
	const bool writes = how == LOCK_EX;

	if (!r && (o->check ? qemu_lock_conflicts(fd, writes) : !qemu_lock_raw(fd, writes)))
		r = -EWOULDBLOCK;
	if (o->check && (!r || r == -EWOULDBLOCK)) {
		out->locked = r != 0;
		flock(fd, LOCK_UN);
		return 0;
	}
	return r ? disk_fail(err, r, "%s is used by another process", path) : 0;
}

void disk_log(const char *fmt, ...)
{
	struct tcmu_reply r = { .slot = TCMU_TEXT };
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r.text, sizeof(r.text), fmt, ap);
	va_end(ap);
	disk_reply(&r);
}
