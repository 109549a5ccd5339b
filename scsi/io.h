/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operations of the device server on a backend, and their results. Offsets and lengths are in
 * bytes.
 */
#ifndef SCSI_IO_H
#define SCSI_IO_H

#include <stdbool.h>
#include <stdint.h>

enum io_op {
	IO_READ,
	IO_WRITE,
	IO_FLUSH, /* makes everything durable that was completed before it */
	/* From here on a unit may be longer than IO_UNIT_MAX. */
	IO_DISCARD, /* deallocate; the range then reads as zeroes, unless caps.discard_is_hint */
	IO_ZERO,    /* write zeroes; a thin store may deallocate them */
	IO_EXTENT, /* whether the data at off is allocated, and how far that extends (within len) */
	IO_SPACE,  /* used and free space for the LU */
	IO_PREFETCH, /* a hint: read into the cache */
	/* A whole CDB for a store that answers it by itself (caps.commands). */
	IO_QUERY,   /* returns data and changes nothing */
	IO_CONTROL, /* changes the medium, and has no data */
	/*
	 * The range shares the blocks of a range of another backend, or the same (a reflink).
	 * -EOPNOTSUPP is no failure: the data has to be copied instead.
	 */
	IO_CLONE,
	IO_OPS
};

enum {
	IO_F_UNMAP = 1, /* IO_ZERO should deallocate; files and images do so without it */
	/* IO_WRITE is all or nothing over a loss of power. Only up to caps.atomic_max. */
	IO_F_ATOMIC = 2,
	/*
	 * IO_WRITE shall be on stable storage when it ends. answer.durable says whether it is; if
	 * not, a flush is needed. Other writes are not covered, as they are by a flush.
	 */
	IO_F_DURABLE = 4,
	IO_F_LAST = 8, /* IO_FLUSH, a hint: the store is about to be closed */
	/*
	 * IO_EXTENT looks only for a hole at off. If there is data, it may report up to IO_UNIT_MAX
	 * as mapped without looking: finding the end of fragmented data is slow.
	 */
	IO_F_HOLE = 16,
	/* The caller already limits how much the drive gets; see runtime/io/bulk_window.h. */
	IO_F_IN_WINDOW = 32,
};

/* Returns whether the operation can change the medium. A drain waits for these. */
static inline bool io_changes_medium(enum io_op op)
{
	return op == IO_WRITE || op == IO_DISCARD || op == IO_ZERO || op == IO_CONTROL ||
	       op == IO_CLONE;
}

/*
 * Extra results of IO_EXTENT, IO_SPACE, IO_QUERY, and IO_WRITE with IO_F_DURABLE. And of everything
 * that ends with -EBADRQC: the store has sense data of its own.
 */
union io_answer {
	struct {
		uint64_t len; /* bytes from off for which `mapped` holds; > 0 on success */
		bool mapped;
	} extent;
	struct {
		uint64_t used;	/* bytes */
		uint64_t avail; /* bytes */
	} space;
	bool durable;	/* it is on stable storage; false: a flush is needed */
	uint32_t got;	/* IO_QUERY: bytes of data */
	uint32_t sense; /* -EBADRQC: key, additional sense code and qualifier, as SENSE_CODE() */
};

/* Properties of a backend, read once when it is opened. */
struct io_caps {
	uint64_t size;		      /* bytes, a whole number of blocks */
	uint32_t discard_granularity; /* bytes; 0: it cannot discard (not thin) */
	/* Largest write in bytes that is atomic over a loss of power. 0: none. */
	uint32_t atomic_max;
	uint32_t align; /* required alignment of offsets, lengths and buffers in bytes (1: none) */
	bool extents;	/* IO_EXTENT is supported; otherwise everything counts as mapped */
	/* IO_DISCARD may leave any data in its range, and IO_F_UNMAP has no effect. */
	bool discard_is_hint;
	bool readonly;
	bool rotational;
	bool durable;	     /* every write is durable when it ends */
	bool prompt;	     /* a write is done as soon as it has been submitted */
	bool commands;	     /* IO_QUERY and IO_CONTROL are supported */
	uint32_t open_zones; /* of a zoned disk: how many may be open at a time */
	/* Hints of a block device, in bytes; 0: none. */
	uint32_t io_min;	    /* a RAID chunk: a power of two, at most IO_UNIT_MAX */
	uint32_t io_opt;	    /* a RAID stripe, at most SCSI_XFER_MAX */
	uint32_t discard_alignment; /* the offset of the first whole granule */
};

#endif
