/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With _FORTIFY_SOURCE, the compiler may call __read_chk() in place of read(), and the C library's
 * version of that passes by a test's replacement of read(). These versions call the plain function.
 * The unit tests, the simulation and the libraries for LD_PRELOAD contain them. The lint names any
 * that is missing.
 */
#undef _FORTIFY_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* NOLINTBEGIN(bugprone-macro-parentheses) */
#define CHECKED(type, name, parameters, is_safe, call) \
	type name parameters;                          \
	type name parameters                           \
	{                                              \
		if (!(is_safe))                        \
			abort();                       \
		return call;                           \
	}
/* NOLINTEND(bugprone-macro-parentheses) */

static bool needs_mode(int flags)
{
	return flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE;
}

CHECKED(int, __open_2, (const char *path, int flags), !needs_mode(flags), open(path, flags))
CHECKED(int, __openat_2, (int dir, const char *path, int flags), !needs_mode(flags),
	openat(dir, path, flags))
CHECKED(ssize_t, __read_chk, (int fd, void *buf, size_t n, size_t room), n <= room,
	read(fd, buf, n))
CHECKED(ssize_t, __pread_chk, (int fd, void *buf, size_t n, off_t at, size_t room), n <= room,
	pread(fd, buf, n, at))
CHECKED(ssize_t, __recv_chk, (int fd, void *buf, size_t n, size_t room, int flags), n <= room,
	recv(fd, buf, n, flags))
CHECKED(ssize_t, __readlink_chk, (const char *path, char *text, size_t n, size_t room), n <= room,
	readlink(path, text, n))
CHECKED(ssize_t, __readlinkat_chk, (int dir, const char *path, char *text, size_t n, size_t room),
	n <= room, readlinkat(dir, path, text, n))
CHECKED(char *, __realpath_chk, (const char *path, char *real, size_t room), room >= PATH_MAX,
	realpath(path, real))
CHECKED(int, __poll_chk, (struct pollfd * fds, nfds_t n, int ms, size_t room),
	n <= room / sizeof(*fds), poll(fds, n, ms))
CHECKED(int, __gethostname_chk, (char *name, size_t n, size_t room), n <= room,
	gethostname(name, n))
