/* SPDX-License-Identifier: Apache-2.0 */
/* The parameter list of EXTENDED COPY(LID1), and RECEIVE COPY OPERATING PARAMETERS (SPC-4). */
#include "scsi/copy.h"
#include "scsi/plans.h"

enum { HEADER = 16, CSCD_LEN = 32, SEGMENT_LEN = 28 };
enum { CSCDS_LENGTH_AT = 2, SEGMENTS_LENGTH_AT = 8, INLINE_LENGTH_AT = 12 };
enum { USAGE_HOLD, USAGE_RESERVED, USAGE_NO_HOLD, USAGE_NO_ID };      /* LIST ID USAGE */
enum { CSCD_NUL = 0x20, CSCD_DEVICE_TYPE = 0x1f, SEGMENT_DC = 0x02 }; /* byte 1 */
enum { CODE_SET_BINARY = 1, LU_NAA_DESIGNATOR = 3, DESIGNATOR_MAX = 20 };

void xcopy_cscd_encode(uint8_t *d, const struct lu_value *v)
{
	memset(d, 0, CSCD_LEN);
	d[0] = XCOPY_CSCD_TYPE;
	d[4] = CODE_SET_BINARY;
	d[5] = LU_NAA_DESIGNATOR;
	d[7] = (uint8_t)lu_naa_len(v->id->naa);
	memcpy(&d[8], v->id->naa, d[7]);
	put_be24(&d[29], v->block_size);
}

bool xcopy_names(const struct xcopy_end *end, const struct lu_ident *id)
{
	/* The first byte has the format, so equal designators have the same length. */
	return lu_identified(id) && !memcmp(end->naa, id->naa, lu_naa_len(id->naa));
}

/* Reads the identification descriptor at byte `at`. LU ID TYPE means nothing in this type. */
static bool parse_cscd(struct scsi_cmd *c, size_t at, struct xcopy_end *end)
{
	const uint8_t *d = &c->out[at];

	if (d[7] > DESIGNATOR_MAX)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, at + 7, -1);
	end->block_size = get_be24(&d[29]);
	/* The length counts, too: a part of a designator, or a longer one, names no LU. */
	if (!(d[1] & (CSCD_NUL | CSCD_DEVICE_TYPE)) && (d[4] & 0x0f) == CODE_SET_BINARY &&
	    (d[5] & 0x3f) == LU_NAA_DESIGNATOR && d[7] == lu_naa_len(&d[8]))
		memcpy(end->naa, &d[8], d[7]);
	return true;
}

/* Reads `len` bytes of CSCD descriptors. The type comes first, because it determines the size. */
static bool parse_cscds(struct scsi_cmd *c, size_t len, struct xcopy_end ends[XCOPY_CSCDS_MAX])
{
	for (size_t off = 0; off < len; off += CSCD_LEN) {
		if (off / CSCD_LEN == XCOPY_CSCDS_MAX)
			return copy_refuse(c, SENSE_TOO_MANY_CSCDS, CSCDS_LENGTH_AT, -1);
		if (c->out[HEADER + off] != XCOPY_CSCD_TYPE)
			return copy_refuse(c, SENSE_CSCD_TYPE, HEADER + off, -1);
		if (len - off < CSCD_LEN)
			return copy_refuse_length(c);
		if (!parse_cscd(c, HEADER + off, &ends[off / CSCD_LEN]))
			return false;
	}
	return true;
}

/* Checks the form of `len` bytes (not 0) of segment descriptors at byte `at`. */
static bool segments_valid(struct scsi_cmd *c, size_t at, size_t len)
{
	if (c->out[at] != XCOPY_SEGMENT_TYPE)
		return copy_refuse(c, SENSE_SEGMENT_TYPE, at, -1);
	if (len < SEGMENT_LEN)
		return copy_refuse_length(c);
	if (get_be16(&c->out[at + 2]) != SEGMENT_LEN - 4)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, at + 2, -1);
	if (len > SEGMENT_LEN)
		return copy_refuse(c, SENSE_TOO_MANY_SEGMENTS, SEGMENTS_LENGTH_AT, -1);
	return true;
}

