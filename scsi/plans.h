/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The plans: one function for each command or family of commands. scsi_step() calls them through
 * the command table. It has checked before that the CDB fits its usage mask, that the LU exists
 * (unless OP_NO_LU) and is ready (unless OP_NOT_READY), that it is neither write protected nor
 * failed (if OP_WRITE), and that no reservation conflicts.
 *
 * A plan is first called with SCSI_EV_ARRIVED, then with the event that answers its last request.
 * Its state is in the command (lba, nblocks, pos, phase, index). Plans are pure; any thread, one
 * call at a time for each command.
 */
#ifndef SCSI_PLANS_H
#define SCSI_PLANS_H

#include "scsi/cmd.h"
#include "scsi/cursor.h"
#include "scsi/table.h"

/* --- readwrite.c --- */
scsi_plan_fn plan_read;		/* READ(6/10/12/16) */
scsi_plan_fn plan_write;	/* WRITE(6/10/12/16) */
scsi_plan_fn plan_write_atomic; /* WRITE ATOMIC(16) */
scsi_plan_fn plan_orwrite;	/* ORWRITE(16) */

/* --- verify.c --- */
scsi_plan_fn plan_verify;	/* VERIFY(10/12/16) */
scsi_plan_fn plan_write_verify; /* WRITE AND VERIFY(10/12/16) */

/* --- compare.c --- */
scsi_plan_fn plan_compare_write; /* COMPARE AND WRITE */

/* --- writesame.c --- */
scsi_plan_fn plan_write_same; /* WRITE SAME(10/16) */

/* --- unmap.c --- */
scsi_plan_fn plan_unmap;	  /* UNMAP */
scsi_plan_fn plan_get_lba_status; /* GET LBA STATUS */

/* --- medium.c --- */
scsi_plan_fn plan_sync_cache; /* SYNCHRONIZE CACHE(10/16) */
scsi_plan_fn plan_prefetch;   /* PRE-FETCH(10/16) */
scsi_plan_fn plan_reassign;   /* REASSIGN BLOCKS */

/* --- copy.c, xcopy.c --- */
scsi_plan_fn plan_copy;		   /* EXTENDED COPY(LID1), POPULATE TOKEN, WRITE USING TOKEN */
scsi_plan_fn plan_copy_report;	   /* RECEIVE COPY STATUS(LID1), RECEIVE ROD TOKEN INFORMATION */
scsi_plan_fn plan_copy_parameters; /* RECEIVE COPY OPERATING PARAMETERS */
/* For the parsers: fail c because of a field of its list, or of the list's length. Return false. */
bool copy_refuse(struct scsi_cmd *c, uint32_t code, size_t byte, int bit);
bool copy_refuse_length(struct scsi_cmd *c);
/* Writes the CSCD descriptor (32 bytes) that names the LU. */
void xcopy_cscd_encode(uint8_t *d, const struct lu_value *v);

/* --- pass.c --- */
scsi_plan_fn plan_query;   /* returns data that the store makes */
scsi_plan_fn plan_control; /* changes the medium as the store sees fit */

/* --- standby.c --- */
/* The next step of a command that another gateway has to execute. */
enum scsi_next standby_pass(struct scsi_cmd *c, enum scsi_event ev);
/* c->standby: whether the port cannot be used for such a command, which then has failed. */
bool standby_refuses(struct scsi_cmd *c);

/* --- step.c --- */
/*
 * Commands that change the LU's value: MODE SELECT(6/10), RESERVE/RELEASE(6/10), PERSISTENT RESERVE
 * OUT. This plan collects the parameter list and sends it with the CDB to the LU's home, which
 * checks both.
 */
scsi_plan_fn plan_change;

/* --- the control commands (one file per noun) --- */
scsi_plan_fn plan_inquiry;
scsi_plan_fn plan_report_luns;
/*
 * scsi_step() has moved the unit attention that REQUEST SENSE reports to c->sense. It is all zero
 * if there is none.
 */
scsi_plan_fn plan_request_sense;
scsi_plan_fn plan_test_unit_ready;
scsi_plan_fn plan_mode_sense; /* MODE SENSE(6) and (10), by c->cdb[0] */
scsi_plan_fn plan_log_sense;
scsi_plan_fn plan_report_opcodes;
scsi_plan_fn plan_report_tmfs;
scsi_plan_fn plan_rtpg; /* REPORT TARGET PORT GROUPS */
scsi_plan_fn plan_start_stop;
scsi_plan_fn plan_prevent_allow;
scsi_plan_fn plan_read_capacity10;
scsi_plan_fn plan_read_capacity16;
scsi_plan_fn plan_pr_in; /* PERSISTENT RESERVE IN, all four service actions */

/*
 * Writes a whole answer to w, which drops what exceeds the allocation length. v is NULL only for
 * OP_NO_LU rows.
 */
typedef void plan_build_fn(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w);

/*
 * Runs a control command that returns data. On ARRIVED it asks for a buffer of the allocation
 * length (SPC-4 4.2.5.6; in bytes, at most SCSI_PARAM_MAX, which is longer than any answer). On
 * READY it builds the answer in c->in and completes with GOOD; in_len and want are the bytes
 * stored. An allocation length of zero is no error: the command completes at once, without calling
 * build. A plan must check its CDB before it calls this.
 */
enum scsi_next plan_answer(struct scsi_cmd *c, const struct lu_value *v, enum scsi_event ev,
			   uint32_t alloc_len, plan_build_fn *build);

#endif
