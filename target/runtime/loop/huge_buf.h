/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Memory in transparent huge pages for data buffers (buf.h). A buffer there is physically
 * contiguous, so direct I/O needs one segment for it instead of one for each page. Virtual disks
 * and controllers take longer for many segments, and so does an IOMMU for a zero-copy send.
 *
 * The daemon has one region, with a part for each buffer size. The parts are equal at first. A part
 * that is used up doubles, and halves again when its upper half is idle. So only deep queues of
 * long commands cost much memory.
 */
#ifndef TARGET_LOOP_HUGE_BUF_H
#define TARGET_LOOP_HUGE_BUF_H

#include <stdint.h>

enum {
	HUGE_BUF_MIN = 8 << 10, /* bytes of a buffer */
	HUGE_BUF_MAX = 1 << 20,
	HUGE_BUF_FIRST_MAX = 64 << 20, /* bytes of a new region */
	HUGE_BUF_GROWTH = 4,	       /* times that first size, at most */
	HUGE_BUF_IDLE_TICKS = 30,
};

/*
 * Creates a region of at most `bytes`, or none if that is less than 16 MiB or the memory is not
 * there. Only the first call with at least 16 MiB does anything. Not on a reactor: the kernel may
 * compact memory for huge pages, and wait for a disk in doing so.
 */
void huge_buf_prepare(uint64_t bytes);
/*
 * While on, huge_buf_prepare() returns at once; the call that turns it off does that work. The
 * kernel needs 10 to 100 ms for it, which hosts should not wait for. Not on a reactor.
 */
void huge_buf_postpone(bool on);
/*
 * Returns `size` bytes (a power of two), aligned to at least 4 KiB. NULL if there is no region, it
 * has no part for this size, or that part is used up. Any thread; never blocks.
 */
uint8_t *huge_buf_take(uint32_t size);
/* Makes such a buffer available again. Any thread; never blocks. */
void huge_buf_release(const uint8_t *data, uint32_t size);
/* Whether the kernel had a huge page for such a buffer. Any thread. */
bool huge_buf_contiguous(const uint8_t *data, uint32_t size);
/* Resizes the parts, in a job. Call it about once a second, always on the same thread. */
void huge_buf_tick(void);

#endif