/* Follows the CSCD descriptor ID at byte `at`. */
static bool parse_end(struct scsi_cmd *c, size_t at, const struct xcopy_end *ends, size_t n,
		      struct xcopy_end *end)
{
	unsigned id = get_be16(&c->out[at]);

	/* With COPY ABORTED this is a segment pointer, relative to the list (SD is 0). */
	if (id >= n)
		return copy_refuse(c, SENSE_COPY_UNREACHABLE, at, -1);
	*end = ends[id];
	return true;
}

static bool parse_id(struct scsi_cmd *c, struct xcopy_list *list)
{
	unsigned usage = c->out[1] >> 3 & 3;

	list->list_id = c->out[0];
	if (usage == USAGE_RESERVED)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, 1, 4);
	if (usage == USAGE_NO_ID && list->list_id)
		return copy_refuse(c, SENSE_INVALID_FIELD_PARAM, 0, -1);
	if (usage != USAGE_NO_ID)
		list->id_usage = usage == USAGE_HOLD ? XCOPY_ID_UNIQUE : XCOPY_ID_SHARED;
	return true;
}

bool xcopy_parse(struct scsi_cmd *c, struct xcopy_list *list)
{
	struct xcopy_end ends[XCOPY_CSCDS_MAX] = { 0 };
	uint64_t cscds, segments;
	size_t at;

	*list = (struct xcopy_list){ .id_usage = XCOPY_ID_NONE };
	if (!c->need_out) /* PARAMETER LIST LENGTH zero is no error */
		return true;
	if (c->need_out < HEADER)
		return copy_refuse_length(c);
	cscds = get_be16(&c->out[CSCDS_LENGTH_AT]);
	segments = get_be32(&c->out[SEGMENTS_LENGTH_AT]);
	if (cscds + segments > XCOPY_DESCRIPTORS_MAX || HEADER + cscds + segments > c->need_out)
		return copy_refuse_length(c);
	if (get_be32(&c->out[INLINE_LENGTH_AT]))
		return copy_refuse(c, SENSE_INLINE_DATA_LENGTH, INLINE_LENGTH_AT, -1);
	if (!parse_id(c, list) || !parse_cscds(c, cscds, ends))
		return false;
	if (!segments)
		return true;
	at = HEADER + cscds;
	if (!segments_valid(c, at, segments) ||
	    !parse_end(c, at + 4, ends, cscds / CSCD_LEN, &list->src) ||
	    !parse_end(c, at + 6, ends, cscds / CSCD_LEN, &list->dst))
		return false;
	list->dst_blocks = c->out[at + 1] & SEGMENT_DC;
	list->blocks = get_be16(&c->out[at + 10]);
	list->src.lba = get_be64(&c->out[at + 12]);
	list->dst.lba = get_be64(&c->out[at + 20]);
	list->has_segment = list->blocks;
	return true;
}

static void operating_parameters(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w)
{
	wcur_be32(w, 42);
	wcur_u8(w, 0x01); /* SNLID: LIST ID USAGE may be 11b */
	wcur_zero(w, 3);
	wcur_be16(w, XCOPY_CSCDS_MAX);
	wcur_be16(w, XCOPY_SEGMENTS_MAX);
	wcur_be32(w, XCOPY_DESCRIPTORS_MAX);
	wcur_be32(w, XCOPY_BLOCKS_MAX * v->block_size);
	wcur_zero(w, 14); /* no inline data, held data or stream devices */
	wcur_be16(w, COPY_CONCURRENT);
	wcur_u8(w, COPY_CONCURRENT);
	wcur_u8(w, (uint8_t)__builtin_ctz(v->block_size)); /* DATA SEGMENT GRANULARITY */
	wcur_zero(w, 5);
	wcur_u8(w, 2);
	wcur_u8(w, XCOPY_SEGMENT_TYPE);
	wcur_u8(w, XCOPY_CSCD_TYPE);
}

enum scsi_next plan_copy_parameters(struct scsi_cmd *c, const struct lu_value *v,
				    enum scsi_event ev)
{
	return plan_answer(c, v, ev, get_be32(&c->cdb[10]), operating_parameters);
}
