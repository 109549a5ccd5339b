/* SPDX-License-Identifier: Apache-2.0 */
/* Part of config_check.h: checks the sections `snapshots` of the LUNs. */
#include <stdlib.h>
#include <string.h>

#include "target/config/config_backup.h"
#include "target/config/config_check.h"

enum { CONFIG_GROUP_LUNS_MAX = 64 }; /* SNAPSHOT_LUNS_MAX */

/* Reports `key` if it is given without `needed`. */
static void needs(struct reader *r, const yaml_node_t *map, const char *key, const char *needed)
{
	if (reader_has(r, map, key) && !reader_has(r, map, needed))
		reader_error_key(r, map, key, "has no meaning alone (expected %s beside it)",
				 needed);
}

static void check_keys(struct check *k, const yaml_node_t *map, struct config_lun *l)
{
	static const char *const local[] = { "dir", "reserve", "create", "delete" };
	struct reader *r = k->r;
	char *dir;

	for (unsigned i = 0; l->image && i < sizeof(local) / sizeof(local[0]); i++)
		if (reader_has(r, map, local[i]))
			reader_error_key(r, map, local[i],
					 "has no meaning with backend: rbd (expected none: Ceph "
					 "keeps the snapshots)");
	needs(r, map, "at", "every");
	needs(r, map, "keep", "every");
	needs(r, map, "group", "every");
	if (l->image)
		return;
	needs(r, map, "create", "delete");
	needs(r, map, "delete", "create");
	if (!reader_good(r, map, "dir"))
		return;
	dir = path_join(k->c->data_dir, l->snapshots.dir);
	free(l->snapshots.dir);
	l->snapshots.dir = dir;
	if (k->failover)
		check_on_volume(k, map, "dir", dir);
}

/* Counts the LUNs of l's group that precede l in the file, and finds the first of them. */
static unsigned earlier_members(const struct config *c, const struct config_lun *l,
				const struct config_lun **first)
{
	unsigned members = 0;

	for (unsigned t = 0; t < c->ntargets; t++) {
		for (unsigned i = 0; i < c->targets[t].nluns; i++) {
			const struct config_lun *other = &c->targets[t].luns[i];
			const char *group = other->snapshots.group;

			if (other == l)
				return members;
			if (group && !strcmp(group, l->snapshots.group) && !members++)
				*first = other;
		}
	}
	return members;
}

static void check_group(struct check *k, const yaml_node_t *map, const struct config_lun *l)
{
	const struct config_lun *first = NULL;
	const unsigned members = earlier_members(k->c, l, &first);

	if (members == CONFIG_GROUP_LUNS_MAX)
		reader_error_key(k->r, map, "group", "has too many LUNs (expected at most %d)",
				 CONFIG_GROUP_LUNS_MAX);
	if (!first || !first->snapshots.every)
		return;
	if (text_time_of_day(first->snapshots.at) != text_time_of_day(l->snapshots.at))
		reader_error_key(
			k->r, map, "group",
			"has a LUN with another 'at' on line %u (expected the same in one group)",
			first->line);
	if (first->snapshots.every != l->snapshots.every)
		reader_error_key(
			k->r, map, "every",
			"differs from that of another LUN on line %u (expected the same in "
			"one group)",
			first->line);
}

void check_snapshots(struct check *k, const yaml_node_t *lun_map, struct config_lun *l)
{
	const yaml_node_t *map = doc_get(&k->r->doc, lun_map, "snapshots");
	size_t mark;

	if (l->origin && l->name && !strcmp(l->origin, l->name))
		reader_error_key(k->r, lun_map, "origin",
				 "is the LUN itself (expected the name of another LUN)");
	if (!doc_is_map(map))
		return;
	if (l->type == LUN_WITNESS) {
		reader_error_key(k->r, lun_map, "snapshots",
				 "has no meaning for a witness (expected only with type: data, "
				 "because nothing may pause a witness)");
		return;
	}
	mark = path_key(k->r, "snapshots");
	check_keys(k, map, l);
	if (l->snapshots.group && l->snapshots.every)
		check_group(k, map, l);
	path_pop(k->r, mark);
}
