/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/file/file_create.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backends/file/file.h"
#include "backends/file/file_cow.h"
#include "backends/file/file_delete.h"

enum { NAME_KEPT = 200 }; /* bytes of a name in its temporary name, which must fit NAME_MAX */

/* Returns the length of the directory part of path, with its last slash. */
static int dir_length(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? (int)(slash - path) + 1 : 0;
}

int file_sync_name(const char *path)
{
	char dir[PATH_MAX];
	int fd, err;

	snprintf(dir, sizeof(dir), "%.*s.", dir_length(path), path);
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	err = fsync(fd) ? -errno : 0;
	close(fd);
	return err;
}

/* Locks and empties the temporary file. Only the holder of the lock renames or removes it. */
static int temporary_take(int fd, const char *temporary)
{
	struct stat opened, named;

	if (flock(fd, LOCK_EX | LOCK_NB))
		return errno == EWOULDBLOCK ? -EEXIST : -errno;
	if (fstat(fd, &opened))
		return -errno;
	/* The previous holder may have renamed it since open(). Then it is a LUN's disk. */
	if (lstat(temporary, &named) || named.st_ino != opened.st_ino || opened.st_nlink != 1)
		return -EEXIST;
	return opened.st_size && ftruncate(fd, 0) ? -errno : 0;
}

static int prepare(int fd, int flags, uint64_t size, bool preallocate)
{
	int err;

	/* With O_DIRECT, open() would fail only after it has created the file. */
	if (flags & O_DIRECT && fcntl(fd, F_SETFL, flags))
		return -errno;
	file_cow(fd); /* works only on an empty file; the caller warns later if needed */
	file_set_created(fd);
	if (ftruncate(fd, (off_t)size))
		return -errno;
	err = preallocate ? file_allocate(fd, size) : 0;
	if (err)
		return err;
	return fsync(fd) ? -errno : 0;
}

static int rename_new(const char *from, const char *to)
{
	struct stat st;

	if (!renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE))
		return 0;
	if (errno != EINVAL && errno != ENOSYS)
		return -errno;
	/* NFS lacks the flag. The lock still excludes other daemons. */
	if (!lstat(to, &st))
		return -EEXIST;
	return errno != ENOENT || rename(from, to) ? -errno : 0;
}

static bool temporary_name(char out[PATH_MAX], const char *path)
{
	const int dir = dir_length(path);

	return snprintf(out, PATH_MAX, "%.*s.%.*s.creating", dir, path, NAME_KEPT, path + dir) <
	       PATH_MAX;
}

void file_create_abandon(const char *path)
{
	char temporary[PATH_MAX];
	const int fd = temporary_name(temporary, path)
			       ? open(temporary, O_RDWR | O_NOFOLLOW | O_CLOEXEC)
			       : -1;

	if (fd < 0)
		return;
	if (!temporary_take(fd, temporary))
		unlink(temporary);
	close(fd);
}

int file_create(const char *path, int flags, uint64_t size, bool preallocate)
{
	char temporary[PATH_MAX];
	const char *name = temporary;
	int fd, err;

	if (!temporary_name(temporary, path))
		return -ENAMETOOLONG;
	fd = open(temporary, (flags & ~O_DIRECT) | O_CREAT | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -errno;
	err = temporary_take(fd, temporary);
	if (err) {
		close(fd);
		return err;
	}
	err = prepare(fd, flags, size, preallocate);
	err = err ?: rename_new(temporary, path);
	if (!err) {
		name = path;
		err = file_sync_name(path);
	}
	if (!err)
		return fd;
	unlink(name);
	close(fd);
	return err;
}
