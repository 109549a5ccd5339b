/* SPDX-License-Identifier: Apache-2.0 */
/* scsi_step(): the checks for every command before its plan runs. */
#include <assert.h>

#include "scsi/medium.h"
#include "scsi/mode.h"
#include "scsi/plans.h"
#include "scsi/ua.h"

enum {
	OPCODE_REQUEST_SENSE = 0x03,
	OPCODE_START_STOP_UNIT = 0x1b,
	OPCODE_PREVENT_ALLOW = 0x1e,
	OPCODE_REPORT_LUNS = 0xa0,
};

enum { REQUEST_SENSE_DESC = 0x01 }; /* in byte 1 */
/* SERVICE ACTION in byte 1 (SPC-4 4.2.5.2); the other bits were the LUN in SCSI-2. */
enum { SA_MASK = 0x1f };

/*
 * For each opcode the first row in scsi_ops, or 0. Written before main() only: a search for every
 * command would take 4 % of the instructions of a read.
 */
static uint8_t first_row[256];

__attribute__((constructor)) static void first_rows(void)
{
	assert(scsi_nops <= UINT8_MAX);
	for (unsigned i = scsi_nops; i--;)
		first_row[scsi_ops[i].opcode] = (uint8_t)i;
}

const struct scsi_op *scsi_op_find(const uint8_t *cdb, const struct lu_value *v, bool *bad_sa)
{
	*bad_sa = false;
	for (unsigned i = first_row[cdb[0]]; i < scsi_nops && scsi_ops[i].opcode == cdb[0]; i++) {
		const struct scsi_op *op = &scsi_ops[i];

		if (v && op->supported && !op->supported(v))
			continue;
		if (op->sa < 0 || op->sa == (cdb[1] & SA_MASK))
			return op;
		*bad_sa = true;
	}
	return NULL;
}

/* START STOP UNIT with START=1 and POWER CONDITION=0. */
static bool cmd_starts(const struct scsi_cmd *c)
{
	return c->cdb[0] == OPCODE_START_STOP_UNIT && (c->cdb[4] & 0xf1) == 0x01;
}

/*
 * Returns the reservation class of a command. It is that of the table row, with two exceptions that
 * never conflict: starting the unit, and PREVENT ALLOW with PREVENT=0 (SBC-3 table 13; SPC-2 tables
 * 9 and B.1).
 */
static unsigned cmd_class(const struct scsi_cmd *c)
{
	if (cmd_starts(c))
		return PRC_FREE;
	if (c->cdb[0] == OPCODE_PREVENT_ALLOW && !(c->cdb[4] & 0x03))
		return PRC_FREE;
	return c->op->pr;
}

static bool cmd_allowed(struct scsi_cmd *c, const struct gate *g)
{
	if (g->access & 1u << cmd_class(c))
		return true;
	scsi_status(c, SAM_RESERVATION_CONFLICT);
	return false;
}

bool scsi_recheck(struct scsi_cmd *c, const struct gate *g)
{
	if (!cmd_allowed(c, g))
		return false;
	if (!(g->protected | g->unready | c->readonly))
		return true;
	if (g->unready) /* the initiator repeats it, and learns why, or the LU is back by then */
		scsi_status(c, SAM_BUSY);
	else
		scsi_fail(c, sense_of(SENSE_WRITE_PROTECTED));
	return false;
}

/*
 * Returns the most important of `pending`, which are unit attentions of the gate, or SENSE_NONE if
 * there is none. With `whole` the answer tells all of it, and it is removed.
 */
static uint32_t ua_take(struct scsi_cmd *c, struct gate *g, uint32_t pending, bool whole)
{
	unsigned ua;

	if (!pending)
		return SENSE_NONE;
	ua = (unsigned)__builtin_ctz(pending);
	if (whole) {
		g->ua &= ~(1u << ua);
		c->told |= 1u << ua;
	}
	return ua_sense_code((enum ua)ua);
}

/*
 * Whether the parameter data of REQUEST SENSE reaches to the additional sense code qualifier (SPC-4
 * 4.5.2, 4.5.3). Without it the initiator does not know what happened.
 */
