/* SPDX-License-Identifier: Apache-2.0 */
/* The units in which backups are compared and stored. Pure; any thread. */
#ifndef TARGET_REPOSITORY_BLOCK_H
#define TARGET_REPOSITORY_BLOCK_H

#include <stdint.h>
#include <string.h>
#include <xxhash.h>

enum {
	BLOCK_BYTES = 64 << 10, /* the last block of a disk is padded with zeroes */
	TABLE_BLOCKS = BLOCK_BYTES / 8,
	TABLE_BYTES = TABLE_BLOCKS * BLOCK_BYTES, /* of the disk, that one table describes */
	VIEW_BLOCKS_MAX = 16,			  /* in one request of a temporary LUN */
	VERSION_NAME_MAX = 32,			  /* bytes, with the NUL */
};
#define BACKUP_SIZE_MAX (UINT64_C(1) << 50) /* of a disk */

/*
 * XXH3-128 of a block, big-endian, with its number as the seed; all zeroes for a block of zeroes.
 * It detects changes and damage. Blocks are compared only with earlier data at the same offset, so
 * whoever crafts a collision harms only data that they could overwrite anyway.
 */
typedef XXH128_canonical_t block_hash;

/* data NULL: zeroes. */
static inline block_hash block_hash_of(uint64_t number, const void *data)
{
	block_hash h = { 0 };

	if (data)
		XXH128_canonicalFromHash(&h, XXH3_128bits_withSeed(data, BLOCK_BYTES, number));
	return h;
}

/* Stands for a block that is damaged or cannot be read, so that it differs from any other. */
static inline block_hash block_hash_unknown(void)
{
	return (block_hash){ { 1 } };
}

static inline bool block_hash_equal(block_hash a, block_hash b)
{
	return !memcmp(a.digest, b.digest, sizeof(a.digest));
}

static inline bool block_hash_is_zero(block_hash h)
{
	return block_hash_equal(h, (block_hash){ 0 });
}

/* The digest of a disk is the XOR of the hashes of its blocks. */
static inline void block_hash_add(block_hash *digest, block_hash h)
{
	for (size_t i = 0; i < sizeof(h.digest); i++)
		digest->digest[i] ^= h.digest[i];
}

static inline uint64_t units_for(uint64_t n, uint64_t unit)
{
	return (n + unit - 1) / unit;
}

#endif
