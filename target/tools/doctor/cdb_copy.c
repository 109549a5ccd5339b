/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the commands of copy offload as Windows and QEMU send them (SPC-4, SBC-3). */
#include <stdio.h>
#include <string.h>

#include "scsi/wire.h"
#include "target/tools/doctor/doctor.h"

/* Returns opcode 83h with an empty parameter list of `len` bytes. */
static struct cdb third_party_out(uint8_t sa, uint32_t list_id, uint32_t len)
{
	struct cdb c = { .len = 16, .out = len, .cdb = { 0x83, sa } };

	put_be32(c.cdb + 6, list_id);
	put_be32(c.cdb + 10, len);
	return c;
}

/* The list of a token command: `header` bytes and one range descriptor. */
static struct cdb with_range(uint8_t sa, uint32_t list_id, uint32_t header, uint64_t lba,
			     uint32_t blocks)
{
	struct cdb c = third_party_out(sa, list_id, header + 16);

	put_be16(c.param, (uint16_t)(c.out - 2));
	put_be16(c.param + header - 2, 16);
	put_be64(c.param + header, lba);
	put_be32(c.param + header + 8, blocks);
	return c;
}

struct cdb cdb_populate_token(uint32_t list_id, uint64_t lba, uint32_t blocks)
{
	struct cdb c = with_range(0x10, list_id, 16, lba, blocks);

	snprintf(c.text, sizeof(c.text), "POPULATE TOKEN, LBA %llu, %u blocks",
		 (unsigned long long)lba, blocks);
	return c;
}

struct cdb cdb_write_token(uint32_t list_id, const uint8_t token[TOKEN_LEN], uint32_t offset,
			   uint64_t lba, uint32_t blocks)
{
	struct cdb c = with_range(0x11, list_id, 536, lba, blocks);

	put_be64(c.param + 8, offset);
	memcpy(c.param + 16, token, TOKEN_LEN);
	snprintf(c.text, sizeof(c.text),
		 "WRITE USING TOKEN, type %08Xh, offset %u, LBA %llu, %u blocks", get_be32(token),
		 offset, (unsigned long long)lba, blocks);
	return c;
}

struct cdb cdb_token_information(uint32_t list_id)
{
	struct cdb c = { .len = 16, .in = 1024, .cdb = { 0x84, 0x07 } };

	put_be32(c.cdb + 2, list_id);
	put_be32(c.cdb + 10, c.in);
	snprintf(c.text, sizeof(c.text), "RECEIVE ROD TOKEN INFORMATION");
	return c;
}

struct cdb cdb_extended_copy(const uint8_t *designator, uint32_t block, uint64_t from, uint64_t to,
			     uint16_t blocks)
{
	struct cdb c = third_party_out(0x00, 0, 16 + 2 * 32 + 28);
	uint8_t *segment = c.param + 16 + 2 * 32;

	c.param[0] = 1;	   /* LIST IDENTIFIER */
	c.param[1] = 0x10; /* LIST ID USAGE: no results are held */
	put_be16(c.param + 2, 2 * 32);
	put_be32(c.param + 8, 28);
	for (uint8_t *cscd = c.param + 16; cscd < segment; cscd += 32) {
		cscd[0] = 0xe4;
		memcpy(cscd + 4, designator, 4U + designator[3]);
		cscd[4] &= 0x0f; /* PROTOCOL IDENTIFIER and PIV are reserved here */
		cscd[5] &= 0x3f;
		put_be24(cscd + 29, block);
	}
	segment[0] = 0x02;
	put_be16(segment + 2, 24);
	put_be16(segment + 6, 1);
	put_be16(segment + 10, blocks);
	put_be64(segment + 12, from);
	put_be64(segment + 20, to);
	snprintf(c.text, sizeof(c.text), "EXTENDED COPY, LBA %llu to %llu, %u blocks",
		 (unsigned long long)from, (unsigned long long)to, blocks);
	return c;
}
