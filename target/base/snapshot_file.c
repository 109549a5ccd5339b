/* SPDX-License-Identifier: Apache-2.0 */
#include "target/base/snapshot_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool is_snapshot_file(const char *path)
{
	char real[PATH_MAX], record[PATH_MAX + 16], magic[8];
	const char *suffix = realpath(path, real) ? strrchr(real, '.') : NULL;
	const bool pending = suffix && !strcmp(suffix, ".part");
	bool found;
	int fd;

	if (!suffix || (!pending && strcmp(suffix, ".img") != 0 && strcmp(suffix, ".record") != 0))
		return false;
	(void)snprintf(record, sizeof(record), "%.*s.%s", (int)(suffix - real), real,
		       pending ? "pending" : "record");
	fd = open(record, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (fd < 0)
		return false;
	found = pread(fd, magic, sizeof(magic), 0) == sizeof(magic) &&
		!memcmp(magic, "HFSNAPSH", sizeof(magic)); /* snapshot/record.c */
	close(fd);
	return found;
}
