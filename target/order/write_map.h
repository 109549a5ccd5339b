/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which bytes of all LUs are being changed, by any reactor: one bit for each 512 bytes, in one
 * table for the daemon. A hash finds the word for a region of a LU. Two regions may have the same
 * word. Then a change may seem to overlap another one, and takes a range lock (lu.h) that it does
 * not need. Any thread.
 */
#ifndef TARGET_MARKS_H
#define TARGET_MARKS_H

#include <stdbool.h>
#include <stdint.h>

#include "scsi/limits.h"

enum {
	MARK_BLOCK = 512,
	MARK_REGION = 64 * MARK_BLOCK,
	MARK_MAX = SCSI_XFER_MAX, /* bytes; longer changes take a range lock at once */
};

/* Marks [off, off + len) of a LU. False: a part is marked already, and nothing was marked now. */
bool marks_set(unsigned lu, uint64_t off, uint64_t len);
/* Removes the marks of a marks_set() that returned true. */
void marks_clear(unsigned lu, uint64_t off, uint64_t len);

#endif
