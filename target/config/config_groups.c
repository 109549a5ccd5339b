/* SPDX-License-Identifier: Apache-2.0 */
#include "target/config/config_groups.h"

#include <string.h>

#include "target/config/config_backup.h"

static unsigned root_of(const unsigned *first, unsigned i)
{
	while (first[i] != i)
		i = first[i];
	return i;
}

static void merge(unsigned *first, unsigned a, unsigned b)
{
	const unsigned x = root_of(first, a), y = root_of(first, b);

	first[x > y ? x : y] = x > y ? y : x;
}

static void merge_job(const struct config_backup *b, const struct config_lun *const *luns,
		      unsigned n, unsigned *first)
{
	unsigned member = n;

	for (unsigned i = 0; b->nluns > 1 && i < n; i++) {
		if (!config_backup_has(b, luns[i]->name))
			continue;
		member = member < n ? member : i;
		merge(first, member, i);
	}
}

void config_groups(const struct config *c, const struct config_lun *const *luns, unsigned n,
		   unsigned *first)
{
	for (unsigned i = 0; i < n; i++) {
		const char *group = luns[i]->snapshots.group;

		first[i] = i;
		for (unsigned k = 0; group && k < i && first[i] == i; k++)
			if (luns[k]->snapshots.group && !strcmp(luns[k]->snapshots.group, group))
				first[i] = k;
	}
	for (unsigned i = 0; i < c->nbackups; i++)
		merge_job(&c->backups[i], luns, n, first);
	for (unsigned i = 0; i < n; i++)
		first[i] = root_of(first, i);
}
