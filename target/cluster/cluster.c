/* SPDX-License-Identifier: Apache-2.0 */
/* The keeper thread, and the one that watches its lease. */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "target/cluster/announce.h"
#include "target/cluster/table_client.h"
#include "target/cluster/fences.h"
#include "target/cluster/cluster_state.h"
#include "target/cluster/portals.h"
#include "target/cluster/message.h"
#include "target/cluster/standby.h"
#include "target/config/config.h"
#include "target/log/log.h"
#include "target/state/state_io.h"

enum {
	CONNECT_MS = 1000,	  /* between two tries */
	STOP_MS = POST_MS + 1000, /* whole seconds */
	WATCH_MS = 250,		  /* how often the lease is looked at */
	LOOK_MS = 1000,		  /* see struct cluster_hooks */
};

/* ---- the threads ----------------------------------------------------------------------------- */

static void wait_ms(unsigned ms)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += (long)ms * 1000000;
	until.tv_sec += until.tv_nsec / 1000000000;
	until.tv_nsec %= 1000000000;
	while (!keeper.hurry &&
	       !pthread_cond_clockwait(&keeper.wake, &keeper.lock, CLOCK_MONOTONIC, &until))
		;
	keeper.hurry = false;
}

static bool connect_to_ceph(void)
{
	char why[256];
	int r = client_connect(keeper.cfg, keeper.self.id, why, sizeof(why));

	pthread_mutex_lock(&keeper.lock);
	if (r)
		keeper_trouble(why);
	else
		state_objects = &client_objects;
	pthread_mutex_unlock(&keeper.lock);
	return !r;
}

static void *keeper_main(void *arg)
{
	bool connected = false, more = true;
	char what[256];
	int err = 0;

	pthread_setname_np(pthread_self(), "hf-gateway");
	while (more) {
		connected = connected || connect_to_ceph();
		if (connected)
			err = keeper_round();
		if (ceph_denied(err))
			connection_denied();
		pthread_mutex_lock(&keeper.lock);
		if (err) {
			snprintf(what, sizeof(what), "Ceph does not do what this gateway needs: %s",
				 strerror(-err));
			keeper_trouble(err == -EPERM || err == -EACCES ? CEPH_NO_WRITE : what);
		}
		more = !keeper.stop || (connected && !err && keeper_seats());
		if (more)
			wait_ms(connected ? BEAT_MS : CONNECT_MS);
		pthread_mutex_unlock(&keeper.lock);
	}
	pthread_join(keeper.watcher, NULL);
	pthread_join(keeper.fences, NULL);
	if (connected && keeper.self_text[0])
		announce_remove_gateway(keeper.self.name, keeper.self_text);
	post_drain();
	if (connected)
		client_close();
	pthread_mutex_lock(&keeper.lock);
	keeper.over = true;
	pthread_cond_broadcast(&keeper.ended);
	pthread_mutex_unlock(&keeper.lock);
	return NULL;
}

static bool stopping(void)
{
	bool is;

	pthread_mutex_lock(&keeper.lock);
	is = keeper.stop;
	pthread_mutex_unlock(&keeper.lock);
	return is;
}

/*
 * Ceph's disks may stand still for all gateways, while a host of theirs is dead but not given up.
 * Then hosts had better wait. But if not even a monitor answers, or it says
 * that another gateway has fenced this one, this gateway is cut off.
 */
static void *watcher_main(void *arg)
{
	uint64_t next = 0;

	pthread_setname_np(pthread_self(), "hf-lease");
	while (!stopping()) {
		bool cut;

		usleep(WATCH_MS * 1000);
		if (keeper.hooks->look && keeper_now() >= next) {
			next = keeper_now() + LOOK_MS;
			keeper.hooks->look();
		}
		cut = __atomic_load_n(&keeper.fresh, __ATOMIC_ACQUIRE) && !keeper_is_fresh() &&
		      !client_monitors() && !keeper_is_fresh();
		if (cut == cluster_is_cut_off())
			continue;
		__atomic_store_n(&keeper.cut, cut, __ATOMIC_RELEASE);
		log_warn("event=%s gateway=%s", cut ? "gateway_cut_off" : "gateway_back",
			 keeper.self.name);
		if (keeper.hooks->cut_off)
			keeper.hooks->cut_off(cut);
	}
	return NULL;
}

