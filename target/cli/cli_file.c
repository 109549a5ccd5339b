/* SPDX-License-Identifier: Apache-2.0 */
#include "target/cli/cli_file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "target/yaml/yaml.h"

enum { ATTRIBUTE_MAX = 65536 /* bytes of one value, the kernel's limit */ };

static bool fail(const char *path, const char *what)
{
	fprintf(stderr, "holdfast: %s: %s: %s\n", path, what, strerror(errno));
	return false;
}

/* ---- reading --------------------------------------------------------------------------------- */

/* Reads a file of at most DOC_BYTES_MAX bytes. Returns NULL with errno set. */
static char *read_all(int fd, size_t *len)
{
	char *data = malloc(DOC_BYTES_MAX + 1);
	ssize_t n = 0;

	for (*len = 0; data && *len <= DOC_BYTES_MAX; *len += (size_t)n) {
		n = pread(fd, data + *len, DOC_BYTES_MAX + 1 - *len, (off_t)*len);
		if (n <= 0)
			break;
	}
	if (data && (n < 0 || *len > DOC_BYTES_MAX)) {
		errno = n < 0 ? errno : EFBIG;
		free(data);
		data = NULL;
	}
	return data;
}

/* Writes the directory of an absolute path, without a slash at the end. */
static void dir_of(const char *path, char dir[PATH_MAX])
{
	size_t n = (size_t)(strrchr(path, '/') - path);

	snprintf(dir, PATH_MAX, "%.*s", n ? (int)n : 1, path);
}

