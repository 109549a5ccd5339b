/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/file/file_cow.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

enum {
	/* It also governs copy on write, for which XFS uses this size if a file has no hint. */
	EXTENT_SIZE_HINT = 128 << 10,
	EXTENTS = 256,	  /* for one FS_IOC_FIEMAP */
	FEW_EXTENTS = 16, /* a reflink of these takes well under 1 ms */
	INDEX_BYTES = 40, /* for each extent: XFS has records of 16 in half-full blocks */
	/* Older headers lack STATX_DIO_READ_ALIGN of Linux 6.14, and its field. */
	READ_ALIGN_MASK = 0x20000,
	READ_ALIGN_AT = 0xb4,
};

#define MAGIC_BCACHEFS 0xca451a4eu
#define MAGIC_BTRFS    0x9123683eu
#define MAGIC_EXT4     0xef53u
#define MAGIC_OCFS2    0x7461636fu
#define MAGIC_XFS      0x58465342u

static const struct {
	unsigned magic; /* statfs(2) f_type */
	const char *name;
	bool in_place; /* writes in place with FS_NOCOW_FL */
} cow[] = {
	{ MAGIC_BTRFS, "btrfs", true },
	{ 0x2fc12fc1, "ZFS", false },
	{ MAGIC_BCACHEFS, "bcachefs", false },
	{ 0x3434, "NILFS", false },
};

/* Sets FS_NOCOW_FL, which works only for a file without data. Returns whether the file has it. */
static bool write_in_place(int fd)
{
	struct stat st;
	int flags = 0;

	if (ioctl(fd, FS_IOC_GETFLAGS, &flags) < 0)
		return false;
	if (flags & FS_NOCOW_FL)
		return true;
	if (fstat(fd, &st) < 0 || st.st_blocks)
		return false;
	flags |= FS_NOCOW_FL;
	return !ioctl(fd, FS_IOC_SETFLAGS, &flags) && !ioctl(fd, FS_IOC_GETFLAGS, &flags) &&
	       flags & FS_NOCOW_FL;
}

/* Returns f_type of statfs(2), or 0. */
static unsigned magic_of(int fd)
{
	struct statfs fs;

	return fstatfs(fd, &fs) < 0 ? 0 : (unsigned)fs.f_type;
}

const char *file_cow(int fd)
{
	const unsigned magic = magic_of(fd);

	for (size_t i = 0; i < sizeof(cow) / sizeof(cow[0]); i++)
		if (magic == cow[i].magic)
			return cow[i].in_place && write_in_place(fd) ? NULL : cow[i].name;
	return NULL;
}

bool file_can_share(int fd)
{
	const unsigned magic = magic_of(fd);

	return magic == MAGIC_XFS || magic == MAGIC_BTRFS || magic == MAGIC_BCACHEFS ||
	       magic == MAGIC_OCFS2;
}

bool file_on_ext4_or_xfs(int fd)
{
	const unsigned magic = magic_of(fd);

	return magic == MAGIC_EXT4 || magic == MAGIC_XFS;
}

bool file_cache_is_local(int fd)
{
	return file_on_ext4_or_xfs(fd) || magic_of(fd) == MAGIC_BTRFS;
}

uint32_t file_xfs_block(int fd)
{
	struct statfs fs;

	return !fstatfs(fd, &fs) && (unsigned)fs.f_type == MAGIC_XFS ? (uint32_t)fs.f_bsize : 0;
}

int file_set_extent_size(int fd, uint32_t bytes)
{
	struct fsxattr attr;

	if (ioctl(fd, FS_IOC_FSGETXATTR, &attr) < 0)
		return -errno;
	attr.fsx_xflags |= FS_XFLAG_EXTSIZE;
	attr.fsx_extsize = bytes;
	return ioctl(fd, FS_IOC_FSSETXATTR, &attr) < 0 ? -errno : 0;
}

void file_hint_extent_size(int fd)
{
	struct fsxattr attr;

	if (magic_of(fd) != MAGIC_XFS || ioctl(fd, FS_IOC_FSGETXATTR, &attr) < 0 ||
	    attr.fsx_extsize || attr.fsx_nextents)
		return;
	(void)file_set_extent_size(fd, EXTENT_SIZE_HINT);
}

