/* SPDX-License-Identifier: Apache-2.0 */
/* VERIFY and WRITE AND VERIFY. */
#include <assert.h>

#include "scsi/medium.h"
#include "scsi/plans.h"

enum { PH_START, PH_SYNCING, PH_VERIFYING, PH_WRITING, PH_FLUSHING };

/* SBC-3 table 112. */
enum bytchk {
	BYTCHK_MEDIUM = 0, /* only check that it can be read */
	BYTCHK_EACH = 1,   /* compare with as many blocks of data-out */
	BYTCHK_SAME = 3,   /* compare each block with the one block of data-out */
};

static unsigned cdb_bytchk(const struct scsi_cmd *c)
{
	return c->cdb[1] >> 1 & 3;
}

/* Refuses more than MAXIMUM TRANSFER LENGTH in VPD B0h. */
static bool transfer_fits(struct scsi_cmd *c, const struct lu_value *v)
{
	if (c->nblocks <= lu_transfer_max(v->id, SCSI_XFER_MAX) / v->block_size)
		return true;
	scsi_bad_cdb(c, medium_length_byte(c), -1);
	return false;
}

/*
 * Compares the unit that was just read into scratch; pos is already behind it. Returns the offset
 * in data-out of the first byte that differs, or -1.
 */
static int64_t unit_differs(const struct scsi_cmd *c, const struct lu_value *v, unsigned bytchk)
{
	uint64_t start = c->pos - c->io.len, len = c->io.len, at, bs = v->block_size;

	if (bytchk == BYTCHK_EACH) {
		at = medium_differ(c->scratch, c->out + start, len);
		return at < len ? (int64_t)(start + at) : -1;
	}
	for (uint64_t off = 0; bytchk == BYTCHK_SAME && off < len; off += bs) {
		at = medium_differ(c->scratch + off, c->out, bs);
		if (at < bs)
			return (int64_t)at;
	}
	return -1;
}

/* Reads the next unit, or completes the command after `total` bytes. */
static enum scsi_next verify_next(struct scsi_cmd *c, const struct lu_value *v, uint64_t total)
{
	if (c->pos == total)
		return scsi_good(c);
	c->phase = PH_VERIFYING;
	return medium_io(c, v, IO_READ, AREA_SCRATCH, 0, total, IO_UNIT_MAX);
}

/*
 * Compares a unit that was read and goes on. After a miscompare, INFORMATION has the offset in
 * data-out of the first byte that differs (SBC-3 4.18.6 for COMPARE AND WRITE; we do the same
 * here).
 */
static enum scsi_next verify_went_on(struct scsi_cmd *c, const struct lu_value *v, unsigned bytchk,
				     uint64_t total)
{
	int64_t at = unit_differs(c, v, bytchk);

	if (at >= 0)
		return scsi_fail(c, sense_info(SENSE_MISCOMPARE_VERIFY, (uint64_t)at));
	return verify_next(c, v, total);
}

/*
 * VERIFY checks the medium, so newer blocks in a volatile cache are written first (SBC-3 5.29,
 * SBC-4 4.15.8). The range is not locked: if a block is written at the same time, either result is
 * right.
 */
static enum scsi_next verify_begin(struct scsi_cmd *c, const struct lu_value *v, uint64_t total)
{
	if (!total || v->caps.durable)
		return verify_next(c, v, total);
	c->phase = PH_SYNCING;
	return medium_sync(c, v);
}

/* Returns how many bytes of the medium VERIFY checks. */
static uint64_t verify_total(const struct scsi_cmd *c, const struct lu_value *v, unsigned bytchk)
{
	if (bytchk == BYTCHK_EACH)
		return c->need_out;
	if (bytchk == BYTCHK_SAME && !c->need_out)
		return 0;
	return c->nblocks * v->block_size;
}

static enum scsi_next verify_start(struct scsi_cmd *c, const struct lu_value *v, unsigned bytchk)
{
	uint64_t total;

	/* 10b is reserved. The field's left-most bit is 2. */
	if (bytchk == 2)
		return scsi_bad_cdb(c, 1, 2);
	/* This limit also applies if no data is transferred (SBC-4 table 33). */
	if (!transfer_fits(c, v))
		return SCSI_COMPLETE;
	if (bytchk == BYTCHK_EACH && !medium_take(c, v, c->nblocks * v->block_size))
		return SCSI_COMPLETE;
	if (bytchk == BYTCHK_SAME && c->nblocks && !medium_take(c, v, v->block_size))
		return SCSI_COMPLETE;
	total = verify_total(c, v, bytchk);
	c->need_scratch = (uint32_t)(total < IO_UNIT_MAX ? total : IO_UNIT_MAX);
	return c->need_out ? SCSI_GATHER : verify_begin(c, v, total);
}

/*
 * VERIFY (SBC-3 5.29 to 5.31). A verification length of zero is no error. With BYTCHK zero,
 * data-out is ignored, whatever EDTL says.
 */
enum scsi_next plan_verify(struct scsi_cmd *c, const struct lu_value *v, enum scsi_event ev)
{
	unsigned bytchk = cdb_bytchk(c);

	switch (ev) {
	case SCSI_EV_ARRIVED:
		return verify_start(c, v, bytchk);
	case SCSI_EV_READY:
		return verify_begin(c, v, verify_total(c, v, bytchk));
	default:
		assert(ev == SCSI_EV_IO);
		if (medium_io_failed(c))
			return SCSI_COMPLETE;
		if (c->phase == PH_SYNCING)
			return verify_next(c, v, verify_total(c, v, bytchk));
		return verify_went_on(c, v, bytchk, verify_total(c, v, bytchk));
	}
}

/*
 * WRITE AND VERIFY (SBC-3 5.36 to 5.38) writes, flushes so that it can check the medium, and reads
 * back. With BYTCHK 01b it compares the result with data-out.
 */
enum scsi_next plan_write_verify(struct scsi_cmd *c, const struct lu_value *v, enum scsi_event ev)
{
	unsigned bytchk = cdb_bytchk(c);

	switch (ev) {
	case SCSI_EV_ARRIVED:
		if (bytchk > BYTCHK_EACH)
			return scsi_bad_cdb(c, 1, 2);
		c->fua = true;
		if (!transfer_fits(c, v) || !medium_take(c, v, c->nblocks * v->block_size))
			return SCSI_COMPLETE;
		c->need_scratch = c->need_out < IO_UNIT_MAX ? c->need_out : IO_UNIT_MAX;
		c->phase = PH_WRITING;
		return c->need_out ? SCSI_GATHER : scsi_good(c);
	case SCSI_EV_READY:
		break;
	default:
		assert(ev == SCSI_EV_IO);
		if (medium_io_failed(c))
			return SCSI_COMPLETE;
		if (c->phase == PH_VERIFYING)
			return verify_went_on(c, v, bytchk, c->need_out);
	}
	if (c->phase == PH_WRITING && c->pos < c->need_out)
		return medium_io(c, v, IO_WRITE, AREA_OUT, c->pos, c->need_out, IO_UNIT_MAX);
	if (c->phase == PH_WRITING && medium_owes_flush(c, v)) {
		c->phase = PH_FLUSHING;
		return medium_flush(c);
	}
	c->pos = 0;
	return verify_next(c, v, c->need_out);
}
