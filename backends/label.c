/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/label.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <isa-l/crc.h>
#include <linux/fs.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "backends/blockdev.h"
#include "target/runtime/base/sysfs.h"
#include "target/runtime/base/write_all.h"

#define MIB		  (UINT64_C(1) << 20)
#define PARTITION_TO_DATA (LABEL_MARGIN - MIB)

enum {
	FORMAT = 1,
	SECTOR_MIN = 512,
	SECTOR_MAX = 4096,
	ENTRIES = 128,
	ENTRY_BYTES = 128,
	TABLE_BYTES = ENTRIES * ENTRY_BYTES,
	MBR_RECORD_AT = 446,
	MBR_SIGNATURE_AT = 510,
	MBR_PROTECTIVE = 0xee,
	CHECKED_BYTES = 128 << 10, /* of the partition; the superblock of btrfs is at 64 KiB */
};

/* These three are little-endian. */
struct __attribute__((packed)) mbr_record {
	uint8_t boot, first_chs[3], type, last_chs[3];
	uint32_t first, sectors;
};

struct __attribute__((packed)) gpt_header {
	char signature[8];
	uint32_t revision, size, crc, reserved;
	uint64_t own, alternate, first_usable, last_usable;
	uint8_t guid[16];
	uint64_t table;
	uint32_t entries, entry_size, table_crc;
};

struct __attribute__((packed)) gpt_entry {
	uint8_t type[16], guid[16];
	uint64_t first, last, attributes;
	uint16_t name[36];
};

static const char gpt_signature[8] = { 'E', 'F', 'I', ' ', 'P', 'A', 'R', 'T' };
static const uint8_t magic[6] = { 'H', 'F', 'L', 'A', 'B', 'L' };
/* 6f4d2c1b-8a57-4e0d-9c3b-486f6c646673 */
static const uint8_t partition_type[16] = { 0x1b, 0x2c, 0x4d, 0x6f, 0x57, 0x8a, 0x0d, 0x4e,
					    0x9c, 0x3b, 0x48, 0x6f, 0x6c, 0x64, 0x66, 0x73 };

/* ---- geometry -------------------------------------------------------------------------------- */

uint64_t label_capacity(uint64_t device_size, uint64_t data_offset)
{
	if (device_size <= data_offset + LABEL_MARGIN)
		return 0;
	return (device_size - data_offset - LABEL_MARGIN) / SECTOR_MAX * SECTOR_MAX;
}

/* Some adapters report their transfer limit as a stripe. No small multiple fits that. */
static uint64_t common_multiple(uint64_t unit, uint64_t other)
{
	for (uint64_t multiple = unit; other && multiple <= LABEL_OFFSET_MAX; multiple += unit)
		if (multiple % other == 0)
			return multiple;
	return unit;
}

uint64_t label_choose_offset(const struct blockdev *dev, uint64_t needed)
{
	uint64_t unit = common_multiple(LABEL_ALIGN, dev->io_min), offset;

	unit = common_multiple(unit, dev->io_opt);
	unit = common_multiple(unit, dev->discard_granularity);
	offset = (LABEL_MARGIN + unit - 1) / unit * unit;
	if (dev->logical > SECTOR_MAX || dev->sequential)
		return 0;
	/* The margins take at most half of a device. */
	return label_capacity(dev->size, offset) >= MAX(needed, offset + LABEL_MARGIN) ? offset : 0;
}

/* ---- reading --------------------------------------------------------------------------------- */

static uint32_t header_crc(struct gpt_header header)
{
	header.crc = 0;
	return htole32(crc32_gzip_refl(0, (const uint8_t *)&header, sizeof(header)));
}

static int parse_header(const uint8_t *data, uint64_t sector, struct label *out)
{
	struct gpt_header header;

	memcpy(&header, data, sizeof(header));
	if (memcmp(header.signature, gpt_signature, sizeof(gpt_signature)) != 0 ||
	    memcmp(header.guid, magic, sizeof(magic)) != 0 || header.crc != header_crc(header))
		return -ENODATA;
	if (header.guid[sizeof(magic)] != FORMAT)
		return -EPROTO;
	out->data_offset = le64toh(header.first_usable) * sector + PARTITION_TO_DATA;
	out->device_size = (MAX(le64toh(header.own), le64toh(header.alternate)) + 1) * sector;
	memcpy(out->guid, header.guid, sizeof(out->guid));
	return 0;
}

static int parse_start(const uint8_t start[LABEL_START_BYTES], struct label *out)
{
	const int err = parse_header(start + SECTOR_MIN, SECTOR_MIN, out);

	return err == -ENODATA ? parse_header(start + SECTOR_MAX, SECTOR_MAX, out) : err;
}

static int read_all(int fd, uint8_t *data, size_t len, uint64_t off)
{
	const ssize_t n = pread(fd, data, len, (off_t)off);

	if (n < 0)
		return -errno;
	return (size_t)n == len ? 0 : -ENODATA;
}

