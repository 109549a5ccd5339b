/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/repository/differences.h"

#include <errno.h>
#include <stdlib.h>

#include "target/backup/repository/digests.h"
#include "target/runtime/base/alloc.h"
#include "target/runtime/base/json.h"

struct compared_table {
	block_hash digest;		   /* shows entries that are lost after the comparison */
	uint8_t differs[TABLE_BLOCKS / 8]; /* a bit for each block */
};

struct comparison {
	struct link *link;
	struct layers layers;
	struct layer_check check;
	struct compared_table *tables;
	uint64_t ntables;
};

static void skip_same_blocks(struct layers *l, const struct compared_table *t)
{
	for (unsigned i = 0; i < TABLE_BLOCKS; i++)
		if (!(t->differs[i / 8] >> i % 8 & 1))
			l->blocks[i].state = BLOCK_SAME;
}

static int compare_table(struct comparison *c, uint64_t index)
{
	struct compared_table *t = &c->tables[index];
	struct layers *l = &c->layers;
	struct frame f;
	int err = link_receive(c->link, &f);

	if (err)
		return err;
	if (f.type != FRAME_HASHES || f.offset != index)
		return -EPROTO;
	if (f.len && f.len != TABLE_BLOCKS * sizeof(block_hash))
		return -EPROTO;
	err = layers_load(l, index);
	if (err)
		return err;
	t->digest = digest_of_blocks(l->blocks, TABLE_BLOCKS);
	for (unsigned i = 0; i < TABLE_BLOCKS; i++) {
		const block_hash theirs =
			f.len ? ((const block_hash *)f.payload)[i] : (block_hash){ 0 };

		if (!block_hash_equal(theirs, l->blocks[i].hash))
			t->differs[i / 8] |= 1 << i % 8;
	}
	skip_same_blocks(l, t);
	err = layers_check_loaded(l, index, &c->check, true, c->link);
	return err ?: c->check.damaged ? -EBADMSG : 0;
}

static int await_peer(struct link *link)
{
	struct frame f;
	const int err = link_send_json(link, json_object()) ?: link_receive(link, &f);

	return err ?: f.type == FRAME_JSON ? 0 : -EPROTO;
}

static int send_table(struct comparison *c, uint64_t index)
{
	struct layers *l = &c->layers;
	const int err = layers_load(l, index);

	if (err)
		return err;
	if (!block_hash_equal(digest_of_blocks(l->blocks, TABLE_BLOCKS), c->tables[index].digest))
		return -EBADMSG;
	skip_same_blocks(l, &c->tables[index]);
	return layers_send_loaded(l, index, c->link);
}

static int send_differences(struct comparison *c, struct versions *v)
{
	int err = 0;

	for (uint64_t index = 0; !err && index < c->ntables; index++)
		err = send_table(c, index);
	if (err == -EBADMSG) /* so that the next backup repairs it */
		versions_check(v, NULL, true);
	return err;
}

int differences_serve(struct versions *v, const json_t *version)
{
	struct comparison *c = must_alloc(1, sizeof(*c));
	int err = layers_open(&c->layers, v->dir, json_get_text(version, "name"));

	c->link = v->link;
	if (!err && c->layers.files->size != json_get_int(version, "size"))
		err = -EBADMSG;
	if (!err) {
		c->ntables = units_for(c->layers.files->size, TABLE_BYTES);
		c->tables = must_alloc(c->ntables, sizeof(*c->tables));
		layers_drop_cache(&c->layers);
	}
	for (uint64_t index = 0; !err && index < c->ntables; index++)
		err = compare_table(c, index);
	if (!err && !version_matches(version, c->layers.files, &c->check))
		err = -EBADMSG;
	err = err ?: await_peer(c->link) ?: send_differences(c, v);
	layers_close(&c->layers);
	free(c->tables);
	free(c);
	return err;
}
