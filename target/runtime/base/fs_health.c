/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/fs_health.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <sys/xattr.h>

#include "target/runtime/base/sysfs.h"

/* Since Linux 6.15, errors=remount-ro leaves the mount's flags as they are, and shows only here. */
static bool ext4_is_emergency_read_only(const char *device)
{
	char options[SYSFS_PATH_MAX], rest[8];

	(void)snprintf(options, sizeof(options), "/proc/fs/ext4/%s/options", device);
	return file_line(options, "emergency_", rest, sizeof(rest)) && !strcmp(rest, "ro");
}

/*
 * Late versions of Linux 6.1 show an aborted journal nowhere, so this tries a change that does
 * nothing. That starts a transaction, so it is done only once ext4 has recorded an error.
 */
static bool ext4_refuses_changes(const char *device, const char *path)
{
	char file[SYSFS_PATH_MAX], errors[16];

	(void)snprintf(file, sizeof(file), "/sys/fs/ext4/%s/errors_count", device);
	return file_line(file, "", errors, sizeof(errors)) && strcmp(errors, "0") != 0 &&
	       removexattr(path, "user.holdfast-none") && errno == EROFS;
}

static enum fs_health ext4_health(const char *path, dev_t dev)
{
	char device[NAME_MAX + 1];

	if (getxattr(path, "user.holdfast", NULL, 0) < 0 && errno == EIO)
		return FS_SHUT_DOWN;
	if (!sysfs_line(dev, "uevent", "DEVNAME=", device, sizeof(device)))
		return FS_WORKS;
	return ext4_is_emergency_read_only(device) || ext4_refuses_changes(device, path)
		       ? FS_READ_ONLY
		       : FS_WORKS;
}

enum fs_health fs_health_of(const char *path)
{
	enum fs_health health = FS_WORKS;
	struct statx st;
	struct statfs fs;

	/* XFS fails this after a shutdown. Without the times: see size_now() in file_watch.c. */
	if (statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_TYPE, &st))
		return errno == EIO ? FS_SHUT_DOWN : FS_WORKS;
	if (statfs(path, &fs)) /* ENOTCONN: the server of a FUSE file system has ended */
		return errno == ENOTCONN ? FS_SHUT_DOWN : FS_WORKS;
	if (fs.f_type == EXT4_SUPER_MAGIC)
		health = ext4_health(path, makedev(st.stx_dev_major, st.stx_dev_minor));
	return health == FS_WORKS && fs.f_flags & ST_RDONLY ? FS_READ_ONLY : health;
}
