/* SPDX-License-Identifier: Apache-2.0 */
/* Sense data (SPC-4 4.5): a plain value in the code, fixed or descriptor format on the wire. */
#ifndef SCSI_SENSE_H
#define SCSI_SENSE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "scsi/limits.h"

/* SAM-5 5.3.1. */
enum scsi_status {
	SAM_GOOD = 0x00,
	SAM_CHECK_CONDITION = 0x02,
	SAM_CONDITION_MET = 0x04,
	SAM_BUSY = 0x08,
	SAM_RESERVATION_CONFLICT = 0x18,
	SAM_TASK_SET_FULL = 0x28,
	SAM_ACA_ACTIVE = 0x30,
	SAM_TASK_ABORTED = 0x40,
};

/* SPC-4 table 48. */
enum sense_key {
	SK_NO_SENSE = 0x0,
	SK_RECOVERED_ERROR = 0x1,
	SK_NOT_READY = 0x2,
	SK_MEDIUM_ERROR = 0x3,
	SK_HARDWARE_ERROR = 0x4,
	SK_ILLEGAL_REQUEST = 0x5,
	SK_UNIT_ATTENTION = 0x6,
	SK_DATA_PROTECT = 0x7,
	SK_COPY_ABORTED = 0xa,
	SK_ABORTED_COMMAND = 0xb,
	SK_MISCOMPARE = 0xe,
};

struct sense {
	uint8_t key, asc, ascq;
	bool info_valid;
	bool sks_valid;
	uint8_t sks[3]; /* SPC-4 4.5.2.4; SKSV is bit 7 of sks[0] */
	uint64_t info;	/* INFORMATION: an LBA, or an offset for MISCOMPARE */
};

/* Key, ASC and ASCQ in one number, so that each condition has one name. */
#define SENSE_CODE(key, asc, ascq) ((uint32_t)(key) << 16 | (uint32_t)(asc) << 8 | (uint32_t)(ascq))
enum {
	SENSE_NONE = 0,
	SENSE_LU_NOT_READY_BECOMING = SENSE_CODE(0x2, 0x04, 0x01),
	SENSE_LU_NOT_READY_MANUAL = SENSE_CODE(0x2, 0x04, 0x03),
	/* LOGICAL UNIT NOT ACCESSIBLE, TARGET PORT IN STANDBY STATE */
	SENSE_LU_STANDBY = SENSE_CODE(0x2, 0x04, 0x0b),
	SENSE_READ_ERROR = SENSE_CODE(0x3, 0x11, 0x00),
	SENSE_WRITE_FAULT = SENSE_CODE(0x4, 0x03, 0x00), /* PERIPHERAL DEVICE WRITE FAULT */
	SENSE_LU_FAILURE = SENSE_CODE(0x4, 0x3e, 0x01),
	SENSE_INTERNAL_FAILURE = SENSE_CODE(0x4, 0x44, 0x00),
	/* COMMAND INFORMATION UNIT: EDTL and CDB disagree. */
	SENSE_INVALID_FIELD_CIU = SENSE_CODE(0x5, 0x0e, 0x03),
	SENSE_PARAM_LIST_LENGTH = SENSE_CODE(0x5, 0x1a, 0x00),
	SENSE_INVALID_OPCODE = SENSE_CODE(0x5, 0x20, 0x00),
	SENSE_LBA_OUT_OF_RANGE = SENSE_CODE(0x5, 0x21, 0x00),
	SENSE_INVALID_FIELD_CDB = SENSE_CODE(0x5, 0x24, 0x00),
	SENSE_LUN_NOT_SUPPORTED = SENSE_CODE(0x5, 0x25, 0x00),
	SENSE_INVALID_FIELD_PARAM = SENSE_CODE(0x5, 0x26, 0x00),
	SENSE_INVALID_RELEASE = SENSE_CODE(0x5, 0x26, 0x04),
	SENSE_SAVING_NOT_SUPPORTED = SENSE_CODE(0x5, 0x39, 0x00),
	SENSE_INSUFF_REG_RESOURCES = SENSE_CODE(0x5, 0x55, 0x04),
	SENSE_INSUFF_RESOURCES = SENSE_CODE(0x5, 0x55, 0x03),
	SENSE_WRITE_PROTECTED = SENSE_CODE(0x7, 0x27, 0x00),
	SENSE_SPACE_ALLOC_FAILED = SENSE_CODE(0x7, 0x27, 0x07),
	SENSE_NEXUS_LOSS_ABORT = SENSE_CODE(0xb, 0x29, 0x07),
	SENSE_PROTOCOL_CRC = SENSE_CODE(0xb, 0x47, 0x05),
	SENSE_UNEXPECTED_UNSOLICITED = SENSE_CODE(0xb, 0x0c, 0x0c),
	SENSE_NOT_ENOUGH_UNSOLICITED = SENSE_CODE(0xb, 0x0c, 0x0d),
	SENSE_MISCOMPARE_VERIFY = SENSE_CODE(0xe, 0x1d, 0x00),