static bool sense_whole(const struct scsi_cmd *c)
{
	uint32_t need = c->cdb[1] & REQUEST_SENSE_DESC ? 4 : 14;

	return c->cdb[4] >= need && medium_edtl(c, OP_DIR_IN) >= need;
}

/*
 * Returns whether the CDB only has bits of the usage mask. This is so for nearly all commands, and
 * the compiler vectorises this loop.
 */
static bool cdb_within(const uint8_t *cdb, const uint8_t *usage)
{
	unsigned outside = 0;

	for (unsigned i = 0; i < SCSI_CDB_MAX; i++)
		outside |= cdb[i] & (uint8_t)~usage[i];
	return !outside;
}

/*
 * Handles commands that execute although a unit attention is pending. REQUEST SENSE returns it as
 * parameter data, by c->sense, unless the LU is not ready (SPC-4 6.39); it stays pending if that
 * data is too short for it. REPORT LUNS clears REPORTED LUNS DATA HAS CHANGED, because it returns
 * the new data (SPC-4 6.33). INQUIRY changes nothing, nor does a command with an invalid CDB.
 */
static void attention_pass(struct scsi_cmd *c, const struct lu_value *v, struct gate *g)
{
	if (!v || !cdb_within(c->cdb, c->op->usage))
		return;
	if (c->cdb[0] == OPCODE_REQUEST_SENSE && !v->not_ready) {
		c->sense = sense_of(ua_take(c, g, g->ua, sense_whole(c)));
	} else if (c->cdb[0] == OPCODE_REPORT_LUNS) {
		c->told |= g->ua & 1u << UA_LUNS_CHANGED;
		g->ua &= ~(1u << UA_LUNS_CHANGED);
	}
}

/*
 * Handles unit attentions (SAM-5 5.14). Returns true if the command reports one instead of
 * executing.
 */
static bool cmd_attention(struct scsi_cmd *c, const struct lu_value *v, struct gate *g)
{
	uint32_t code;

	if (c->op->flags & OP_UA_PASS) {
		attention_pass(c, v, g);
		return false;
	}
	if (!g || !g->ua)
		return false;
	code = ua_take(c, g, ua_due(g, c->op), true);
	if (code == SENSE_NONE)
		return false;
	scsi_fail(c, sense_of(code));
	return true;
}

/*
 * Checks the CDB against the usage mask: bits that we do not evaluate must be zero. The field
 * pointer gets the first wrong byte and its highest wrong bit. For the three protection bits that
 * is always 7, the left-most bit of the field.
 */
static bool cmd_valid(struct scsi_cmd *c)
{
	const struct scsi_op *op = c->op;

	if (cdb_within(c->cdb, op->usage))
		return true;
	for (unsigned i = 1; i < op->len; i++) {
		uint8_t allowed = op->usage[i], bad;
		int bit = 7;

		if (i == 1 && op->sa >= 0)
			allowed |= SA_MASK; /* here usage has the value and not a mask */
		bad = c->cdb[i] & (uint8_t)~allowed;
		if (!bad)
			continue;
		if (i == 1 && op->flags & OP_BLOCK && bad & 0xe0 && !(allowed & 0xe0))
			bad = 0x80;
		while (!(bad & 1 << bit))
			bit--;
		scsi_bad_cdb(c, i, bit);
		return false;
	}
	return true;
}

/* Whether the command is executed although the LU is not ready. */
static bool cmd_works_unready(const struct scsi_cmd *c, const struct lu_value *v)
{
	/* SPC-4 5.13.5.2 lists the commands that work before the reservations can be read. */
	if (c->op->flags & OP_NOT_READY || cmd_starts(c))
		return true;
	/*
	 * Without an answer, Linux keeps the size 0 for a path that it scans now, and I/O on that
	 * path hangs once the LU is ready. While `soon`, BUSY is better: Linux retries, and then
	 * also learns whether the LU is thin. A gateway has the size in caps.
	 */
	if (c->op->plan == plan_read_capacity10 || c->op->plan == plan_read_capacity16)
		return v->active.n ? v->caps.size != 0 : v->last_size && !v->soon && !c->sizeless;
	/*
	 * Windows asks for the cache only when it starts a disk, ready or not. Without an answer it
	 * never flushes (DiskStartFdo() of disk.sys). An optical LU's pages come from its plugin.
	 */
	return mode_asks_for_cache(c->cdb) && v->id->type != LU_TYPE_OPTICAL;
}