bool file_has_large_hint(int fd)
{
	struct fsxattr attr;

	return magic_of(fd) == MAGIC_XFS && !ioctl(fd, FS_IOC_FSGETXATTR, &attr) &&
	       attr.fsx_extsize > EXTENT_SIZE_HINT;
}

uint32_t file_reflink_align(int fd, bool *nocow)
{
	struct statfs fs;
	int flags = 0;

	*nocow = !ioctl(fd, FS_IOC_GETFLAGS, &flags) && flags & FS_NOCOW_FL;
	return file_can_share(fd) && !fstatfs(fd, &fs) ? (uint32_t)fs.f_bsize : 0;
}

/*
 * btrfs shares blocks only between files that agree in FS_NOCOW_FL, which only an empty file can
 * change. Returns whether `to` has changed.
 */
static bool copy_nocow(int from, int to)
{
	int have = 0, want = 0;
	struct stat st;

	if (ioctl(from, FS_IOC_GETFLAGS, &want) < 0 || ioctl(to, FS_IOC_GETFLAGS, &have) < 0 ||
	    !((have ^ want) & FS_NOCOW_FL) || fstat(to, &st) < 0 || st.st_size)
		return false;
	have ^= FS_NOCOW_FL;
	if (have & FS_NOCOW_FL) /* a file cannot have both; `to` may have inherited this one */
		have &= ~FS_COMPR_FL;
	return !ioctl(to, FS_IOC_SETFLAGS, &have);
}

int file_reflink(int from, uint64_t from_off, int to, uint64_t off, uint64_t len)
{
	const struct file_clone_range range = {
		.src_fd = from, .src_offset = from_off, .src_length = len, .dest_offset = off
	};
	int err;

	assert(len > 0); /* 0 would mean "to the end" */
	do
		err = ioctl(to, FICLONERANGE, &range) < 0 ? errno : 0;
	while (err == EINTR);
	if (err == EINVAL && copy_nocow(from, to))
		err = ioctl(to, FICLONERANGE, &range) < 0 ? errno : 0;
	/* EINVAL: not aligned. EAGAIN: OpenZFS has not written the blocks yet. */
	if (err == EINVAL || err == EXDEV || err == ENOTTY || err == EAGAIN)
		return -EOPNOTSUPP;
	return -err;
}

uint64_t file_few_extents(int fd, uint64_t off, uint64_t len)
{
	union {
		struct fiemap map;
		char room[sizeof(struct fiemap) + FEW_EXTENTS * sizeof(struct fiemap_extent)];
	} u = { .map = { .fm_start = off, .fm_length = len, .fm_extent_count = FEW_EXTENTS } };
	const struct fiemap_extent *extents = u.map.fm_extents;
	uint64_t end;

	if (ioctl(fd, FS_IOC_FIEMAP, &u.map) < 0)
		return 0;
	if (u.map.fm_mapped_extents < FEW_EXTENTS)
		return len;
	end = extents[FEW_EXTENTS - 1].fe_logical;
	return end > off && end - off < len ? end - off : 0;
}

uint64_t file_allocated_bytes(int fd)
{
	struct statx sx;

	/* Not fstat(): see size_now() in file_watch.c. */
	return statx(fd, "", AT_EMPTY_PATH, STATX_BLOCKS, &sx) ? 0 : sx.stx_blocks * 512;
}

int64_t file_shared_bytes(int fd, const atomic_bool *stop, uint64_t *mapped)
{
	struct fiemap *m = calloc(1, sizeof(*m) + EXTENTS * sizeof(m->fm_extents[0]));
	uint64_t at = 0, shared = 0;
	int r = 0;

	*mapped = 0;
	if (!m)
		return -ENOMEM;
	do {
		*m = (struct fiemap){ .fm_start = at,
				      .fm_length = FIEMAP_MAX_OFFSET - at,
				      .fm_extent_count = EXTENTS };
		r = atomic_load(stop) ? -ECANCELED : ioctl(fd, FS_IOC_FIEMAP, m) < 0 ? -errno : 0;
		for (unsigned i = 0; !r && i < m->fm_mapped_extents; i++) {
			const struct fiemap_extent *e = &m->fm_extents[i];

			if (e->fe_flags & FIEMAP_EXTENT_SHARED)
				shared += e->fe_length;
			*mapped += e->fe_length + INDEX_BYTES;
			at = e->fe_logical + e->fe_length;
		}
	} while (!r && m->fm_mapped_extents == EXTENTS);
	free(m);
	return r ? r : (int64_t)shared;
}

