/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the properties of block devices. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "backends/blockdev.h"
#include "backends/impl.h"
#include "scsi/limits.h"

bool blockdev_line(dev_t dev, const char *what, char *out, size_t size)
{
	char path[128];
	FILE *in;
	bool got;

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/%s", major(dev), minor(dev), what);
	in = fopen(path, "re");
	got = in && fgets(out, (int)size, in);
	if (in)
		fclose(in);
	return got;
}

bool blockdev_queue(dev_t dev, const char *what, uint64_t *out)
{
	/* A partition has no queue of its own. Its disk is the directory above. */
	static const char *const forms[] = { "queue/%s", "../queue/%s" };
	char name[64], line[32];

	for (unsigned i = 0; i < 2; i++) {
		snprintf(name, sizeof(name), forms[i], what);
		if (blockdev_line(dev, name, line, sizeof(line)))
			return sscanf(line, "%" SCNu64, out) == 1;
	}
	return false;
}

static bool queue_supports(dev_t dev, const char *limit)
{
	uint64_t bytes;

	return blockdev_queue(dev, limit, &bytes) && bytes;
}

/*
 * After a discard (BLKDISCARD) a device may return any data. Only "write zeroes" with permission to
 * unmap guarantees zeroes, and fallocate(PUNCH_HOLE) uses that. LVM thin volumes, ZFS volumes and
 * many SATA SSDs have only discard.
 */
static uint32_t discard_granularity(dev_t dev, uint32_t logical, bool write_zeroes)
{
	uint64_t granularity;

	if ((!write_zeroes && !queue_supports(dev, "discard_max_bytes")) ||
	    !blockdev_queue(dev, "discard_granularity", &granularity) || !granularity)
		return 0;
	/* A discard frees only whole granules, so one request must be able to cover a granule. */
	if (!write_zeroes && granularity > IO_DISCARD_UNIT_MAX)
		return 0;
	if (granularity < 4096)
		return 4096;
	if (granularity > 1u << 30 || granularity % logical)
		return 0;
	return (uint32_t)granularity;
}

int blockdev_size(int fd, uint64_t *out)
{
	return ioctl(fd, BLKGETSIZE64, out) < 0 ? -errno : 0;
}

int blockdev_read(int fd, struct blockdev *out)
{
	uint64_t rotational;
	struct stat st;
	int logical;

	if (fstat(fd, &st) < 0 || blockdev_size(fd, &out->size) ||
	    ioctl(fd, BLKSSZGET, &logical) < 0)
		return -errno;
	out->logical = (uint32_t)logical;
	out->write_zeroes = queue_supports(st.st_rdev, "write_zeroes_max_bytes");
	out->discard_granularity = discard_granularity(st.st_rdev, out->logical, out->write_zeroes);
	out->rotational = blockdev_queue(st.st_rdev, "rotational", &rotational) && rotational;
	return 0;
}
