/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/repository/digests.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "target/runtime/base/alloc.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/write_all.h"

#define SUFFIX ".digests"
#define HASHES "hashes"

enum {
	OPEN_FLAGS = O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY,
	FILE_NAME_SIZE = VERSION_NAME_MAX + sizeof(SUFFIX),
	HASHES_BYTES = TABLE_BLOCKS * sizeof(block_hash),
};

block_hash digest_of_blocks(const struct layer_block *blocks, unsigned n)
{
	block_hash digest = { 0 };

	for (unsigned i = 0; i < n; i++)
		block_hash_add(&digest, blocks[i].hash);
	return digest;
}

static block_hash digest_of_hashes(const block_hash *hashes, uint64_t n)
{
	block_hash digest = { 0 };

	for (uint64_t i = 0; i < n; i++)
		block_hash_add(&digest, hashes[i]);
	return digest;
}

/* ---- the digests of a version ---------------------------------------------------------------- */

static const char *file_name(char out[FILE_NAME_SIZE], const char *version)
{
	(void)snprintf(out, FILE_NAME_SIZE, "%s" SUFFIX, version);
	return out;
}

/* Finds the damage that shows without reading a table. */
static bool chain_lacks_tables(const struct layers *l, const block_hash *tables)
{
	for (unsigned i = 0; i < l->n; i++)
		if (qcow2_is_truncated(&l->files[i]))
			return true;
	for (uint64_t index = 0; index * TABLE_BYTES < l->files->size; index++)
		if (!block_hash_is_zero(tables[index]) && !layers_have_table(l, index))
			return true;
	return false;
}

bool digests_load(const struct versions *v, const json_t *version, const struct layers *l,
		  block_hash *tables)
{
	const uint64_t n = units_for(l->files->size, TABLE_BYTES);
	char file[FILE_NAME_SIZE];
	const int fd = openat(v->dir, file_name(file, l->files->name), O_RDONLY | OPEN_FLAGS);
	struct layer_check check = { 0 };
	ssize_t got;

	if (fd < 0)
		return false;
	got = pread(fd, tables, n * sizeof(*tables), 0);
	close(fd);
	if (got != (ssize_t)(n * sizeof(*tables)))
		return false;
	check.digest = digest_of_hashes(tables, n);
	return version_matches(version, l->files, &check) && !chain_lacks_tables(l, tables);
}

/* Returns the digests of its tables, or NULL. Both they and `l` have to be released. */
static block_hash *open_with_digests(const struct versions *v, const json_t *version,
				     struct layers *l)
{
	block_hash *tables;

	if (layers_open(l, v->dir, json_get_text(version, "name")))
		return NULL;
	tables = must_alloc(units_for(l->files->size, TABLE_BYTES), sizeof(*tables));
	if (digests_load(v, version, l, tables))
		return tables;
	free(tables);
	return NULL;
}

static bool table_has_digest(struct layers *l, uint64_t index, block_hash digest)
{
	return !layers_load(l, index) &&
	       block_hash_equal(digest_of_blocks(l->blocks, TABLE_BLOCKS), digest);
}

bool digests_confirm_changes(const struct versions *v, const json_t *older, const json_t *newer)
{
	const uint64_t older_tables = units_for(json_get_int(older, "size"), TABLE_BYTES);
	struct layers *l = must_alloc(1, sizeof(*l));
	block_hash *was = open_with_digests(v, older, l), *is;
	bool good;

	layers_close(l);
	is = open_with_digests(v, newer, l);
	good = was && is;
	for (uint64_t index = 0; good && index * TABLE_BYTES < l->files->size; index++)
		if (index >= older_tables || !block_hash_equal(was[index], is[index]))
			good = table_has_digest(l, index, is[index]) &&
			       !link_progress(v->link, index * TABLE_BYTES, l->files->size);
	layers_close(l);
	free(l);
	free(was);
	free(is);
	return good;
}

void digests_store(const struct versions *v, const char *name, const block_hash *tables,
		   uint64_t size)
{
	char file[FILE_NAME_SIZE];
	const int fd = openat(v->dir, file_name(file, name), O_WRONLY | O_CREAT | OPEN_FLAGS, 0600);

	if (fd < 0)
		return;
	(void)write_all(fd, tables, units_for(size, TABLE_BYTES) * sizeof(*tables), 0);
	close(fd);
}

void digests_commit(const struct versions *v, const char *name)
{
	char file[FILE_NAME_SIZE];

	(void)renameat(v->dir, VERSION_INCOMING SUFFIX, v->dir, file_name(file, name));
}

void digests_prune(const struct versions *v)
{
	char file[FILE_NAME_SIZE];
	json_t *names;

	directory_names(v->path, SUFFIX, &names);
	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));

		if (!versions_find(v, name))
			(void)unlinkat(v->dir, file_name(file, name), 0);
	}
	json_decref(names);
	if (!json_array_size(v->list))
		(void)unlinkat(v->dir, HASHES, 0);
}

/* ---- the hashes of the last run -------------------------------------------------------------- */

int hash_cache_open(const struct versions *v)
{
	return openat(v->dir, HASHES, O_RDWR | O_CREAT | OPEN_FLAGS, 0600);
}

bool hash_cache_load(int fd, uint64_t index, block_hash digest, block_hash *hashes)
{
	if (block_hash_is_zero(digest)) {
		memset(hashes, 0, HASHES_BYTES);
		return true;
	}
	if (fd < 0 ||
	    pread(fd, hashes, HASHES_BYTES, (off_t)(index * HASHES_BYTES)) != HASHES_BYTES)
		return false;
	return block_hash_equal(digest_of_hashes(hashes, TABLE_BLOCKS), digest);
}

void hash_cache_store(int fd, uint64_t index, const block_hash *hashes)
{
	if (fd >= 0 && !block_hash_is_zero(digest_of_hashes(hashes, TABLE_BLOCKS)))
		(void)write_all(fd, hashes, HASHES_BYTES, index * HASHES_BYTES);
}
