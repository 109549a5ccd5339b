/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A library for LD_PRELOAD. In a directory with a file named "exposed", a configuration copy gets
 * mode 0644, as on FAT. With a file named "hung", its creation waits until that file is gone.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_copy_beside(const char *path, const char *marker)
{
	const char *name = strstr(path, "/.holdfast-config");
	char file[PATH_MAX];

	if (!name)
		return false;
	(void)snprintf(file, sizeof(file), "%.*s/%s", (int)(name - path), path, marker);
	return !access(file, F_OK);
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int open(const char *path, int flags, ...)
{
	va_list ap;
	mode_t mode;
	int fd;

	va_start(ap, flags);
	mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(ap, mode_t) : 0;
	va_end(ap);
	while (mode && is_copy_beside(path, "hung"))
		usleep(10000);
	fd = (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
	if (fd >= 0 && mode && is_copy_beside(path, "exposed"))
		fchmod(fd, 0644);
	return fd;
}
