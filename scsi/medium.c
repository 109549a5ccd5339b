/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Functions for all medium commands, and the small ones of these: SYNCHRONIZE CACHE, PRE-FETCH,
 * REASSIGN BLOCKS.
 */
#include "scsi/medium.h"

#include <assert.h>
#include <errno.h>

#include "scsi/cursor.h"
#include "scsi/plans.h"

enum {
	OPCODE_COMPARE_AND_WRITE = 0x89,
	OPCODE_WRITE_ATOMIC_16 = 0x9c,
	OPCODE_GET_LBA_STATUS = 0x9e,
};

unsigned medium_length_byte(const struct scsi_cmd *c)
{
	switch (c->cdb[0]) {
	case OPCODE_COMPARE_AND_WRITE:
		return 13;
	case OPCODE_WRITE_ATOMIC_16:
		return 12;
	}
	switch (c->op->len) {
	case 6:
		return 4;
	case 10:
		return 7;
	case 12:
		return 6;
	default:
		return 10;
	}
}

bool medium_inside(const struct lu_value *v, uint64_t lba, uint64_t n)
{
	uint64_t blocks = lu_blocks(v);

	return lba <= blocks && n <= blocks - lba;
}

enum scsi_next medium_outside(struct scsi_cmd *c, const struct lu_value *v, uint64_t lba)
{
	uint64_t blocks = lu_blocks(v);

	return scsi_fail(c, sense_info(SENSE_LBA_OUT_OF_RANGE, lba < blocks ? blocks : lba));
}

bool medium_span(struct scsi_cmd *c, const struct lu_value *v)
{
	const uint8_t *cdb = c->cdb;
	unsigned at = medium_length_byte(c);

	switch (c->op->len) {
	case 6:
		c->lba = get_be24(&cdb[1]) & 0x1fffff;
		c->nblocks = cdb[4] ? cdb[4] : 256; /* SBC-3 5.10: zero means 256 */
		break;
	case 10:
		c->lba = get_be32(&cdb[2]);
		c->nblocks = get_be16(&cdb[at]);
		break;
	case 12:
		c->lba = get_be32(&cdb[2]);
		c->nblocks = get_be32(&cdb[at]);
		break;
	default:
		assert(c->op->len == 16);
		c->lba = get_be64(&cdb[2]);
		if (cdb[0] == OPCODE_COMPARE_AND_WRITE)
			c->nblocks = cdb[at];
		else if (cdb[0] == OPCODE_WRITE_ATOMIC_16)
			c->nblocks = get_be16(&cdb[at]);
		else if (cdb[0] == OPCODE_GET_LBA_STATUS)
			c->nblocks = 1; /* there is no length, but the LBA must exist */
		else
			c->nblocks = get_be32(&cdb[at]);
	}
	if (medium_inside(v, c->lba, c->nblocks))
		return true;
	medium_outside(c, v, c->lba);
	return false;
}

uint32_t medium_edtl(const struct scsi_cmd *c, enum op_dir dir)
{
	return (dir == OP_DIR_IN ? c->dir_in : c->dir_out) ? c->edtl : 0;
}

bool medium_take(struct scsi_cmd *c, const struct lu_value *v, uint64_t want)
{
	uint32_t edtl = medium_edtl(c, OP_DIR_OUT);

	c->want = want;
	/*
	 * Half a block cannot be written. And if the data had the wrong direction, the residual
	 * count would say that everything was written. So no data is transferred, and the answer is
	 * INVALID FIELD IN COMMAND INFORMATION UNIT, as in FCP-4 9.4.2 b) for a wrong length.
	 */
	if (want && ((edtl < want && edtl % v->block_size) || (!c->dir_out && c->edtl))) {
		scsi_fail(c, sense_of(SENSE_INVALID_FIELD_CIU));
		return false;
	}
	c->need_out = (uint32_t)(edtl < want ? edtl : want);
	return true;
}

bool medium_take_exact(struct scsi_cmd *c, uint64_t want)
{
	c->want = want;
	if (medium_edtl(c, OP_DIR_OUT) != want) {
		scsi_fail(c, sense_of(SENSE_INVALID_FIELD_CIU));
		return false;
	}
	c->need_out = (uint32_t)want;
	return true;
}

enum scsi_next medium_io(struct scsi_cmd *c, const struct lu_value *v, enum io_op op,
			 enum scsi_area area, uint64_t area_off, uint64_t total, uint64_t unit)
{
	uint64_t off = c->lba * v->block_size + c->pos, left = total - c->pos;
	uint64_t len = left < unit ? left : unit;

	assert(c->pos < total && (area == AREA_NONE || area_off <= UINT32_MAX - len));
	/* The LU may have shrunk since ARRIVED. */
	if (off > v->caps.size || len > v->caps.size - off)
		return medium_outside(c, v, off / v->block_size);
	c->io = (struct scsi_io){
		.op = op,
		.off = off,
		.len = len,
		.area = area,
		.area_off = (uint32_t)area_off,
	};
	/* Of several units each would wait for the medium; one flush for all of them is quicker. */
	if (op == IO_WRITE && len == total && medium_must_flush(c, v))
		c->io.flags = IO_F_DURABLE;
	return SCSI_IO;
}

bool medium_io_failed(struct scsi_cmd *c)
{
	assert(c->io.result <= 0);
	if (c->io.result == 0) {
		if (c->io.op != IO_FLUSH)
			c->pos += c->io.len;
		return false;
	}
	if (c->io.result == -EBADRQC) {
		scsi_fail(c, sense_of(c->io.answer.sense));
		return true;
	}
	if (c->io.op == IO_FLUSH)
		c->flush_failed = failure_sticks(c->io.result);
	scsi_failure(c, c->io.op, c->io.result);
	return true;
}

