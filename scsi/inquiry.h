/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Data of INQUIRY that several files use: the standard data, the VPD pages, and the log page with
 * the same units.
 */
#ifndef SCSI_INQUIRY_H
#define SCSI_INQUIRY_H

#include <stdbool.h>
#include <stdint.h>

#include "scsi/cmd.h"
#include "scsi/cursor.h"

enum {
	/* PERIPHERAL QUALIFIER and DEVICE TYPE without a LU (SPC-4 6.6.2). */
	INQUIRY_NO_LU = 0x7f,
};

/* The same of any LU, or of none (v NULL). */
static inline uint8_t inquiry_type(const struct lu_value *v)
{
	return v ? v->id->type : INQUIRY_NO_LU;
}

/*
 * Writes ASCII left-aligned into a field of `width` bytes, padded with spaces or cut (SPC-4 4.4.1).
 */
void inquiry_ascii(struct wcur *w, const char *s, unsigned width);

/* Returns the T10 VENDOR IDENTIFICATION of a LU, or our own if there is no LU (v NULL). */
const char *inquiry_vendor(const struct lu_value *v);

/* Returns whether the VPD page exists. Without a LU (v NULL) only page 00h does. */
bool vpd_supported(const struct lu_value *v, uint8_t page);

/* Writes VPD page c->cdb[2], or nothing if it is not supported. SPC-4 7.8, SBC-3 6.6. */
void vpd_build(const struct scsi_cmd *c, const struct lu_value *v, struct wcur *w);

/*
 * Returns the THRESHOLD EXPONENT of VPD page B2h for a thin LU. Log page 0Ch counts resources in
 * units of 2^exponent blocks (SBC-3 6.6.5).
 */
uint8_t vpd_threshold_exponent(const struct lu_value *v);

/* The minimum and the optimal I/O size in VPD page B0h. These and the physical block are bytes. */
uint32_t vpd_minimum_io(const struct io_caps *caps, uint32_t physical);
uint32_t vpd_optimal_io(const struct lu_limits *limits, const struct io_caps *caps,
			uint32_t physical);

#endif
