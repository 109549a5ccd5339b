/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A library for LD_PRELOAD that reports writes, syncs and the removal of names to power_cut.py, and
 * waits until they are recorded. It does nothing while nobody listens at $HOLDFAST_POWER_CUT.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_un recorder = { .sun_family = AF_UNIX };

__attribute__((constructor)) static void attach(void)
{
	(void)snprintf(recorder.sun_path, sizeof(recorder.sun_path), "%s",
		       getenv("HOLDFAST_POWER_CUT") ?: "/");
}

/* It calls no function that injector.c counts. */
static void report(const char *event, int fd, off_t at, ssize_t len)
{
	const int saved = errno, s = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	char text[128];
	const int n = snprintf(text, sizeof(text), "%s /proc/%d/fd/%d %lld %zd", event, getpid(),
			       fd, (long long)at, len);

	if (s < 0)
		abort();
	if (!syscall(SYS_connect, s, &recorder, sizeof(recorder)) &&
	    send(s, text, (size_t)n, MSG_NOSIGNAL) == n)
		while (recv(s, text, 1, 0) < 0 && errno == EINTR)
			;
	close(s);
	errno = saved;
}

static ssize_t report_write(int fd, off_t at, ssize_t written, bool durable)
{
	if (written > 0)
		report(durable || fcntl(fd, F_GETFL) & O_DSYNC ? "durable" : "write", fd, at,
		       written);
	return written;
}

/*
 * The daemon's threads for the configuration copy run at any time, and their syncs of a directory
 * would hide one that a command lacks.
 */
static __thread bool writes_copy;

static void report_unlink(int dir, const char *path)
{
	const int saved = errno;
	const int fd = (int)syscall(SYS_openat, dir, path, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	writes_copy |= strstr(path, "/.holdfast-config") && gettid() != getpid();
	if (fd >= 0) {
		report("unlink", fd, 0, 0);
		close(fd);
	}
	errno = saved;
}

#define REAL(name) ((typeof(&(name)))dlsym(RTLD_NEXT, #name))
/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */
int fsync(int fd)
{
	if (!writes_copy)
		report("sync", fd, 0, 0);
	return REAL(fsync)(fd);
}

int fdatasync(int fd)
{
	report("sync", fd, 0, 0);
	return REAL(fdatasync)(fd);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t at)
{
	return report_write(fd, at, REAL(pwrite)(fd, buf, n, at), false);
}

ssize_t pwritev2(int fd, const struct iovec *v, int n, off_t at, int flags)
{
	return report_write(fd, at, REAL(pwritev2)(fd, v, n, at, flags), flags & RWF_DSYNC);
}

int unlink(const char *path)
{
	report_unlink(AT_FDCWD, path);
	return REAL(unlink)(path);
}

int unlinkat(int dir, const char *path, int flags)
{
	report_unlink(dir, path);
	return REAL(unlinkat)(dir, path, flags);
}

int rename(const char *from, const char *to)
{
	report_unlink(AT_FDCWD, to);
	return REAL(rename)(from, to);
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
