/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One SCSI command and the step function that runs it. The step function does no I/O, never waits
 * and allocates nothing. It gets an event and returns what to do next. The caller (the daemon or
 * the simulation) does that and calls it again with the next event.
 */
#ifndef SCSI_CMD_H
#define SCSI_CMD_H

#include "scsi/failure.h"
#include "scsi/lu.h"
#include "scsi/sense.h"

/* RFC 7143 11.3.1. */
enum scsi_attr {
	ATTR_UNTAGGED = 0,
	ATTR_SIMPLE = 1,
	ATTR_ORDERED = 2,
	ATTR_HEAD_OF_QUEUE = 3,
	ATTR_ACA = 4,
};

enum scsi_event {
	SCSI_EV_ARRIVED, /* the CDB is there, but no buffer yet */
	/* After SCSI_BUFFERS: the buffers exist. After SCSI_GATHER: data-out is in c->out. */
	SCSI_EV_READY,
	SCSI_EV_IO,	 /* c->io has ended; c->io.result is 0 or -errno, c->io.answer is set */
	SCSI_EV_LOCKED,	 /* we have the range lock for c->lock_off, c->lock_len */
	SCSI_EV_CHANGED, /* the LU's home has answered: c->status and c->sense are set */
	SCSI_EV_RELAYED, /* the other gateway has answered: all results are set */
};

enum scsi_next {
	/* c->status, c->sense, c->in_len are final (the caller releases any range lock) */
	SCSI_COMPLETE,
	/* provide buffers of need_in and need_scratch bytes; next event: SCSI_EV_READY */
	SCSI_BUFFERS,
	/*
	 * Provide all buffers and collect need_out bytes of data-out in c->out. Next event:
	 * SCSI_EV_READY.
	 */
	SCSI_GATHER,
	/* Submit c->io, after scsi_recheck() if it changes the medium. Next event: SCSI_EV_IO. */
	SCSI_IO,
	/* get the range lock for lock_off, lock_len (bytes); next event: SCSI_EV_LOCKED */
	SCSI_LOCK,
	/*
	 * Send the CDB and need_out bytes of c->out to the LU's home. Next event: SCSI_EV_CHANGED.
	 */
	SCSI_CHANGE,
	/*
	 * Another gateway serves the LU: have it execute the command, with need_out bytes of
	 * c->out. The answer has room in need_in bytes of c->in. Next event: SCSI_EV_RELAYED, or
	 * SCSI_EV_ARRIVED again if that gateway has not done it.
	 */
	SCSI_RELAY,
	/* The copy manager executes it and sets its results (copy.h); no event follows. */
	SCSI_COPY,
};

enum scsi_area { AREA_NONE, AREA_IN, AREA_OUT, AREA_SCRATCH };

struct scsi_io {
	enum io_op op;
	uint32_t flags;
	uint64_t off;	     /* bytes on the LU */
	uint64_t len;	     /* bytes; IO_READ and IO_WRITE at most IO_UNIT_MAX */
	enum scsi_area area; /* buffer for IO_READ and IO_WRITE */
	uint32_t area_off;   /* offset in that buffer, bytes */
	int result;
	union io_answer answer;
};

struct scsi_op;

/* In scsi_cmd.told, beside unit attentions: writes were lost with the server's power. */
#define SCSI_TOLD_LOSS (1u << 31)
_Static_assert(UA_COUNT < 32, "scsi_cmd.told has them all");

struct scsi_cmd {
	/* Set by the caller before SCSI_EV_ARRIVED. */
	uint8_t cdb[SCSI_CDB_MAX]; /* zero padded */
	/* Bytes that the initiator sent: 16, or more with an extended CDB header segment. */
	uint8_t cdb_len;
	uint8_t attr;	      /* enum scsi_attr */
	bool dir_in, dir_out; /* R and W bits of the command PDU */
	uint32_t edtl;	      /* expected data transfer length, bytes */
	uint16_t lun;
	const struct nexus *nexus;
	const struct scsi_target *target;
	bool readonly; /* this initiator may only read, whatever others may do */
	/* It came over a port of another gateway, which is in standby state. */
	bool standby;
	/*
	 * The LU is offline, and must not report its last size, because the host's device is new.
	 */
	bool sizeless;
	/*
	 * Set by the caller before SCSI_EV_IO of IO_EXTENT: the command is older than
	 * SCSI_LATE_MS. GET LBA STATUS then answers with what it has.
	 */
	bool late;

