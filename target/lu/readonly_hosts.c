/* SPDX-License-Identifier: Apache-2.0 */
#include "target/lu/readonly_hosts.h"

#include "target/iscsi/access.h"
#include "target/lu/daemon_state.h"

static bool map_readonly(const struct lun_map *m, const struct lu *lu)
{
	for (unsigned i = 0; m && i < m->scsi.nluns; i++)
		if (m->lus[i] == lu)
			return m->readonly[i];
	return false;
}

static bool has(const void *arg, const char *initiator)
{
	const struct lu *lu = arg;
	const struct served *now = served();
	const unsigned at = __atomic_load_n(&lu->node->at, __ATOMIC_RELAXED);
	const struct login_target *target;
	const struct login_grant *grant;
	struct login_env env;

	if (at >= now->nnodes || now->nodes[at] != lu->node || !now->maps[at]->nhosts)
		return false;
	target = &now->login_targets[at];
	env = (struct login_env){ .hosts = now->cfg->hosts, .nhosts = now->cfg->nhosts };
	grant = access_to(&env, target, initiator, access_host(&env, initiator)).grant;
	return grant && map_readonly(now->maps[at]->hosts[grant - target->grants], lu);
}

struct readonly_hosts readonly_hosts_of(const struct lu *lu)
{
	return (struct readonly_hosts){ .has = has, .arg = lu };
}