bool cli_file_open(struct cli_file *f, const char *path, bool lock)
{
	char dir[PATH_MAX];

	memset(f, 0, sizeof(*f));
	f->dir = f->fd = -1;
	dir_of(path, dir);
	if (!realpath(path, f->path) || !realpath(dir, f->home)) {
		*f->path = '\0';
		return fail(path, "cannot find it");
	}
	dir_of(f->path, dir);
	f->dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (f->dir < 0)
		return fail(dir, "cannot open it");
	/*
	 * The lock is that of the directory, because the file gets replaced. Some network file
	 * systems have no such locks; then only the comparison of the text protects the file.
	 */
	if (lock)
		flock(f->dir, LOCK_EX);
	f->fd = open(f->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (f->fd < 0 || fstat(f->fd, &f->st))
		return fail(f->path, "cannot open it");
	if (!S_ISREG(f->st.st_mode)) {
		fprintf(stderr, "holdfast: %s is not a regular file\n", f->path);
		return false;
	}
	if (f->st.st_nlink > 1) {
		fprintf(stderr,
			"holdfast: %s has another name (a hard link), which would keep the old "
			"text: change the file yourself, then run 'holdfast reload'\n",
			f->path);
		return false;
	}
	f->old = read_all(f->fd, &f->old_len);
	return f->old || fail(f->path, "cannot read it");
}

/* ---- writing --------------------------------------------------------------------------------- */

/* Copies access control lists, labels and the like. Those that this user may not set stay away. */
static void copy_attributes(int from, int to)
{
	char names[4096], *value = malloc(ATTRIBUTE_MAX);
	ssize_t n = flistxattr(from, names, sizeof(names)), size;

	for (char *name = names; value && n > 0 && name < names + n; name += strlen(name) + 1) {
		size = fgetxattr(from, name, value, ATTRIBUTE_MAX);
		if (size >= 0)
			fsetxattr(to, name, value, (size_t)size, 0);
	}
	free(value);
}

static bool write_all(int fd, const char *data, size_t len)
{
	while (len) {
		ssize_t n = write(fd, data, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		data += n;
		len -= (size_t)n;
	}
	return true;
}

static void remove_beside(struct cli_file *f)
{
	if (*f->link)
		unlink(f->link);
	if (*f->beside)
		unlink(f->beside);
	*f->link = *f->beside = '\0';
}

const char *cli_file_new(const struct cli_file *f)
{
	return *f->link ? f->link : f->beside;
}

static void forget(char **data, size_t len)
{
	if (*data)
		explicit_bzero(*data, len); /* it may have secrets */
	free(*data);
	*data = NULL;
}

static void hold_signals(void)
{
	sigset_t stops;

	sigemptyset(&stops);
	sigaddset(&stops, SIGINT);
	sigaddset(&stops, SIGTERM);
	sigaddset(&stops, SIGHUP);
	sigprocmask(SIG_BLOCK, &stops, NULL);
}

bool cli_file_write(struct cli_file *f, const void *data, size_t len)
{
	const char *name = strrchr(f->path, '/') + 1;
	char dir[PATH_MAX];
	bool good;
	int fd;

	hold_signals();
	remove_beside(f);
	forget(&f->new, f->new_len);
	f->new = malloc(len + 1);
	if (!f->new)
		return fail(f->path, "cannot change it");
	memcpy(f->new, data, len);
	f->new_len = len;
	dir_of(f->path, dir);
	snprintf(f->beside, sizeof(f->beside), "%s/.%s.XXXXXX", dir, name);
	fd = mkostemp(f->beside, O_CLOEXEC);
	if (fd < 0) {
		*f->beside = '\0';
		return fail(f->path, "cannot write a new file beside it");
	}
	/* The owner first, because that may clear bits of the mode. */
	good = !fchown(fd, f->st.st_uid, f->st.st_gid) && !fchmod(fd, f->st.st_mode & 07777);
	if (good)
		copy_attributes(f->fd, fd);
	good = good && write_all(fd, data, len) && !fsync(fd);
	if (!good)
		fail(f->beside, "cannot write it");
	close(fd);
	if (good && strcmp(dir, f->home)) {
		snprintf(f->link, sizeof(f->link), "%s%s", f->home, strrchr(f->beside, '/'));
		good = !symlink(f->beside, f->link) || fail(f->link, "cannot make this link");
	}
	if (!good)
		remove_beside(f);
	return good;
}

/* Returns whether a file has this text. */
static bool has(const char *path, const char *data, size_t len)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	size_t n = 0;
	char *now = fd < 0 ? NULL : read_all(fd, &n);
	bool same = now && n == len && !memcmp(now, data, len);

	if (fd >= 0)
		close(fd);
	forget(&now, n);
	return same;
}

/*
 * Gives the file beside it its name, if what has that name now still has this text. The two change
 * their names at once, so what somebody else saves at this moment is not lost, either.
 */
static bool take_name(struct cli_file *f, const char *data, size_t len)
{
	bool same = has(f->path, data, len);

	if (same && !renameat2(AT_FDCWD, f->beside, AT_FDCWD, f->path, RENAME_EXCHANGE)) {
		same = has(f->beside, data, len);
		if (!same && renameat2(AT_FDCWD, f->beside, AT_FDCWD, f->path, RENAME_EXCHANGE)) {
			fail(f->path,
			     "somebody else changed it just now, and his text is beside it");
			*f->beside = '\0';
			return false;
		}
	} else if (same) {
		/* Some file systems cannot exchange names. */
		if (rename(f->beside, f->path))
			return fail(f->path, "cannot replace it");
		*f->beside = '\0';
	}
	if (!same) {
		fprintf(stderr,
			"holdfast: somebody else changed %s just now, so that stays: try again\n",
			f->path);
		return false;
	}
	remove_beside(f);
	if (fsync(f->dir))
		fail(f->path, "a loss of power may bring the old file back");
	return true;
}

bool cli_file_replace(struct cli_file *f)
{
	return take_name(f, f->old, f->old_len);
}

bool cli_file_undo(struct cli_file *f)
{
	size_t len = f->new_len;
	char *new = f->new;
	bool good;

	f->new = NULL;
	good = cli_file_write(f, f->old, f->old_len) && take_name(f, new, len);
	forget(&new, len);
	return good;
}

void cli_file_close(struct cli_file *f)
{
	remove_beside(f);
	forget(&f->old, f->old_len);
	forget(&f->new, f->new_len);
	if (f->fd >= 0)
		close(f->fd);
	if (f->dir >= 0)
		close(f->dir);
	f->fd = f->dir = -1;
}
