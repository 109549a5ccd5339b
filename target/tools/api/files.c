/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/api/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "target/state/state_file.h"

const char *api_file_path(char out[PATH_MAX], const char *state_dir, const char *name,
			  const char *suffix)
{
	if (snprintf(out, PATH_MAX, "%s/api/%s%s", state_dir, name, suffix) >= PATH_MAX)
		*out = '\0';
	return out;
}

/* The daemon's user can put links into the directory, and must not gain another file that way. */
static bool give_file(int dir, const char *name, const struct stat *owner)
{
	const int fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	const bool given = fd >= 0 && !fstat(fd, &st) && S_ISREG(st.st_mode) && st.st_nlink == 1 &&
			   !fchown(fd, owner->st_uid, owner->st_gid);

	if (fd >= 0)
		close(fd);
	return given;
}

/*
 * The daemon reads the files for its configuration copy, and its status lists those that it cannot.
 * As the owner of state_dir, its user could replace them anyway.
 */
static void give_to_daemon(int lock)
{
	char path[32];
	struct stat owner;
	DIR *dir;

	if (fstatat(lock, "..", &owner, 0) || owner.st_uid == geteuid())
		return;
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", lock);
	dir = fchown(lock, owner.st_uid, owner.st_gid) ? NULL : opendir(path);
	if (!dir)
		return;
	for (const struct dirent *entry; (entry = readdir(dir));) {
		const char *suffix = strrchr(entry->d_name, '.') ?: "";

		if (!strcmp(suffix, ".token") || !strcmp(suffix, ".pem"))
			give_file(lock, entry->d_name, &owner);
	}
	closedir(dir);
}

int api_files_lock(const char *state_dir, struct txn_error *e)
{
	char dir[PATH_MAX];
	int err, fd;

	if (snprintf(dir, sizeof(dir), "%s/api", state_dir) >= PATH_MAX)
		*dir = '\0';
	/* The daemon creates state_dir only when it opens its first LUN. */
	err = state_make_dir(state_dir) ?: state_make_dir(dir);
	/* The daemon's user owns state_dir, and must not choose where root writes. */
	fd = err ? -1 : open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		txn_fail(e, TXN_FILE, "%s: %s", dir, strerror(err ? -err : errno));
	while (fd >= 0 && flock(fd, LOCK_EX) && errno == EINTR)
		;
	if (fd >= 0)
		give_to_daemon(fd);
	return fd;
}

bool api_file_write(int lock, const char *path, const char *text, size_t len, struct txn_error *e)
{
	char in_locked[PATH_MAX];
	int err;

	(void)snprintf(in_locked, sizeof(in_locked), "/proc/self/fd/%d%s", lock,
		       strrchr(path, '/') ?: "/");
	err = state_replace(in_locked, text, len) ?: state_sync_dir(in_locked);
	give_to_daemon(lock);
	return !err || txn_fail(e, TXN_FILE, "%s: cannot write it: %s", path, strerror(-err));
}
