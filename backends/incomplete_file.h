/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file of a disk that is served while it is restored (incomplete.h). A trailer behind the disk
 * says which blocks the file has, and where the others are. So the record moves, is copied and is
 * deleted with the data. Truncating the file to the disk's size completes it.
 *
 * Format 1:
 *
 *	the disk	and zeroes, up to the second multiple of 2 MiB behind it
 *	the bitmap	bit n % 8 of byte n / 8: block n is here. Padded to whole blocks
 *	the header	one block, padded with NULs: "holdfast incomplete 1\nsize BYTES\nSOURCE\n",
 *			and "crc HEX\n" with the CRC32C of that. SOURCE is one line for the caller
 *	one byte	so the size is no multiple of any block size, and versions that do not know
 *			this format refuse the file, also as a copy without its mark
 *
 * Offsets and sizes are bytes. Functions return 0 or -errno. Any thread that may block.
 */
#ifndef BACKENDS_INCOMPLETE_FILE_H
#define BACKENDS_INCOMPLETE_FILE_H

#include <stdint.h>

enum { INCOMPLETE_BLOCK = 64 << 10, INCOMPLETE_SOURCE_MAX = 16384 };

struct incomplete_header {
	uint64_t size; /* of the disk */
	char source[INCOMPLETE_SOURCE_MAX];
};

/* These three are pure. Whether a file of this size can be incomplete: */
static inline bool incomplete_file_fits(uint64_t file_size)
{
	return file_size % INCOMPLETE_BLOCK == 1;
}
uint64_t incomplete_bitmap_offset(uint64_t disk_size);
uint64_t incomplete_bitmap_bytes(uint64_t disk_size);

/* Gives an empty file the trailer, with no block. It does not sync. */
[[nodiscard]] int incomplete_file_create(int fd, uint64_t disk_size, const char *source);
/* fd may have O_DIRECT. -ENODATA: it has no valid trailer; -EPROTO: one of a later format. */
[[nodiscard]] int incomplete_file_read(int fd, uint64_t file_size, struct incomplete_header *h);

#endif
