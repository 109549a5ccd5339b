/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/incomplete_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <isa-l/crc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/runtime/base/write_all.h"

#define MAGIC "holdfast incomplete "
#define START MAGIC "1\nsize "

/* No page of the cache has both data and bits, and file_can_punch() probes behind the disk. */
enum { GAP = 2 << 20 };

static uint64_t round_up(uint64_t n, uint64_t unit)
{
	return (n + unit - 1) / unit * unit;
}

uint64_t incomplete_bitmap_offset(uint64_t disk_size)
{
	return round_up(disk_size, GAP) + GAP;
}

uint64_t incomplete_bitmap_bytes(uint64_t disk_size)
{
	const uint64_t blocks = round_up(disk_size, INCOMPLETE_BLOCK) / INCOMPLETE_BLOCK;

	return round_up(round_up(blocks, 8) / 8, INCOMPLETE_BLOCK);
}

static uint64_t header_offset(uint64_t disk_size)
{
	return incomplete_bitmap_offset(disk_size) + incomplete_bitmap_bytes(disk_size);
}

/* text has room for a block. */
static void format_header(char *text, uint64_t disk_size, const char *source)
{
	const int len = sprintf(text, START "%" PRIu64 "\n%s\n", disk_size, source);

	(void)sprintf(text + len, "crc %08x\n", ~crc32_iscsi((unsigned char *)text, len, ~0U));
}

int incomplete_file_create(int fd, uint64_t disk_size, const char *source)
{
	char *text;
	int err;

	if (strlen(source) >= INCOMPLETE_SOURCE_MAX || strchr(source, '\n'))
		return -EINVAL;
	/* Hosts can then overwrite blocks that the file has, although its drive is full. */
	if (fallocate(fd, 0, (off_t)incomplete_bitmap_offset(disk_size),
		      (off_t)incomplete_bitmap_bytes(disk_size)) &&
	    errno != EOPNOTSUPP)
		return -errno;
	text = calloc(1, INCOMPLETE_BLOCK + 1);
	if (!text)
		return -ENOMEM;
	format_header(text, disk_size, source);
	err = write_all(fd, text, INCOMPLETE_BLOCK + 1, header_offset(disk_size));
	free(text);
	return err;
}

/* A valid header is exactly what format_header() writes for its values. again: room for that. */
static int parse_header(const char *text, uint64_t offset, struct incomplete_header *h, char *again)
{
	char *source;

	if (strncmp(text, MAGIC, strlen(MAGIC)) != 0)
		return -ENODATA;
	if (strncmp(text, START, strlen(START)) != 0)
		return -EPROTO;
	h->size = strtoull(text + strlen(START), &source, 10);
	if (*source++ != '\n' || !h->size || h->size > offset || header_offset(h->size) != offset)
		return -ENODATA;
	(void)snprintf(h->source, sizeof(h->source), "%.*s", (int)strcspn(source, "\n"), source);
	format_header(again, h->size, h->source);
	return strcmp(again, text) != 0 ? -ENODATA : 0;
}

int incomplete_file_read(int fd, uint64_t file_size, struct incomplete_header *h)
{
	const uint64_t offset = file_size - 1 - INCOMPLETE_BLOCK;
	char *text;
	ssize_t n;
	int err;

	if (!incomplete_file_fits(file_size) || file_size < GAP)
		return -ENODATA;
	text = aligned_alloc(INCOMPLETE_BLOCK, 2 * (size_t)INCOMPLETE_BLOCK);
	if (!text)
		return -ENOMEM;
	n = pread(fd, text, INCOMPLETE_BLOCK, (off_t)offset);
	err = n < 0 ? -errno : n < INCOMPLETE_BLOCK ? -ENODATA : 0;
	text[INCOMPLETE_BLOCK - 1] = '\0';
	err = err ?: parse_header(text, offset, h, text + INCOMPLETE_BLOCK);
	free(text);
	return err;
}
