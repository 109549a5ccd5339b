/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Part of replace_steps.h: moves one disk while it is served.
 *
 * 1. Prepare the new device, or PATH.part-UUID, and have the daemon copy the disk there
 *    (backup/live_move.h). A repeat waits for that move if it goes on, or else starts over.
 * 2. Wait for the LUN's other jobs and for a RESERVE(6), which the switch would end.
 * 3. In one transaction: give the file its name, have the daemon offer the copy, and change the
 *    LUN's path. The reload reopens the LUN, and hosts get BUSY meanwhile.
 */
#include "target/runtime/base/health.h"
#include "target/config/config_backup.h"
#include "target/state/mark.h"
#include "target/tools/init/grant.h"
#include "target/tools/recover/replace_steps.h"
#include "target/tools/txn/txn_job.h"
#include "target/tools/txn/txn_request.h"

enum { POLL_US = 50000 };

/* Takes over rq. Returns a new reference, or NULL. */
static json_t *ask_daemon(const struct txn_options *o, json_t *rq, struct txn_error *e)
{
	json_t *result;
	struct txn t;

	txn_init(&t, o);
	result = txn_request(&t, rq, e);
	txn_end(&t);
	return result;
}

/* Whether the LUN has the job of a move; or with !moving, another job. */
static bool has_job(const struct txn_options *o, const char *lun, bool moving, struct txn_error *e)
{
	json_t *list = ask_daemon(o, json_pack("{s:s}", "cmd", "job list"), e), *job;
	bool found = false;
	size_t i;

	json_array_foreach(json_object_get(list, "jobs"), i, job)
		found |= json_has_text(json_object_get(job, "luns"), lun) &&
			 member_is(job, "kind", CONFIG_MOVING_JOB) == moving;
	json_decref(list);
	return found;
}

bool replace_is_copying(struct recover *r, const json_t *lun)
{
	return has_job(r->daemon, json_get_text(lun, "name"), true, &r->error);
}

/* ---- the copy -------------------------------------------------------------------------------- */

/* Removes the complete file of a switch that has not happened. */
static void remove_unused_copy(const struct replacement *p, const struct replace_disk *d)
{
	struct disk_mark mark;
	struct stat st;
	bool copied;
	int err;

	if (!d->mount || lstat(d->path, &st) || st.st_ino != json_get_int(d->item, "copy_inode"))
		return;
	err = mark_get(d->path, p->r->cfg->state_dir, &mark, &copied);
	if (err == -ENODATA || (!err && !mark.version))
		unlink(d->path);
}

/* Returns a new request for the job that copies the disk. */
static json_t *find_copy_request(const struct replace_disk *d)
{
	char path[PATH_MAX];
	json_t *rq;

	replace_copy_path(d, path);
	rq = json_pack("{s:s, s:s, s:s, s:b}", "cmd", "lun mirror", "lun", d->name, "path", path,
		       "find", true);
	if (d->data_offset)
		json_put_int(rq, "data_offset", d->data_offset);
	return rq;
}

static bool pause_briefly(const struct txn_options *o, struct txn_error *e)
{
	return o->pause(o->arg, NULL, POLL_US) ||
	       txn_fail(e, TXN_TIMEOUT, "interrupted, but the job continues in the daemon");
}

/* Returns the job of the disk's move as a new reference, or NULL. One that resumes has none yet. */
static json_t *find_copy(const struct txn_options *o, const struct replace_disk *d,
			 struct txn_error *e)
{
	json_t *job;

	while ((job = ask_daemon(o, find_copy_request(d), e)) && !json_get_int(job, "job")) {
		json_decref(job);
		if (!pause_briefly(o, e))
			return NULL;
	}
	return job;
}

