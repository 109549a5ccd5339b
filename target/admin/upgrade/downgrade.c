/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/upgrade/downgrade.h"

#include <stdio.h>
#include <stdlib.h>

#include "backends/backend.h"
#include "target/admin/status/outdated_hosts.h"
#include "target/config/config_lookup.h"
#include "target/runtime/loop/visit.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/open.h"
#include "target/serve/snapshot/snapshot.h"
#include "target/state/outdated_file.h"

static bool check_hosts(const struct lu *lu, char *why, size_t size)
{
	json_t *hosts = outdated_hosts_of(lu);
	const bool none = !json_array_size(hosts);

	if (!none)
		(void)snprintf(why, size,
			       "the installed version would let %s write to LUN %s through an "
			       "outdated device: have that host create a new device, or vouch for "
			       "it with 'holdfast host admit'",
			       json_string_value(json_array_get(hosts, 0)), lu->id.name);
	json_decref(hosts);
	return none;
}

/* The outdated devices are listed only when the LUN comes online. */
static bool check_replaced_data(const struct lu *lu, char *why, size_t size)
{
	if (opening_lun(lu->opening)->online || !snapshot_set_is_replaced(lu->snapshots))
		return true;
	(void)snprintf(why, size,
		       "LUN %s waits offline after a restore or rollback, and the installed "
		       "version would let outdated devices write to it: bring it online first",
		       lu->id.name);
	return false;
}

/* A LUN that is not open has its list only in state_dir. That of gateways is left to its owner. */
static bool check_stored_hosts(const struct lu *lu, char *why, size_t size)
{
	const struct config_lun *l = opening_lun(lu->opening);
	const struct outdated_place place = { daemon_state.state_dir, lu_known(lu)->uuid,
					      l->image ? config_backing_id(l) : 0 };
	struct outdated_list list;
	bool none = true;

	if (lu->share || !backend_busy(lu->be) || outdated_list_load(&place, &list))
		return true;
	for (unsigned i = 0; i < list.n; i++)
		none &= !list.v[i].all_paths;
	free(list.v);
	if (!none)
		(void)snprintf(why, size,
			       "LUN %s is not served, and the installed version would later let "
			       "outdated devices write to it: bring it online first",
			       lu->id.name);
	return none;
}

static bool check_snapshots(const struct lu *lu, char *why, size_t size)
{
	struct snapshot_summary snapshots;

	snapshot_set_summary(lu->snapshots, &snapshots);
	if (!snapshots.labelled)
		return true;
	(void)snprintf(why, size,
		       "the installed version would not find the snapshots that snapshots.create "
		       "has made of the labelled drive of LUN %s: delete them first",
		       lu->id.name);
	return false;
}

bool downgrade_check_luns(char *why, size_t size)
{
	const struct served *now;
	struct visit visit;
	bool good = true;

	visit_begin(&visit);
	now = served();
	for (unsigned i = 0; good && i < now->nlus; i++) {
		const struct lu *lu = now->lus[i];

		good = check_hosts(lu, why, size) && check_replaced_data(lu, why, size) &&
		       check_stored_hosts(lu, why, size) && check_snapshots(lu, why, size);
	}
	visit_end(&visit);
	return good;
}
