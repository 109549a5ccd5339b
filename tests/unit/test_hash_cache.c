/* SPDX-License-Identifier: Apache-2.0 */
/* The cache of a backup's block hashes. */
#include <string.h>

#include "target/backup/repository/digests.h"
#include "tests/unit/unit.h"

static void test_an_empty_table_needs_no_cache(void)
{
	static const block_hash zeroes[TABLE_BLOCKS];
	static block_hash hashes[TABLE_BLOCKS];
	block_hash digest;

	memset(&digest, 1, sizeof(digest));
	memset(hashes, 1, sizeof(hashes));
	CU_ASSERT_FALSE(hash_cache_load(-1, 0, digest, hashes));
	CU_ASSERT_TRUE(hash_cache_load(-1, 0, zeroes[0], hashes));
	CU_ASSERT_EQUAL(memcmp(hashes, zeroes, sizeof(hashes)), 0);
}

UNIT_MAIN("hash_cache", UNIT(test_an_empty_table_needs_no_cache))
