/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/repository/view.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "target/runtime/base/alloc.h"
#include "target/backup/repository/digests.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/min.h"
#include "target/runtime/base/prefetch.h"

enum {
	EARLY_TABLES = 256,   /* so many are checked before the answer: 48 MiB */
	PREFETCH_TABLES = 32, /* keep the disks of an array busy */
	GROUP_BLOCKS = 256,   /* their hashes fill a page */
};

struct view {
	const char *destination;
	const json_t *version;
	struct link *link;
	struct layers layers;
	struct layer_check checks[VERSIONS_MAX];
	enum view_state state;
	uint64_t next_table, next_prefetch; /* indexes */
	unsigned prefetched;		    /* tables between these two */
	block_hash *digests;		    /* of each group */
	block_hash *cached;		    /* of each table; all zeroes without the cache */
	bool *checked;			    /* for each table: `digests` has its groups */
	uint64_t loaded;		    /* the number of `group` plus 1; 0: none */
	struct layer_block group[GROUP_BLOCKS];
};

/* Of the table that is loaded. */
static void keep_group_digests(struct view *w, uint64_t index)
{
	for (unsigned at = 0; at < TABLE_BLOCKS; at += GROUP_BLOCKS)
		w->digests[(index * TABLE_BLOCKS + at) / GROUP_BLOCKS] =
			digest_of_blocks(&w->layers.blocks[at], GROUP_BLOCKS);
	w->checked[index] = true;
}

static unsigned count_tables(const struct layers *l, uint64_t index)
{
	unsigned tables = 0;

	for (unsigned i = 0; i < l->n; i++)
		tables += qcow2_has_table(&l->files[i], index);
	return tables;
}

static void prefetch_tables(struct view *w)
{
	const struct layers *l = &w->layers;

	while (w->prefetched < PREFETCH_TABLES && w->next_prefetch * TABLE_BYTES < l->files->size) {
		for (unsigned i = l->n; i--;)
			qcow2_prefetch_table(&l->files[i], w->next_prefetch);
		w->prefetched += count_tables(l, w->next_prefetch++);
	}
}

static int check_next_table(struct view *w)
{
	struct layers *l = &w->layers;
	const uint64_t index = w->next_table++;
	const unsigned tables = count_tables(l, index);
	int err;

	prefetch_tables(w);
	w->prefetched -= tables;
	err = layers_check_table(l, index, w->checks, false, w->link);
	if (!err && tables)
		keep_group_digests(w, index);
	if (err == -EBADMSG)
		w->state = VIEW_DAMAGED;
	else if (!err && w->next_table * TABLE_BYTES >= l->files->size)
		w->state =
			version_matches(w->version, l->files, w->checks) ? VIEW_GOOD : VIEW_DAMAGED;
	return err == -EBADMSG ? 0 : err;
}

static int check_first_tables(struct view *w)
{
	unsigned tables = 0;
	int err = 0;

	while (!err && w->state == VIEW_CHECKING && tables < EARLY_TABLES) {
		tables += count_tables(&w->layers, w->next_table);
		err = check_next_table(w);
	}
	return w->state == VIEW_DAMAGED ? -EBADMSG : err;
}

/* Returns whether the table is good. */
static bool check_at_first_use(struct view *w, uint64_t index)
{
	struct layers *l = &w->layers;

	if (w->checked[index])
		return true;
	for (unsigned i = l->n; i--;)
		qcow2_prefetch_table(&l->files[i], index);
	if (!layers_load(l, index) &&
	    block_hash_equal(digest_of_blocks(l->blocks, TABLE_BLOCKS), w->cached[index]))
		keep_group_digests(w, index);
	return w->checked[index];
}

/* A disk is of no use without its first table, which has the partitions. */
static int begin_check(struct view *w, const struct versions *v)
{
	const uint64_t tables = units_for(w->layers.files->size, TABLE_BYTES);

	w->digests = must_alloc(tables * (TABLE_BLOCKS / GROUP_BLOCKS), sizeof(*w->digests));
	w->cached = must_alloc(tables, sizeof(*w->cached));
	w->checked = must_alloc(tables, sizeof(*w->checked));
	if (digests_load(v, w->version, &w->layers, w->cached) && check_at_first_use(w, 0)) {
		w->state = VIEW_GOOD;
		return 0;
	}
	memset(w->cached, 0, tables * sizeof(*w->cached));
	return check_first_tables(w);
}

