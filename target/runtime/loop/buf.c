/* SPDX-License-Identifier: Apache-2.0 */
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "target/runtime/loop/buf.h"
#include "target/runtime/base/reactor_local.h"
#include "target/runtime/loop/huge_buf.h"
#include "target/runtime/loop/reactor.h"

enum { CLASSES = 14 };
_Static_assert(BUF_MIN << (CLASSES - 1) == BUF_MAX, "one class for each size");
enum { HUGE_KEEP_MS = 500 };
/* Free buffers beyond pool_keep() go in small steps, because the kernel is slow to unmap them. */
enum { SURPLUS_MS = 250, SURPLUS_STEP = 2 << 20 };

/* How many free buffers of one size an idle pool keeps: enough for a busy turn. */
static uint32_t pool_keep(unsigned c)
{
	return c < 4 ? 512 : c < 8 ? 32 : 4;
}

static _Atomic uint64_t budget = 1ull << 30;
static _Atomic uint64_t lasting_budget = 1ull << 30; /* see buf_budget_with() */
static _Atomic uint64_t share = 32 << 20; /* bytes of free buffers that a reactor may keep */
/*
 * The budget, and three reserves in addition to it: see buf_need(), buf_get() on the witness's
 * reactor, and buf_aside(). A buffer is returned to the account that it came from. Buffers in huge
 * pages are limited by their region. A reactor returns its free ones every HUGE_KEEP_MS, so they
 * go where the load is.
 */
enum buf_account {
	ACCOUNT_ALL,
	ACCOUNT_NEED,
	ACCOUNT_LANE,
	ACCOUNT_ASIDE,
	ACCOUNT_HUGE,
	ACCOUNT_TINY,
	ACCOUNTS
};
static uint64_t used[ACCOUNTS]; /* bytes; atomic */
static __thread struct {
	struct buf *free;
	uint32_t n;
} pool[CLASSES];
static __thread struct buf *huge_free[CLASSES];
static __thread struct timer huge_timer; /* armed while huge_free has any */
static __thread uint64_t kept;		 /* bytes in pool */
static __thread struct timer surplus_timer;
#define surplus_timer REACTOR_LOCAL(surplus_timer)
#define pool	      REACTOR_LOCAL(pool)
#define huge_free     REACTOR_LOCAL(huge_free)
#define huge_timer    REACTOR_LOCAL(huge_timer)
#define kept	      REACTOR_LOCAL(kept)

static unsigned class_of(uint32_t n)
{
	unsigned c = 0;

	while ((uint32_t)BUF_MIN << c < n)
		c++;
	return c;
}

/* After free() the pages would stay resident, unless all later parts of the heap are free, too. */
static void release_pages(const struct buf *b)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	const size_t skip = -(uintptr_t)b->data % page;

	if (b->size >= skip + page)
		(void)madvise(b->data + skip, (b->size - skip) / page * page, MADV_DONTNEED);
}

static void buf_drop(struct buf *b)
{
	if (b->account == ACCOUNT_ALL &&
	    __atomic_load_n(&used[ACCOUNT_ALL], __ATOMIC_RELAXED) > lasting_budget)
		release_pages(b);
	if (b->account == ACCOUNT_HUGE)
		huge_buf_release(b->data, b->size);
	else
		free(b->data);
	__atomic_sub_fetch(&used[b->account], b->size, __ATOMIC_RELAXED);
	free(b);
}

static void huge_return(struct timer *t)
{
	for (unsigned c = 0; c < CLASSES; c++) {
		struct buf *b;

		while ((b = huge_free[c])) {
			huge_free[c] = b->next;
			buf_drop(b);
		}
	}
}

static void surplus_return(struct timer *t)
{
	const uint64_t before = kept;

	for (unsigned c = 0; c < CLASSES; c++) {
		while (pool[c].n > pool_keep(c)) {
			struct buf *b = pool[c].free;

			if (before - kept >= SURPLUS_STEP) {
				timer_arm(t, SURPLUS_MS);
				return;
			}
			pool[c].free = b->next;
			pool[c].n--;
			kept -= b->size;
			buf_drop(b);
		}
	}
}

/*
 * Whether a full pool keeps b for a while. A deep queue frees many buffers at once, and new ones
 * cost a fault for each page. When memory is short, other reactors and sizes need it more.
 */
__attribute__((noinline)) static bool keep_surplus(const struct buf *b)
{
	if (kept + b->size > share / 2 || buf_left() < budget / 2 || !reactor_self())
		return false;
	if (!timer_armed(&surplus_timer)) {
		surplus_timer.fn = surplus_return;
		timer_arm(&surplus_timer, SURPLUS_MS);
	}
	return true;
}

/* Reserves bytes of an account. False: it has not enough. */
static bool charge(enum buf_account a, uint64_t bytes)
{
	uint64_t limit = a == ACCOUNT_ALL ? budget : budget / 16;

	if (__atomic_add_fetch(&used[a], bytes, __ATOMIC_RELAXED) <= limit)
		return true;
	__atomic_sub_fetch(&used[a], bytes, __ATOMIC_RELAXED);
	return false;
}

