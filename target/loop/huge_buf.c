/* SPDX-License-Identifier: Apache-2.0 */
#include "target/loop/huge_buf.h"

#include <assert.h>
#include <stdatomic.h>
#include <stddef.h>
#include <sys/mman.h>

#include "target/base/min.h"
#include "target/loop/buf.h"

enum {
	HUGE_PAGE = 2 << 20,
	PARTS = 8,
	WORD_BITS = 64,
};
_Static_assert(HUGE_BUF_MIN << (PARTS - 1) == HUGE_BUF_MAX, "one part for each size");

static uint8_t *_Atomic region;
static size_t part_bytes; /* set before `region` */
/* One bit for each buffer. */
static _Atomic uint64_t taken[PARTS][HUGE_BUF_REGION_MAX / PARTS / HUGE_BUF_MIN / WORD_BITS];

static atomic_bool postponed;
static _Atomic uint64_t wanted; /* bytes, from the last call of huge_buf_prepare() */

static void region_create(uint64_t bytes)
{
	static atomic_flag called = ATOMIC_FLAG_INIT;
	const size_t part = min_u64(bytes, HUGE_BUF_REGION_MAX) / PARTS / HUGE_PAGE * HUGE_PAGE;
	uint8_t *base;

	if (!part || atomic_flag_test_and_set(&called))
		return;
	base = mmap(NULL, PARTS * part + HUGE_PAGE, PROT_READ | PROT_WRITE,
		    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (base == MAP_FAILED)
		return;
	base += -(uintptr_t)base % HUGE_PAGE;
	/* Without huge pages the region works all the same. */
	(void)madvise(base, PARTS * part, MADV_HUGEPAGE);
	/* The page faults must not happen on a reactor. */
	for (size_t at = 0; at < PARTS * part; at += BUF_MIN)
		((volatile uint8_t *)base)[at] = 0;
	part_bytes = part;
	atomic_store(&region, base);
}

void huge_buf_prepare(uint64_t bytes)
{
	wanted = bytes; /* before the test, so that one of two racing calls sees the other */
	if (!postponed)
		region_create(bytes);
}

void huge_buf_postpone(bool on)
{
	postponed = on;
	if (!on)
		region_create(wanted);
}

uint8_t *huge_buf_take(uint32_t size)
{
	uint8_t *base = atomic_load(&region);
	size_t part;

	if (!base || size < HUGE_BUF_MIN || size > HUGE_BUF_MAX)
		return NULL;
	part = (size_t)__builtin_ctz(size / HUGE_BUF_MIN);
	for (size_t first = 0; first * size < part_bytes; first += WORD_BITS) {
		_Atomic uint64_t *word = &taken[part][first / WORD_BITS];
		uint64_t bits = atomic_load(word);

		while (~bits) {
			const unsigned bit = (unsigned)__builtin_ctzll(~bits);
			const size_t at = (first + bit) * size;

			if (at >= part_bytes)
				return NULL;
			if (atomic_compare_exchange_weak(word, &bits, bits | UINT64_C(1) << bit))
				return base + part * part_bytes + at;
		}
	}
	return NULL;
}

void huge_buf_release(const uint8_t *data)
{
	const size_t at = (size_t)(data - atomic_load(&region)), part = at / part_bytes;
	const size_t index = at % part_bytes / ((size_t)HUGE_BUF_MIN << part);
	const uint64_t bit = UINT64_C(1) << index % WORD_BITS;
	_Atomic uint64_t *word = &taken[part][index / WORD_BITS];

	assert(atomic_load(word) & bit);
	atomic_fetch_and(word, ~bit);
}
