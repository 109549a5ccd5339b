/* SPDX-License-Identifier: Apache-2.0 */
/* What this gateway knows of its cluster, and who may ask: cluster_state.h, cluster.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "target/cluster/cluster.h"
#include "target/cluster/cluster_state.h"
#include "target/config/config.h"
#include "target/log/log.h"

struct keeper keeper = { .lock = PTHREAD_MUTEX_INITIALIZER };

uint64_t keeper_now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

bool cluster_on(void)
{
	return keeper.on;
}

uint64_t cluster_id(void)
{
	return keeper.self.id;
}

bool cluster_lives(uint64_t id)
{
	bool lives = false;

	pthread_mutex_lock(&keeper.lock);
	for (unsigned i = 0; i < keeper.rules.n; i++)
		lives |= keeper.rules.peers[i].g.id == id &&
			 rules_live(&keeper.rules, keeper.rules.peers[i].g.name, id);
	pthread_mutex_unlock(&keeper.lock);
	return lives;
}

uint64_t cluster_beat(void)
{
	return keeper_is_fresh() ? __atomic_load_n(&keeper.beat, __ATOMIC_ACQUIRE) : 0;
}

bool cluster_recent(uint64_t id, uint64_t beat)
{
	bool recent;

	pthread_mutex_lock(&keeper.lock);
	recent = rules_recent(&keeper.rules, id, beat, keeper_now());
	pthread_mutex_unlock(&keeper.lock);
	return recent;
}

bool keeper_is_fresh(void)
{
	uint64_t fresh = __atomic_load_n(&keeper.fresh, __ATOMIC_ACQUIRE);

	return fresh && keeper_now() < fresh + LEASE_MS;
}

bool cluster_is_cut_off(void)
{
	return __atomic_load_n(&keeper.cut, __ATOMIC_ACQUIRE);
}

unsigned cluster_groups(uint16_t *out, unsigned n)
{
	pthread_mutex_lock(&keeper.lock);
	if (n > keeper.ngroups)
		n = keeper.ngroups;
	memcpy(out, keeper.groups, n * sizeof(*out));
	pthread_mutex_unlock(&keeper.lock);
	return n;
}

bool cluster_with_group(uint16_t group, char name[GATEWAY_NAME_MAX + 1])
{
	const struct gateway *g;

	pthread_mutex_lock(&keeper.lock);
	g = rules_with_group(&keeper.rules, group);
	if (g)
		memcpy(name, g->name, sizeof(g->name));
	pthread_mutex_unlock(&keeper.lock);
	return g;
}

int keeper_row_cmp(const void *a, const void *b)
{
	return strcmp(((const struct row *)a)->key, ((const struct row *)b)->key);
}

const struct row *keeper_row(const char *key)
{
	struct row is;

	snprintf(is.key, sizeof(is.key), "%s", key);
	return keeper.nrows ? bsearch(&is, keeper.rows, keeper.nrows, sizeof(is), keeper_row_cmp)
			    : NULL;
}

void keeper_trouble(const char *what)
{
	char quoted[512];

	if (!strcmp(what, keeper.trouble))
		return;
	snprintf(keeper.trouble, sizeof(keeper.trouble), "%s", what);
	log_quote(quoted, sizeof(quoted), what);
	if (what[0])
		log_warn("event=gateway_alone gateway=%s msg=%s", keeper.self.name, quoted);
	else
		log_info("event=gateway_joined gateway=%s cluster=%s", keeper.self.name,
			 keeper.cfg->cluster.name);
}

void keeper_hurry(void)
{
	keeper.hurry = true;
	pthread_cond_broadcast(&keeper.wake);
}

void keeper_look_now(void)
{
	pthread_mutex_lock(&keeper.lock);
	keeper_hurry();
	pthread_mutex_unlock(&keeper.lock);
}
