/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What ODX and EXTENDED COPY have in common: plans, status and sense, and the reports on a copy.
 *
 * The answers to ODX are chosen by how Windows' class driver (classpnp) reacts:
 *
 * - GOOD: all was written.
 * - 0D/04 with COPY ABORTED or ABORTED COMMAND: INFORMATION is the number of blocks written, VALID
 *   or not, and the host goes on from there. So no other answer has that code or INFORMATION.
 * - After most other errors it asks RECEIVE ROD TOKEN INFORMATION, and believes the count there.
 * - 5/23/xx, 5/08/04 and B/55/03: the host does not repeat the command, and copies by itself.
 *   7/27/07 would take the disk offline.
 */
#include "scsi/copy.h"

#include <assert.h>

#include "scsi/medium.h"
#include "scsi/plans.h"

enum { SA_RECEIVE_TOKEN_INFO = 0x07, SA_POPULATE_TOKEN = 0x10, SA_WRITE_USING_TOKEN = 0x11 };

/* Bytes of the longest report: header, sense data, and a ROD token descriptor. */
enum { REPORT_MAX = 32 + SENSE_MAX + 6 + ODX_TOKEN_LEN };

enum copy_command copy_command_of(const struct scsi_cmd *c)
{
	switch (c->op->sa) {
	case SA_POPULATE_TOKEN:
		return COPY_POPULATE_TOKEN;
	case SA_WRITE_USING_TOKEN:
		return COPY_WRITE_USING_TOKEN;
	case SA_RECEIVE_TOKEN_INFO:
		return COPY_RECEIVE_TOKEN_INFO;
	default:
		return c->op->opcode == OPCODE_COPY_OUT ? COPY_EXTENDED_COPY : COPY_RECEIVE_STATUS;
	}
}

uint32_t copy_list_id(const struct scsi_cmd *c)
{
	if (c->op->opcode == OPCODE_COPY_OUT)
		return get_be32(&c->cdb[6]);
	return c->op->sa == SA_RECEIVE_TOKEN_INFO ? get_be32(&c->cdb[2]) : c->cdb[2];
}

enum scsi_next plan_copy(struct scsi_cmd *c, const struct lu_value *v, enum scsi_event ev)
{
	uint32_t len = get_be32(&c->cdb[10]);

	if (ev == SCSI_EV_READY)
		return SCSI_COPY;
	assert(ev == SCSI_EV_ARRIVED);
	if (len > SCSI_PARAM_MAX || len > medium_edtl(c, OP_DIR_OUT))
		return scsi_fail(c, sense_of(SENSE_PARAM_LIST_LENGTH));
	c->want = c->need_out = len;
	return len ? SCSI_GATHER : SCSI_COPY;
}

enum scsi_next plan_copy_report(struct scsi_cmd *c, const struct lu_value *v, enum scsi_event ev)
{
	uint32_t alloc = get_be32(&c->cdb[10]);

	if (ev == SCSI_EV_READY)
		return SCSI_COPY;
	assert(ev == SCSI_EV_ARRIVED);
	c->need_in = alloc < REPORT_MAX ? alloc : REPORT_MAX;
	return alloc ? SCSI_BUFFERS : SCSI_COPY;
}

bool copy_refuse(struct scsi_cmd *c, uint32_t code, size_t byte, int bit)
{
	scsi_fail(c, sense_field(code, false, (unsigned)byte, bit));
	return false;
}

bool copy_refuse_length(struct scsi_cmd *c)
{
	scsi_fail(c, sense_of(SENSE_PARAM_LIST_LENGTH));
	return false;
}

