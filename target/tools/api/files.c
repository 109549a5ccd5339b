/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/api/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

#include "target/state/state_file.h"

const char *api_file_path(char out[PATH_MAX], const char *state_dir, const char *name,
			  const char *suffix)
{
	if (snprintf(out, PATH_MAX, "%s/api/%s%s", state_dir, name, suffix) >= PATH_MAX)
		*out = '\0';
	return out;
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
	return fd;
}

bool api_file_write(int lock, const char *path, const char *text, size_t len, struct txn_error *e)
{
	char in_locked[PATH_MAX];
	int err;

	(void)snprintf(in_locked, sizeof(in_locked), "/proc/self/fd/%d%s", lock,
		       strrchr(path, '/') ?: "/");
	err = state_replace(in_locked, text, len) ?: state_sync_dir(in_locked);
	return !err || txn_fail(e, TXN_FILE, "%s: cannot write it: %s", path, strerror(-err));
}
