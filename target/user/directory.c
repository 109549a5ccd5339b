/* SPDX-License-Identifier: Apache-2.0 */
#include "target/user/directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/config/config_check.h"
#include "target/state/state_file.h"

static bool is_socket_file(const char *name, const char *socket)
{
	const char *slash = socket ? strrchr(socket, '/') : NULL;
	const char *base = slash ? slash + 1 : socket;

	return base && !strncmp(name, base, strlen(base)) &&
	       (!name[strlen(base)] || !strcmp(name + strlen(base), ".lock"));
}

/*
 * Opens dir if it exists and is new. Otherwise returns NULL. socket: a path whose files do not
 * count, or NULL. The user may have replaced dir with a link, and a sticky directory is shared.
 */
static DIR *open_if_new(const char *dir, const char *socket)
{
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *d = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *e;
	struct stat st;
	bool is_new = d && !fstat(fd, &st) && !(st.st_mode & S_ISVTX);
	int err = 0;

	while (is_new && (e = state_dir_next(d, &err)))
		is_new = !strcmp(e->d_name, ".") || !strcmp(e->d_name, "..") ||
			 !strcmp(e->d_name, "lost+found") || is_socket_file(e->d_name, socket);
	if (is_new && !err)
		return d;
	if (d)
		closedir(d);
	else if (fd >= 0)
		close(fd);
	return NULL;
}

static bool is_new(const char *dir, const char *socket)
{
	DIR *d = open_if_new(dir, socket);
	struct stat st;

	return d ? !closedir(d) : lstat(dir, &st) && errno == ENOENT;
}

static bool give(const char *dir, const char *socket, uid_t uid, gid_t gid, mode_t mode)
{
	const struct dirent *e;
	struct stat st;
	bool ok;
	DIR *d;
	int fd;

	errno = -state_make_dir(dir);
	if (errno)
		return false;
	d = open_if_new(dir, socket);
	if (!d)
		return true;
	fd = dirfd(d);
	/* Others must still get through a directory such as /srv. */
	ok = fd >= 0 && !fstat(fd, &st) && !fchmod(fd, (st.st_mode & ALLPERMS) | mode) &&
	     !fchown(fd, uid, gid) && !fsync(fd);
	rewinddir(d);
	while (ok && (e = readdir(d)))
		if (is_socket_file(e->d_name, socket))
			ok = !fchownat(fd, e->d_name, uid, gid, AT_SYMLINK_NOFOLLOW);
	closedir(d);
	return ok;
}

bool directory_is_new(const char *dir)
{
	return is_new(dir, NULL);
}

bool directory_give(const char *dir, uid_t uid, gid_t gid, mode_t mode)
{
	return give(dir, NULL, uid, gid, mode);
}

bool control_directory_is_new(const struct config *c)
{
	char *dir = path_dir(c->control);
	const bool is = is_new(dir, c->control);

	free(dir);
	return is;
}

void control_directory_give(const struct config *c)
{
	char *dir = path_dir(c->control);

	(void)give(dir, c->control, c->uid, c->gid, 0700);
	free(dir);
}