/* Likewise, but it starts the move if there is none. */
static json_t *start_copy(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	const struct txn_options *o = p->r->daemon;
	json_t *job = find_copy(o, d, e), *rq;

	if (e->kind != TXN_NOT_FOUND)
		return job;
	txn_error_free(e);
	remove_unused_copy(p, d);
	if (!replace_prepare_copy(p, d, e))
		return NULL;
	rq = find_copy_request(d);
	json_object_del(rq, "find");
	return ask_daemon(o, rq, e);
}

/* Follows the move to its next job after an upgrade. Replaces *job. */
static bool await_copy(const struct txn_options *o, const struct replace_disk *d, json_t **job,
		       struct txn_error *e)
{
	while (!txn_job_wait(o, *job, TXN_UNTIL_CAUGHT_UP, e) && e->kind == TXN_FAILED) {
		struct txn_error ignored = { TXN_OK };
		json_t *next = find_copy(o, d, &ignored);
		const bool resumes = next && json_get_int(next, "job") != json_get_int(*job, "job");

		txn_error_free(&ignored);
		json_decref(resumes ? *job : next);
		if (!resumes)
			break;
		*job = next;
		txn_error_free(e);
	}
	return !e->kind;
}

/* Returns a static text for the user, or NULL if nothing holds up the switch. */
static const char *reason_to_wait(const struct txn_options *o, const char *lun, struct txn_error *e)
{
	json_t *status;
	struct txn t;
	bool reserved;

	if (has_job(o, lun, false, e))
		return "the copy is complete. Waiting for the disk's other jobs (see 'holdfast job "
		       "list')";
	if (e->kind)
		return NULL;
	txn_init(&t, o);
	status = txn_request_lun(&t, "lun list", lun, e);
	txn_end(&t);
	reserved = replace_has_reserve6(status);
	json_decref(status);
	return reserved ? "the copy is complete. Waiting for a host to release its RESERVE(6)"
			: NULL;
}

static bool await_switch(const struct replacement *p, const struct replace_disk *d,
			 struct txn_error *e)
{
	const struct txn_options *o = p->r->daemon;

	for (const char *reason, *told = NULL; (reason = reason_to_wait(o, d->name, e));
	     told = reason) {
		if (reason != told)
			p->dialog->warn(o->arg, reason);
		if (!pause_briefly(o, e))
			return false;
	}
	return !e->kind;
}

/* ---- the switch ------------------------------------------------------------------------------ */

struct live_switch {
	struct replacement *p;
	struct replace_disk *d;
	bool offered;
	bool postponed;	 /* another job has begun, or the offer still flushes */
	bool unreadable; /* the old storage has failed */
};

static bool note_copy(struct replacement *p, struct replace_disk *d, struct txn_error *e)
{
	char path[PATH_MAX];
	struct stat st;
	int err;

	replace_copy_path(d, path);
	if (d->mount && !lstat(path, &st))
		json_put_int(d->item, "copy_inode", st.st_ino);
	json_object_set_new(d->item, "unreadable", json_array());
	d->copied = d->size;
	d->filled = true;
	err = replace_store(p, d);
	return !err || txn_fail(e, TXN_FILE, "cannot write %s: %s",
				PATH_IN(p->r->work, RECOVER_PLAN), strerror(-err));
}

/* The copy can fail after the check. The LUN goes back, unless it may be on the copy by now. */
static bool keep_switch(struct txn *t, json_t *result)
{
	const struct live_switch *s = t->goal.arg;
	const struct replace_disk *d = s->d;
	const struct config *c = s->p->r->cfg;
	struct txn_error ignored = { TXN_OK };
	struct disk_mark old;
	json_t *status;
	bool copied, keeps;

	if (!json_has_text(json_object_get(result, "unserved"), d->name))
		return true;
	status = txn_request_lun(t, "lun list", d->name, &ignored);
	keeps = !status || member_is_true(status, "served") || health_lun_pending(status) ||
		mark_get(d->old_path, c->state_dir, &old, &copied) || replace_is_outdated(c, &old);
	if (!keeps)
		txn_fail(&t->error, TXN_FAILED, "the copy cannot be served: %s",
			 json_get_text(status, "why"));
	txn_error_free(&ignored);
	json_decref(status);
	return keeps;
}

