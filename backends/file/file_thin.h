/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Zeroes a range of an LVM thin volume without allocating chunks. dm-thin has no "write zeroes", so
 * the kernel would write them as data.
 *
 * An unmapped chunk reads as zeroes. But unless the pool zeroes new chunks (`lvcreate --zero`), a
 * later write to a part of it exposes old data of the pool in the rest. Only CAP_SYS_ADMIN may ask
 * the kernel for that setting, so a udev rule (conf/69-holdfast-thin.rules) records it.
 *
 * A discard that succeeds proves nothing: dm-thin ignores parts of chunks, and all discards while
 * the pool is read-only. So the range is read afterwards, and zeroes are written where it has data.
 */
#ifndef BACKENDS_FILE_THIN_H
#define BACKENDS_FILE_THIN_H

#include <stdint.h>

struct store;

/*
 * Makes len bytes at off of the block device fd read as zeroes; both are multiples of its logical
 * block size. A flush makes that durable. Returns 0 or -errno. -EOPNOTSUPP: the caller has to write
 * the zeroes. Blocks; nothing else may write to the range meanwhile.
 */
int file_thin_zero(int fd, uint64_t off, uint64_t len);
/*
 * The same for any file or device, in the way that takes the least space. allocated: a file keeps
 * its blocks instead.
 */
int file_zero_store(const struct store *s, uint64_t off, uint64_t len, bool allocated);

#endif
