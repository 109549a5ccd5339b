/* SPDX-License-Identifier: Apache-2.0 */
#include "target/state/overlay.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "target/runtime/base/min.h"
#include "target/runtime/base/write_all.h"
#include "target/state/state_file.h"

#define MAGIC "holdfast overlay 1\n"

enum {
	HEADER_BYTES = 128,
	NUMBERS_AT = 4096,
	SLOTS_AT = 4 << 20,
	BUCKET_BITS = 19,
	BUCKETS = 1 << BUCKET_BITS,
	RESERVE_PERCENT = 2, /* of the file system stays free for the other disks, and state_dir */
};
#define RESERVE_MAX (UINT64_C(16) << 30)
static_assert(BUCKETS >= 2 * OVERLAY_SLOTS, "a search ends at an empty bucket");

struct overlay {
	char path[PATH_MAX], header[HEADER_BYTES];
	int fd;				 /* -1: there is no file yet */
	int error;			 /* of a sync */
	uint32_t used, recorded;	 /* slots, and those whose number is in the file */
	uint64_t numbers[OVERLAY_SLOTS]; /* as in the file */
	uint32_t buckets[BUCKETS];	 /* a hash table of slots plus 1, with linear probing */
};

/* The bucket that has the block, or would get it. */
static uint32_t bucket_of(const struct overlay *o, uint64_t number)
{
	uint32_t b = (uint32_t)(number * UINT64_C(0x9e3779b97f4a7c15) >> (64 - BUCKET_BITS));

	while (o->buckets[b] && be64toh(o->numbers[o->buckets[b] - 1]) != number + 1)
		b = (b + 1) % BUCKETS;
	return b;
}

static uint64_t slot_offset(uint32_t slot)
{
	return SLOTS_AT + (uint64_t)slot * OVERLAY_BLOCK;
}

static uint64_t offset_of(const struct overlay *o, uint64_t number)
{
	assert(overlay_has(o, number));
	return slot_offset(o->buckets[bucket_of(o, number)] - 1);
}

/* Returns a descriptor if the file begins with these bytes, or -errno. */
static int open_with_header(const char *path, int flags, const char *header, size_t len)
{
	const int fd = open(path, flags | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	char found[HEADER_BYTES] = "";
	int err;

	if (fd < 0)
		return -errno;
	err = pread(fd, found, len, 0) < 0 ? -errno : 0;
	if (!err && !memcmp(found, header, len))
		return fd;
	close(fd);
	return err ?: -EMEDIUMTYPE;
}

static int load_numbers(struct overlay *o)
{
	const off_t size = lseek(o->fd, 0, SEEK_END);
	ssize_t n = size < 0 ? -1 : pread(o->fd, o->numbers, sizeof(o->numbers), NUMBERS_AT);

	if (n < 0)
		return -errno;
	if (size > SLOTS_AT && (size_t)n != sizeof(o->numbers))
		return -EIO;
	for (uint32_t slot = 0; slot < OVERLAY_SLOTS; slot++) {
		if (!o->numbers[slot])
			continue;
		o->buckets[bucket_of(o, be64toh(o->numbers[slot]) - 1)] = slot + 1;
		o->used = o->recorded = slot + 1;
	}
	return 0;
}

int overlay_open(struct overlay **out, const char *path, const char *id)
{
	struct overlay *o = *out = calloc(1, sizeof(*o));
	char dir[PATH_MAX];

	if (!o)
		return -ENOMEM;
	(void)snprintf(o->path, sizeof(o->path), "%s", path);
	(void)snprintf(o->header, sizeof(o->header), MAGIC "%s", id);
	o->fd = open_with_header(path, O_RDWR, o->header, HEADER_BYTES);
	if (o->fd != -ENOENT)
		return o->fd < 0 ? o->fd : load_numbers(o);
	memcpy(dir, o->path, sizeof(dir));
	return access(dirname(dir), W_OK | X_OK) ? -errno : 0;
}

void overlay_close(struct overlay *o)
{
	if (o && o->fd >= 0)
		close(o->fd);
	free(o);
}

bool overlay_has(const struct overlay *o, uint64_t number)
{
	return o->buckets[bucket_of(o, number)];
}

int overlay_read(const struct overlay *o, uint64_t number, size_t at, void *buf, size_t len)
{
	const ssize_t n = pread(o->fd, buf, len, (off_t)(offset_of(o, number) + at));

	if (n < 0)
		return -errno;
	return (size_t)n < len ? -EIO : 0;
}

int overlay_write(struct overlay *o, uint64_t number, size_t at, const void *buf, size_t len)
{
	return o->error ?: write_all(o->fd, buf, len, offset_of(o, number) + at);
}

/* Another file may have got the name since overlay_open(), such as the disk of a new LUN. */
static int create_file(struct overlay *o)
{
	struct stat st;
	int err = lstat(o->path, &st) ? 0 : -EEXIST;

	err = err ?: state_replace_durably(o->path, o->header, HEADER_BYTES);
	o->fd = err ?: open_with_header(o->path, O_RDWR, o->header, HEADER_BYTES);
	return o->fd < 0 ? o->fd : 0;
}

static int check_space(const struct overlay *o)
{
	struct statvfs fs;
	uint64_t reserve;

	if (fstatvfs(o->fd, &fs))
		return -errno;
	reserve = min_u64(fs.f_blocks * fs.f_frsize / 100 * RESERVE_PERCENT, RESERVE_MAX);
	return o->used == OVERLAY_SLOTS || fs.f_bavail * fs.f_frsize < reserve ? -ENOSPC : 0;
}

int overlay_add(struct overlay *o, uint64_t number, const void *block)
{
	int err = o->error;

	if (!err && o->fd < 0)
		err = create_file(o);
	err = err ?: check_space(o);
	err = err ?: write_all(o->fd, block, OVERLAY_BLOCK, slot_offset(o->used));
	if (err)
		return err;
	o->numbers[o->used++] = htobe64(number + 1);
	o->buckets[bucket_of(o, number)] = o->used;
	return 0;
}

static int flush(const struct overlay *o)
{
	return fdatasync(o->fd) ? -errno : 0;
}

int overlay_sync(struct overlay *o)
{
	const size_t width = sizeof(*o->numbers);
	int err;

	if (o->fd < 0)
		return 0;
	o->error = o->error ?: flush(o);
	if (o->error || o->recorded == o->used)
		return o->error;
	err = write_all(o->fd, &o->numbers[o->recorded], (o->used - o->recorded) * width,
			NUMBERS_AT + o->recorded * width);
	if (err)
		return err;
	o->recorded = o->used;
	o->error = flush(o);
	return o->error;
}

int overlay_delete(const char *path)
{
	const int fd = open_with_header(path, O_RDONLY, MAGIC, strlen(MAGIC));

	if (fd < 0)
		return fd == -ENOENT ? 0 : fd;
	close(fd);
	return unlink(path) ? -errno : state_sync_dir(path);
}
