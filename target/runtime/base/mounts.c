/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/mounts.h"

#include <fcntl.h>
#include <glob.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The length of `point` if dir is in it and that exceeds `longest`; otherwise `longest`. */
static size_t longer_match(const char *dir, const char *point, size_t longest)
{
	size_t len = strlen(point);

	while (len && strchr("/ \n", point[len - 1]))
		len--;
	return len > longest && !strncmp(dir, point, len) && (!dir[len] || dir[len] == '/')
		       ? len
		       : longest;
}

/* Raises *longest to the innermost mount point of dir. False: the table cannot be read. */
static bool match_table(const char *dir, const char *table, size_t *longest)
{
	FILE *f = setmntent(table, "re");
	char line[2 * PATH_MAX];
	struct mntent entry;

	if (!f)
		return false;
	for (const struct mntent *m; (m = getmntent_r(f, &entry, line, sizeof(line)));)
		if (strcmp(m->mnt_type, "autofs") != 0)
			*longest = longer_match(dir, m->mnt_dir, *longest);
	endmntent(f);
	return true;
}

static size_t match_units(const char *dir)
{
	char line[PATH_MAX];
	size_t longest = 0;
	glob_t units = { 0 };

	glob("/etc/systemd/system/*.mount", 0, NULL, &units);
	for (size_t i = 0; i < units.gl_pathc; i++) {
		FILE *f = fopen(units.gl_pathv[i], "re");

		while (f && fgets(line, sizeof(line), f))
			if (!strncmp(line, "Where=", strlen("Where=")))
				longest = longer_match(dir, line + strlen("Where="), longest);
		if (f)
			(void)fclose(f);
	}
	globfree(&units);
	return longest;
}

/* Follows the symbolic links in the part of dir that exists. */
static void resolve(const char *dir, char out[PATH_MAX])
{
	char head[PATH_MAX], *slash;
	size_t len;

	(void)snprintf(head, sizeof(head), "%s", dir);
	while (!realpath(head, out) && (slash = strrchr(head, '/')))
		*slash = '\0';
	len = *head == '/' ? strlen(out) : 0;
	(void)snprintf(out + len, PATH_MAX - len, "%s", dir + strlen(head));
}

enum mount_verdict mount_check(const char *dir, char point[PATH_MAX])
{
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* triggers an automount */
	size_t mounted = 0, expected;

	if (fd >= 0)
		close(fd);
	resolve(dir, point);
	if (!match_table(point, "/proc/self/mounts", &mounted))
		return MOUNT_OK;
	expected = match_units(point);
	match_table(point, "/etc/fstab", &expected);
	if (expected > mounted) {
		point[expected] = '\0';
		return MOUNT_MISSING;
	}
	return !mounted && (longer_match(point, "/mnt", 0) || longer_match(point, "/media", 0))
		       ? MOUNT_DOUBTFUL
		       : MOUNT_OK;
}

bool mount_find(const char *path, char point[PATH_MAX], char source[PATH_MAX])
{
	FILE *table = setmntent("/proc/self/mounts", "re");
	char line[2 * PATH_MAX];
	struct mntent entry;
	size_t longest = 0;

	if (!table)
		return false;
	resolve(path, point);
	while (getmntent_r(table, &entry, line, sizeof(line))) {
		const size_t len = longer_match(point, entry.mnt_dir, 0);

		/* A later mount on the same point hides the earlier one. */
		if (len && len >= longest) {
			longest = len;
			(void)snprintf(source, PATH_MAX, "%s", entry.mnt_fsname);
		}
	}
	endmntent(table);
	point[longest] = '\0';
	return longest;
}

void mount_point_here(char point[PATH_MAX])
{
	size_t len = 0;

	if (getcwd(point, PATH_MAX - 1) && match_table(point, "/proc/self/mounts", &len))
		point[len++] = '/';
	point[len] = '\0';
}

/* Swapped disks get the same device number, from which XFS also derives its f_fsid. */
uint64_t mount_medium_here(void)
{
	struct statx st;
	uint64_t born_ns = 0;

	if (statx(AT_FDCWD, ".", 0, STATX_INO | STATX_BTIME, &st))
		return 0;
	if (st.stx_mask & STATX_BTIME)
		born_ns = (uint64_t)st.stx_btime.tv_sec * 1000000000 + st.stx_btime.tv_nsec;
	return (born_ns + st.stx_ino) & INT64_MAX;
}
