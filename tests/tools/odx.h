/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ODX commands as Windows' class driver (classpnp) builds them, and its checks of their
 * answers. Written from SBC-3, SPC-4 and that driver's behaviour, not from the target's code. No
 * I/O: odx.c sends them with libiscsi, the wire tests with their own initiator.
 */
#ifndef TESTS_TOOLS_ODX_H
#define TESTS_TOOLS_ODX_H

#include <string.h>

#include "scsi/wire.h"

enum {
	ROD_TOKEN_LEN = 512,
	ROD_RANGE_LEN = 16,
	/* Where the range descriptors begin. The two bytes before have their length. */
	POPULATE_RANGES_AT = 16,
	WRITE_TOKEN_RANGES_AT = 536,
	/* Header, the longest sense data, and one token descriptor with its length. */
	ROD_INFO_LEN = 32 + 255 + 4 + 2 + ROD_TOKEN_LEN,

	ROD_POPULATE = 0x10, /* service actions of opcode 83h */
	ROD_WRITE = 0x11,

	ROD_COMPLETED = 0x01, /* COPY OPERATION STATUS */
	ROD_FAILED = 0x02,
	ROD_RESIDUAL = 0x03,
	ROD_IN_PROGRESS = 0x11,
};

struct rod_token {
	uint8_t b[ROD_TOKEN_LEN];
};

struct rod_range {
	uint64_t lba;
	uint32_t blocks;
};

/* The block device zero ROD token. */
static const struct rod_token rod_zero = { { 0xff, 0xff, 0x00, 0x01, 0, 0, 0x01, 0xf8 } };

/*
 * Appends the ranges to a list whose header has `at` bytes, sets all lengths, and builds the CDB.
 */
static inline uint32_t rod_command(uint8_t cdb[16], uint8_t action, uint32_t list_id, uint8_t *list,
				   uint32_t at, const struct rod_range *ranges, unsigned n)
{
	const uint32_t len = at + n * ROD_RANGE_LEN;

	put_be16(list, (uint16_t)(len - 2));
	put_be16(list + at - 2, (uint16_t)(len - at));
	memset(list + at, 0, len - at);
	for (unsigned i = 0; i < n; i++, at += ROD_RANGE_LEN) {
		put_be64(list + at, ranges[i].lba);
		put_be32(list + at + 8, ranges[i].blocks);
	}
	memset(cdb, 0, 16);
	cdb[0] = 0x83;
	cdb[1] = action;
	put_be32(cdb + 6, list_id);
	put_be32(cdb + 10, len);
	return len;
}

/*
 * POPULATE TOKEN, without IMMED or a ROD type. lifetime_s 0: the default. Returns the list's
 * length.
 */
static inline uint32_t rod_populate(uint8_t cdb[16], uint8_t *list, uint32_t list_id,
				    uint32_t lifetime_s, const struct rod_range *ranges, unsigned n)
{
	memset(list, 0, POPULATE_RANGES_AT);
	put_be32(list + 4, lifetime_s);
	return rod_command(cdb, ROD_POPULATE, list_id, list, POPULATE_RANGES_AT, ranges, n);
}

/* WRITE USING TOKEN; it skips `offset` blocks of the token's data. Returns the list's length. */
static inline uint32_t rod_write(uint8_t cdb[16], uint8_t *list, uint32_t list_id,
				 const struct rod_token *token, uint64_t offset,
				 const struct rod_range *ranges, unsigned n)
{
	memset(list, 0, WRITE_TOKEN_RANGES_AT);
	put_be64(list + 8, offset);
	memcpy(list + 16, token->b, ROD_TOKEN_LEN);
	return rod_command(cdb, ROD_WRITE, list_id, list, WRITE_TOKEN_RANGES_AT, ranges, n);
}

/* RECEIVE ROD TOKEN INFORMATION, for ROD_INFO_LEN bytes. */
static inline void rod_receive(uint8_t cdb[16], uint32_t list_id)
{
	memset(cdb, 0, 16);
	cdb[0] = 0x84;
	cdb[1] = 0x07;
	put_be32(cdb + 2, list_id);
	put_be32(cdb + 10, ROD_INFO_LEN);
}

struct rod_info {
	uint8_t action, status, scsi_status;
	uint64_t blocks; /* 0 unless the status is ROD_COMPLETED or ROD_RESIDUAL */
	bool has_token;
	struct rod_token token;
};

/* Parses the answer to rod_receive(). Returns NULL, or what Windows would not accept in it. */
static inline const char *rod_info_parse(const uint8_t *data, uint32_t len, struct rod_info *info)
{
	uint32_t at;

	memset(info, 0, sizeof(*info));
	if (len < 32 || get_be32(data) != len - 4)
		return "wrong AVAILABLE DATA";
	info->action = data[4] & 0x1f;
	info->status = data[5] & 0x7f;
	info->scsi_status = data[12];
	if (data[15] != 0xf1)
		return "the count is not in blocks";
	if (get_be16(data + 24))
		return "SEGMENTS PROCESSED is not 0";
	if (info->status == ROD_COMPLETED || info->status == ROD_RESIDUAL)
		info->blocks = get_be64(data + 16);
	at = 32 + data[13];
	if (data[14] > data[13] || at + 4 > len)
		return "wrong length of the sense data";
	if (get_be32(data + at) != len - at - 4)
		return "wrong ROD TOKEN DESCRIPTORS LENGTH";
	if (len == at + 4)
		return NULL;
	if (len - at - 4 != 2 + ROD_TOKEN_LEN)
		return "the token descriptor does not have 514 bytes";
	info->has_token = true;
	memcpy(info->token.b, data + at + 6, ROD_TOKEN_LEN);
	return NULL;
}

/*
 * Whether the sense data of WRITE USING TOKEN, in fixed format, means a short copy. Windows then
 * trusts INFORMATION, with or without VALID.
 */
static inline bool rod_short(const uint8_t *sense, uint32_t len, uint32_t *blocks)
{
	if (len < 14 || (sense[0] & 0x7f) != 0x70 || get_be16(sense + 12) != 0x0d04)
		return false;
	*blocks = get_be32(sense + 3);
	return (sense[2] & 0xf) == 0xa || (sense[2] & 0xf) == 0xb;
}

/*
 * The blocks that Windows puts into one command, from VPD page 8Fh; 0: it would not use ODX. The
 * Block Device ROD Token Limits descriptor has type 0, so it is the first.
 */
static inline uint32_t rod_command_blocks(const uint8_t *page, uint32_t len, uint32_t block_size)
{
	const uint32_t most = (256 << 20) / block_size;
	uint64_t blocks;

	if (len < 40 || page[1] != 0x8f || get_be16(page + 4) || get_be16(page + 6) != 0x20)
		return 0;
	blocks = get_be64(page + 32);
	if (!blocks)
		return (64 << 20) / block_size;
	return blocks < most ? (uint32_t)blocks : most;
}

#endif
