/* SPDX-License-Identifier: Apache-2.0 */
#include "target/loop/huge_buf.h"

#include <stdatomic.h>
#include <stddef.h>
#include <sys/mman.h>

#include "target/base/min.h"
#include "target/loop/buf.h"

enum {
	HUGE_PAGE = 2 << 20,
	PARTS = 8,
};
_Static_assert(HUGE_BUF_MIN << (PARTS - 1) == HUGE_BUF_MAX, "one part for each size");

static uint8_t *_Atomic region;
static size_t part_bytes; /* set before `region` */
static _Atomic size_t taken[PARTS];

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
	size_t part, at;

	if (!base || size < HUGE_BUF_MIN || size > HUGE_BUF_MAX)
		return NULL;
	part = (size_t)__builtin_ctz(size / HUGE_BUF_MIN);
	at = atomic_load(&taken[part]);
	while (at < part_bytes)
		if (atomic_compare_exchange_weak(&taken[part], &at, at + size))
			return base + part * part_bytes + at;
	return NULL;
}
