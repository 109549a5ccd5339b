/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Functions that the plans of medium commands share: the range in a CDB, units of I/O, the final
 * flush. Only for scsi/.
 */
#ifndef SCSI_MEDIUM_H
#define SCSI_MEDIUM_H

#include "scsi/cmd.h"
#include "scsi/table.h"

/*
 * Reads the LOGICAL BLOCK ADDRESS and the length in blocks of an OP_BLOCK command into c->lba and
 * c->nblocks, and checks that the range is inside the LU. An LBA equal to the capacity is only
 * valid with length zero. Returns false after failing c with LBA OUT OF RANGE.
 */
bool medium_span(struct scsi_cmd *c, const struct lu_value *v);

/* Returns the offset of the length field in the CDB, for a field pointer. */
unsigned medium_length_byte(const struct scsi_cmd *c);

/* Returns whether blocks [lba, lba + n) are inside the LU. Safe against overflow. */
bool medium_inside(const struct lu_value *v, uint64_t lba, uint64_t n);

/*
 * Completes the command with LOGICAL BLOCK ADDRESS OUT OF RANGE. The range starts at lba;
 * INFORMATION gets its first block outside the LU (SBC-3 4.20, SBC-4 4.18.1).
 */
enum scsi_next medium_outside(struct scsi_cmd *c, const struct lu_value *v, uint64_t lba);

/*
 * Returns the bytes that the initiator will transfer in this direction: EDTL if the command PDU has
 * the bit for it, otherwise 0.
 */
uint32_t medium_edtl(const struct scsi_cmd *c, enum op_dir dir);

/*
 * Prepares for data-out if the CDB asks for `want` bytes. Sets c->want and c->need_out, which is
 * the number of bytes in whole blocks within EDTL. Returns false after failing c, because EDTL
 * would cut a block or the PDU has the wrong direction.
 */
bool medium_take(struct scsi_cmd *c, const struct lu_value *v, uint64_t want);

/*
 * As medium_take(), for commands that need all of their data: EDTL must be exactly `want`. SAM has
 * no rule for this; FCP-4 9.4.2 allows to refuse it, and no data gets lost.
 */
bool medium_take_exact(struct scsi_cmd *c, uint64_t want);

/*
 * Submits the next unit of a command that covers `total` bytes from its LBA. c->pos bytes are done
 * already. A unit has at most `unit` bytes. area_off is the offset of its data in `area`.
 */
enum scsi_next medium_io(struct scsi_cmd *c, const struct lu_value *v, enum io_op op,
			 enum scsi_area area, uint64_t area_off, uint64_t total, uint64_t unit);

/*
 * Call it on SCSI_EV_IO. Returns true if c->io failed; c then has the right status and sense.
 * Otherwise it adds the unit to c->pos, unless that was a flush.
 */
bool medium_io_failed(struct scsi_cmd *c);

/*
 * Returns whether written data must be durable before the command ends: with FUA, or if the write
 * cache is off.
 */
bool medium_must_flush(const struct scsi_cmd *c, const struct lu_value *v);

/*
 * The same after all units have ended; c->io is the last one. Also false if that was the whole
 * command and its store made it durable at once (IO_F_DURABLE).
 */
bool medium_owes_flush(const struct scsi_cmd *c, const struct lu_value *v);

/* Flushes the whole cache. */
enum scsi_next medium_flush(struct scsi_cmd *c);

/*
 * As medium_flush(), for commands that need earlier writes on the medium. If an earlier flush lost
 * data, it fails c instead, because no later flush may report success.
 */
enum scsi_next medium_sync(struct scsi_cmd *c, const struct lu_value *v);
/*
 * Call this before each unit of c is submitted while g->write_through is set. Makes a write
 * durable, and counts the host's flushes.
 */
void medium_write_through(struct scsi_cmd *c, const struct lu_value *v, struct gate *g);

/*
 * Ends a command that has written: with medium_flush() and phase `flushing` if necessary, otherwise
 * with GOOD.
 */
enum scsi_next medium_finish(struct scsi_cmd *c, const struct lu_value *v, uint8_t flushing);

/* len is not 0. */
bool medium_all_zero(const uint8_t *p, uint32_t len);

/* Returns the offset of the first byte that differs between a and b, or len. */
uint64_t medium_differ(const uint8_t *a, const uint8_t *b, uint64_t len);

#endif
