/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/qemu_lock.h"

#include <errno.h>
#include <fcntl.h>

/* The byte of a permission is DOES or FORBIDS plus its number. */
enum { DOES = 100, FORBIDS = 200, READ = 0, WRITE = 1, RESIZE = 3 };

static int set_byte(int fd, short type, off_t at)
{
	struct flock l = { .l_type = type, .l_whence = SEEK_SET, .l_start = at, .l_len = 1 };

	return fcntl(fd, F_OFD_SETLK, &l) ? -errno : 0;
}

/* An exclusive lock is not QEMU's. Network file systems implement flock(2) with one. */
static bool is_taken(int fd, off_t at)
{
	struct flock l = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = at, .l_len = 1 };

	return !fcntl(fd, F_OFD_GETLK, &l) && l.l_type == F_RDLCK;
}

bool qemu_lock_conflicts(int fd, bool writes)
{
	return is_taken(fd, DOES + WRITE) || (writes && is_taken(fd, FORBIDS + WRITE));
}

int qemu_lock(int fd, bool writes)
{
	int err = set_byte(fd, F_RDLCK, DOES + READ);

	err = err ?: set_byte(fd, F_RDLCK, FORBIDS + WRITE);
	err = err ?: set_byte(fd, F_RDLCK, FORBIDS + RESIZE);
	if (writes)
		err = err ?: set_byte(fd, F_RDLCK, DOES + WRITE);
	/* Last, so that of two processes that lock at once at least one sees the other. */
	return err ?: qemu_lock_conflicts(fd, writes) ? -EWOULDBLOCK : 0;
}

bool qemu_lock_raw(int fd, bool writes)
{
	/* While the daemon waits for QEMU, its attempts must not make QEMU's requests fail. */
	if (qemu_lock_conflicts(fd, writes))
		return false;
	return !qemu_lock(fd, writes) || !qemu_lock_conflicts(fd, writes);
}