/* Allocates a buffer whose bytes charge() has reserved. */
static struct buf *buf_make(enum buf_account a, uint32_t bytes)
{
	struct buf *b = malloc(sizeof(*b));

	if (b) {
		*b = (struct buf){ .size = bytes, .account = (uint8_t)a };
		b->data = a == ACCOUNT_TINY ? malloc(bytes) : aligned_alloc(BUF_MIN, bytes);
	}
	if (!b || !b->data) {
		free(b);
		__atomic_sub_fetch(&used[a], bytes, __ATOMIC_RELAXED);
		return NULL;
	}
	return b;
}

/* Not inlined, to keep the code for 4 KiB small. */
__attribute__((noinline)) static struct buf *buf_take_huge(unsigned c)
{
	const uint32_t bytes = (uint32_t)BUF_MIN << c;
	struct buf *b = huge_free[c];
	uint8_t *data;

	if (b) {
		huge_free[c] = b->next;
		return b;
	}
	data = huge_buf_take(bytes);
	b = data ? malloc(sizeof(*b)) : NULL;
	if (b) {
		*b = (struct buf){ .data = data, .size = bytes, .account = ACCOUNT_HUGE };
		b->contiguous = huge_buf_contiguous(data, bytes);
		__atomic_add_fetch(&used[ACCOUNT_HUGE], bytes, __ATOMIC_RELAXED);
	} else if (data) {
		huge_buf_release(data, bytes);
	}
	return b;
}

static struct buf *buf_take(uint32_t n, bool need)
{
	unsigned c = class_of(n ? n : 1);
	uint32_t bytes = (uint32_t)BUF_MIN << c;
	struct buf *b;

	if (c >= CLASSES)
		return NULL;
	if (c && (b = buf_take_huge(c)))
		return b;
	b = pool[c].free;
	if (b) {
		pool[c].free = b->next;
		pool[c].n--;
		kept -= b->size;
		return b;
	}
	if (charge(ACCOUNT_ALL, bytes))
		return buf_make(ACCOUNT_ALL, bytes);
	if (reactor_self() == reactor_witness() && charge(ACCOUNT_LANE, bytes))
		return buf_make(ACCOUNT_LANE, bytes);
	if (need && charge(ACCOUNT_NEED, bytes))
		return buf_make(ACCOUNT_NEED, bytes);
	return NULL;
}

struct buf *buf_get(uint32_t n)
{
	return buf_take(n, false);
}

struct buf *buf_need(uint32_t n)
{
	return buf_take(n, true);
}

struct buf *buf_aside(uint32_t n)
{
	unsigned c = class_of(n ? n : 1);
	uint32_t bytes = (uint32_t)BUF_MIN << c;

	return c < CLASSES && charge(ACCOUNT_ASIDE, bytes) ? buf_make(ACCOUNT_ASIDE, bytes) : NULL;
}

struct buf *buf_tiny(uint32_t n)
{
	__atomic_add_fetch(&used[ACCOUNT_TINY], n, __ATOMIC_RELAXED);
	return buf_make(ACCOUNT_TINY, n);
}

void buf_put(struct buf *b)
{
	unsigned c;

	if (!b)
		return;
	if (b->shares) {
		b->shares--;
		return;
	}
	c = class_of(b->size);
	if (b->account == ACCOUNT_HUGE) {
		b->next = huge_free[c];
		huge_free[c] = b;
		if (!b->next && !timer_armed(&huge_timer) && reactor_self()) {
			huge_timer.fn = huge_return;
			timer_arm(&huge_timer, HUGE_KEEP_MS);
		}
		return;
	}
	if (b->account != ACCOUNT_ALL || kept + b->size > share ||
	    (pool[c].n >= pool_keep(c) && !keep_surplus(b))) {
		buf_drop(b);
		return;
	}
	b->next = pool[c].free;
	pool[c].free = b;
	pool[c].n++;
	kept += b->size;
}

void buf_trim(void)
{
	for (unsigned c = 0; c < CLASSES; c++) {
		struct buf *b;

		while ((b = pool[c].free)) {
			pool[c].free = b->next;
			buf_drop(b);
		}
		pool[c].n = 0;
	}
	huge_return(NULL);
	kept = 0;
}

void buf_budget_with(uint64_t bytes, uint64_t lasting)
{
	budget = bytes;
	lasting_budget = lasting;
	share = lasting / 4 / (reactor_count() ? reactor_count() : 1);
}

void buf_prepare_direct(void)
{
	huge_buf_prepare(budget / 16);
}

uint64_t buf_left(void)
{
	uint64_t all = __atomic_load_n(&used[ACCOUNT_ALL], __ATOMIC_RELAXED);

	return all < budget ? budget - all : 0;
}

uint64_t buf_used(void)
{
	uint64_t sum = 0;

	for (unsigned a = 0; a < ACCOUNTS; a++)
		sum += __atomic_load_n(&used[a], __ATOMIC_RELAXED);
	return sum;
}

uint64_t buf_limit(void)
{
	return budget;
}

uint64_t buf_share(void)
{
	return budget / 4;
}
