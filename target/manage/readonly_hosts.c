/* SPDX-License-Identifier: Apache-2.0 */
#include "target/manage/readonly_hosts.h"

#include "target/config/config_lookup.h"
#include "target/manage/daemon_state.h"

static bool has(const void *arg, const char *initiator)
{
	const struct lu *lu = arg;
	const struct served *now = served();
	const unsigned at = __atomic_load_n(&lu->node->at, __ATOMIC_RELAXED);
	struct access a;

	if (at >= now->nnodes || now->nodes[at] != lu->node || !now->maps[at]->nhosts)
		return false;
	a = config_admit(now->cfg, &now->cfg->targets[at], initiator, NULL, NULL);
	return lun_map_right(served_map(now, at, a.grant), lu) == RIGHT_READ;
}

struct readonly_hosts readonly_hosts_of(const struct lu *lu)
{
	return (struct readonly_hosts){ .has = has, .arg = lu };
}
