/* SPDX-License-Identifier: Apache-2.0 */
/* The parameter lists of POPULATE TOKEN and WRITE USING TOKEN (SBC-3), and ROD tokens (SPC-4). */
#include "scsi/copy.h"
#include "scsi/medium.h"
#include "scsi/plans.h"

/* Both lists end with a length of two bytes and the block device range descriptors. */
enum { POPULATE_HEADER = 16, WRITE_HEADER = 536, RANGE_LEN = 16 };
enum { FLAG_IMMED = 0x01, FLAG_RTV = 0x02, FLAG_DEL_TKN = 0x02 }; /* byte 2 */
enum { WRITE_OFFSET_AT = 8, WRITE_TOKEN_AT = 16 };
enum { TOKEN_LENGTH_AT = 6, TOKEN_SECRET_AT = ODX_TOKEN_LEN - ODX_SECRET_LEN };

/* ROD types: point in time copies, and the block device zero token. */
#define ROD_DEFAULT	      0x00800000u
#define ROD_CHANGE_VULNERABLE 0x00800001u
#define ROD_ANY		      0x0080ffffu
#define ROD_ZERO	      0xffff0001u

static bool parse_populate(struct scsi_cmd *c, struct odx_list *list)
{
	uint32_t lifetime = get_be32(&c->out[4]), type = get_be32(&c->out[8]);

	if (lifetime > ODX_LIFETIME_MAX_S)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, 4, -1);
	if (c->out[2] & FLAG_RTV && type != ROD_DEFAULT && type != ROD_CHANGE_VULNERABLE &&
	    type != ROD_ANY)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, 8, -1);
	if (lifetime)
		list->lifetime_s = lifetime;
	return true;
}

static bool parse_write(struct scsi_cmd *c, const struct lu_value *v, struct odx_list *list)
{
	const uint8_t *token = &c->out[WRITE_TOKEN_AT];
	uint64_t offset = get_be64(&c->out[WRITE_OFFSET_AT]);
	uint32_t type = get_be32(token);

	if (type != ROD_CHANGE_VULNERABLE && type != ROD_ZERO)
		return copy_refuse(c, SENSE_TOKEN_TYPE, WRITE_TOKEN_AT, -1);
	if (get_be16(&token[TOKEN_LENGTH_AT]) != ODX_TOKEN_LEN - 8)
		return copy_refuse(c, SENSE_TOKEN_LENGTH, WRITE_TOKEN_AT + TOKEN_LENGTH_AT, -1);
	if (type == ROD_ZERO) /* its data has no end, so the offset does not matter */
		return true;
	if (offset >= ODX_MAX_BYTES / v->block_size)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, WRITE_OFFSET_AT, -1);
	list->token = token;
	list->token_off = offset * v->block_size;
	list->delete_token = c->out[2] & FLAG_DEL_TKN;
	return true;
}

static bool overlaps(const struct odx_list *list, struct copy_range r)
{
	for (unsigned i = 0; i < list->nranges; i++) {
		const struct copy_range *o = &list->ranges[i];

		if (r.off < o->off + o->len && o->off < r.off + r.len)
			return true;
	}
	return false;
}

/*
 * Adds the range descriptor at byte `at`. It may be longer than MAXIMUM TRANSFER LENGTH in VPD B0h,
 * although SBC-3 says otherwise: Windows ignores that limit.
 */
static bool parse_range(struct scsi_cmd *c, const struct lu_value *v, size_t at,
			struct odx_list *list)
{
	uint64_t lba = get_be64(&c->out[at]), blocks = get_be32(&c->out[at + 8]);
	struct copy_range r = { lba * v->block_size, blocks * v->block_size };

	/* Not medium_outside(): INFORMATION is reserved for the count of written blocks. */
	if (!medium_inside(v, lba, blocks))
		return copy_refuse(c, SENSE_LBA_OUT_OF_RANGE, at, -1);
	if (!blocks)
		return true;
	if (r.len > ODX_MAX_BYTES - list->bytes)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, at + 8, -1);
	if (copy_command_of(c) == COPY_WRITE_USING_TOKEN && overlaps(list, r))
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, at, -1);
	list->ranges[list->nranges++] = r;
	list->bytes += r.len;
	return true;
}

bool odx_parse(struct scsi_cmd *c, const struct lu_value *v, struct odx_list *list)
{
	bool write = copy_command_of(c) == COPY_WRITE_USING_TOKEN;
	size_t header = write ? WRITE_HEADER : POPULATE_HEADER, total, ranges;

	*list = (struct odx_list){ .lifetime_s = ODX_LIFETIME_S };
	if (!c->need_out) /* PARAMETER LIST LENGTH zero is no error */
		return true;
	if (c->need_out < header)
		return copy_refuse_length(c);
	total = get_be16(c->out) + 2U;
	ranges = get_be16(&c->out[header - 2]);
	if (total > c->need_out)
		return copy_refuse_length(c);
	if (total < header + RANGE_LEN)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, 0, -1);
	/* There are no background copies: GOOD always means that the work is done. */
	if (c->out[2] & FLAG_IMMED)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, 2, 0);
	/* A partial descriptor is not ignored, because GOOD would claim that it was written. */
	if (!ranges || ranges % RANGE_LEN || ranges > total - header)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, header - 2, -1);
	if (ranges / RANGE_LEN > ODX_RANGES_MAX)
		return copy_refuse(c, SENSE_TOO_MANY_SEGMENTS, header - 2, -1);
	if (!(write ? parse_write(c, v, list) : parse_populate(c, list)))
		return false;
	for (size_t at = header; at < header + ranges; at += RANGE_LEN)
		if (!parse_range(c, v, at, list))
			return false;
	return true;
}

void odx_token_encode(uint8_t token[ODX_TOKEN_LEN], const struct lu_value *v, uint64_t bytes,
		      const uint8_t secret[ODX_SECRET_LEN])
{
	memset(token, 0, ODX_TOKEN_LEN);
	put_be32(token, ROD_CHANGE_VULNERABLE);
	put_be16(&token[TOKEN_LENGTH_AT], ODX_TOKEN_LEN - 8);
	/* COPY MANAGER ROD TOKEN IDENTIFIER */
	for (unsigned i = 0; i < ODX_SECRET_LEN; i++)
		token[8 + i % 8] ^= secret[i];
	xcopy_cscd_encode(&token[16], v);    /* CREATOR LOGICAL UNIT DESCRIPTOR */
	put_be64(&token[56], bytes);	     /* NUMBER OF BYTES REPRESENTED has 16 bytes */
	put_be32(&token[96], v->block_size); /* as in READ CAPACITY(16) from byte 8 on */
	token[101] = v->phys_exp;
	memcpy(&token[TOKEN_SECRET_AT], secret, ODX_SECRET_LEN);
}

const uint8_t *odx_token_secret(const uint8_t token[ODX_TOKEN_LEN])
{
	return &token[TOKEN_SECRET_AT];
}
