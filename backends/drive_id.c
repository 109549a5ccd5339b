/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/drive_id.h"

#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "target/runtime/base/btrfs_id.h"
#include "target/runtime/base/fnv.h"
#include "target/runtime/base/sysfs.h"

enum { LAYERS_MAX = 16, DISKS_MAX = 256 };

/* A set of whole disks, by the hashes of their directories. */
struct disks {
	unsigned n;
	bool has_remote_or_cached;
	uint64_t hashes[DISKS_MAX];
};

static void disks_add(struct disks *disks, const char *dir)
{
	/* Twice, or names that differ only at their ends would give equal sums. */
	const uint64_t hash = fnv64_text(fnv64_text(FNV64_START, dir), dir);

	disks->has_remote_or_cached |=
		!fnmatch("@(zd|rbd|nbd)[0-9]*", strrchr(dir, '/') + 1, FNM_EXTMATCH);
	for (unsigned i = 0; i < disks->n; i++)
		if (disks->hashes[i] == hash)
			return;
	if (disks->n < DISKS_MAX)
		disks->hashes[disks->n++] = hash;
}

static bool is_partition(const char *dir)
{
	char path[PATH_MAX + sizeof("/partition")], number[16];

	(void)snprintf(path, sizeof(path), "%s/partition", dir);
	return file_line(path, "", number, sizeof(number));
}

/* Returns whether the pattern matches anything. */
/* NOLINTNEXTLINE(misc-no-recursion): at most LAYERS_MAX deep */
static bool disks_collect(struct disks *disks, const char *pattern, unsigned layer)
{
	char dir[PATH_MAX], lower[PATH_MAX + sizeof("/slaves/*")];
	glob_t links = { 0 };
	const bool any = layer < LAYERS_MAX && !glob(pattern, 0, NULL, &links);

	for (size_t i = 0; any && i < links.gl_pathc; i++) {
		if (!realpath(links.gl_pathv[i], dir))
			continue;
		if (is_partition(dir)) /* its directory is in that of its disk */
			*strrchr(dir, '/') = '\0';
		(void)snprintf(lower, sizeof(lower), "%s/slaves/*", dir);
		if (!disks_collect(disks, lower, layer + 1))
			disks_add(disks, dir);
	}
	globfree(&links);
	return any;
}

uint64_t drive_id_in_sysfs(const char *pattern, dev_t otherwise)
{
	struct disks disks = { 0 };
	uint64_t sum = 0;

	disks_collect(&disks, pattern, 0);
	if (!disks.n) /* as for NFS */
		return UINT64_C(1) << 62 | otherwise;
	for (unsigned i = 0; i < disks.n; i++)
		sum += disks.hashes[i];
	return sum ?: 1;
}

/* Writes the name of the ZFS dataset that has this st_dev. */
static bool find_mounted_dataset(dev_t dev, char name[NAME_MAX + 1])
{
	static const char type[] = " - zfs ";
	FILE *f = fopen("/proc/self/mountinfo", "re");
	char line[PATH_MAX], number[32];
	bool found = false;

	(void)snprintf(number, sizeof(number), " %u:%u ", major(dev), minor(dev));
	while (f && !found && fgets(line, sizeof(line), f)) {
		const char *at = strstr(line, type);

		found = at && strstr(line, number) && sscanf(at + strlen(type), "%255s", name) == 1;
	}
	if (f)
		(void)fclose(f);
	return found;
}

/* The datasets and volumes of a pool have device numbers of their own, and no disks in sysfs. */
static uint64_t id_of_zfs_pool(dev_t dev, bool is_device)
{
	char record[sizeof(UDEV_RECORD) + 32], name[NAME_MAX + 1];

	(void)snprintf(record, sizeof(record), UDEV_RECORD "%u:%u", major(dev), minor(dev));
	if (is_device ? !file_line(record, "S:zvol/", name, sizeof(name))
		      : major(dev) || !find_mounted_dataset(dev, name))
		return 0;
	return fnv64_bytes(FNV64_START, name, strcspn(name, "/")) ?: 1;
}

uint64_t drive_id_of(int fd)
{
	char pattern[SYSFS_PATH_MAX], uuid[BTRFS_UUID_TEXT];
	struct stat st;
	dev_t dev;

	if (fstat(fd, &st))
		return 0;
	dev = S_ISBLK(st.st_mode) ? st.st_rdev : st.st_dev;
	if (S_ISREG(st.st_mode) && btrfs_id_of(fd, uuid))
		(void)snprintf(pattern, sizeof(pattern), "/sys/fs/btrfs/%s/devices/*", uuid);
	else
		sysfs_path(pattern, dev, "");
	return id_of_zfs_pool(dev, S_ISBLK(st.st_mode)) ?: drive_id_in_sysfs(pattern, dev);
}

bool drive_is_remote_or_cached(int fd)
{
	char dir[SYSFS_PATH_MAX];
	struct disks disks = { 0 };
	struct stat st;

	if (fstat(fd, &st))
		return true;
	disks_collect(&disks, sysfs_path(dir, S_ISBLK(st.st_mode) ? st.st_rdev : st.st_dev, ""), 0);
	return disks.has_remote_or_cached;
}
