/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/import/tgt_store.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "target/tools/import/tgt_tree.h"

/*
 * Lists the stores in the order in which tgt-admin adds them: first all backing-stores, then all
 * direct-stores, by path.
 */
static unsigned collect(json_t *block, struct tgt_store **list, json_t *texts)
{
	static const char *const kinds[] = { "backing-store", "direct-store" };
	unsigned n = 0;

	*list = NULL;
	for (unsigned k = 0; k < 2; k++) {
		const json_t *values = tgt_values(block, kinds[k]), *one;
		json_t *blocks = tgt_blocks(block, kinds[k]), *places = json_object();
		json_t *paths, *path;
		size_t i;

		json_array_foreach(values, i, one)
			json_object_set(places, json_string_value(json_object_get(one, "value")),
					json_object_get(one, "place"));
		paths = tgt_sorted(values ? places : blocks);
		*list = realloc(*list, (n + json_array_size(paths) + 1) * sizeof(**list));
		if (!*list)
			abort(); /* memory is out */
		json_array_foreach(paths, i, path) {
			struct tgt_store *s = &(*list)[n++];
			struct stat st;

			*s = (struct tgt_store){ .path = json_string_value(path),
						 .device = k == 1 };
			s->block = json_object_get(blocks, s->path);
			s->place = json_string_value(s->block ? json_object_get(s->block, "place")
							      : json_object_get(places, s->path));
			s->there = !stat(s->path, &st) && !S_ISDIR(st.st_mode);
		}
		json_array_append_new(texts, paths);
		json_array_append_new(texts, places);
	}
	return n;
}

/* Takes the numbers that are given, and adds them to taken. Returns how many stores have none. */
static unsigned given(struct import *im, const json_t *block, struct tgt_store *list, unsigned n,
		      json_t *taken)
{
	const char *all = tgt_value(im, block, "lun", NULL);
	unsigned counted = 0;

	for (unsigned i = 0; i < n; i++) {
		struct tgt_store *s = &list[i];
		const char *own = s->block ? tgt_value(im, s->block, "lun", NULL) : NULL;
		const char *in_use =
			s->block ? tgt_value(im, s->block, "allow-in-use", NULL) : NULL;

		/* For tgt-admin the number for the whole target wins. */
		if (all || own)
			snprintf(s->number, sizeof(s->number), "%s", all ? all : own);
		s->counted = !all && !own;
		counted += s->counted;
		if (own)
			json_object_set_new(taken, own, json_true());
		if (in_use) /* tgt-admin takes a number here for the number of a LUN */
			json_object_set_new(taken, in_use, json_true());
	}
	return counted;
}

static int number_compare(const void *a, const void *b)
{
	unsigned long x = strtoul(((const struct tgt_store *)a)->number, NULL, 10);
	unsigned long y = strtoul(((const struct tgt_store *)b)->number, NULL, 10);

	return x < y ? -1 : x > y;
}

/*
 * tgt-admin gives a LUN without `lun` the first free number when it adds the LUN. It does not add
 * those whose file is missing at that moment. Only what bs-type names for the whole target may be
 * elsewhere.
 */
unsigned tgt_stores(struct import *im, struct import_target *t, json_t *block,
		    struct tgt_store **list, json_t *texts)
{
	const char *type = tgt_value(im, block, "bs-type", NULL);
	bool elsewhere = type && (strstr(type, "rbd") || strstr(type, "glfs"));
	unsigned n = collect(block, list, texts), there = 0, next = 1;
	json_t *taken = json_object();
	unsigned counted = given(im, block, *list, n, taken);
	bool doubt;

	for (unsigned i = 0; i < n; i++)
		there += (*list)[i].there |= elsewhere;
	doubt = there && there < n && counted;
	for (unsigned i = 0; i < n; i++) {
		struct tgt_store *s = &(*list)[i];

		if (doubt && !s->there)
			import_off(
				im, t, s->place,
				"%s is not there. tgt gives no number to what is missing when it "
				"starts, so the LUN numbers of this target are in doubt: compare "
				"them with 'tgtadm --lld iscsi --op show --mode target'",
				s->path);
		if (!s->counted || (doubt && !s->there))
			continue;
		do
			snprintf(s->number, sizeof(s->number), "%u", next++);
		while (json_object_get(taken, s->number));
	}
	if (!there && counted > 1)
		import_note(
			im, t, t->place,
			"none of its files is on this machine: the LUN numbers are right if all "
			"were there when tgt started");
	json_decref(taken);
	if (n)
		qsort(*list, n, sizeof(**list), number_compare);
	return n;
}
