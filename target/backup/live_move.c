/* SPDX-License-Identifier: Apache-2.0 */
/* Part of live_move.h: the job that drives a mirror. */
#include "target/backup/live_move.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "target/config/config_backup.h"
#include "target/runtime/base/json.h"
#include "target/runtime/log/log.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/mirror.h"
#include "target/serve/snapshot/provider.h"

enum { STOP_AGAIN_S = 1, POLL_MS = 10 };

enum { JOB_STARTING = 1 }; /* in place of an id, until the job runs */

static pthread_mutex_t start_lock = PTHREAD_MUTEX_INITIALIZER; /* so no mirror gets two jobs */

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

/* A thread that hangs in the copy is left behind. */
static void await_thread(struct mirror *m)
{
	while (!mirror_await_end(m, POLL_MS) && mirror_stalled_ms(m) < MIRROR_HUNG_MS)
		;
}

static int suspend_move(struct mirror *m, struct error *e)
{
	mirror_suspend(m);
	await_thread(m);
	mirror_set_job(m, 0);
	return error_set(e, -ECANCELED, ERROR_FAILED, NULL,
			 "a stop or an upgrade has interrupted it, and it resumes afterwards");
}

static int run_move(struct snapshot_job *j, struct error *e)
{
	struct mirror *m = ((struct move_task *)j->rq.task)->mirror;
	enum mirror_state state;

	mirror_set_job(m, j->job.id);
	mirror_run(m);
	for (state = mirror_state(m, e); !must_end(j, state); state = mirror_state(m, e)) {
		uint64_t done, total;

		mirror_progress(m, &done, &total);
		snapshot_job_advance(j, done, total);
		mirror_check_hang(m);
		(void)mirror_await_end(m, POLL_MS);
	}
	if (state == MIRROR_HANDED_OVER)
		return 0;
	/* The filter keeps the copy current until the daemon's end. */
	if (state != MIRROR_FAILED && !j->withdrawn)
		return suspend_move(m, e);
	if (j->withdrawn)
		error_set(e, 0, ERROR_CANCELLED, NULL, "the job was cancelled");
	while (mirror_stop(m) && !daemon_stops())
		sleep(STOP_AGAIN_S);
	mirror_run(m); /* for the removal of the copy */
	await_thread(m);
	log_warn("event=lun_not_moved lun=%s to=%s msg=%s", j->rq.sets[0]->l->name,
		 LOG_Q(mirror_path(m)), LOG_Q(e->text));
	return -EIO;
}

static void free_move(struct snapshot_task *task)
{
	mirror_put(((struct move_task *)task)->mirror);
	free(task);
}

static int start_job(struct mirror *m, struct snapshot_set *s, uint64_t *job, struct error *e)
{
	struct snapshot_request rq = { SNAPSHOT_TASK, { s }, 1 };
	struct move_task *t = calloc(1, sizeof(*t));

	if (!t)
		return snapshot_no_memory(e);
	*t = (struct move_task){ { CONFIG_MOVING_JOB, run_move, free_move }, m };
	mirror_get(m);
	rq.task = &t->task;
	return snapshot_job_start(&rq, job, e);
}

int live_move_start(struct lu *lu, struct store_place to, uint64_t *job, struct error *e)
{
	struct mirror *m;
	int err;

	pthread_mutex_lock(&start_lock);
	err = mirror_new(lu, to, &m, e);
	if (!err) {
		mirror_set_job(m, JOB_STARTING);
		err = start_job(m, lu->snapshots, job, e);
		if (err)
			(void)mirror_stop(m);
		mirror_put(m);
	}
	pthread_mutex_unlock(&start_lock);
	return err;
}

struct unattended {
	struct mirror *mirror;	  /* a reference */
	struct snapshot_set *set; /* the mirror keeps it */
};

static void find_unattended(struct mirror *m, struct snapshot_set *s, void *unattended)
{
	struct unattended *u = unattended;

	if (u->mirror || mirror_job(m))
		return;
	mirror_get(m);
	*u = (struct unattended){ m, s };
}

void live_moves_resume(void)
{
	struct unattended u = {};
	struct error ignored;
	uint64_t job;

	pthread_mutex_lock(&start_lock);
	mirrors_each(find_unattended, &u);
	if (u.mirror) {
		mirror_set_job(u.mirror, JOB_STARTING);
		if (start_job(u.mirror, u.set, &job, &ignored))
			mirror_set_job(u.mirror, 0);
	}
	pthread_mutex_unlock(&start_lock);
	mirror_put(u.mirror);
}

static void name_move(struct mirror *m, struct snapshot_set *s, void *names)
{
	struct error ignored;

	if (mirror_state(m, &ignored) <= MIRROR_CURRENT)
		json_array_append_new(names, json_text(s->l->name));
}

json_t *live_move_names(void)
{
	json_t *names = json_array();

	mirrors_each(name_move, names);
	return names;
}

static int not_moving(const struct lu *lu, struct error *e)
{
	return error_set(e, -ENOENT, ERROR_NOT_FOUND, NULL, "LUN %s is not being moved",
			 lu->id.name);
}

int live_move_find(struct lu *lu, const char *path, uint64_t *job, struct error *e)
{
	struct mirror *m = mirror_of(lu);
	int err = m ? 0 : not_moving(lu, e);

	if (m && strcmp(mirror_path(m), path) != 0)
		err = error_set(e, -EBUSY, ERROR_REFUSED, "stop that ('holdfast job cancel')",
				"LUN %s is being moved to %s", lu->id.name, mirror_path(m));
	*job = m && mirror_job(m) != JOB_STARTING ? mirror_job(m) : 0;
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
