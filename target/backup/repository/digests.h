/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two caches in a LUN's directory, with which a run or a temporary LUN reads only the tables that
 * it uses. The digest of a table is the XOR of the hashes (block.h) that the chain has for its
 * blocks.
 *
 *	VERSION.digests	the digest of each table. It is valid if their XOR is the manifest's digest
 *	hashes		for each table, the hashes that the last run has seen. They are valid if
 *			their XOR is the table's digest
 *
 * Both are arrays of block_hash in the order of the disk, without a header; another layout needs
 * another file name.
 *
 * Neither file needs a version or a sync, and each may be missing, outdated or damaged. Errors
 * of their I/O only cost time, and are ignored. Functions block. One thread.
 */
#ifndef TARGET_REPOSITORY_DIGESTS_H
#define TARGET_REPOSITORY_DIGESTS_H

#include "target/backup/repository/versions.h"

block_hash digest_of_blocks(const struct layer_block *blocks, unsigned n);

/*
 * l: the version's chain. `tables` has room for each of its tables. Returns false if the cache is
 * not valid, or if the chain visibly lacks tables; `tables` is undefined then.
 */
bool digests_load(const struct versions *v, const json_t *version, const struct layers *l,
		  block_hash *tables);
/*
 * Reads the tables in which `newer` differs from `older`. Returns whether they are good; false also
 * if a cache is not valid.
 */
bool digests_confirm_changes(const struct versions *v, const json_t *older, const json_t *newer);
void digests_store(const struct versions *v, const char *name, const block_hash *tables,
		   uint64_t size);
/* Makes the stored digests of VERSION_INCOMING those of this version. */
void digests_commit(const struct versions *v, const char *name);
/* Removes the caches of versions that are not in v->list. */
void digests_prune(const struct versions *v);

/* Returns the descriptor of the file `hashes`, or -1, which the other two accept. */
int hash_cache_open(const struct versions *v);
/* Fills in TABLE_BLOCKS hashes. Returns whether they have this digest. */
bool hash_cache_load(int fd, uint64_t index, block_hash digest, block_hash *hashes);
void hash_cache_store(int fd, uint64_t index, const block_hash *hashes);

#endif