static int read_geometry(int fd, uint64_t *size, uint64_t *sector)
{
	int logical;

	if (ioctl(fd, BLKSSZGET, &logical))
		return -errno;
	*sector = (uint64_t)logical;
	return logical > SECTOR_MAX ? -EINVAL : blockdev_size(fd, size);
}

static int read_backup(int fd, uint64_t device_size, uint64_t sector, struct label *out)
{
	alignas(SECTOR_MAX) uint8_t data[SECTOR_MAX];

	return read_all(fd, data, sector, device_size - sector) ?: parse_header(data, sector, out);
}

int label_read(int fd, struct label *out)
{
	alignas(SECTOR_MAX) uint8_t start[LABEL_START_BYTES];
	const int err = read_all(fd, start, sizeof(start), 0);
	uint64_t size = 0, sector = 0;

	if (!err)
		return parse_start(start, out);
	if (err == -ENODATA || read_geometry(fd, &size, &sector))
		return err;
	return read_backup(fd, size, sector, out) ? err : 0;
}

bool label_is_present(const uint8_t start[LABEL_START_BYTES])
{
	struct label label;

	return parse_start(start, &label) != -ENODATA;
}

/* start: CHECKED_BYTES, which it overwrites. wipefs leaves the record without its signature. */
static enum label_state judge_partition(uint8_t *start)
{
	const bool has_signature =
		start[MBR_SIGNATURE_AT] == 0x55 && start[MBR_SIGNATURE_AT + 1] == 0xaa;
	struct mbr_record record;

	memcpy(&record, start + MBR_RECORD_AT, sizeof(record));
	if (record.type == MBR_PROTECTIVE) {
		memset(start + MBR_RECORD_AT, 0, sizeof(record));
		memset(start + MBR_SIGNATURE_AT, 0, 2);
	}
	if (start[0] || memcmp(start, start + 1, CHECKED_BYTES - 1) != 0)
		return LABEL_FORMATTED;
	return has_signature ? LABEL_INTACT : LABEL_UNGUARDED;
}

int label_read_partition(int fd, uint64_t data_offset, enum label_state *state)
{
	const uint64_t at = data_offset - PARTITION_TO_DATA;
	uint8_t *start = aligned_alloc(SECTOR_MAX, CHECKED_BYTES);
	int err;

	/* A write through the partition's own device has passed by this cache. */
	(void)posix_fadvise(fd, 0, (off_t)data_offset, POSIX_FADV_DONTNEED);
	err = start ? read_all(fd, start, CHECKED_BYTES, at) : -ENOMEM;
	if (!err)
		*state = judge_partition(start);
	free(start);
	return err;
}

static bool peek(int fd, uint8_t *data, size_t len, uint64_t off)
{
	if (preadv2(fd, &(struct iovec){ data, len }, 1, (off_t)off, RWF_NOWAIT) == (ssize_t)len)
		return true;
	(void)posix_fadvise(fd, (off_t)off, (off_t)len, POSIX_FADV_WILLNEED);
	return false;
}

bool label_peek(int fd, uint64_t data_offset, enum label_state *state)
{
	uint8_t *start = malloc(CHECKED_BYTES);
	bool known;

	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
	known = start && peek(fd, start, LABEL_START_BYTES, 0);
	if (known && !label_is_present(start)) {
		*state = LABEL_MISSING;
	} else if (known) {
		known = peek(fd, start, CHECKED_BYTES, data_offset - PARTITION_TO_DATA);
		if (known)
			*state = judge_partition(start);
	}
	free(start);
	return known;
}

/* ---- writing --------------------------------------------------------------------------------- */

static int zero_range(int fd, uint64_t off, uint64_t end)
{
	return ioctl(fd, BLKZEROOUT, (uint64_t[]){ off, end - off }) ? -errno : 0;
}

static bool is_multipath(int fd)
{
	char uuid[160];
	struct stat st;

	return !fstat(fd, &st) && device_attribute(st.st_rdev, "dm/uuid", uuid, sizeof(uuid)) &&
	       !strncmp(uuid, "mpath-", strlen("mpath-"));
}

static void put_partition(uint8_t *table, const struct label *label, uint64_t sector)
{
	static const char name[] = "Holdfast LUN";
	struct gpt_entry entry = {
		.first = htole64((label->data_offset - PARTITION_TO_DATA) / sector),
		.last = htole64((label->device_size / MIB - 1) * MIB / sector - 1),
	};

	memcpy(entry.type, partition_type, sizeof(entry.type));
	memcpy(entry.guid, label->guid, sizeof(entry.guid));
	entry.guid[0] = 'P';
	for (size_t i = 0; name[i]; i++)
		entry.name[i] = htole16((uint16_t)name[i]);
	memcpy(table, &entry, sizeof(entry));
}

