/* SPDX-License-Identifier: Apache-2.0 */
/* The plan of the commands that a copy consists of. */
#include "scsi/internal.h"

#include <assert.h>

#include "scsi/medium.h"
#include "scsi/plans.h"
#include "scsi/wire.h"

enum { PH_START, PH_FLUSHING };

/* Zeroes of this length are not written to a thin LU, but unmapped. */
enum { HOLE_MIN = 64 << 10 };

/* Whether the HOLE_MIN bytes of the LU that contain byte `pos` of the data get only zeroes. */
static bool in_hole(const struct scsi_cmd *c, const struct lu_value *v, uint64_t pos, uint64_t *end)
{
	const uint64_t off = c->lba * v->block_size + pos, total = c->nblocks * v->block_size;

	*end = pos + HOLE_MIN - off % HOLE_MIN;
	if (*end > total)
		*end = total;
	return *end - pos == HOLE_MIN && medium_all_zero(c->out + pos, HOLE_MIN);
}

static enum scsi_next zero_next(struct scsi_cmd *c, const struct lu_value *v, uint64_t end)
{
	const enum scsi_next next = medium_io(c, v, IO_ZERO, AREA_NONE, 0, end, IO_ZERO_UNIT_MAX);

	if (lu_unmap_zeroes(v))
		c->io.flags = IO_F_UNMAP;
	return next;
}

/* Writes the next run of data, or unmaps the next run of zeroes. */
static enum scsi_next write_next(struct scsi_cmd *c, const struct lu_value *v)
{
	const uint64_t total = c->nblocks * v->block_size;
	uint64_t end = total, next;

	if (lu_thin(v)) {
		const bool hole = in_hole(c, v, c->pos, &end);

		while (end < total && in_hole(c, v, end, &next) == hole)
			end = next;
		if (hole)
			return zero_next(c, v, end);
	}
	return medium_io(c, v, IO_WRITE, AREA_OUT, c->pos, total, end - c->pos);
}

static enum scsi_next plan_internal(struct scsi_cmd *c, const struct lu_value *v,
				    enum scsi_event ev)
{
	const uint64_t total = c->nblocks * v->block_size;
	const enum io_op op = (enum io_op)c->index;
	enum scsi_next next;

	if (ev == SCSI_EV_IO && medium_io_failed(c))
		return SCSI_COMPLETE;
	if (c->phase == PH_FLUSHING)
		return scsi_good(c);
	if (c->pos == total)
		return io_changes_medium(op) ? medium_finish(c, v, PH_FLUSHING) : scsi_good(c);
	if (op == IO_WRITE)
		return write_next(c, v);
	if (op == IO_ZERO)
		return zero_next(c, v, total);
	next = medium_io(c, v, op, op == IO_READ ? AREA_IN : AREA_NONE, 0, total, total);
	if (op == IO_EXTENT)
		c->io.flags = IO_F_HOLE;
	return next;
}

static const struct scsi_op reads = {
	.name = "READ for a copy",
	.len = 16,
	.pr = PRC_READ,
	.flags = OP_BLOCK,
	.plan = plan_internal,
};
static const struct scsi_op writes = {
	.name = "WRITE for a copy",
	.len = 16,
	.pr = PRC_WRITE,
	.flags = OP_BLOCK | OP_WRITE,
	.plan = plan_internal,
};

bool scsi_internal_begin(struct scsi_cmd *c, const struct lu_value *v, const struct gate *g,
			 enum io_op op, uint64_t off, uint64_t len)
{
	assert(len && off % v->block_size == 0 && len % v->block_size == 0);
	assert(len <= (op == IO_READ || op == IO_WRITE ? IO_UNIT_MAX : ODX_MAX_BYTES));
	c->op = io_changes_medium(op) ? &writes : &reads;
	c->index = op;
	/* The places of READ(16), where the common checks look. */
	put_be64(&c->cdb[2], off / v->block_size);
	put_be32(&c->cdb[10], (uint32_t)(len / v->block_size));
	return scsi_admit(c, v, g);
}
