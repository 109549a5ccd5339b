/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of config_check.h: a file and its loop device, or a disk and its partition, as two LUNs; and
 * a LUN that is the backing file of another.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "backends/backing.h"
#include "backends/place.h"
#include "backends/tcmu/tcmu.h"
#include "target/config/config_check.h"

struct placed {
	struct places places;
	unsigned target, lun;
	bool readonly;
	const yaml_node_t *map;
};

static bool placed_find(const struct check *k, const struct config_lun *l, struct placed *p)
{
	struct stat st;

	if (!l->path || !reader_good(k->r, p->map, "path") || check_silent(k, l->path) ||
	    stat(l->path, &st))
		return false;
	places_find(&st, &p->places);
	return true;
}

static void report(struct check *k, const struct placed *first, const struct placed *p)
{
	char name[64];

	check_path_lun(k, first->target, first->lun);
	snprintf(name, sizeof(name), "%.63s", k->r->path);
	path_pop(k->r, 0);
	check_path_lun(k, p->target, p->lun);
	reader_error_key(k->r, p->map, "path",
			 "%s has data in common with %s on line %u: one is a partition or a loop "
			 "device of the other (expected a different disk)",
			 k->c->targets[p->target].luns[p->lun].path, name, doc_line(first->map));
	path_pop(k->r, 0);
}

/* Whether the LUN writes to the store with these places, or locks out others that read it. */
static bool excludes_readers(const struct config_lun *l, const struct places *places)
{
	struct places own;
	struct stat st;
	bool same;

	if (stat(l->path, &st))
		return false;
	places_find(&st, &own);
	if (!places_meet(&own, places, &same))
		return false;
	if (l->handler)
		return strcmp(l->handler, "file_optical") != 0 && (same || !l->readonly);
	return !l->readonly || (same && S_ISREG(st.st_mode));
}

/* Reports the LUNs whose disk is the backing file f of an image. */
static void check_backing_file(struct check *k, const yaml_node_t *map,
			       const struct backing_file *f)
{
	const struct config *c = k->c;
	struct places places;
	struct stat st;

	if (stat(f->path, &st))
		return;
	places_find(&st, &places);
	for (const struct config_target *t = c->targets; t < c->targets + c->ntargets; t++)
		for (unsigned i = 0; i < t->nluns; i++) {
			const struct config_lun *l = &t->luns[i];

			if (l->online && l->path && l->name && !check_silent(k, l->path) &&
			    excludes_readers(l, &places))
				reader_error_key(k->r, map, "config",
						 "the backing file %s is the disk of LUN %s "
						 "(expected only one of the two to be online)",
						 f->path, l->name);
		}
}

static bool is_disk_of_lun(const struct config *c, const struct backing_file *f)
{
	struct places places;
	struct stat st;

	if (stat(f->path, &st))
		return false;
	places_find(&st, &places);
	for (const struct config_target *t = c->targets; t < c->targets + c->ntargets; t++)
		for (unsigned i = 0; i < t->nluns; i++)
			if (t->luns[i].online && t->luns[i].path &&
			    excludes_readers(&t->luns[i], &places))
				return true;
	return false;
}

bool config_overlays_lun(const struct config *c, const struct config_lun *l)
{
	const struct backend_options o = config_store(l);
	struct backing_chain *chain = must_alloc(1, sizeof(*chain));
	struct tcmu_opened opened;
	bool found = false;
	char err[256];

	if (!tcmu_helper_check(&o, &opened, chain, err, sizeof(err)))
		for (unsigned i = 0; i < chain->n && !found; i++)
			found = is_disk_of_lun(c, &chain->files[i]);
	free(chain);
	return found;
}

static bool path_meets(const char *path, const struct places *places)
{
	struct places own;
	struct stat st;
	bool same;

	if (stat(path, &st))
		return false;
	places_find(&st, &own);
	return places_meet(&own, places, &same);
}

bool config_lun_needs(const struct config_lun *l, bool chain, dev_t device, ino_t inode)
{
	const struct backend_options o = config_store(l);
	struct backing_chain *backing;
	struct tcmu_opened opened;
	struct places places;
	char err[256];
	bool found;

	places_find(&(struct stat){ .st_mode = S_IFREG, .st_dev = device, .st_ino = inode },
		    &places);
	found = path_meets(l->path, &places);
	if (found || !chain || strcmp(l->handler ?: "", "qcow") != 0)
		return found;
	backing = must_alloc(1, sizeof(*backing));
	if (!tcmu_helper_check(&o, &opened, backing, err, sizeof(err)))
		for (unsigned i = 0; i < backing->n && !found; i++)
			found = path_meets(backing->files[i].path, &places);
	free(backing);
	return found;
}

bool config_overlaps_lun(const struct config *c, const struct config_lun *l)
{
	struct places own, places;
	struct stat st;
	bool same;

	if (stat(l->path, &st))
		return false;
	places_find(&st, &own);
	for (const struct config_target *t = c->targets; t < c->targets + c->ntargets; t++)
		for (unsigned i = 0; i < t->nluns; i++) {
			const struct config_lun *other = &t->luns[i];

			if (!other->path || (l->readonly && other->readonly) ||
			    stat(other->path, &st))
				continue;
			places_find(&st, &places);
			if (places_meet(&own, &places, &same) && !same)
				return true;
		}
	return false;
}

static void check_backing_files(struct check *k, const yaml_node_t *map, unsigned target,
				unsigned lun)
{
	const struct config_lun *l = &k->c->targets[target].luns[lun];

	check_path_lun(k, target, lun);
	for (unsigned i = 0; l->online && l->backing && i < l->backing->n; i++)
		check_backing_file(k, map, &l->backing->files[i]);
	path_pop(k->r, 0);
}

void check_places(struct check *k)
{
	const yaml_node_t *targets = doc_get(&k->r->doc, k->r->doc.root, "targets");
	struct placed *all;
	unsigned total = 0, n = 0;
	bool same;

	for (unsigned t = 0; t < k->c->ntargets; t++)
		total += k->c->targets[t].nluns;
	if (!k->look || !total)
		return;
	all = must_alloc(total, sizeof(*all));
	for (unsigned t = 0; t < k->c->ntargets; t++) {
		const yaml_node_t *list =
			doc_get(&k->r->doc, doc_item(&k->r->doc, targets, t), "luns");

		for (unsigned l = 0; l < k->c->targets[t].nluns; l++) {
			all[n] = (struct placed){ .target = t,
						  .lun = l,
						  .readonly = k->c->targets[t].luns[l].readonly,
						  .map = doc_item(&k->r->doc, list, l) };
			check_backing_files(k, all[n].map, t, l);
			n += placed_find(k, &k->c->targets[t].luns[l], &all[n]);
		}
	}
	/* Only one that is a part of something can meet another store. The same one is reported. */
	for (unsigned i = 0; i < n; i++)
		for (unsigned j = 0; all[i].places.n > 1 && j < n; j++)
			if (i != j && !(all[i].readonly && all[j].readonly) &&
			    (j < i || all[j].places.n == 1) &&
			    places_meet(&all[i].places, &all[j].places, &same) && !same)
				report(k, i < j ? &all[i] : &all[j], i < j ? &all[j] : &all[i]);
	free(all);
}
