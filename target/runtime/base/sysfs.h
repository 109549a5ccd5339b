/* SPDX-License-Identifier: Apache-2.0 */
/* Reads lines of sysfs, procfs and udev's database. Any thread that may block. */
#ifndef TARGET_BASE_SYSFS_H
#define TARGET_BASE_SYSFS_H

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <sys/types.h>

/*
 * With MAJOR:MINOR, udev's record of a block device. sd-device cannot read it for us, because it
 * accepts only the real /sys, which tests and HOLDFAST_SYSFS replace.
 */
#define UDEV_RECORD "/run/udev/data/b"

enum { SYSFS_PATH_MAX = 128 + NAME_MAX };

/* Writes the rest of the first line that begins with prefix. False: it is missing or empty. */
static inline bool file_line(const char *file, const char *prefix, char *out, size_t size)
{
	FILE *f = fopen(file, "re");
	const char *rest = NULL;
	char line[PATH_MAX];

	if (!f)
		return false;
	while (!rest && fgets(line, sizeof(line), f))
		rest = strncmp(line, prefix, strlen(prefix)) != 0 ? NULL : line + strlen(prefix);
	(void)fclose(f);
	return rest && snprintf(out, size, "%.*s", (int)strcspn(rest, "\n"), rest) > 0;
}

static inline const char *sysfs_path(char file[SYSFS_PATH_MAX], dev_t dev, const char *name)
{
	(void)snprintf(file, SYSFS_PATH_MAX, "/sys/dev/block/%u:%u%s%s", major(dev), minor(dev),
		       *name ? "/" : "", name);
	return file;
}

/* Both are file_line() for one of the device's files. */
static inline bool sysfs_line(dev_t dev, const char *name, const char *prefix, char *out,
			      size_t size)
{
	char file[SYSFS_PATH_MAX];

	return file_line(sysfs_path(file, dev, name), prefix, out, size);
}

static inline bool device_attribute(dev_t dev, const char *name, char *out, size_t size)
{
	return sysfs_line(dev, name, "", out, size);
}

#endif