/* clang-format off */
static const struct {
	uint32_t odx, xcopy;
} end_codes[] = {
	[COPY_SHORT] =		{ SENSE_COPY_UNDERRUN, SENSE_COPY_ABORTED },
	[COPY_ABORTED] =	{ SENSE_COPY_ABORTED, SENSE_COPY_ABORTED },
	[COPY_IN_PROGRESS] =	{ SENSE_OPERATION_IN_PROGRESS, SENSE_OPERATION_IN_PROGRESS },
	[COPY_NO_RESOURCES] =	{ SENSE_ODX_NO_RESOURCES, SENSE_INSUFF_RESOURCES },
	[COPY_TOKEN_UNKNOWN] =	{ SENSE_TOKEN_UNKNOWN, SENSE_COPY_ABORTED },
	[COPY_TOKEN_EXPIRED] =	{ SENSE_TOKEN_EXPIRED, SENSE_COPY_ABORTED },
	[COPY_TOKEN_REVOKED] =	{ SENSE_TOKEN_REVOKED, SENSE_COPY_ABORTED },
	[COPY_UNREACHABLE] =	{ SENSE_ODX_UNREACHABLE, SENSE_COPY_NOT_REACHABLE },
	[COPY_OUT_OF_RANGE] =	{ SENSE_LBA_OUT_OF_RANGE, SENSE_COPY_ABORTED },
	[COPY_BAD_LAYOUT] =	{ SENSE_INVALID_FIELD_PARAM, SENSE_INVALID_FIELD_PARAM },
	[COPY_SOURCE_FAILED] =	{ SENSE_COPY_DEVICE_FAILURE, SENSE_COPY_DEVICE_FAILURE },
	[COPY_DESTINATION_FAILED] = { SENSE_COPY_DEVICE_FAILURE, SENSE_COPY_DEVICE_FAILURE },
};
/* clang-format on */

static uint32_t code_of(const struct sense *s)
{
	return SENSE_CODE(s->key, s->asc, s->ascq);
}

/*
 * Whether WRITE USING TOKEN reports a count. If the cause lasts, the host learns it from the
 * command for the rest. After a failure of the destination the blocks may not be durable.
 */
static bool ends_short(const struct copy_outcome *o, uint64_t blocks)
{
	return o->end == COPY_SHORT ||
	       (blocks && (o->end == COPY_NO_RESOURCES || o->end == COPY_TOKEN_REVOKED));
}

static void odx_answer(struct scsi_cmd *c, const struct lu_value *v, const struct copy_outcome *o)
{
	bool write = copy_command_of(c) == COPY_WRITE_USING_TOKEN;
	uint64_t blocks = o->bytes / v->block_size;
	uint32_t code = end_codes[o->end].odx;

	if (write && ends_short(o, blocks)) {
		scsi_fail(c, sense_info(SENSE_COPY_UNDERRUN, blocks));
		return;
	}
	/* The addressed LU answers as for a WRITE or READ. */
	if (o->end == (write ? COPY_DESTINATION_FAILED : COPY_SOURCE_FAILED)) {
		if (o->status != SAM_CHECK_CONDITION) {
			scsi_status(c, o->status);
			return;
		}
		code = code_of(&o->sense);
		if (code == SENSE_SPACE_ALLOC_FAILED)
			code = SENSE_ODX_NO_RESOURCES;
	}
	scsi_fail(c, sense_of(code));
}

/*
 * The addressed LU need not be the one that failed, so most errors become COPY ABORTED. Hosts must
 * recognise a conflict, write protection and a full disk.
 */
static void xcopy_answer(struct scsi_cmd *c, const struct copy_outcome *o)
{
	bool dst = o->end == COPY_DESTINATION_FAILED;

	if ((dst && o->status != SAM_CHECK_CONDITION) ||
	    (o->end == COPY_SOURCE_FAILED && o->status == SAM_RESERVATION_CONFLICT))
		scsi_status(c, o->status);
	else if (dst && o->sense.key == SK_DATA_PROTECT)
		scsi_fail(c, sense_of(code_of(&o->sense)));
	else
		scsi_fail(c, sense_of(end_codes[o->end].xcopy));
}

void copy_answer(struct scsi_cmd *c, const struct lu_value *v, const struct copy_outcome *o)
{
	assert(o->end != COPY_DESTINATION_FAILED || o->status != SAM_GOOD);
	if (o->end == COPY_DONE)
		scsi_good(c);
	else if (copy_command_of(c) == COPY_EXTENDED_COPY)
		xcopy_answer(c, o);
	else
		odx_answer(c, v, o);
}

