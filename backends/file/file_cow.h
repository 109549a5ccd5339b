/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copy-on-write file systems (btrfs, ZFS) write each block to a new place. So on a full disk a
 * write can fail even if all blocks of the file are allocated. XFS does the same with blocks that
 * a file shares with a reflink copy.
 */
#ifndef BACKENDS_FILE_COW_H
#define BACKENDS_FILE_COW_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/*
 * Makes the file system write fd, a regular file, in place if it can. That works only before the
 * file has data or allocated blocks; other files do not change. Returns NULL if writes to allocated
 * blocks cannot fail on a full disk. Otherwise returns the name of the file system, for a warning.
 * May block. Any thread.
 */
const char *file_cow(int fd);
/* Whether the file system of fd has reflinks and reports shared extents. May block. Any thread. */
bool file_can_share(int fd);
/*
 * The alignment in bytes that file_reflink() needs for fd, or 0 if its file system has no reflinks.
 * *nocow: whether it has FS_NOCOW_FL. May block. Any thread.
 */
uint32_t file_reflink_align(int fd, bool *nocow);
/*
 * Makes [off, off + len) of the file `to` share its blocks with those at from_off of `from`; len
 * is not 0. The range is aligned to the file system's blocks, or ends where `from` ends and not
 * before the end of `to`. On btrfs `to` must be empty at the first call, or agree with `from` in
 * FS_NOCOW_FL. Returns 0, -EOPNOTSUPP if the range has to be copied instead, or another -errno. May
 * block. Any thread.
 */
int file_reflink(int from, uint64_t from_off, int to, uint64_t off, uint64_t len);
/*
 * Returns the length of a start of [off, off + len) that has at most 16 extents; 0 if that is not
 * known. May block. Any thread.
 */
uint64_t file_few_extents(int fd, uint64_t off, uint64_t len);
/*
 * Returns how many bytes of fd are shared with other files or snapshots, and so need new space when
 * they are overwritten; or -errno. It reads all extents, which may take seconds, and ends early
 * with -ECANCELED when *stop is set. *mapped gets the bytes of all extents, with an upper bound for
 * their index. Any thread that may block.
 */
int64_t file_shared_bytes(int fd, const atomic_bool *stop, uint64_t *mapped);
/* Returns st_blocks in bytes, or 0. On XFS it does not wait for the disk. Any thread. */
uint64_t file_allocated_bytes(int fd);
/*
 * Returns how many bytes of fd share their blocks with none of the n files in `others`; or -errno.
 * It finds only sharing at equal offsets, as between snapshots. It stops counting at `enough`. Any
 * thread that may block.
 */
int64_t file_unique_bytes(int fd, const int *others, unsigned n, uint64_t enough);
/*
 * Returns the alignment of offsets that direct I/O on fd needs, in bytes, or 0 if the kernel does
 * not say. A reflink copy does not change it. May block. Any thread.
 */
uint32_t file_direct_align(int fd);
/* Whether fd is on ext2, ext3, ext4 or XFS. May block. Any thread. */
bool file_on_ext4_or_xfs(int fd);
/*
 * Whether fd's file system is known to map a file and to read its cached pages without waiting. NFS
 * and cluster file systems first validate their cache, even in mmap(2). May block. Any thread.
 */
bool file_cache_is_local(int fd);
/*
 * Returns the block size of fd's file system in bytes if that is XFS, else 0. Once a file has been
 * reflinked, XFS writes parts of blocks through the page cache in spite of O_DIRECT, and leaves
 * them dirty. May block. Any thread.
 */
uint32_t file_xfs_block(int fd);
/*
 * Makes XFS allocate fd in units of 128 KiB. Direct writes get no delayed allocation, so each would
 * otherwise leave an extent of its own. This works only for the owner of a file that has no blocks
 * yet. A hint that the file has, as from its directory, is kept. May block. Any thread.
 */
void file_hint_extent_size(int fd);
/* Whether fd is on XFS, and has a larger hint than that. May block. Any thread. */
bool file_has_large_hint(int fd);
/* Sets the hint of a file without blocks. Returns 0 or -errno. May block. Any thread. */
int file_set_extent_size(int fd, uint32_t bytes);

#endif