static ssize_t pwrite_dsync(int fd, const void *data, size_t len, off_t off)
{
	return pwritev2(fd, &(struct iovec){ (void *)data, len }, 1, off, RWF_DSYNC);
}

/* For the size bytes from `at` on. */
static int write_protective_mbr(int fd, uint64_t at, uint64_t size, uint64_t sector)
{
	const struct mbr_record record = {
		.first_chs = { 0, 2, 0 },
		.type = MBR_PROTECTIVE,
		.last_chs = { 0xff, 0xff, 0xff },
		.first = htole32(1),
		.sectors = htole32((uint32_t)MIN(size / sector - 1, UINT32_MAX)),
	};
	alignas(SECTOR_MAX) uint8_t data[SECTOR_MAX] = { [MBR_SIGNATURE_AT] = 0x55, 0xaa };

	memcpy(data + MBR_RECORD_AT, &record, sizeof(record));
	return write_all_with(pwrite_dsync, fd, data, sector, at);
}

int label_guard(int fd, uint64_t data_offset)
{
	const uint64_t at = data_offset - PARTITION_TO_DATA;
	uint64_t size = 0, sector = 0;
	const int err = read_geometry(fd, &size, &sector);

	if (err || !sector)
		return err ?: -EINVAL;
	return write_protective_mbr(fd, at, (size / MIB - 1) * MIB - at, sector);
}

/* Writes one of the two copies. Its header is not durable before all that was written earlier. */
static int write_gpt(int fd, const struct label *label, uint64_t sector, bool primary)
{
	const uint64_t last = label->device_size / sector - 1;
	const uint64_t backup_table = last - TABLE_BYTES / sector;
	const uint64_t own = primary ? 1 : last, table = primary ? 2 : backup_table;
	alignas(SECTOR_MAX) uint8_t data[TABLE_BYTES] = { 0 };
	struct gpt_header header = {
		.revision = htole32(0x10000),
		.size = htole32(sizeof(header)),
		.own = htole64(own),
		.alternate = htole64(primary ? last : 1),
		.first_usable = htole64((label->data_offset - PARTITION_TO_DATA) / sector),
		.last_usable = htole64(backup_table - 1),
		.table = htole64(table),
		.entries = htole32(ENTRIES),
		.entry_size = htole32(ENTRY_BYTES),
	};

	if (!is_multipath(fd))
		put_partition(data, label, sector);
	memcpy(header.signature, gpt_signature, sizeof(header.signature));
	memcpy(header.guid, label->guid, sizeof(header.guid));
	header.table_crc = htole32(crc32_gzip_refl(0, data, TABLE_BYTES));
	header.crc = header_crc(header);
	if (write_all(fd, data, TABLE_BYTES, table * sector) || fdatasync(fd))
		return -errno;
	memset(data, 0, sector);
	memcpy(data, &header, sizeof(header));
	return write_all(fd, data, sector, own * sector) || fdatasync(fd) ? -errno : 0;
}

static int write_tail_and_head(int fd, const struct label *label, uint64_t sector)
{
	return zero_range(fd, label->device_size - LABEL_MARGIN, label->device_size)
		       ?: write_gpt(fd, label, sector, false)
		       ?: write_protective_mbr(fd, 0, label->device_size, sector)
		       ?: write_gpt(fd, label, sector, true);
}

int label_write(int fd, uint64_t data_offset)
{
	struct label label = { .data_offset = data_offset };
	uint64_t sector = 0;
	int err = read_geometry(fd, &label.device_size, &sector);

	assert(data_offset >= LABEL_MARGIN && data_offset % LABEL_ALIGN == 0);
	if (err)
		return err;
	if (!label_capacity(label.device_size, data_offset))
		return -ENOSPC;
	if (getrandom(label.guid, sizeof(label.guid), 0) < 0)
		return -errno;
	memcpy(label.guid, magic, sizeof(magic));
	label.guid[sizeof(magic)] = FORMAT;
	err = zero_range(fd, 0, data_offset) ?: label_guard(fd, data_offset);
	err = err ?: write_tail_and_head(fd, &label, sector);
	/* The kernel may still have former partitions. If we may not do this, udev does. */
	if (!err)
		(void)ioctl(fd, BLKRRPART);
	return err;
}

int label_extend(int fd)
{
	uint64_t size = 0, sector = 0;
	struct label label, backup;
	int err = read_geometry(fd, &size, &sector) ?: label_read(fd, &label);

	if (err || size <= label.device_size)
		return err;
	/* The old backup becomes part of the LUN, and hosts could take it for their own. */
	err = read_backup(fd, label.device_size, sector, &backup);
	if (!err && !memcmp(backup.guid, label.guid, sizeof(label.guid)))
		err = zero_range(fd, label.device_size - sector - TABLE_BYTES, label.device_size);
	if (err && err != -ENODATA)
		return err;
	label.device_size = size;
	return write_tail_and_head(fd, &label, sector);
}
