/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A library for LD_PRELOAD that fails the Nth system call of a process, kills the process there, or
 * holds the call. injector.py controls it through the file $HOLDFAST_FAULTS.
 *
 * Calls count if they concern a file below the directory of that file, start a thread, or use a
 * client's socket. Calls of threads that run on a timer do not, so that N means the same each time.
 */
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

/*
 * LOOKUP is FAIL for the calls of ON_LOOKUP, which the first three modes do not count. DENY fails
 * those, and all other calls that only read, with EACCES.
 */
enum mode { OFF, FAIL, KILL, HOLD, LOOKUP, DENY };

/* The layout is repeated in injector.py. */
static struct control {
	atomic_uint mode, count, nth;
	char only[32]; /* "FUNCTION" or "FUNCTION PART_OF_PATH" of the calls that count; or "" */
	char hit[464]; /* "FUNCTION PATH" of the Nth call */
	atomic_uint
		holding; /* a held call waits while this is set, also after the mode has changed */
} *control;
static char root[PATH_MAX];

__attribute__((constructor)) static void attach(void)
{
	const char *file = getenv("HOLDFAST_FAULTS");
	const int fd = file ? (int)syscall(SYS_openat, AT_FDCWD, file, O_RDWR | O_CLOEXEC) : -1;

	if (!file) /* a command that the daemon runs */
		return;
	if (fd < 0)
		abort();
	control = mmap(NULL, sizeof(*control), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (control == MAP_FAILED)
		abort();
	close(fd);
	(void)snprintf(root, sizeof(root), "%.*s", (int)(strrchr(file, '/') - file), file);
}

static bool is_periodic(void)
{
	static const char *const names[] = { "hf-config", "hf-watch",	   "hf-state",
					     "hf-log",	  "hf-snap-space", "hf-snap-timer",
					     "hf-standby" };
	char name[16] = "";

	prctl(PR_GET_NAME, name);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (!strcmp(name, names[i]))
			return true;
	return false;
}

/*
 * A loop over thousands of numbered files counts as one call. Further calls for the same file do
 * count, because a random name can end with a digit, too.
 */
static bool is_next_file(const char *function, const char *path)
{
	static __thread const char *last_function;
	static __thread char last[PATH_MAX];
	size_t stem = strlen(path);
	bool next;

	while (stem && path[stem - 1] >= '0' && path[stem - 1] <= '9')
		stem--;
	next = function == last_function && path[stem] && !strncmp(path, last, stem) &&
	       strcmp(path, last) != 0;
	last_function = function;
	(void)snprintf(last, sizeof(last), "%s", path);
	return next;
}

static bool is_selected(const char *function, const char *path)
{
	const char *only = control->only;
	const size_t len = strcspn(only, " ");

	return !len || (!strncmp(function, only, len) && !function[len] &&
			(!only[len] || strstr(path, only + len + 1)));
}

static bool only_reads(const char *function)
{
	static const char *const names[] = { "stat",	  "lstat",   "fstat", "statvfs", "getxattr",
					     "fgetxattr", "opendir", "read",  "pread" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (!strcmp(function, names[i]))
			return true;
	return false;
}

/*
 * A kill between two calls that only read leaves the same files as a kill before the first. That
 * one still counts, because it may be the only call between the last change and the reply.
 */
static bool repeats_kill(bool reads)
{
	static __thread unsigned last_read; /* the count after this thread's last read */
	const unsigned count = control->count;

	if (control->mode == KILL && reads && count && last_read == count)
		return true;
	last_read = reads ? count + 1 : 0;
	return false;
}

/* Returns whether the call is to fail. path: NULL if it concerns no file. */
static bool count_call(const char *function, const char *path, bool reads)
{
	/* The history is written in the background, also for earlier commands. */
	if (path && strstr(path, "/events.") && control && !strstr(control->only, "events."))
		return false;
	/* backup_link.py polls its files, so a sweep would never end. */
	if (path && strstr(path, "/backup-link/"))
		return false;
	/* The list of writers must not be held in place of a job. */
	if (path && strstr(path, ".writers") && control && control->mode == HOLD)
		return false;
	if (!control || control->mode == OFF || !is_selected(function, path ?: "") ||
	    (path && *path == '/' && strncmp(path, root, strlen(root)) != 0) || is_periodic() ||
	    is_next_file(function, path ?: "") || repeats_kill(reads) ||
	    ++control->count != control->nth)
		return false;
	(void)snprintf(control->hit, sizeof(control->hit), "%s %s", function, path ?: "");
	if (control->mode == KILL)
		kill(getpid(), SIGKILL);
	if (control->mode != HOLD) {
		errno = control->mode == DENY ? EACCES : EIO;
		return true;
	}
	while (control->holding)
		usleep(1000);
	return false;
}

static bool inject_call(const char *function, const char *path, bool reads)
{
	return control && control->mode != LOOKUP && (reads || control->mode != DENY) &&
	       count_call(function, path, reads);
}

static bool inject(const char *function, const char *path)
{
	return inject_call(function, path, only_reads(function));
}

/* For the calls of the mock Ceph (tests/mock/store.c). */
bool injector_fails(const char *function, const char *object);
bool injector_fails(const char *function, const char *object)
{
	return inject(function, object);
}

#define REAL(name) ((typeof(&(name)))dlsym(RTLD_NEXT, #name))

/* path must be zeroed. */
static bool path_of_fd(int fd, char path[PATH_MAX])
{
	char link[32];

	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	return fd > STDERR_FILENO && REAL(readlink)(link, path, PATH_MAX - 1) > 0 && *path == '/';
}

static bool inject_fd(const char *function, int fd)
{
	char path[PATH_MAX] = "";

	return control && control->mode != OFF && path_of_fd(fd, path) && inject(function, path);
}

/* A name in an open directory counts under the path of that. */
static bool inject_lookup(const char *function, int dir, const char *name)
{
	char path[PATH_MAX] = "";

	return control && control->mode >= LOOKUP && (dir == AT_FDCWD || path_of_fd(dir, path)) &&
	       count_call(function, *path ? path : name, true);
}

/* NOLINTBEGIN(bugprone-macro-parentheses, readability-inconsistent-declaration-parameter-name) */
#define WRAP(type, name, parameters, arguments, fails, failure)    \
	type name parameters                                       \
	{                                                          \
		return (fails) ? (failure) : REAL(name) arguments; \
	}
#define ON_PATH(type, name, parameters, arguments) \
	WRAP(type, name, parameters, arguments, inject(#name, path), -1)
#define ON_FD(type, name, parameters, arguments) \
	WRAP(type, name, parameters, arguments, inject_fd(#name, fd), -1)
#define ON_LOOKUP(type, name, parameters, arguments, dir, failure) \
	WRAP(type, name, parameters, arguments, inject_lookup(#name, dir, path), failure)

int open(const char *path, int flags, ...)
{
	va_list ap;
	mode_t mode;

	va_start(ap, flags);
	mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(ap, mode_t) : 0;
	va_end(ap);
	if (inject_call("open", path, !(flags & (O_ACCMODE | O_CREAT | O_TRUNC))))
		return -1;
	return REAL(open)(path, flags, mode);
}

int openat(int dir, const char *path, int flags, ...)
{
	va_list ap;
	mode_t mode;

	va_start(ap, flags);
	mode = flags & O_CREAT ? va_arg(ap, mode_t) : 0;
	va_end(ap);
	return inject_fd("openat", dir) ? -1 : REAL(openat)(dir, path, flags, mode);
}

ON_PATH(int, mkostemp, (char *path, int flags), (path, flags))
ON_PATH(int, mkdir, (const char *path, mode_t mode), (path, mode))
ON_PATH(int, rmdir, (const char *path), (path))
ON_PATH(int, unlink, (const char *path), (path))
ON_PATH(int, unlinkat, (int dir, const char *path, int flags), (dir, path, flags))
ON_PATH(int, rename, (const char *from, const char *path), (from, path))
ON_PATH(int, renameat2, (int a, const char *from, int b, const char *path, unsigned flags),
	(a, from, b, path, flags))
ON_PATH(int, linkat, (int a, const char *from, int b, const char *path, int flags),
	(a, from, b, path, flags))
ON_PATH(int, symlinkat, (const char *text, int dir, const char *path), (text, dir, path))
ON_PATH(int, stat, (const char *path, struct stat *st), (path, st))
ON_PATH(int, lstat, (const char *path, struct stat *st), (path, st))
ON_PATH(int, statvfs, (const char *path, struct statvfs *fs), (path, fs))
ON_PATH(ssize_t, getxattr, (const char *path, const char *name, void *value, size_t size),
	(path, name, value, size))
ON_PATH(int, setxattr,
	(const char *path, const char *name, const void *value, size_t size, int how),
	(path, name, value, size, how))
WRAP(FILE *, fopen, (const char *path, const char *how), (path, how),
     inject_call("fopen", path, !strpbrk(how, "wa+")), NULL)
WRAP(DIR *, opendir, (const char *path), (path), inject("opendir", path), NULL)

ON_LOOKUP(int, access, (const char *path, int mode), (path, mode), AT_FDCWD, -1)
ON_LOOKUP(int, faccessat, (int dir, const char *path, int mode, int flags),
	  (dir, path, mode, flags), dir, -1)
ON_LOOKUP(int, statx, (int dir, const char *path, int flags, unsigned mask, struct statx *sx),
	  (dir, path, flags, mask, sx), dir, -1)
ON_LOOKUP(char *, realpath, (const char *path, char *real), (path, real), AT_FDCWD, NULL)
ON_LOOKUP(ssize_t, readlink, (const char *path, char *text, size_t size), (path, text, size),
	  AT_FDCWD, -1)
ON_LOOKUP(ssize_t, readlinkat, (int dir, const char *path, char *text, size_t size),
	  (dir, path, text, size), dir, -1)
ON_LOOKUP(ssize_t, lgetxattr, (const char *path, const char *name, void *value, size_t size),
	  (path, name, value, size), AT_FDCWD, -1)
ON_LOOKUP(int, scandir,
	  (const char *path, struct dirent ***all, int (*filter)(const struct dirent *),
	   int (*order)(const struct dirent **, const struct dirent **)),
	  (path, all, filter, order), AT_FDCWD, -1)
/* Only the first entry counts, where an error hides the most. */
WRAP(struct dirent *, readdir, (DIR * dir), (dir),
     !telldir(dir) && inject_lookup("readdir", dirfd(dir), ""), NULL)

ON_FD(ssize_t, read, (int fd, void *buf, size_t n), (fd, buf, n))
ON_FD(ssize_t, pread, (int fd, void *buf, size_t n, off_t at), (fd, buf, n, at))
ON_FD(ssize_t, write, (int fd, const void *buf, size_t n), (fd, buf, n))
ON_FD(ssize_t, pwrite, (int fd, const void *buf, size_t n, off_t at), (fd, buf, n, at))
ON_FD(ssize_t, pwritev2, (int fd, const struct iovec *v, int n, off_t at, int flags),
      (fd, v, n, at, flags))
ON_FD(int, fsync, (int fd), (fd))
ON_FD(int, fdatasync, (int fd), (fd))
ON_FD(int, ftruncate, (int fd, off_t size), (fd, size))
ON_FD(int, fallocate, (int fd, int mode, off_t at, off_t n), (fd, mode, at, n))
ON_FD(int, fchmod, (int fd, mode_t mode), (fd, mode))
ON_FD(int, fchown, (int fd, uid_t user, gid_t group), (fd, user, group))
ON_FD(int, flock, (int fd, int how), (fd, how))
ON_FD(int, fstat, (int fd, struct stat *st), (fd, st))
ON_FD(ssize_t, fgetxattr, (int fd, const char *name, void *value, size_t size),
      (fd, name, value, size))
ON_FD(int, fsetxattr, (int fd, const char *name, const void *value, size_t size, int how),
      (fd, name, value, size, how))

WRAP(int, connect, (int fd, __CONST_SOCKADDR_ARG to, socklen_t len), (fd, to, len),
     inject("connect", NULL), -1)
WRAP(int, pthread_create, (pthread_t * t, const pthread_attr_t *a, void *(*fn)(void *), void *arg),
     (t, a, fn, arg), inject("pthread_create", NULL), EAGAIN)
/* NOLINTEND(bugprone-macro-parentheses, readability-inconsistent-declaration-parameter-name) */
