/* SPDX-License-Identifier: Apache-2.0 */
/* Part of live_move.h: the job that drives a mirror. */
#include "target/backup/live_move.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "target/config/config_backup.h"
#include "target/runtime/log/log.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/mirror.h"
#include "target/serve/snapshot/provider.h"

enum { STOP_AGAIN_S = 1 };

struct move_task {
	struct snapshot_task task; /* first */
	struct mirror *mirror;
};

static bool daemon_stops(void)
{
	return __atomic_load_n(&daemon_state.stopping, __ATOMIC_RELAXED);
}

/* The configuration may name an offered copy already, so an upgrade has to wait for the switch. */
static bool must_end(const struct snapshot_job *j, enum mirror_state state)
{
	if (state == MIRROR_OFFERED)
		return j->withdrawn || daemon_stops();
	return state > MIRROR_OFFERED || j->cancel;
}

static int run_move(struct snapshot_job *j, struct error *e)
{
	struct mirror *m = ((struct move_task *)j->rq.task)->mirror;
	enum mirror_state state;

	for (state = mirror_state(m, e); !must_end(j, state); state = mirror_state(m, e)) {
		uint64_t done, total;

		mirror_progress(m, &done, &total);
		snapshot_job_advance(j, done, total);
		mirror_step(m);
	}
	if (state == MIRROR_HANDED_OVER)
		return 0;
	/* The filter keeps an offered copy current until the daemon's end. */
	if (state == MIRROR_OFFERED && !j->withdrawn)
		return snapshot_cancelled(e);
	if (state != MIRROR_FAILED)
		snapshot_cancelled(e);
	if (j->withdrawn)
		error_set(e, 0, "failed", NULL, "the job was cancelled");
	while (mirror_stop(m) && !daemon_stops())
		sleep(STOP_AGAIN_S);
	mirror_discard(m);
	log_warn("event=lun_not_moved lun=%s to=%s msg=%s", j->rq.sets[0]->l->name,
		 LOG_Q(mirror_path(m)), LOG_Q(e->text));
	return -EIO;
}

static void free_move(struct snapshot_task *task)
{
	mirror_put(((struct move_task *)task)->mirror);
	free(task);
}

int live_move_start(struct lu *lu, struct store_place to, uint64_t *job, struct error *e)
{
	struct snapshot_request rq = { SNAPSHOT_TASK, { lu->snapshots }, 1 };
	struct move_task *t = calloc(1, sizeof(*t));
	struct mirror *m;
	int err = t ? mirror_new(lu, to, &m, e) : snapshot_no_memory(e);

	if (!t || err) {
		free(t);
		return err;
	}
	*t = (struct move_task){ { CONFIG_MOVING_JOB, run_move, free_move }, m };
	mirror_get(m);
	rq.task = &t->task;
	err = snapshot_job_start(&rq, job, e);
	if (err)
		(void)mirror_stop(m);
	else
		mirror_set_job(m, *job);
	mirror_put(m);
	return err;
}

static int not_moving(const struct lu *lu, struct error *e)
{
	return error_set(e, -ENOENT, "not_found", NULL, "LUN %s is not being moved", lu->id.name);
}

int live_move_find(struct lu *lu, const char *path, uint64_t *job, struct error *e)
{
	struct mirror *m = mirror_of(lu);
	int err = m ? 0 : not_moving(lu, e);

	if (m && strcmp(mirror_path(m), path) != 0)
		err = error_set(e, -EBUSY, "refused", "stop that with 'holdfast job cancel'",
				"LUN %s is being moved to %s", lu->id.name, mirror_path(m));
	*job = m ? mirror_job(m) : 0;
	mirror_put(m);
	return err;
}

int live_move_offer(struct lu *lu, const char *path, const char *snapshots_dir, struct error *e)
{
	struct mirror *m = mirror_of(lu);
	struct config_lun next = *lu->snapshots->l;
	int err;

	if (!m)
		return not_moving(lu, e);
	next.path = (char *)path;
	if (snapshots_dir)
		next.snapshots.dir = (char *)snapshots_dir;
	err = mirror_offer(m, &next, daemon_cfg()->data_dir, e);
	mirror_put(m);
	return err;
}