/* COPY OPERATION STATUS of RECEIVE ROD TOKEN INFORMATION. */
enum {
	OPERATION_GOOD = 0x01,
	OPERATION_FAILED = 0x02,
	OPERATION_PARTIAL = 0x03,
	OPERATION_FOREGROUND = 0x11,
	OPERATION_TERMINATED = 0x60,
};

static uint8_t operation_status(const struct copy_result *r)
{
	if (r->running)
		return OPERATION_FOREGROUND;
	if (r->end == COPY_DONE)
		return OPERATION_GOOD;
	if (r->status == SAM_CHECK_CONDITION && code_of(&r->sense) == SENSE_COPY_UNDERRUN)
		return OPERATION_PARTIAL;
	return r->end == COPY_ABORTED ? OPERATION_TERMINATED : OPERATION_FAILED;
}

static void report_token_info(const struct lu_value *v, const struct copy_result *r, struct wcur *w)
{
	uint8_t status = operation_status(r), sense[SENSE_MAX];
	bool counted = status == OPERATION_GOOD || status == OPERATION_PARTIAL;
	bool has_token = status == OPERATION_GOOD && r->has_token;
	size_t sense_len = 0;

	if (!r->running && r->status == SAM_CHECK_CONDITION)
		sense_len = sense_format(&r->sense, v->modes.d_sense, sense);
	wcur_be32(w, 0);
	wcur_u8(w, r->command == COPY_POPULATE_TOKEN ? SA_POPULATE_TOKEN : SA_WRITE_USING_TOKEN);
	wcur_u8(w, status);
	wcur_be16(w, 0);			    /* OPERATION COUNTER */
	wcur_be32(w, r->running ? ODX_TIME_MS : 0); /* ESTIMATED STATUS UPDATE DELAY */
	wcur_u8(w, r->running ? 0 : r->status);
	wcur_u8(w, (uint8_t)sense_len); /* LENGTH OF THE SENSE DATA FIELD */
	wcur_u8(w, (uint8_t)sense_len);
	wcur_u8(w, 0xf1); /* TRANSFER COUNT UNITS: logical blocks */
	wcur_be64(w, counted ? r->bytes / v->block_size : 0);
	wcur_zero(w, 8); /* SEGMENTS PROCESSED */
	wcur_put(w, sense, sense_len);
	wcur_be32(w, has_token ? 2 + ODX_TOKEN_LEN : 0);
	if (has_token) {
		wcur_be16(w, 0);
		wcur_put(w, r->token, ODX_TOKEN_LEN);
	}
}

/* RECEIVE COPY STATUS(LID1). */
static void report_status(const struct copy_result *r, struct wcur *w)
{
	uint64_t bytes = r->running ? 0 : r->bytes;

	wcur_be32(w, 0);
	wcur_u8(w, r->running ? 0 : r->end == COPY_DONE ? OPERATION_GOOD : OPERATION_FAILED);
	wcur_be16(w, r->running || bytes); /* SEGMENTS PROCESSED, with the current one */
	wcur_u8(w, 0);			   /* TRANSFER COUNT UNITS: bytes */
	wcur_be32(w, (uint32_t)bytes);
}

void copy_report(struct scsi_cmd *c, const struct lu_value *v, const struct copy_result *r)
{
	bool lid1 = copy_command_of(c) == COPY_RECEIVE_STATUS;
	struct wcur w = wcur_of(c->in, c->need_in);

	if (!r || lid1 != (r->command == COPY_EXTENDED_COPY)) {
		scsi_bad_cdb(c, 2, -1);
		return;
	}
	if (lid1)
		report_status(r, &w);
	else
		report_token_info(v, r, &w);
	wcur_patch_be32(&w, 0, (uint32_t)w.len - 4); /* AVAILABLE DATA */
	c->want = c->in_len = (uint32_t)wcur_stored(&w);
	scsi_good(c);
}