bool medium_must_flush(const struct scsi_cmd *c, const struct lu_value *v)
{
	return (c->fua || !v->modes.wce) && !v->caps.durable;
}

bool medium_owes_flush(const struct scsi_cmd *c, const struct lu_value *v)
{
	return medium_must_flush(c, v) &&
	       !(c->io.op == IO_WRITE && c->io.flags & IO_F_DURABLE && c->io.answer.durable);
}

void medium_write_through(struct scsi_cmd *c, const struct lu_value *v, struct gate *g)
{
	if (io_changes_medium(c->io.op)) {
		if (!medium_must_flush(c, v) && c->io.op == IO_WRITE &&
		    c->io.len == c->nblocks * v->block_size)
			c->io.flags |= IO_F_DURABLE;
		c->fua = g->wrote = true;
	} else if (c->op->plan == plan_sync_cache && v->modes.wce && g->wrote) {
		g->wrote = false;
		g->write_through = ++g->flushes < GATE_FLUSHES;
	}
}

enum scsi_next medium_flush(struct scsi_cmd *c)
{
	c->io = (struct scsi_io){ .op = IO_FLUSH };
	return SCSI_IO;
}

enum scsi_next medium_sync(struct scsi_cmd *c, const struct lu_value *v)
{
	return v->failed ? scsi_failure(c, IO_FLUSH, FAILURE_FAILED) : medium_flush(c);
}

enum scsi_next medium_finish(struct scsi_cmd *c, const struct lu_value *v, uint8_t flushing)
{
	if (!medium_owes_flush(c, v))
		return scsi_good(c);
	c->phase = flushing;
	return medium_flush(c);
}

bool medium_all_zero(const uint8_t *p, uint32_t len)
{
	return p[0] == 0 && !memcmp(p, p + 1, len - 1);
}

uint64_t medium_differ(const uint8_t *a, const uint8_t *b, uint64_t len)
{
	uint64_t i = 0;

	if (!memcmp(a, b, len))
		return len;
	while (a[i] == b[i])
		i++;
	return i;
}

/*
 * SYNCHRONIZE CACHE (SBC-3 5.20). It always flushes the whole cache, because flushing only a range
 * would not save much. IMMED allows an earlier status but does not require it. Without an early
 * status no error has to be deferred.
 */
enum scsi_next plan_sync_cache(struct scsi_cmd *c, const struct lu_value *v, enum scsi_event ev)
{
	if (ev == SCSI_EV_IO)
		return medium_io_failed(c) ? SCSI_COMPLETE : scsi_good(c);
	return v->caps.durable && !v->failed ? scsi_good(c) : medium_sync(c, v);
}

/*
 * PRE-FETCH (SBC-3 5.8). CONDITION MET promises that all blocks are in the cache, GOOD does not.
 * The kernel's cache may drop any block, so the answer is always GOOD. The backend takes it as a
 * hint. If it fails, that is ignored, because a later READ reports the error.
 */
enum scsi_next plan_prefetch(struct scsi_cmd *c, const struct lu_value *v, enum scsi_event ev)
{
	uint64_t total;

	if (ev == SCSI_EV_IO)
		return scsi_good(c);
	total = c->nblocks ? c->nblocks : lu_blocks(v) - c->lba; /* zero: to the end */
	total *= v->block_size;
	if (!total)
		return scsi_good(c);
	return medium_io(c, v, IO_PREFETCH, AREA_NONE, 0, total, PREFETCH_MAX);
}

/* Checks a REASSIGN BLOCKS parameter list (SBC-3 5.19.2) and completes the command. */
static enum scsi_next reassign_check(struct scsi_cmd *c, const struct lu_value *v)
{
	struct rcur r = rcur_of(c->out, c->need_out);
	bool longlba = c->cdb[1] & 0x02, longlist = c->cdb[1] & 0x01;
	uint32_t size = longlba ? 8 : 4, len;
	uint16_t reserved;

	if (longlist) {
		len = rcur_be32(&r);
	} else {
		reserved = rcur_be16(&r);
		len = rcur_be16(&r);
		if (reserved)
			return scsi_fail(c, sense_field(SENSE_INVALID_FIELD_PARAM, false, 0, -1));
	}
	if (r.bad || len % size || len > r.left)
		return scsi_fail(c, sense_of(SENSE_PARAM_LIST_LENGTH));
	c->want = 4 + (uint64_t)len;
	for (; len; len -= size) {
		uint64_t lba = longlba ? rcur_be64(&r) : rcur_be32(&r);

		if (lba >= lu_blocks(v))
			return medium_outside(c, v, lba);
	}
	return scsi_good(c);
}

/*
 * REASSIGN BLOCKS (SBC-3 5.19) is accepted but moves nothing, because the disks replace bad blocks
 * themselves. The CDB has no length, so EDTL gives the length of the list.
 */
enum scsi_next plan_reassign(struct scsi_cmd *c, const struct lu_value *v, enum scsi_event ev)
{
	uint32_t edtl = medium_edtl(c, OP_DIR_OUT);

	if (ev == SCSI_EV_READY)
		return reassign_check(c, v);
	if (edtl < 4)
		return scsi_fail(c, sense_of(SENSE_PARAM_LIST_LENGTH));
	c->need_out = edtl < SCSI_PARAM_MAX ? edtl : SCSI_PARAM_MAX;
	c->want = c->need_out;
	return SCSI_GATHER;
}
