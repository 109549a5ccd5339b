/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A record and its change map are one file, so that they are replaced together. Version 1, with
 * big-endian numbers:
 *
 *	0	8	"HFSNAPSH"
 *	8	4	version
 *	12	1	enum snapshot_method
 *	13	1	enum chain_break
 *	14	2	member
 *	16	16	the LU's UUID
 *	32	7 * 8	id, chain, seq, from, time, size, group
 *	88	8	length of the map; 0: there is none
 *	96	1024	text, padded with zeroes
 *	1120	4	state_crc() of all the above
 *	1124		the map (change_map_encode()), which has its own checksum
 *
 * Version 2 is only for a snapshot of a labelled device, which older programs would read shifted.
 * Its text has 1016 bytes, and the data offset follows at 1112.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "scsi/cursor.h"
#include "target/serve/snapshot/local.h"
#include "target/state/state_file.h"

enum {
	FORMAT_BARE = 1,
	FORMAT = 2,
	AT_MAP_LEN = 88,
	AT_TEXT = 96,
	AT_DATA_OFFSET = 1112,
	AT_CRC = 1120,
	HEAD_LEN = 1124
};
static_assert(AT_CRC - AT_TEXT == SNAPSHOT_PATH_MAX, "the text has a fixed size");

static const char magic[8] = { 'H', 'F', 'S', 'N', 'A', 'P', 'S', 'H' };

const char *chain_break_text(enum chain_break why)
{
	static const char *const texts[BREAKS] = {
		[BREAK_CRASH] = "the LUN was not closed cleanly, as in a crash",
		[BREAK_ROLLBACK] = "the LUN was rolled back",
		[BREAK_FLUSH] = "a flush of the LUN failed",
		[BREAK_OUTSIDE] = "the backing store was changed while the LUN was closed",
		[BREAK_UNKNOWN] = "the backing store may have changed while the LUN was closed",
		[BREAK_MAP_LOST] = "a map of changed blocks is missing or damaged",
	};

	return texts[why];
}

static void encode(uint8_t head[HEAD_LEN], const struct record *r, size_t map_len)
{
	const uint64_t numbers[] = { r->id,   r->chain, r->seq, r->from, (uint64_t)r->time,
				     r->size, r->group, map_len };
	const size_t text_size = (r->data_offset ? AT_DATA_OFFSET : AT_CRC) - AT_TEXT;
	const size_t text_len = strnlen(r->text, text_size - 1);
	struct wcur w = wcur_of(head, HEAD_LEN);

	wcur_put(&w, magic, sizeof(magic));
	wcur_be32(&w, r->data_offset ? FORMAT : FORMAT_BARE);
	wcur_u8(&w, (uint8_t)r->method);
	wcur_u8(&w, (uint8_t)r->began);
	wcur_be16(&w, (uint16_t)r->member);
	wcur_put(&w, r->uuid, sizeof(r->uuid));
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		wcur_be64(&w, numbers[i]);
	wcur_put(&w, r->text, text_len);
	wcur_zero(&w, text_size - text_len);
	if (r->data_offset)
		wcur_be64(&w, r->data_offset);
	wcur_be32(&w, state_crc(head, AT_CRC));
}

static int decode(const uint8_t *head, size_t len, struct record *r)
{
	size_t text_end;

	if (len < 12 || memcmp(head, magic, sizeof(magic)) != 0)
		return -EBADMSG;
	if (get_be32(head + 8) > FORMAT)
		return -EPROTONOSUPPORT;
	text_end = get_be32(head + 8) == FORMAT ? AT_DATA_OFFSET : AT_CRC;
	if (len < HEAD_LEN || get_be32(head + AT_CRC) != state_crc(head, AT_CRC) ||
	    head[12] > SNAPSHOT_COMMAND || head[13] >= BREAKS || head[text_end - 1])
		return -EBADMSG;
	*r = (struct record){ .method = head[12],
			      .began = head[13],
			      .member = get_be16(head + 14),
			      .id = get_be64(head + 32),
			      .chain = get_be64(head + 40),
			      .seq = get_be64(head + 48),
			      .from = get_be64(head + 56),
			      .time = (int64_t)get_be64(head + 64),
			      .size = get_be64(head + 72),
			      .group = get_be64(head + 80) };
	memcpy(r->uuid, head + 16, sizeof(r->uuid));
	memcpy(r->text, head + AT_TEXT, text_end - AT_TEXT);
	if (text_end == AT_DATA_OFFSET)
		r->data_offset = get_be64(head + AT_DATA_OFFSET);
	return r->size > CHANGE_MAP_SIZE_MAX || r->from > r->seq ? -EBADMSG : 0;
}

int record_write(const char *path, const struct record *r, const struct change_map *map)
{
	size_t len = 0;
	uint8_t *encoded = map ? change_map_encode(map, &len) : NULL, *all;
	int err;

	if (map && !encoded)
		return -ENOMEM;
	all = realloc(encoded, HEAD_LEN + len);
	if (!all) {
		free(encoded);
		return -ENOMEM;
	}
	memmove(all + HEAD_LEN, all, len);
	encode(all, r, len);
	err = state_replace(path, (const char *)all, HEAD_LEN + len);
	free(all);
	if (err) {
		char temporary[PATH_MAX + 8];

		snprintf(temporary, sizeof(temporary), "%s.new", path);
		unlink(temporary);
	}
	return err;
}

static int read_map(int fd, uint64_t len, uint64_t size, struct change_map **map)
{
	uint8_t *data;
	ssize_t n;
	int err;

	if (!len)
		return -ENODATA;
	if (len > change_map_encoded_max(size))
		return -EBADMSG;
	data = malloc(len);
	if (!data)
		return -ENOMEM;
	n = pread(fd, data, len, HEAD_LEN);
	err = n < 0 ? -errno : change_map_decode(data, (size_t)n, map);
	free(data);
	return err;
}

bool record_is_unread(int err)
{
	return err && err != -ENOENT && err != -EBADMSG && err != -EPROTONOSUPPORT;
}

int record_read(const char *path, struct record *r, struct change_map **map)
{
	/* O_NONBLOCK: a FIFO of this name must not stop the LU from opening. */
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	uint8_t head[HEAD_LEN];
	ssize_t n;
	int err;

	if (fd < 0)
		return -errno;
	n = pread(fd, head, sizeof(head), 0);
	err = n < 0 ? -errno : decode(head, (size_t)n, r);
	if (err == -EISDIR || err == -ESPIPE)
		err = -EBADMSG;
	if (!err && map)
		err = read_map(fd, get_be64(head + AT_MAP_LEN), r->size, map);
	close(fd);
	return err;
}