	/*
	 * Set by scsi_step(). Each need_ value is final when the first BUFFERS, GATHER or IO that
	 * uses it is returned.
	 */
	const struct scsi_op
		*op; /* row of the command table; NULL before ARRIVED and for an unknown opcode */
	uint32_t need_in;  /* size of the data-in buffer, bytes */
	uint32_t need_out; /* bytes of data-out; never more than edtl */
	/* size of the buffer for the command's own I/O (compare, pattern), bytes */
	uint32_t need_scratch;
	struct scsi_io io;
	uint64_t lock_off, lock_len;

	/*
	 * Buffers, owned by the caller. They are valid from the answer to BUFFERS, GATHER or IO
	 * until the response was sent.
	 */
	uint8_t *in, *out, *scratch;

	/* Results. */
	uint8_t status;	    /* enum scsi_status */
	struct sense sense; /* with SAM_CHECK_CONDITION */
	/*
	 * Valid bytes in c->in. It may exceed edtl: the caller truncates and computes the residual.
	 */
	uint32_t in_len;
	/*
	 * Bytes that this command wanted to transfer. The residual is edtl - want, in both
	 * directions.
	 */
	uint64_t want;
	/*
	 * The caller must tell the LU's home, so that the LU counts as failed for all initiators.
	 */
	bool flush_failed;
	/*
	 * What this answer tells the initiator and no other will: unit attentions that were taken
	 * from the gate (1 << enum ua), SCSI_TOLD_LOSS. If the initiator does not get the answer,
	 * the caller gives them back.
	 */
	uint32_t told;

	/* State of the plan between steps. */
	uint64_t lba, nblocks; /* of the whole command */
	uint64_t pos;	       /* bytes done */
	uint8_t phase;
	bool fua;
	bool relayed;
	uint32_t index; /* of the current descriptor (UNMAP, GET LBA STATUS); internal: io_op */
};

/*
 * Runs a command one step further. v is the current value of the LU as this reactor knows it. It is
 * NULL if there is no such LU; INQUIRY, REPORT LUNS and REQUEST SENSE still answer (SPC-4 5.9,
 * 6.4.1, 6.33). g is the gate of the nexus for this LU, or NULL if v is NULL. ARRIVED removes the
 * unit attention that it reports from the gate and checks the reservation for the first time. Pure;
 * any thread, one call at a time for each command.
 *
 * On SCSI_EV_ARRIVED the checks have the order of SAM and SPC: known opcode and service action;
 * existing LU; unit attention; reservation conflict; CDB against the usage mask; then the plan.
 * INQUIRY, REPORT LUNS and REQUEST SENSE execute despite a unit attention (SAM-5 5.14).
 */
enum scsi_next scsi_step(struct scsi_cmd *c, const struct lu_value *v, struct gate *g,
			 enum scsi_event ev);

/*
 * Checks the reservation again, and SWP (SPC-4 7.5.8). The caller does this right before each I/O
 * that changes the medium goes to the backend, and when it resumes a parked command. Returns true
 * if the command may go on under g. Otherwise c is completed with RESERVATION CONFLICT or WRITE
 * PROTECTED. Never reports a unit attention.
 *
 * So a nexus that loses its access in the middle of a command stops there. Of a WRITE with several
 * units, those already submitted reach the medium, and no others follow. A READ is only checked
 * when it arrives. PREEMPT may do this to enabled commands (SPC-4 5.13.11.2.4.3). For other
 * changes, such as another initiator's RESERVE, SPC-4 5.13.1 forbids RESERVATION CONFLICT for a
 * command that passed its check before. We deviate from that, because a write must never reach the
 * medium after the change was answered. Waiting for the command is no alternative, as its initiator
 * may never send the data.
 */
bool scsi_recheck(struct scsi_cmd *c, const struct gate *g);

/*
 * For internal.h: checks the reservation, the LU's state and the range for c->op, as
 * SCSI_EV_ARRIVED does. False: c is completed.
 */
bool scsi_admit(struct scsi_cmd *c, const struct lu_value *v, const struct gate *g);

/* Helpers for the plans. They set status and sense and return SCSI_COMPLETE. */
enum scsi_next scsi_good(struct scsi_cmd *c);
enum scsi_next scsi_fail(struct scsi_cmd *c, struct sense s);
enum scsi_next scsi_status(struct scsi_cmd *c, uint8_t status);
/* Fails the command because op failed with `cause`, an enum failure or -errno (failure.h). */
enum scsi_next scsi_failure(struct scsi_cmd *c, enum io_op op, int cause);
/* ILLEGAL REQUEST, INVALID FIELD IN CDB with a field pointer. bit -1 means the whole byte. */
enum scsi_next scsi_bad_cdb(struct scsi_cmd *c, unsigned byte, int bit);

#endif