/* Reads the extents of a file in ascending order. */
struct extent_cursor {
	unsigned at;
	bool ended;
	int err;
	union {
		struct fiemap map;
		char room[sizeof(struct fiemap) + EXTENTS * sizeof(struct fiemap_extent)];
	};
};

/* The first extent that ends after off, or NULL. */
static const struct fiemap_extent *extent_after(struct extent_cursor *c, int fd, uint64_t off)
{
	struct fiemap *m = &c->map;

	while (!c->err) {
		for (; c->at < m->fm_mapped_extents; c->at++)
			if (m->fm_extents[c->at].fe_logical + m->fm_extents[c->at].fe_length > off)
				return &m->fm_extents[c->at];
		if (c->ended)
			break;
		*m = (struct fiemap){ .fm_start = off,
				      .fm_length = FIEMAP_MAX_OFFSET - off,
				      .fm_extent_count = EXTENTS };
		c->err = ioctl(fd, FS_IOC_FIEMAP, m) < 0 ? -errno : 0;
		c->ended = m->fm_mapped_extents < EXTENTS;
		c->at = 0;
	}
	return NULL;
}

/* Whether both have the same block at off. Lowers *end to where that may change. */
static bool same_block(const struct fiemap_extent *e, const struct fiemap_extent *other,
		       uint64_t off, uint64_t *end)
{
	const bool hole = other->fe_logical > off;
	const uint64_t until = other->fe_logical + (hole ? 0 : other->fe_length);

	if (until < *end)
		*end = until;
	return !hole && other->fe_physical - other->fe_logical == e->fe_physical - e->fe_logical;
}

int64_t file_unique_bytes(int fd, const int *others, unsigned n, uint64_t enough)
{
	struct extent_cursor *c = calloc(n + 1, sizeof(*c));
	const struct fiemap_extent *e;
	uint64_t off = 0, unique = 0;
	int err;

	if (!c)
		return -ENOMEM;
	while (unique < enough && (e = extent_after(&c[n], fd, off))) {
		uint64_t end = e->fe_logical + e->fe_length;
		bool shared = false;

		off = off > e->fe_logical ? off : e->fe_logical;
		for (unsigned i = 0; i < n && !shared && e->fe_flags & FIEMAP_EXTENT_SHARED; i++) {
			const struct fiemap_extent *other = extent_after(&c[i], others[i], off);

			shared = other && same_block(e, other, off, &end);
		}
		unique += shared ? 0 : end - off;
		off = end;
	}
	err = c[n].err;
	free(c);
	return err ? err : (int64_t)unique;
}

/*
 * Since Linux 6.14 XFS reports its block size as the alignment of a file that has ever been
 * reflinked. That is only advice: it still takes writes of single sectors, through the page cache.
 * The alignment for reads remains the sector size.
 */
uint32_t file_direct_align(int fd)
{
#ifdef STATX_DIOALIGN
	struct statx sx;
	uint32_t align;

	if (statx(fd, "", AT_EMPTY_PATH, STATX_DIOALIGN | READ_ALIGN_MASK, &sx) ||
	    !(sx.stx_mask & STATX_DIOALIGN) || sx.stx_dio_mem_align > 4096)
		return 0;
	memcpy(&align, (const char *)&sx + READ_ALIGN_AT, sizeof(align));
	if (sx.stx_mask & READ_ALIGN_MASK && align && magic_of(fd) == MAGIC_XFS)
		return align;
	return sx.stx_dio_offset_align;
#else
	return 0;
#endif
}
