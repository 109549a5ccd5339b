/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Arrays of bits that are set but never cleared. Any threads may use one at the same time. A thread
 * that sees a bit also sees what its setter has written before. Ranges are [first, end), in bits.
 */
#ifndef TARGET_CAPTURE_BITMAP_H
#define TARGET_CAPTURE_BITMAP_H

#include <stdint.h>

enum { BITMAP_WORD_BITS = 64 };

static inline uint64_t bitmap_words(uint64_t bits)
{
	return (bits + BITMAP_WORD_BITS - 1) / BITMAP_WORD_BITS;
}

/* The number of bits, of 1 << shift bytes each, that cover the first `bytes` bytes. */
static inline uint64_t bitmap_bits(uint64_t bytes, unsigned shift)
{
	return bytes ? ((bytes - 1) >> shift) + 1 : 0;
}

static inline bool bitmap_test(const uint64_t *words, uint64_t bit)
{
	const uint64_t word = __atomic_load_n(&words[bit / BITMAP_WORD_BITS], __ATOMIC_ACQUIRE);

	return word >> bit % BITMAP_WORD_BITS & 1;
}

/*
 * Sets the bits of mask, and returns how many were clear. Without any it does not write, so the
 * cache line stays shared, and an unused page stays unallocated.
 */
/* NOLINTNEXTLINE(readability-non-const-parameter): it misses the atomic operation */
static inline unsigned bitmap_set_word(uint64_t *word, uint64_t mask)
{
	if (!(mask & ~__atomic_load_n(word, __ATOMIC_RELAXED)))
		return 0;
	mask &= ~__atomic_fetch_or(word, mask, __ATOMIC_RELEASE);
	return (unsigned)__builtin_popcountll(mask);
}

/* Returns how many of the bits were clear. */
static inline uint64_t bitmap_set(uint64_t *words, uint64_t first, uint64_t end)
{
	uint64_t added = 0;

	while (first < end) {
		const unsigned skip = first % BITMAP_WORD_BITS, room = BITMAP_WORD_BITS - skip;
		const unsigned n = end - first < room ? (unsigned)(end - first) : room;

		added += bitmap_set_word(&words[first / BITMAP_WORD_BITS],
					 UINT64_MAX >> (BITMAP_WORD_BITS - n) << skip);
		first += n;
	}
	return added;
}

/* Returns the first bit of the range that has this value, or `end`. */
static inline uint64_t bitmap_find(const uint64_t *words, uint64_t first, uint64_t end, bool value)
{
	while (first < end) {
		const unsigned skip = first % BITMAP_WORD_BITS;
		uint64_t word = __atomic_load_n(&words[first / BITMAP_WORD_BITS], __ATOMIC_ACQUIRE);

		word = (value ? word : ~word) >> skip;
		if (word) {
			first += (unsigned)__builtin_ctzll(word);
			break;
		}
		first += BITMAP_WORD_BITS - skip;
	}
	return first < end ? first : end;
}

#endif
