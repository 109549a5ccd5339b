/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internal commands, which the copy manager issues for an initiator. They are checked like READ
 * and WRITE, and are as durable as a WRITE without FUA. But they have no CDB from the initiator,
 * and leave its unit attentions alone. Pure.
 */
#ifndef SCSI_INTERNAL_H
#define SCSI_INTERNAL_H

#include "scsi/copy.h"

/*
 * Makes c, which is cleared but for `nexus` and `readonly`, one operation on a range of whole
 * blocks, given in bytes:
 *
 *	IO_EXTENT	looks for a hole at off; the answer is in c->io
 *	IO_READ		into c->in; at most IO_UNIT_MAX
 *	IO_WRITE	from c->out; at most IO_UNIT_MAX; unmaps long runs of zeroes if it can
 *	IO_ZERO		unmaps if the LU is thin
 *	IO_CLONE
 *
 * True: scsi_step() goes on with SCSI_EV_READY. False: c is completed with an error.
 */
bool scsi_internal_begin(struct scsi_cmd *c, const struct lu_value *v, const struct gate *g,
			 enum io_op op, uint64_t off, uint64_t len);

#endif
