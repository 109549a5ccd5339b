/* SPDX-License-Identifier: Apache-2.0 */
#include "target/order/write_map.h"

enum { WORDS = 1 << 16 };

static uint64_t words[WORDS] __attribute__((aligned(64)));

/*
 * Neighbouring regions have words that are far apart. So reactors that write one after the other
 * share no cache line. Because the factor is odd, no two regions of one range have the same word.
 * Regions that are whole GiB apart differ, too: virtual disks of the same kind write at such
 * distances.
 */
static uint64_t *word_of(unsigned lu, uint64_t region)
{
	return &words[((uint32_t)region * 40503u + (uint32_t)(region / WORDS) * 9973u +
		       lu * 25717u) %
		      WORDS];
}

/* The bits for blocks [from, to), as far as they are in the region of `from`. */
static uint64_t bits_of(uint64_t from, uint64_t to)
{
	uint64_t bits = ~0ull << from % 64, end = from - from % 64 + 64;

	return to < end ? bits & ~(~0ull << to % 64) : bits;
}

void marks_clear(unsigned lu, uint64_t off, uint64_t len)
{
	uint64_t b = off / MARK_BLOCK, end = (off + len + MARK_BLOCK - 1) / MARK_BLOCK;

	for (; b < end; b = b - b % 64 + 64)
		__atomic_fetch_and(word_of(lu, b / 64), ~bits_of(b, end), __ATOMIC_RELEASE);
}

bool marks_set(unsigned lu, uint64_t off, uint64_t len)
{
	uint64_t first = off / MARK_BLOCK, end = (off + len + MARK_BLOCK - 1) / MARK_BLOCK;

	for (uint64_t b = first; b < end; b = b - b % 64 + 64) {
		uint64_t bits = bits_of(b, end), *w = word_of(lu, b / 64);
		uint64_t had = __atomic_fetch_or(w, bits, __ATOMIC_ACQUIRE) & bits;

		if (!had)
			continue;
		__atomic_fetch_and(w, ~(bits & ~had), __ATOMIC_RELAXED);
		if (b > first)
			marks_clear(lu, first * MARK_BLOCK, (b - b % 64 - first) * MARK_BLOCK);
		return false;
	}
	return true;
}
