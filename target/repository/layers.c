/* SPDX-License-Identifier: Apache-2.0 */
#include "target/repository/layers.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "target/base/min.h"
#include "target/config/config_read.h"

enum { MERGE_SYNC_BLOCKS = 4096 };

int layers_open(struct layers *l, int dir, const char *name)
{
	for (l->n = 0; *name && l->n < VERSIONS_MAX; name = l->files[l->n - 1].backing) {
		struct qcow2 *q = &l->files[l->n++];
		const int err = qcow2_open(q, dir, name, O_RDONLY);

		if (err)
			return err == -ENOENT ? -EBADMSG : err;
		if (l->n > 1 && q->size > q[-1].size)
			return -EBADMSG;
	}
	return *name ? -EBADMSG : 0;
}

void layers_close(struct layers *l)
{
	while (l->n)
		qcow2_close(&l->files[--l->n]);
}

bool layers_have_table(const struct layers *l, uint64_t index)
{
	for (unsigned i = 0; i < l->n; i++)
		if (qcow2_has_table(&l->files[i], index))
			return true;
	return false;
}

static int apply_table(struct layers *l, const struct qcow2 *q, uint64_t index)
{
	const struct qcow2_table *t = &l->table;
	int err;

	if (!qcow2_has_table(q, index))
		return 0;
	err = qcow2_read_table(q, index, &l->table);
	for (unsigned i = 0; !err && i < TABLE_BLOCKS; i++)
		if (t->entries[i] != QCOW2_BACKING)
			l->blocks[i] = (struct layer_block){ t->entries[i] == QCOW2_ZERO ? NULL : q,
							     t->entries[i], t->hashes[i] };
	return err;
}

int layers_load(struct layers *l, uint64_t index)
{
	int err = 0;

	memset(l->blocks, 0, sizeof(l->blocks));
	for (unsigned i = l->n; !err && i--;)
		err = apply_table(l, &l->files[i], index);
	return err;
}

bool layer_block_read(struct layer_block *b, uint64_t number, void *buf)
{
	const bool good = !qcow2_read_block(b->file, b->offset, buf) &&
			  block_hash_equal(block_hash_of(number, buf), b->hash);

	b->state = good ? BLOCK_GOOD : BLOCK_DAMAGED;
	return good;
}

/* ---- check ----------------------------------------------------------------------------------- */

static int check_blocks(struct layers *l, uint64_t index, struct layer_check *c, bool data,
			struct link *link)
{
	int err = link_progress(link, index * TABLE_BYTES, l->files->size);

	for (unsigned i = 0; !err && i < TABLE_BLOCKS; i++) {
		const uint64_t number = index * TABLE_BLOCKS + i;
		struct layer_block *b = &l->blocks[i];

		if (!b->file)
			continue;
		block_hash_add(&c->digest, b->hash);
		if (data && b->state == BLOCK_UNCHECKED) {
			layer_block_read(b, number, l->buf);
			err = link_progress(link, index * TABLE_BYTES, l->files->size);
		}
		if (b->state == BLOCK_DAMAGED && !c->damaged++)
			c->first_damaged = number;
	}
	return err;
}

int layers_check(struct layers *l, struct layer_check *checks, bool data, struct link *link)
{
	int err = 0;

	for (unsigned i = 0; data && i < l->n; i++) /* the disk is to be checked, not the cache */
		posix_fadvise(l->files[i].fd, 0, 0, POSIX_FADV_DONTNEED);
	for (uint64_t index = 0; !err && index * TABLE_BYTES < l->files->size; index++) {
		if (!layers_have_table(l, index))
			continue;
		memset(l->blocks, 0, sizeof(l->blocks));
		for (unsigned i = l->n; !err && i--;) {
			err = apply_table(l, &l->files[i], index);
			if (!err && checks[i].wanted)
				err = check_blocks(l, index, &checks[i], data, link);
		}
	}
	return err;
}

/* ---- send ------------------------------------------------------------------------------------ */

static int send_table(struct layers *l, uint64_t first, uint64_t count, struct link *link)
{
	int err = layers_load(l, first / TABLE_BLOCKS);

	for (unsigned i = 0; !err && i < count;) {
		const bool zero = !l->blocks[i].file;
		struct frame f = { zero ? FRAME_ZERO : FRAME_DATA, first + i, .payload = l->buf };

		for (; i < count && zero == !l->blocks[i].file && f.len < sizeof(l->buf); i++) {
			if (!zero && !layer_block_read(&l->blocks[i], first + i, l->buf + f.len))
				return -EBADMSG;
			f.len += zero ? 0 : BLOCK_BYTES;
			f.count++;
		}
		err = link_send(link, &f);
	}
	return err;
}

int layers_send(struct layers *l, struct link *link)
{
	const uint64_t blocks = units_for(l->files->size, BLOCK_BYTES);
	int err = 0;

	for (unsigned i = 0; i < l->n; i++)
		posix_fadvise(l->files[i].fd, 0, 0, POSIX_FADV_SEQUENTIAL);
	for (uint64_t first = 0; !err && first < blocks; first += TABLE_BLOCKS)
		err = send_table(l, first, min_u64(TABLE_BLOCKS, blocks - first), link);
	return err;
}

/* ---- merge ----------------------------------------------------------------------------------- */

struct merge {
	const struct qcow2 *from;
	struct qcow2 *into;
	struct qcow2_table source, target;
	uint64_t copied; /* blocks */
	uint8_t buf[BLOCK_BYTES];
};

/* A damaged block keeps its hash, and so remains known as damaged. */
static int merge_block(struct merge *m, uint64_t number)
{
	const unsigned at = number % TABLE_BLOCKS;
	struct layer_block b = { m->from, m->source.entries[at], m->source.hashes[at] };
	const bool zero = b.offset == QCOW2_ZERO;
	int err;

	if (!m->into)
		return zero || layer_block_read(&b, number, m->buf) ? 0 : -EBADMSG;
	err = zero ? 0 : qcow2_read_block(m->from, b.offset, m->buf);
	err = err ?: qcow2_put_block(m->into, &m->target, at, zero ? NULL : m->buf, b.hash);
	return err || zero || ++m->copied % MERGE_SYNC_BLOCKS ? err : qcow2_sync(m->into);
}

static int merge_table(struct merge *m, uint64_t index, struct link *link)
{
	int err = qcow2_read_table(m->from, index, &m->source);

	if (!err && m->into)
		err = qcow2_read_table(m->into, index, &m->target);
	for (unsigned i = 0; !err && i < TABLE_BLOCKS; i++)
		if (m->source.entries[i] != QCOW2_BACKING)
			err = merge_block(m, index * TABLE_BLOCKS + i)
				      ?: link_progress(link, index * TABLE_BYTES, m->from->size);
	return err || !m->into ? err : qcow2_write_table(m->into, index, &m->target);
}

int layer_merge(const struct qcow2 *from, struct qcow2 *into, struct link *link)
{
	struct merge *m = must_alloc(1, sizeof(*m));
	int err = !into ? 0 : into->size > from->size ? -EBADMSG : qcow2_begin(into, from->size);

	m->from = from;
	m->into = into;
	for (uint64_t index = 0; !err && index * TABLE_BYTES < from->size; index++)
		if (qcow2_has_table(from, index))
			err = merge_table(m, index, link);
	free(m);
	return err || !into ? err : qcow2_finish(into);
}
