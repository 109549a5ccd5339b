/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/deadline.h"
#include "target/admin/live/apply.h"

#include <pthread.h>
#include <string.h>

#include "target/config/config_backup.h"
#include "target/config/config_lookup.h"
#include "target/runtime/base/job.h"
#include "target/serve/cluster/cluster.h"
#include "target/serve/cluster/shared_config.h"
#include "target/admin/live/renew.h"
#include "target/runtime/log/log.h"
#include "target/runtime/loop/rcall.h"
#include "target/runtime/loop/visit.h"
#include "target/serve/lu/quiesce.h"
#include "target/serve/manage/open.h"
#include "target/serve/manage/openers.h"
#include "target/serve/manage/served_build.h"
#include "target/serve/net/net.h"
#include "target/serve/snapshot/snapshot.h"
#include "target/state/host_luns.h"

/* How long running commands of a LU that is closed may take. Then: task_turn_away(). */
enum { DRAIN_MS = 3000 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static bool keep_unless_stopping(void)
{
	if (!__atomic_load_n(&daemon_state.stopping, __ATOMIC_RELAXED))
		return true;
	apply_unlock();
	return false;
}

bool apply_lock(void)
{
	pthread_mutex_lock(&lock);
	return keep_unless_stopping();
}

bool apply_lock_within(unsigned ms)
{
	const struct timespec until = deadline_in(CLOCK_REALTIME, ms);

	return !pthread_mutex_timedlock(&lock, &until) && keep_unless_stopping();
}

void apply_unlock(void)
{
	pthread_mutex_unlock(&lock);
}

void apply_stop(void)
{
	__atomic_store_n(&daemon_state.stopping, true, __ATOMIC_RELAXED);
	pthread_mutex_lock(&lock);
	apply_unlock();
}

bool apply_spawn(void (*fn)(void *arg))
{
	const int err = job_spawn(JOB_RELOAD, fn, NULL);

	if (err)
		log_error("event=reload_refused msg=\"no thread for it: %s\"", strerror(-err));
	return !err;
}

static struct lu_choice choose(const void *plan, unsigned index)
{
	const struct plan_lun *l = &((const struct plan *)plan)->luns[index];

	return (struct lu_choice){ .keep = l->keep,
				   .size = l->open_size,
				   .drive_window = l->drive_window };
}

struct served *apply_prepare(const struct plan *p, struct config *cfg)
{
	return daemon_next(cfg, choose, p);
}

/* The value of a LU that stays refers to the map of its target. */
static void tell_maps(const struct plan *p, const struct served *old, const struct served *next)
{
	const struct plan_lun *l = p->luns;

	for (unsigned i = 0; i < next->nnodes; i++) {
		struct lun_map *map = next->maps[i];
		const bool is_new = i >= old->nnodes || map != old->maps[i];

		for (unsigned k = 0; k < map->scsi.nluns; k++, l++)
			if (is_new && l->keep)
				lu_tell_map(l->keep, map);
	}
}

static void queue_disk_jobs(const struct plan *p, const struct served *next)
{
	for (unsigned i = 0; i < p->nends; i++) {
		if (p->ends[i].renamed)
			opening_renamed(p->ends[i].lu->opening);
		openers_close(p->ends[i].lu, !p->ends[i].replaced || p->ends[i].renamed);
	}
	for (unsigned i = 0; i < p->nluns; i++) {
		const struct plan_lun *l = &p->luns[i];

		if (l->added)
			opening_added(next->lus[i]->opening);
		if (l->was_served)
			opening_was_served(next->lus[i]->opening);
		if (!l->keep)
			openers_add(next->lus[i]);
		else
			snapshot_set_configure(l->keep->snapshots, l->l);
		if (l->resize)
			openers_grow(next->lus[i], l->l->size);
		if (l->keep &&
		    (opening_set_copy_offload(l->keep->opening, l->l->copy_offload) || l->look))
			openers_look(l->keep);
	}
}

static void forget(void *old)
{
	daemon_forget(old);
}

static void rename_disk(void *ids)
{
	const uint64_t *was_and_is = ids;

	host_luns_rename(was_and_is[0], was_and_is[1]);
}

/* The ID of an image follows its name, but hosts rightly keep their devices when that changes. */
static void follow_renamed_images(const struct served *old, const struct config *next)
{
	for (unsigned i = 0; i < old->nlus; i++) {
		const struct config_lun *was = opening_lun(old->lus[i]->opening);
		const struct config_lun *is = config_lun_named(next, was->name);

		if (!is || !was->image || !is->image || !backend_busy(old->lus[i]->be))
			continue;
		if (config_format_id(was) != config_format_id(is) ||
		    memcmp(was->uuid, is->uuid, sizeof(is->uuid)) != 0)
			continue;
		if (config_backing_id(was) != config_backing_id(is))
			rcall_each(rename_disk, (uint64_t[]){ config_disk_id(was, was->uuid),
							      config_disk_id(is, is->uuid) });
	}
}

void apply_plan(const struct plan *p, struct served *next, void (*alive)(void))
{
	struct served *old = daemon_state.served;
	const bool new_config = next->cfg != old->cfg;
	struct quiesce *held = closing_begin(p->ends, p->nends, DRAIN_MS, alive);

	daemon_serve(next);
	if (new_config) {
		log_init((enum log_level)next->cfg->log_level);
		net_renew(next->cfg);
		cluster_renew(next->cfg);
		follow_renamed_images(old, next->cfg);
	}
	renew_sessions(p->disks);
	renew_tokens();
	if (new_config)
		shared_config_applied(next->cfg);
	quiesce_release(held);
	if (new_config)
		net_forget();
	tell_maps(p, old, next);
	snapshot_config_lock();
	queue_disk_jobs(p, next);
	snapshot_config_unlock();
	visit_retire(forget, old, NULL);
}
