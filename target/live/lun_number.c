/* SPDX-License-Identifier: Apache-2.0 */
#include "target/live/lun_number.h"

#include <stdlib.h>
#include <string.h>

#include "target/config/config_read.h"
#include "target/state/host_luns.h"
#include "target/state/shown.h"

#define IN_USE UINT64_MAX
#define STALE  (1ULL << 63) /* later than any time */

/* Numbers that only hosts with maps of their own have seen have no time, and count as oldest. */
static void add_hosts(uint64_t *used, const char *target)
{
	unsigned n;
	struct host_luns *hosts = host_luns_copy(&n);

	for (unsigned i = 0; hosts && i < n; i++) {
		if (strcmp(hosts[i].target, target) != 0)
			continue;
		for (unsigned lun = 0; lun <= LUN_MAX && lun < hosts[i].ndisks; lun++)
			if (hosts[i].disks[lun])
				used[lun] = (used[lun] ?: 1) | (hosts[i].attached ? STALE : 0);
	}
	free(hosts);
}

int lun_number_next(const struct config_target *t, const char *state_dir, bool stale[LUN_MAX + 1])
{
	/* When each number was used last; 0: never. */
	uint64_t *used = must_alloc(LUN_MAX + 1, sizeof(*used));
	int highest = -1, oldest = 0, next;

	for (unsigned i = 0; i < t->nluns; i++)
		used[t->luns[i].lun] = IN_USE;
	for (int lun = 0; lun <= LUN_MAX; lun++)
		used[lun] = used[lun] ?: shown_time(state_dir, t->name, (uint16_t)lun);
	host_luns_load(state_dir);
	add_hosts(used, t->name);
	for (int lun = 0; lun <= LUN_MAX; lun++) {
		highest = used[lun] ? lun : highest;
		oldest = used[lun] < used[oldest] ? lun : oldest;
		stale[lun] = used[lun] >= STALE && used[lun] != IN_USE;
	}
	next = highest < LUN_MAX ? highest + 1 : oldest;
	if (used[next] == IN_USE)
		next = -1;
	free(used);
	return next;
}