/* Returns whether w->group has the entries that the check has seen. */
static bool load_group(struct view *w, uint64_t number)
{
	bool good;

	if (w->state != VIEW_GOOD || !check_at_first_use(w, number * GROUP_BLOCKS / TABLE_BLOCKS))
		return false;
	if (w->loaded == number + 1)
		return true;
	layers_find(&w->layers, number * GROUP_BLOCKS, GROUP_BLOCKS, w->group);
	good = block_hash_equal(digest_of_blocks(w->group, GROUP_BLOCKS), w->digests[number]);
	w->loaded = good ? number + 1 : 0;
	return good;
}

/* The blocks are in one group. */
static int send_blocks(struct view *w, uint64_t first, unsigned count, bool joins)
{
	struct layer_block *blocks = &w->group[first % GROUP_BLOCKS];
	const bool known = load_group(w, first / GROUP_BLOCKS);
	int err = 0;

	for (unsigned i = 0; known && count > 1 && i < count; i++)
		if (blocks[i].file && blocks[i].offset != QCOW2_DAMAGED)
			prefetch_file(blocks[i].file->fd, blocks[i].offset, BLOCK_BYTES);
	for (unsigned i = 0; !err && i < count; i++) {
		struct frame f = { FRAME_LOST, first + i, 1, w->layers.buf };

		if (known && !blocks[i].file)
			f.type = FRAME_ZERO;
		else if (known && layer_block_read(&blocks[i], first + i, w->layers.buf))
			f.type = FRAME_DATA;
		for (; joins && f.type == FRAME_ZERO && i + 1 < count && !blocks[i + 1].file; i++)
			f.count++;
		f.len = f.type == FRAME_DATA ? BLOCK_BYTES : 0;
		err = link_send(w->link, &f);
	}
	return err;
}

/* The open files stay readable, but the next reader would not find them. */
static bool is_gone(const struct view *w)
{
	struct stat here, named, file;

	for (unsigned i = 0; i < w->layers.n; i++)
		if (fstat(w->layers.files[i].fd, &file) || !file.st_nlink)
			return true;
	return stat(".", &here) || stat(w->destination, &named) || here.st_dev != named.st_dev ||
	       here.st_ino != named.st_ino;
}

static int serve_request(struct view *w)
{
	const uint64_t blocks = units_for(w->layers.files->size, BLOCK_BYTES);
	struct frame f;
	int err = link_receive(w->link, &f);

	if (err)
		return err;
	if (f.type == FRAME_JSON)
		return link_send_json(w->link, json_pack("{s:{s:i, s:b}}", "state", "tables",
							 w->state, "gone", is_gone(w)));
	if (f.type != FRAME_ZERO || f.count > TABLE_BLOCKS || f.offset > blocks ||
	    f.count > blocks - f.offset)
		return -EPROTO;
	for (uint64_t at = f.offset, end = at + f.count, n; !err && at < end; at += n) {
		n = min_u64(end - at, GROUP_BLOCKS - at % GROUP_BLOCKS);
		err = send_blocks(w, at, (unsigned)n, f.count > VIEW_BLOCKS_MAX);
	}
	return err;
}

static int serve_and_check(struct view *w)
{
	struct pollfd p = { w->link->in, POLLIN };
	int err = 0;

	while (!err && w->state == VIEW_CHECKING) {
		err = check_next_table(w);
		if (!err && poll(&p, 1, 0) > 0)
			err = serve_request(w);
	}
	while (!err)
		err = serve_request(w);
	return err;
}

/* With damaged blocks the tables are good, and the other blocks can be served. */
static bool has_damaged_tables(const json_t *version)
{
	return version_is_damaged(version) &&
	       !strstr(json_get_text(version, "damaged"), VERSION_DAMAGED_BLOCK);
}

int view_serve(struct versions *v, const char *destination, const json_t *version, json_t *answer)
{
	struct view *w = must_alloc(1, sizeof(*w));
	int err = has_damaged_tables(version) ? -EBADMSG : 0;

	w->destination = destination;
	w->version = version;
	w->link = v->link;
	w->checks->wanted = true;
	err = err ?: layers_open(&w->layers, v->dir, json_get_text(version, "name"));
	if (!err && w->layers.files->size != json_get_int(version, "size"))
		err = -EBADMSG;
	err = err ?: begin_check(w, v);
	err = err ?: link_send_json(w->link, json_incref(answer)) ?: serve_and_check(w);
	layers_close(&w->layers);
	free(w->digests);
	free(w->cached);
	free(w->checked);
	free(w);
	return err;
}
