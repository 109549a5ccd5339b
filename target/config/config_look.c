/* SPDX-License-Identifier: Apache-2.0 */
#include "target/config/config_look.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/fs.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backends/file/file_cow.h"
#include "backends/image.h"
#include "backends/qemu_lock.h"
#include "backends/store.h"
#include "target/config/config_check.h"

struct asked {
	struct look found;
	const char *path;
	struct store_place place;
	char *dir;
	uint64_t size;
	bool direct, readonly;
};

static bool no_direct(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	bool refused = fd < 0 && errno == EINVAL;

	if (fd >= 0)
		close(fd);
	return refused;
}

static uint32_t smallest_block(int fd, bool direct)
{
	const uint32_t align = direct ? file_direct_align(fd) : 0;
	int sector;

	if (align)
		return align;
	return ioctl(fd, BLKSSZGET, &sector) ? 0 : (uint32_t)sector;
}

/*
 * Returns whether the device is opened exclusively, as the daemon will open it. Opens it
 * exclusively itself for a moment.
 */
static bool claimed(const char *path)
{
	int fd = open(path, O_RDONLY | O_EXCL | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	bool busy = fd < 0 && errno == EBUSY;

	if (fd >= 0)
		close(fd);
	return busy;
}

/* lseek() refuses an offset beyond the limit of the file system. */
static bool too_large(int fd, uint64_t size)
{
	struct rlimit limit;

	return lseek(fd, (off_t)size, SEEK_SET) < 0 ||
	       (!getrlimit(RLIMIT_FSIZE, &limit) && size > limit.rlim_cur);
}

static void look_file(struct asked *a)
{
	struct look *f = &a->found;
	int fd = open(a->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	uint64_t have = (uint64_t)f->st.st_blocks * 512;
	struct store store;

	if (faccessat(AT_FDCWD, a->path, a->readonly ? R_OK : R_OK | W_OK, AT_EACCESS))
		f->denied = errno;
	if (S_ISREG(f->st.st_mode)) {
		f->size = (uint64_t)f->st.st_size;
		if (fd >= 0 && !store_attach(&store, fd, a->place, STORE_UNCHECKED) &&
		    store.incomplete)
			f->size = store.size;
		f->missing = have < f->size ? f->size - have : 0;
	} else if (fd >= 0 && S_ISBLK(f->st.st_mode)) {
		f->label_err = store_attach(&store, fd, a->place, STORE_STRICT);
		f->size = store.size;
	}
	/* Only for a file with data, because file_cow() would change an empty one. */
	if (fd >= 0 && S_ISREG(f->st.st_mode) && have)
		f->cow = file_cow(fd);
	if (fd < 0)
		return;
	f->block = smallest_block(fd, a->direct);
	f->too_large = S_ISREG(f->st.st_mode) && a->size > f->size && too_large(fd, a->size);
	f->qemu = qemu_lock_conflicts(fd, !a->readonly);
	if (S_ISBLK(f->st.st_mode))
		(void)blockdev_read(fd, &f->dev);
	close(fd);
	f->claimed = S_ISBLK(f->st.st_mode) && claimed(a->path);
	f->no_direct = a->direct && no_direct(a->path);
	f->image = a->place.offset ? NULL : image_look(a->path);
}

/*
 * Checks whether a new file of that size is possible. The test file has no name and vanishes when
 * it is closed.
 */
static void look_new(struct asked *a)
{
	struct look *f = &a->found;
	int fd = open(a->dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	char again[32];

	if (fd < 0) {
		f->create_err = errno == EROFS || errno == EACCES ? errno : 0;
		return;
	}
	f->cow = file_cow(fd);
	f->too_large = too_large(fd, a->size);
	f->block = smallest_block(fd, a->direct);
	snprintf(again, sizeof(again), "/proc/self/fd/%d", fd);
	f->no_direct = a->direct && no_direct(again);
	close(fd);
}

static void look_all(struct asked *a)
{
	struct look *f = &a->found;
	struct statvfs v;
	struct stat dir = { 0 };

	f->err = stat(a->path, &f->st) ? errno : 0;
	f->dir = !stat(a->dir, &dir) && S_ISDIR(dir.st_mode);
	f->space = UINT64_MAX;
	if (f->dir && !statvfs(f->err ? a->dir : a->path, &v))
		f->space = (uint64_t)(geteuid() ? v.f_bavail : v.f_bfree) * v.f_frsize;
	f->fs = f->err ? dir.st_dev : f->st.st_dev;
	if (!f->err)
		look_file(a);
	else if (f->dir)
		look_new(a);
}

/* The kernel answers lookups from its cache, but statvfs() reaches a network file system. */
static void ask_nearest_file_system(const char *path)
{
	char copy[PATH_MAX], *rest = copy;
	struct statvfs v;

	snprintf(copy, sizeof(copy), "%s", path);
	while (statvfs(rest, &v) && strlen(rest) > strspn(rest, "./"))
		rest = dirname(rest);
}

/*
 * The child closes what it has inherited: if it hangs, neither a program that reads our output nor
 * one that needs our lock on the configuration must wait for it.
 */
static void look_apart(struct asked *a, int to)
{
	for (int fd = 0; fd < 3; fd++)
		if (fd != to)
			close(fd);
	if (to > 3)
		close_range(3, (unsigned)to - 1, 0);
	close_range((unsigned)to + 1, ~0U, 0);
	look_all(a);
	if (!a->found.dir)
		ask_nearest_file_system(a->dir);
	_exit(write(to, &a->found, sizeof(a->found)) != sizeof(a->found));
}

static struct asked asked_about(const struct config_lun *l)
{
	return (struct asked){ .path = l->path,
			       .place = config_place(l),
			       .dir = path_dir(l->path),
			       .size = l->size,
			       .direct = l->direct == DIRECT_ON,
			       .readonly = l->readonly };
}

void look_here(const struct config_lun *l, struct look *out)
{
	struct asked a = asked_about(l);

	look_all(&a);
	free(a.dir);
	*out = a.found;
}

static bool look_within(const struct config_lun *l, int ms, struct look *out)
{
	struct asked a = asked_about(l);
	int fds[2] = { -1, -1 };
	struct pollfd p;
	bool answers = true;
	pid_t pid;

	pid = pipe2(fds, O_CLOEXEC) ? -1 : fork();
	if (!pid)
		look_apart(&a, fds[1]);
	if (fds[1] >= 0)
		close(fds[1]);
	p = (struct pollfd){ .fd = fds[0], .events = POLLIN };
	if (pid < 0) {
		look_all(&a);
	} else {
		answers = poll(&p, 1, ms) == 1 &&
			  read(fds[0], &a.found, sizeof(a.found)) == sizeof(a.found);
		if (!answers) /* or each poll of the console would leave one behind */
			kill(pid, SIGKILL);
		waitpid(pid, NULL, answers ? 0 : WNOHANG);
	}
	if (fds[0] >= 0)
		close(fds[0]);
	free(a.dir);
	*out = a.found;
	return answers;
}

bool look_at(const struct config_lun *l, struct look *out)
{
	return look_within(l, LOOK_MS, out);
}

bool look_answers(const char *path, int ms)
{
	char *below = path_join(path, ".holdfast-none"); /* so that no disk is opened */
	struct look f;
	const bool does = look_within(&(const struct config_lun){ .path = below }, ms, &f);

	free(below);
	return does;
}

/* A file without a name, at path or else in its parent. */
static int open_unnamed(const char *path)
{
	char *parent = path_dir(path);
	int fd = open(path, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
		fd = open(parent, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	free(parent);
	return fd;
}

bool look_snapshots_are_copies(const struct config_lun *l)
{
	struct stat st;
	bool copies;
	int from, to;

	if (l->image || l->snapshots.create)
		return false;
	if (!l->path || l->handler || (!stat(l->path, &st) && S_ISBLK(st.st_mode)))
		return true;
	/* The type of the file system does not tell: XFS can be made without reflinks. */
	from = open_unnamed(l->path);
	to = open_unnamed(l->snapshots.dir ?: l->path);
	copies = from >= 0 && to >= 0 && ioctl(to, FICLONE, from) &&
		 (errno == EOPNOTSUPP || errno == EXDEV);
	if (from >= 0)
		close(from);
	if (to >= 0)
		close(to);
	return copies;
}

int look_snapshots_dir(const char *dir)
{
	char *parent;
	int err;

	if (!dir || !faccessat(AT_FDCWD, dir, W_OK | X_OK, AT_EACCESS))
		return 0;
	if (errno != ENOENT)
		return errno;
	parent = path_dir(dir);
	err = faccessat(AT_FDCWD, parent, W_OK | X_OK, AT_EACCESS) ? errno : 0;
	free(parent);
	return err;
}

pid_t look_daemon(const char *control)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	struct ucred who = { 0 };
	socklen_t len = sizeof(who);
	int fd;

	if (strlen(control) >= sizeof(a.sun_path))
		return 0;
	memcpy(a.sun_path, control, strlen(control) + 1);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return 0;
	if (connect(fd, (struct sockaddr *)&a, sizeof(a)) ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len))
		who.pid = 0;
	close(fd);
	return who.pid;
}
