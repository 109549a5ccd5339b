/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Data buffers. They are aligned to 4 KiB, and their sizes are powers of two. Each reactor keeps
 * some free ones. The whole daemon has a budget. Its shared counter changes only when memory is
 * allocated or freed, not with each I/O.
 */
#ifndef TARGET_BUF_H
#define TARGET_BUF_H

#include <stdbool.h>
#include <stdint.h>

enum { BUF_MIN = 4096, BUF_MAX = 32 << 20 };

struct buf {
	struct buf *next;
	uint8_t *data;
	uint32_t size;	 /* bytes, a power of two */
	uint8_t account; /* enum buf_account: the budget or reserve it was taken from */
	bool contiguous; /* in a huge page, and so one piece for a device */
	uint32_t shares; /* further owners, on the same reactor; each calls buf_put() */
};

/*
 * Returns a buffer of at least n bytes (0 < n <= BUF_MAX) with undefined content, or NULL if the
 * daemon's budget is used up. The witness's reactor has a reserve of a sixteenth of the budget in
 * addition.
 */
struct buf *buf_get(uint32_t n);
/*
 * The same for small things that must work even then: logins, reservations, sense data. They have a
 * reserve of a sixteenth of the budget.
 */
struct buf *buf_need(uint32_t n);
/*
 * The same for pings, text requests and their answers, which discovery sessions may send, too. They
 * get only a reserve of their own, a sixteenth of the budget. So they cannot take memory from
 * sessions that use a disk.
 */
struct buf *buf_aside(uint32_t n);
/*
 * Returns exactly n unaligned bytes (a few dozen) outside all budgets, or NULL without memory. The
 * caller limits their number.
 */
struct buf *buf_tiny(uint32_t n);
/*
 * From now on, buffers come from huge pages (huge_buf.h) while there are any: another reserve of a
 * sixteenth of the budget, and under load of up to a quarter. May block, so not on a reactor.
 */
void buf_prepare_direct(void);
void buf_put(struct buf *b); /* on the reactor that got it; NULL is allowed */
/*
 * Sets the budget, at the start and for each reload. The daemon may keep memory for reuse as if the
 * budget were `lasting` bytes; memory beyond that goes back to the kernel when its load ends.
 */
void buf_budget_with(uint64_t bytes, uint64_t lasting);

static inline void buf_budget(uint64_t bytes)
{
	buf_budget_with(bytes, bytes);
}

uint64_t buf_limit(void); /* any thread: the budget, bytes */
uint64_t buf_share(void); /* any thread: bytes that one nexus may hold, a quarter of the budget */
uint64_t buf_left(void);  /* any thread: bytes of the budget that are free */
uint64_t buf_used(void);  /* any thread: bytes allocated, with the free buffers of the reactors */
void buf_trim(void);	  /* frees the buffers that this reactor keeps */

#endif
