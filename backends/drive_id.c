/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/drive_id.h"

#include <glob.h>
#include <stdlib.h>

#include "target/runtime/base/fnv.h"
#include "target/runtime/base/sysfs.h"

enum { LAYERS_MAX = 16, DISKS_MAX = 256 };

/* A set of whole disks, by the hashes of their directories. */
struct disks {
	unsigned n;
	uint64_t hashes[DISKS_MAX];
};

static void disks_add(struct disks *disks, const char *dir)
{
	/* Twice, or names that differ only at their ends would give equal sums. */
	const uint64_t hash = fnv64_text(fnv64_text(FNV64_START, dir), dir);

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

/* NOLINTNEXTLINE(misc-no-recursion): at most LAYERS_MAX deep */
static void disks_collect(struct disks *disks, const char *link, unsigned layer)
{
	char dir[PATH_MAX], pattern[PATH_MAX + sizeof("/slaves/*")];
	glob_t lower = { 0 };

	if (layer == LAYERS_MAX || !realpath(link, dir))
		return;
	if (is_partition(dir)) /* its directory is in that of its disk */
		*strrchr(dir, '/') = '\0';
	(void)snprintf(pattern, sizeof(pattern), "%s/slaves/*", dir);
	if (glob(pattern, 0, NULL, &lower))
		disks_add(disks, dir);
	for (size_t i = 0; i < lower.gl_pathc; i++)
		disks_collect(disks, lower.gl_pathv[i], layer + 1);
	globfree(&lower);
}

uint64_t drive_id_in_sysfs(const char *dir, dev_t dev)
{
	struct disks disks = { 0 };
	uint64_t sum = 0;

	disks_collect(&disks, dir, 0);
	/* btrfs, ZFS and NFS have no device in sysfs. Then the file system stands for its drive. */
	if (!disks.n)
		return UINT64_C(1) << 62 | dev;
	for (unsigned i = 0; i < disks.n; i++)
		sum += disks.hashes[i];
	return sum ?: 1;
}

uint64_t drive_id_of_device(dev_t dev)
{
	char dir[SYSFS_PATH_MAX];

	return drive_id_in_sysfs(sysfs_path(dir, dev, ""), dev);
}

uint64_t drive_id_of_pool(const char *ceph_conf, const char *pool)
{
	return fnv64_text(fnv64_bytes(FNV64_START, ceph_conf, strlen(ceph_conf) + 1), pool) ?: 1;
}
