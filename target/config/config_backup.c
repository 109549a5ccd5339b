/* SPDX-License-Identifier: Apache-2.0 */
/* The lookups of config_backup.h, and check_backups() of config_check.h. */
#include "target/config/config_backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/config/config_check.h"
#include "target/config/config_lookup.h"
#include "target/runtime/base/hex.h"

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

static unsigned occurrences(char *const *names, unsigned count, const char *name)
{
	unsigned n = 0;

	for (unsigned i = 0; i < count; i++)
		n += !strcmp(names[i] ?: "", name);
	return n;
}

static unsigned times_listed(const struct config_backup *b, const char *lun)
{
	return occurrences(b->listed, b->nlisted, lun);
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

bool config_backup_has(const struct config_backup *b, const char *lun)
{
	return times_listed(b, lun) ||
	       (b->nluns > b->nlisted &&
		bsearch((const void *)&lun, (const void *)(b->luns + b->nlisted),
			b->nluns - b->nlisted, sizeof(lun), compare_names));
}

bool config_in_any_backup(const struct config *c, const char *lun)
{
	for (unsigned i = 0; i < c->nbackups; i++)
		if (config_backup_has(&c->backups[i], lun))
			return true;
	return false;
}

static bool can_have_snapshots(const struct config_lun *l)
{
	return l->type != LUN_WITNESS && !l->version && strcmp(l->handler ?: "", "file_zbc") != 0;
}

bool config_is_temporary(const struct config_target *t)
{
	return t->nluns && t->luns->version;
}

bool config_wants_backup(const struct config_lun *l)
{
	return can_have_snapshots(l) && (l->path || l->image) && !l->cloning;
}

bool config_is_moving(const char *cloning)
{
	return cloning && !strncmp(cloning, CONFIG_MOVING, strlen(CONFIG_MOVING));
}

bool config_is_new_identity(const struct config_lun *l)
{
	const size_t len = l->cloning ? strlen(l->cloning) : 0;
	char digits[2 * CONFIG_NEW_UUID_BYTES + 1];

	hex_put(digits, l->uuid, CONFIG_NEW_UUID_BYTES);
	return len > strlen(digits) && !strcmp(l->cloning + len - strlen(digits), digits);
}

bool config_is_lost(const char *cloning)
{
	return cloning && !strncmp(cloning, CONFIG_LOST, strlen(CONFIG_LOST));
}

const struct config_lun *config_lun_named(const struct config *c, const char *name)
{
	for (unsigned i = 0; i < c->ntargets; i++) {
		const int at = config_lun_index(&c->targets[i], name, 0);

		if (at >= 0)
			return &c->targets[i].luns[at];
	}
	return NULL;
}

const char *config_backup_leader(const struct config *c, const struct config_backup *b)
{
	for (unsigned i = 0; i < b->nluns; i++) {
		const struct config_lun *l = config_lun_named(c, b->luns[i]);

		if (l && l->online)
			return l->name;
	}
	return b->nluns ? b->luns[0] : NULL;
}

bool config_backup_too_frequent(const struct config_backup *b, uint64_t min_age_s,
				char why[BACKUP_WHY_MAX])
{
	uint64_t room = BACKUP_VERSIONS_MAX - BACKUP_HELD_MAX - 2; /* taken over, and incoming */
	char age[32];

	for (unsigned i = 0; i < KEEP_RULES; i++)
		room -= b->keep[i];
	(void)snprintf(why, BACKUP_WHY_MAX,
		       "the destination keeps each version for %s, so backups would stop at its "
		       "limit of %d versions (expected every=%" PRIu64 "m or more)",
		       schema_seconds_text(min_age_s, age, sizeof(age)), BACKUP_VERSIONS_MAX,
		       (min_age_s + 60 * room - 1) / (60 * room));
	return min_age_s > room * b->every;
}

/* ---- the LUNs of a job ----------------------------------------------------------------------- */

/* A LUN has one job for each destination: the one that lists it, or else the first. */
static bool has_job_there(const struct config *c, const struct config_backup *b, const char *lun)
{
	for (const struct config_backup *other = c->backups; other < c->backups + c->nbackups;
	     other++)
		if (config_backup_has(other, lun) &&
		    text_same_destination(other->to ?: "", b->to ?: ""))
			return true;
	return false;
}

static void collect_luns(const struct config *c, struct config_backup *b)
{
	unsigned room = b->nlisted + 1, n;

	for (unsigned i = 0; b->ntargets && i < c->ntargets; i++)
		room += c->targets[i].nluns;
	b->luns = (const char **)must_alloc(room, sizeof(*b->luns));
	for (n = 0; n < b->nlisted; n++)
		b->luns[n] = b->listed[n];
	for (unsigned i = 0; i < c->ntargets; i++) {
		const struct config_target *t = &c->targets[i];

		if (!occurrences(b->targets, b->ntargets, t->name ?: ""))
			continue;
		for (unsigned k = 0; k < t->nluns; k++) {
			const struct config_lun *l = &t->luns[k];

			if (l->name && config_wants_backup(l) && !has_job_there(c, b, l->name) &&
			    !occurrences(b->exclude, b->nexclude, l->name))
				b->luns[n++] = l->name;
		}
	}
	qsort((void *)(b->luns + b->nlisted), n - b->nlisted, sizeof(*b->luns), compare_names);
	b->nluns = n;
}

/* ---- the check ------------------------------------------------------------------------------- */

static void check_coverage(struct check *k, const yaml_node_t *map, const struct config_backup *b)
{
	if (doc_is_map(map) && !reader_has(k->r, map, "luns") && !reader_has(k->r, map, "targets"))
		reader_error_key(k->r, map, "luns",
				 "the job has no LUNs (expected luns or targets)");
	for (unsigned i = 0; i < b->ntargets; i++) {
		bool found = !b->targets[i];

		for (unsigned t = 0; !found && t < k->c->ntargets; t++)
			found = !strcmp(k->c->targets[t].name ?: "", b->targets[i]);
		if (!found)
			reader_error_key(
				k->r, map, "targets",
				"there is no target %.223s (expected full names of targets)",
				b->targets[i]);
	}
	for (unsigned i = 0; i < b->nexclude; i++)
		if (b->exclude[i] &&
		    (!config_lun_named(k->c, b->exclude[i]) || times_listed(b, b->exclude[i])))
			reader_error_key(
				k->r, map, "exclude",
				"found %.100s (expected LUNs that exist, and are not in luns)",
				b->exclude[i]);
}

static void check_member(struct check *k, const yaml_node_t *map, const struct config_backup *b,
			 const char *name)
{
	const struct config_lun *l = config_lun_named(k->c, name);

	if (!l)
		reader_error_key(k->r, map, "luns",
				 "there is no LUN %.100s (expected names of LUNs)", name);
	else if (l->version)
		reader_error_key(k->r, map, "luns",
				 "%s is a temporary LUN (expected LUNs with data of their own)",
				 name);
	else if (!can_have_snapshots(l))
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
		for (unsigned n = 0; n < b->nlisted; n++)
			if (b->listed[n])
				check_member(k, map, b, b->listed[n]);
		check_coverage(k, map, b);
		collect_luns(k->c, b);
		path_pop(k->r, mark);
	}
}
