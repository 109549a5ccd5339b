/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/disk_hashes.h"

#include <fcntl.h>
#include <isa-l.h>
#include <stdlib.h>
#include <unistd.h>

#include "target/runtime/base/min.h"
#include "target/serve/snapshot/local.h"

enum { READ_BYTES = 8 << 20 }; /* the kernel splits it, which keeps the disks of an array busy */

struct hasher {
	const struct store *disk;
	uint64_t size;
	uint8_t *buf;
	uint64_t extent_end; /* these two: the last extent, which may span tables */
	bool hole;
	bool has_data; /* these two: the current table */
	block_hash hashes[TABLE_BLOCKS];
};

/* Zeroes that take space in a file get a hash, so that the restore makes a hole of them. */
static block_hash hash_block(const struct hasher *h, uint64_t number, uint8_t *data)
{
	const bool zero = h->disk->device && !isal_zero_detect(data, BLOCK_BYTES);

	return block_hash_of(number, zero ? NULL : data);
}

/* off and len are multiples of BLOCK_BYTES. */
static void hash_data(struct hasher *h, uint64_t off, uint64_t len)
{
	const uint64_t wanted = min_u64(len, h->size - off);
	const bool readable = store_read(h->disk, h->buf, len, off) >= (ssize_t)wanted;

	memset(h->buf + wanted, 0, len - wanted);
	for (uint64_t at = 0; at < len; at += BLOCK_BYTES) {
		const uint64_t number = (off + at) / BLOCK_BYTES;

		h->hashes[number % TABLE_BLOCKS] =
			readable ? hash_block(h, number, h->buf + at) : block_hash_unknown();
	}
	store_advise(h->disk, off, len, POSIX_FADV_DONTNEED);
	h->has_data = true;
}

/* Hashes some blocks from off on, before `end`. Returns their length. */
static uint64_t hash_next(struct hasher *h, uint64_t off, uint64_t end)
{
	uint64_t len;

	if (off >= h->disk->size) {
		h->extent_end = end;
		h->hole = false;
	} else if (off >= h->extent_end) {
		h->extent_end = off + local_extent(h->disk, off, h->disk->size, &h->hole);
	}
	len = min_u64(h->extent_end, end) - off;
	if (h->hole && len >= BLOCK_BYTES)
		return len - len % BLOCK_BYTES;
	len = min_u64(units_for(len, BLOCK_BYTES) * BLOCK_BYTES, READ_BYTES);
	hash_data(h, off, len);
	return len;
}

static int send_table(struct hasher *h, uint64_t index, struct destination *d, struct error *e)
{
	const uint64_t start = index * TABLE_BYTES, end = min_u64(start + TABLE_BYTES, h->size);
	struct frame f = { FRAME_HASHES, index, .payload = (const uint8_t *)h->hashes };

	memset(h->hashes, 0, sizeof(h->hashes));
	h->has_data = false;
	for (uint64_t off = start; off < end; off += hash_next(h, off, end)) {
		if (d->job->cancel)
			return snapshot_cancelled(e);
		snapshot_job_advance(d->job, off, h->size);
	}
	f.len = h->has_data ? sizeof(h->hashes) : 0;
	return destination_send(d, &f, e);
}

int disk_hashes_send(const struct store *disk, uint64_t size, struct destination *d,
		     struct error *e)
{
	uint8_t *buf = aligned_alloc(4096, READ_BYTES);
	struct hasher *h = buf ? calloc(1, sizeof(*h)) : NULL;
	const int flags = fcntl(disk->fd, F_GETFL);
	int err = 0;

	if (!h) {
		free(buf);
		return snapshot_no_memory(e);
	}
	h->disk = disk;
	h->size = size;
	h->buf = buf;
	/* After a failed writeback the cache has data that the disk lacks. */
	(void)fdatasync(disk->fd);
	posix_fadvise(disk->fd, 0, 0, POSIX_FADV_DONTNEED);
	/* The page cache would cost more CPU time than the hashes. Not every file system agrees. */
	(void)fcntl(disk->fd, F_SETFL, flags | O_DIRECT);
	for (uint64_t index = 0; !err && index * TABLE_BYTES < size; index++)
		err = send_table(h, index, d, e);
	(void)fcntl(disk->fd, F_SETFL, flags);
	free(h);
	free(buf);
	return err;
}
