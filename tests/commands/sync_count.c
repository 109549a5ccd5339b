/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A library for LD_PRELOAD: each fsync() or fdatasync() of a block device adds a byte to the file
 * $SYNC_COUNT. Such a call flushes the whole cache even of a drive with FUA. The statistics of a
 * loop device cannot tell it from a durable write, since the kernel emulates FUA there by a flush.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int counted(long call, int fd)
{
	struct stat st;

	if (!fstat(fd, &st) && S_ISBLK(st.st_mode)) {
		const int count = open(getenv("SYNC_COUNT") ?: "", O_WRONLY | O_APPEND | O_CLOEXEC);

		if (count < 0 || write(count, "", 1) != 1)
			abort();
		close(count);
	}
	return (int)syscall(call, fd);
}

int fsync(int fd)
{
	return counted(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
	return counted(SYS_fdatasync, fildes);
}
