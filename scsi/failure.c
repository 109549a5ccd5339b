/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The answers to initiators when the disk behind a LU fails. They are chosen by how hosts react,
 * not only by their meaning in SPC-4:
 *
 * - HARDWARE ERROR: Linux fails the request and keeps the path. Windows fails the request at once;
 *   a cluster shared volume pauses and tries again. Neither repeats the command without telling the
 *   file system. So this is the answer to any fault of the disk, on every path.
 * - MEDIUM ERROR means that exactly these blocks are bad. Windows marks bad blocks, and a volume
 *   does not pause for them. Linux only understands 11h like this. With 0Ch it repeats the command,
 *   even a flush, and then takes the path for broken; dm-multipath then retries the request
 *   forever.
 * - ABORTED COMMAND and NOT READY: dm-multipath takes the path for broken, QEMU reports an I/O
 *   error, and Windows waits 10 s (NOT READY, BECOMING READY).
 * - BUSY: all of them repeat the command by themselves, Linux for three minutes, and QEMU for more
 *   than half a minute. Windows repeats I/O for 12 s and its DSM's own commands for 2.5 s, plus the
 *   time that the answers take. So a state that lasts longer needs slow answers, or another one.
 *
 * No answer has INFORMATION. Linux would take the blocks before that address for done, but nobody
 * knows which blocks of a failed unit are done. No answer is a deferred error (71h, 73h), because
 * Linux repeats the command and forgets the error.
 */
#include "scsi/failure.h"

#include <assert.h>
#include <errno.h>

/* Used in place of a sense code: status BUSY instead of CHECK CONDITION. */
enum { BUSY = 1 << 24 };

/* clang-format off */
static const struct row {
	int cause;			/* enum failure or -errno; 0: any other */
	uint32_t reading;		/* reads and queries */
	uint32_t writing;		/* writes, zeroes, deallocates */
	uint32_t flushing;
} rows[] = {
	/* Reads still work, with what the medium has. */
	{ FAILURE_FAILED,  SENSE_LU_FAILURE, SENSE_LU_FAILURE, SENSE_LU_FAILURE },
	{ FAILURE_SOON,	   BUSY, BUSY, BUSY },
	/*
	 * Not BUSY, because that would keep hosts from trying another path, where the LU may be
	 * ready.
	 */
	{ FAILURE_WAITING, SENSE_LU_NOT_READY_BECOMING, SENSE_LU_NOT_READY_BECOMING,
	  SENSE_LU_NOT_READY_BECOMING },
	{ FAILURE_DAMAGED, SENSE_LU_NOT_READY_MANUAL, SENSE_LU_NOT_READY_MANUAL,
	  SENSE_LU_NOT_READY_MANUAL },

	/*
	 * A failed read is more often a bad sector than a dead disk, and a volume with a hundred
	 * virtual machines should not pause for one bad sector. If the disk is dead, writes will
	 * show it. ENODATA and EILSEQ are only reported for sectors. A failed write is no bad
	 * sector, because disks replace those.
	 */
	{ -EIO,		SENSE_READ_ERROR, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },
	{ -ENODATA,	SENSE_READ_ERROR, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },
	{ -EILSEQ,	SENSE_READ_ERROR, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },
	/* The backup lacks a block of an incomplete disk. */
	{ -ENOMSG,	SENSE_READ_ERROR, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },

	/*
	 * No space left. This failure has its own code everywhere (SBC-3 4.7.3.6). Linux reports
	 * "no space", and Windows takes the disk offline, so it must be true.
	 */
	{ -ENOSPC, SENSE_INTERNAL_FAILURE, SENSE_SPACE_ALLOC_FAILED, SENSE_SPACE_ALLOC_FAILED },
	{ -EDQUOT, SENSE_INTERNAL_FAILURE, SENSE_SPACE_ALLOC_FAILED, SENSE_SPACE_ALLOC_FAILED },

	/*
	 * Not WRITE PROTECTED, which a read-only LU reports before it tries anything. Here a file
	 * system has stopped writing after an error, or somebody has removed a permission.
	 */
	{ -EROFS,	SENSE_INTERNAL_FAILURE, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },
	{ -EPERM,	SENSE_INTERNAL_FAILURE, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },
	{ -EACCES,	SENSE_INTERNAL_FAILURE, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },

	/*
	 * The device is gone, or it is smaller than the LU. Not NOT READY: hosts would take the
	 * path for broken, but TEST UNIT READY returns GOOD, so they would use it again, and so on.
	 */
	{ -ENODEV,	SENSE_LU_FAILURE, SENSE_LU_FAILURE, SENSE_LU_FAILURE },
	{ -ENXIO,	SENSE_LU_FAILURE, SENSE_LU_FAILURE, SENSE_LU_FAILURE },
	{ -ESHUTDOWN,	SENSE_LU_FAILURE, SENSE_LU_FAILURE, SENSE_LU_FAILURE },

	/*
	 * The operation has not begun: there was no thread or no place in a queue, or we do not
	 * have the lock yet.
	 */
	{ -EAGAIN,	BUSY, BUSY, BUSY },
	{ -EBUSY,	BUSY, BUSY, BUSY },
	/*
	 * The operation may have begun. Repeating a read or write does no harm, but a flush may
	 * have lost data.
	 */
	{ -ENOMEM,	BUSY, BUSY, SENSE_WRITE_FAULT },
	{ -EINTR,	BUSY, BUSY, SENSE_WRITE_FAULT },
	{ -ECANCELED,	BUSY, BUSY, SENSE_WRITE_FAULT },

	/*
	 * The flush worked. But before it the server lost power, and with it writes of this nexus
	 * that were answered GOOD and not flushed. The error must not be repeated: the next flush
	 * returns GOOD.
	 */
	{ -EOWNERDEAD,	SENSE_INTERNAL_FAILURE, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },

	/*
	 * All other errors: ETIMEDOUT (the server's kernel has tried for minutes), ENOLINK,
	 * EREMOTEIO, EUCLEAN, operations that the backend does not support, and anything unknown.
	 */
	{ 0,		SENSE_INTERNAL_FAILURE, SENSE_WRITE_FAULT, SENSE_WRITE_FAULT },
};
/* clang-format on */

static const struct row *row_of(int cause)
{
	const struct row *r = rows;

	while (r->cause && r->cause != cause)
		r++;
	return r;
}

struct failure_answer failure_answer(enum io_op op, int cause)
{
	const struct row *r = row_of(cause);
	uint32_t code = io_changes_medium(op) ? r->writing
			: op == IO_FLUSH      ? r->flushing
					      : r->reading;

	assert(cause);
	if (code == BUSY)
		return (struct failure_answer){ .status = SAM_BUSY };
	return (struct failure_answer){ .status = SAM_CHECK_CONDITION, .sense = sense_of(code) };
}

bool failure_sticks(int err)
{
	return err != -EOWNERDEAD && row_of(err)->flushing != BUSY;
}
