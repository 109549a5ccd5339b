/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Allocates all blocks of a file, or none. When posix_fallocate() fails, the disk is full, and
 * other files on it suffer, too. So this code first finds the holes and compares their size with
 * the free space. Then it allocates one hole after the other. If that fails, it frees the new
 * blocks again.
 */
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backends/file/file.h"

enum { EXTENTS = 128 }; /* for one FS_IOC_FIEMAP */

struct holes {
	struct hole {
		uint64_t off, len;
	} *v;
	size_t n, room;
	uint64_t bytes;
};

static int hole_add(struct holes *h, uint64_t off, uint64_t end)
{
	if (off >= end)
		return 0;
	if (h->n == h->room) {
		size_t room = h->room ? 2 * h->room : 64;
		struct hole *v = realloc(h->v, room * sizeof(*v));

		if (!v)
			return -ENOMEM;
		h->v = v;
		h->room = room;
	}
	h->v[h->n++] = (struct hole){ .off = off, .len = end - off };
	h->bytes += end - off;
	return 0;
}

/*
 * Finds the ranges without allocated blocks in the first size bytes. SEEK_HOLE does not work here,
 * because it also reports blocks that are allocated but not written. Returns 0, -ENOMEM, or another
 * -errno if the file system cannot report them.
 */
static int holes_find(int fd, uint64_t size, struct holes *h)
{
	struct fiemap *m = calloc(1, sizeof(*m) + EXTENTS * sizeof(m->fm_extents[0]));
	uint64_t at = 0;
	int r = 0;

	if (!m)
		return -ENOMEM;
	while (!r && at < size) {
		memset(m, 0, sizeof(*m));
		m->fm_start = at;
		m->fm_length = size - at;
		m->fm_flags = FIEMAP_FLAG_SYNC;
		m->fm_extent_count = EXTENTS;
		if (ioctl(fd, FS_IOC_FIEMAP, m) < 0) {
			r = -errno;
			break;
		}
		for (unsigned i = 0; i < m->fm_mapped_extents && !r && at < size; i++) {
			const struct fiemap_extent *e = &m->fm_extents[i];
			uint64_t end = e->fe_logical + e->fe_length;

			r = hole_add(h, at, e->fe_logical < size ? e->fe_logical : size);
			at = end > at ? end : at;
		}
		if (!r && !m->fm_mapped_extents) {
			r = hole_add(h, at, size);
			at = size;
		}
	}
	free(m);
	return r;
}

/* Returns the free bytes that this process may use. */
static uint64_t space_free(int fd)
{
	struct statvfs s;

	if (fstatvfs(fd, &s))
		return UINT64_MAX;
	return (uint64_t)(geteuid() ? s.f_bavail : s.f_bfree) * s.f_frsize;
}

/* For file systems that cannot report holes. At least it checks the free space first. */
static int allocate_all(int fd, uint64_t size)
{
	struct stat st;
	uint64_t have;

	if (fstat(fd, &st))
		return -errno;
	have = (uint64_t)st.st_blocks * 512;
	if (have < size && size - have > space_free(fd))
		return -ENOSPC;
	return -posix_fallocate(fd, 0, (off_t)size);
}

int file_allocate(int fd, uint64_t size)
{
	struct holes h = { 0 };
	int r = holes_find(fd, size, &h);
	size_t i = 0;

	if (!r && h.bytes > space_free(fd))
		r = -ENOSPC;
	else if (r && r != -ENOMEM)
		r = allocate_all(fd, size);
	else
		while (!r && i < h.n) {
			const struct hole *a = &h.v[i++];

			while (fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)a->off, (off_t)a->len))
				if (errno != EINTR) {
					r = -errno;
					break;
				}
		}
	if (r == -EOPNOTSUPP && i == 1) {
		r = allocate_all(fd, size);
		i = 0;
	}
	/* These blocks have no data yet, because the LUN is not served. */
	while (r && i--)
		fallocate(fd, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, (off_t)h.v[i].off,
			  (off_t)h.v[i].len);
	free(h.v);
	return r;
}