/* Checks whether the LU can execute such a command now. */
static inline __attribute__((always_inline)) bool cmd_possible(struct scsi_cmd *c,
							       const struct lu_value *v)
{
	if (v->not_ready && !cmd_works_unready(c, v)) {
		scsi_failure(c, IO_READ,
			     lu_manual(v) ? FAILURE_DAMAGED
			     : v->soon	  ? FAILURE_SOON
					  : FAILURE_WAITING);
		return false;
	}
	if ((c->op->flags & OP_WRITE && lu_write_protected(v)) ||
	    (c->op->flags & (OP_WRITE | OP_OTHERS) && c->readonly)) {
		scsi_fail(c, sense_of(SENSE_WRITE_PROTECTED));
		return false;
	}
	if (c->op->flags & OP_WRITE && v->failed) {
		scsi_failure(c, IO_WRITE, FAILURE_FAILED);
		return false;
	}
	return !(c->op->flags & OP_BLOCK) || medium_span(c, v);
}

bool scsi_admit(struct scsi_cmd *c, const struct lu_value *v, const struct gate *g)
{
	return cmd_allowed(c, g) && cmd_possible(c, v);
}

static enum scsi_next cmd_arrived(struct scsi_cmd *c, const struct lu_value *v, struct gate *g)
{
	bool bad_sa;

	assert(!v || g);
	c->op = scsi_op_find(c->cdb, v, &bad_sa);
	if (!v && !(c->op && c->op->flags & OP_NO_LU))
		return scsi_fail(c, sense_of(SENSE_LUN_NOT_SUPPORTED)); /* SPC-4 5.9 */
	if (!c->op)
		return bad_sa ? scsi_bad_cdb(c, 1, 4)
			      : scsi_fail(c, sense_of(SENSE_INVALID_OPCODE));
	if (c->op->flags & OP_OLD_LUN)
		c->cdb[1] &= SA_MASK;
	if (cmd_attention(c, v, g))
		return SCSI_COMPLETE;
	if (v && !cmd_allowed(c, g))
		return SCSI_COMPLETE;
	if (!cmd_valid(c))
		return SCSI_COMPLETE;
	if (v && v->away == LU_ELSEWHERE && !(c->op->flags & OP_NOT_READY))
		return standby_pass(c, SCSI_EV_ARRIVED);
	if ((c->standby && standby_refuses(c)) || (v && !cmd_possible(c, v)))
		return SCSI_COMPLETE;
	return c->op->plan(c, v, SCSI_EV_ARRIVED);
}

enum scsi_next scsi_step(struct scsi_cmd *c, const struct lu_value *v, struct gate *g,
			 enum scsi_event ev)
{
	bool failed_io;

	if (ev == SCSI_EV_ARRIVED)
		return cmd_arrived(c, v, g);
	assert(c->op);
	if (c->relayed)
		return standby_pass(c, ev);
	if (!v && !(c->op->flags & OP_NO_LU)) /* the LU was removed in the meantime */
		return scsi_fail(c, sense_of(SENSE_LUN_NOT_SUPPORTED));
	/*
	 * If a flush has failed in the meantime, no write may go on or return GOOD. If this
	 * command's own I/O failed, its plan reports that.
	 */
	failed_io = ev == SCSI_EV_IO && c->io.result < 0;
	if (v && v->failed && c->op->flags & OP_WRITE && !failed_io)
		return scsi_failure(c, IO_WRITE, FAILURE_FAILED);
	return c->op->plan(c, v, ev);
}
