/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/file/file_delete.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "backends/file/file_create.h"
#include "backends/qemu_lock.h"

#define ATTRIBUTE "user.holdfast.created"
#define VERSION	  "1 "

enum { ID_AT = sizeof(VERSION) - 1, RECORD_MAX = ID_AT + FILE_ID_MAX };

static void record_text(char record[RECORD_MAX], unsigned long long ino, unsigned long long born)
{
	(void)snprintf(record, RECORD_MAX, VERSION "%llx-%llx", ino, born);
}

/* The record that this file must have. -ENODATA: it is no regular file. */
static int record_of(int dir, const char *path, int flags, char record[RECORD_MAX])
{
	unsigned long long born = 0;
	struct statx sx;

	if (statx(dir, path, flags, STATX_TYPE | STATX_INO | STATX_BTIME, &sx))
		return -errno;
	if (sx.stx_mask & STATX_BTIME)
		born = sx.stx_btime.tv_sec * 1000000000ULL + sx.stx_btime.tv_nsec;
	record_text(record, sx.stx_ino, born);
	return S_ISREG(sx.stx_mode) ? 0 : -ENODATA;
}

void file_set_created(int fd)
{
	char record[RECORD_MAX] = "";

	if (!record_of(fd, "", AT_EMPTY_PATH, record))
		(void)fsetxattr(fd, ATTRIBUTE, record, strlen(record), 0);
}

/* Returns 0 if the file has this record; -ENODATA: it has not; or another -errno. */
static int record_check(const char *path, const char *record)
{
	char stored[RECORD_MAX] = "";

	if (lgetxattr(path, ATTRIBUTE, stored, sizeof(stored) - 1) < 0)
		return errno == EOPNOTSUPP || errno == ERANGE ? -ENODATA : -errno;
	return strcmp(stored, record) != 0 ? -ENODATA : 0;
}

int file_created_id(const char *path, char id[FILE_ID_MAX])
{
	char record[RECORD_MAX] = "";
	const int err = record_of(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, record);

	memcpy(id, record + ID_AT, FILE_ID_MAX);
	return err ?: record_check(path, record);
}

int file_inherit_created(const char *path, uint64_t ino, uint64_t born, bool dry_run)
{
	char original[RECORD_MAX], record[RECORD_MAX] = "";
	int err;

	record_text(original, ino, born);
	err = record_of(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, record)
		      ?: record_check(path, original);
	if (err || dry_run)
		return err;
	return lsetxattr(path, ATTRIBUTE, record, strlen(record), 0) ? -errno : 0;
}

/* Returns a descriptor that holds the lock, or -errno. Over NFS that lock needs O_RDWR. */
static int lock_file(const char *path)
{
	int fd = open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC), err;

	if (fd < 0 && errno == EACCES)
		fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (flock(fd, LOCK_EX | LOCK_NB))
		err = -errno;
	else if (qemu_lock_conflicts(fd, true))
		err = -EWOULDBLOCK;
	else
		return fd;
	close(fd);
	return err;
}

int file_check_unlocked(const char *path)
{
	const int fd = lock_file(path);

	if (fd < 0)
		return fd;
	close(fd);
	return 0;
}

int file_delete(const char *path, const char *id)
{
	char found[FILE_ID_MAX] = "";
	int fd, err = file_created_id(path, found);

	file_create_abandon(path);
	/* An earlier attempt may not have synced the directory. This fails if that is missing. */
	if (err == -ENOENT || err == -ENODATA || (!err && strcmp(found, id) != 0))
		return file_sync_name(path);
	if (err)
		return err;
	fd = lock_file(path);
	if (fd < 0)
		return fd;
	err = unlink(path) ? -errno : file_sync_name(path);
	close(fd);
	return err;
}
