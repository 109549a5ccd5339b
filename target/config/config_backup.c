/* SPDX-License-Identifier: Apache-2.0 */
/* The lookups of config_backup.h, and check_backups() of config_check.h. */
#include "target/config/config_backup.h"

#include <stdlib.h>
#include <string.h>

#include "target/config/config_check.h"
#include "target/config/config_lookup.h"

bool text_same_destination(const char *a, const char *b)
{
	char *x = path_join(".", a), *y = path_join(".", b);
	const bool same = !strcmp(x, y);

	free(x);
	free(y);
	return same;
}

const struct config_backup *config_backup_named(const struct config *c, const char *name)
{
	for (unsigned i = 0; i < c->nbackups; i++)
		if (!strcmp(c->backups[i].name ?: "", name))
			return &c->backups[i];
	return NULL;
}

static unsigned times_listed(const struct config_backup *b, const char *lun)
{
	unsigned n = 0;

	for (unsigned i = 0; i < b->nluns; i++)
		n += !strcmp(b->luns[i] ?: "", lun);
	return n;
}

bool config_backup_has(const struct config_backup *b, const char *lun)
{
	return times_listed(b, lun);
}

/* ---- the check ------------------------------------------------------------------------------- */

static void check_member(struct check *k, const yaml_node_t *map, const struct config_backup *b,
			 const char *name)
{
	const struct config_lun *l = NULL;

	for (unsigned i = 0; !l && i < k->c->ntargets; i++) {
		const int at = config_lun_index(&k->c->targets[i], name, 0);

		l = at < 0 ? NULL : &k->c->targets[i].luns[at];
	}
	if (!l)
		reader_error_key(k->r, map, "luns",
				 "there is no LUN %.100s (expected names of LUNs)", name);
	else if (l->type == LUN_WITNESS || !strcmp(l->handler ?: "", "file_zbc"))
		reader_error_key(
			k->r, map, "luns",
			"%s is a witness or a zoned disk (expected LUNs that can have snapshots)",
			name);
	else if (times_listed(b, name) > 1)
		reader_error_key(k->r, map, "luns", "%s is given twice (expected once)", name);
	for (const struct config_backup *other = k->c->backups; other < b; other++)
		if (other->to && b->to && text_same_destination(other->to, b->to) &&
		    config_backup_has(other, name))
			reader_error_key(k->r, map, "to",
					 "the job %s has the versions of %s there (expected "
					 "another directory)",
					 other->name ?: "above", name);
}

void check_backups(struct check *k)
{
	const struct doc *d = &k->r->doc;

	for (unsigned i = 0; i < k->c->nbackups; i++) {
		const yaml_node_t *map = doc_item(d, doc_get(d, d->root, "backups"), i);
		struct config_backup *b = &k->c->backups[i];
		const size_t mark = path_key(k->r, "backups");

		path_index(k->r, i);
		if (b->name && config_backup_named(k->c, b->name) != b)
			reader_error_key(k->r, map, "name",
					 "another job is called %s (expected a different name)",
					 b->name);
		if (!reader_has(k->r, map, "keep_hourly") && b->every < 24 * 3600)
			b->keep[KEEP_HOURLY] = 24;
		for (unsigned n = 0; n < b->nluns; n++)
			if (b->luns[n])
				check_member(k, map, b, b->luns[n]);
		path_pop(k->r, mark);
	}
}