static bool edit_live_switch(struct txn *t, void *live_switch)
{
	struct live_switch *s = live_switch;
	const struct replace_disk *d = s->d;
	json_t *answer;

	if (!replace_edit_switch(t, s->p, d) || !replace_finish_copy(s->p, d, &t->error))
		return false;
	answer = txn_request(t,
			     json_pack("{s:s, s:s, s:s, s:s*}", "cmd", "lun mirrored", "lun",
				       d->name, "path", d->path, "snapshots_dir", d->snapshots_dir),
			     &t->error);
	s->postponed = t->error.kind == TXN_CONFLICT || t->error.kind == TXN_TIMEOUT;
	s->unreadable = t->error.kind == TXN_BACKEND;
	s->offered = !s->postponed;
	t->goal = (struct txn_goal){ .arg = s, .keep = keep_switch };
	json_decref(answer);
	return !t->error.kind && replace_leave_snapshots(s->p, d, &t->error);
}

/* Hosts' writes are slower while the copy is offered, and no snapshot can be taken. */
static void abandon_copy(const struct replacement *p, const struct replace_disk *d,
			 const json_t *job)
{
	struct txn_error ignored = { TXN_OK };

	json_decref(ask_daemon(
		p->r->daemon,
		json_pack("{s:s, s:O}", "cmd", "job cancel", "job", json_object_get(job, "job")),
		&ignored));
	txn_error_free(&ignored);
	remove_unused_copy(p, d);
}

/* A job that fails after it has caught up discards its copy. Its error then replaces *e. */
static void take_job_error(struct live_switch *s, json_t *job, struct txn_error *e)
{
	const struct txn_options *o = s->p->r->daemon;
	struct txn_error cause = { TXN_OK };
	bool has_ended;

	json_decref(ask_daemon(o, find_copy_request(s->d), &cause));
	has_ended = cause.kind == TXN_NOT_FOUND;
	txn_error_free(&cause);
	if (has_ended && !txn_job_wait(o, job, TXN_UNTIL_DONE, &cause) &&
	    cause.kind != TXN_NOT_FOUND) {
		s->unreadable = cause.kind == TXN_BACKEND;
		txn_error_free(e);
		txn_error_move(e, &cause);
	}
	txn_error_free(&cause);
}

/* Returns whether it is to be tried again. */
static bool try_switch(struct replacement *p, struct replace_disk *d, json_t *job, bool *unreadable,
		       struct txn_error *e)
{
	struct live_switch s = { p, d };
	struct txn t;

	if (txn_run(&t, p->r->config, p->r->daemon, edit_live_switch, &s))
		grant_prune_after(&t, &t.error);
	else if (t.state == TXN_UNCHANGED && !s.postponed)
		take_job_error(&s, job, &t.error);
	if (s.offered && (t.state == TXN_UNCHANGED || t.state == TXN_UNDONE))
		abandon_copy(p, d, job);
	if (s.postponed && t.error.kind == TXN_TIMEOUT)
		p->dialog->warn(p->r->daemon->arg,
				"the copy is complete. Waiting for a drive to flush it");
	if (!s.postponed)
		txn_error_move(e, &t.error);
	txn_end(&t);
	*unreadable = s.unreadable;
	return s.postponed;
}

bool replace_move_live(struct replacement *p, struct replace_disk *d, bool *unreadable,
		       struct txn_error *e)
{
	json_t *job = start_copy(p, d, e);
	bool again = job && await_copy(p->r->daemon, d, &job, e);

	*unreadable = e->kind == TXN_BACKEND;
	while (again)
		again = await_switch(p, d, e) && note_copy(p, d, e) &&
			try_switch(p, d, job, unreadable, e) && pause_briefly(p->r->daemon, e);
	json_decref(job);
	return !e->kind;
}