static void own_groups(const struct config *cfg)
{
	keeper.self.ngroups = 0;
	for (unsigned i = 0; i < cfg->nportals && keeper.self.ngroups < LU_ACTIVE_MAX; i++)
		groups_add(keeper.self.groups, &keeper.self.ngroups, cfg->portals[i].group);
}

void cluster_renew(const struct config *cfg)
{
	pthread_mutex_lock(&keeper.lock);
	own_groups(cfg);
	pthread_mutex_unlock(&keeper.lock);
	portals_announce(cfg);
}

static void self_init(const struct config *cfg, uint64_t seed)
{
	char table[NAME_TABLE_MAX];

	name_table(cfg->cluster.name, table);
	keeper.self.id = name_id(table, cfg->cluster.gateway, seed);
	snprintf(keeper.self.name, sizeof(keeper.self.name), "%s", cfg->cluster.gateway);
	if (gethostname(keeper.self.host, sizeof(keeper.self.host) - 1) ||
	    strchr(keeper.self.host, ' '))
		keeper.self.host[0] = '\0';
	own_groups(cfg);
	keeper.rules = (struct rules){ .id = keeper.self.id, .started = keeper_now() };
	snprintf(keeper.rules.me, sizeof(keeper.rules.me), "%s", keeper.self.name);
}

int cluster_start(const struct config *cfg, const struct cluster_hooks *hooks)
{
	pthread_condattr_t a;
	uint64_t seed;
	int err;

	if (!cfg->cluster.name)
		return 0;
	if (getrandom(&seed, sizeof(seed), 0) != sizeof(seed))
		return -errno;
	pthread_condattr_init(&a);
	pthread_condattr_setclock(&a, CLOCK_MONOTONIC);
	pthread_cond_init(&keeper.wake, &a);
	pthread_cond_init(&keeper.ended, &a);
	pthread_condattr_destroy(&a);
	keeper.cfg = config_share(cfg);
	keeper.hooks = hooks;
	self_init(cfg, seed);
	portals_announce(cfg);
	client.look = keeper_look_now;
	keeper.on = true;
	err = pthread_create(&keeper.watcher, NULL, watcher_main, NULL);
	err = err ? err : pthread_create(&keeper.fences, NULL, fences_main, NULL);
	err = err ? err : pthread_create(&keeper.keeper, NULL, keeper_main, NULL);
	err = err ? err : pthread_detach(keeper.keeper); /* cluster_stop() waits for keeper.over */
	return err ? -err : standby_start(cfg);
}

/* Whether the seat of a gateway that leaves is not in good hands yet. */
static bool is_left(const struct share *s)
{
	if (s->is == SEAT_MINE || s->is == SEAT_GIVE)
		return rules_heir(&keeper.rules, &s->seat, s->names);
	return s->refs && !s->seat.gateway[0] && s->seat.to[0];
}

unsigned cluster_leave(void)
{
	unsigned n = 0;

	if (!keeper.on)
		return 0;
	pthread_mutex_lock(&keeper.lock);
	for (const struct share *s = keeper.shares; s; s = s->next)
		n += is_left(s);
	if (n && !keeper.self.away) {
		keeper.self.away = true;
		keeper_hurry();
	}
	pthread_mutex_unlock(&keeper.lock);
	return n;
}

void cluster_stop(void)
{
	struct timespec until;

	if (!keeper.on)
		return;
	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += STOP_MS / 1000;
	pthread_mutex_lock(&keeper.lock);
	keeper.stop = true;
	keeper_hurry();
	while (!keeper.over &&
	       !pthread_cond_clockwait(&keeper.ended, &keeper.lock, CLOCK_MONOTONIC, &until))
		;
	if (!keeper.over)
		log_warn("event=gateway_stop msg=\"Ceph does not answer: the other gateways take "
			 "this one for dead in a moment\"");
	pthread_mutex_unlock(&keeper.lock);
}