	/* Copy commands. */
	SENSE_OPERATION_IN_PROGRESS = SENSE_CODE(0x5, 0x00, 0x16),
	SENSE_ODX_UNREACHABLE = SENSE_CODE(0x5, 0x08, 0x04), /* UNREACHABLE COPY TARGET */
	SENSE_TOKEN_TYPE = SENSE_CODE(0x5, 0x23, 0x01),
	SENSE_TOKEN_UNKNOWN = SENSE_CODE(0x5, 0x23, 0x04),
	SENSE_TOKEN_REVOKED = SENSE_CODE(0x5, 0x23, 0x06),
	SENSE_TOKEN_EXPIRED = SENSE_CODE(0x5, 0x23, 0x07),
	SENSE_TOKEN_LENGTH = SENSE_CODE(0x5, 0x23, 0x0a),
	SENSE_TOO_MANY_CSCDS = SENSE_CODE(0x5, 0x26, 0x06),
	SENSE_CSCD_TYPE = SENSE_CODE(0x5, 0x26, 0x07),
	SENSE_TOO_MANY_SEGMENTS = SENSE_CODE(0x5, 0x26, 0x08),
	SENSE_SEGMENT_TYPE = SENSE_CODE(0x5, 0x26, 0x09),
	SENSE_INLINE_DATA_LENGTH = SENSE_CODE(0x5, 0x26, 0x0b),
	SENSE_COPY_ABORTED = SENSE_CODE(0xa, 0x00, 0x00),
	SENSE_COPY_UNREACHABLE = SENSE_CODE(0xa, 0x08, 0x04),
	SENSE_COPY_DEVICE_FAILURE = SENSE_CODE(0xa, 0x0d, 0x01), /* THIRD PARTY DEVICE FAILURE */
	SENSE_COPY_NOT_REACHABLE = SENSE_CODE(0xa, 0x0d, 0x02),
	SENSE_COPY_UNDERRUN = SENSE_CODE(0xa, 0x0d, 0x04),
	SENSE_ODX_NO_RESOURCES = SENSE_CODE(0xb, 0x55, 0x03),
};

/* Returns sense data with only key, ASC and ASCQ. */
static inline struct sense sense_of(uint32_t code)
{
	return (struct sense){ .key = (uint8_t)(code >> 16),
			       .asc = (uint8_t)(code >> 8),
			       .ascq = (uint8_t)code };
}

/*
 * Returns sense data with a field pointer (SPC-4 4.5.2.4.2). `byte` is the offset of the wrong
 * field in the CDB (in_cdb) or in the parameter list. `bit` is 0 to 7, or -1 for the whole byte.
 */
struct sense sense_field(uint32_t code, bool in_cdb, unsigned byte, int bit);

/* Returns sense data with INFORMATION set. */
struct sense sense_info(uint32_t code, uint64_t info);

/*
 * Writes sense data to out (at least SENSE_MAX bytes) in fixed (70h) or descriptor (72h) format,
 * and returns its length. In fixed format an INFORMATION of more than 32 bits is left out, with
 * VALID=0 (SPC-4 4.5.3).
 */
size_t sense_format(const struct sense *s, bool descriptor, uint8_t *out);

#endif
