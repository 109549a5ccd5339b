/* SPDX-License-Identifier: Apache-2.0 */
/* Part of live_restore_parts.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "target/backup/live_restore_parts.h"
#include "target/runtime/base/deadline.h"
#include "target/runtime/base/event.h"
#include "target/runtime/base/hex.h"
#include "target/runtime/base/json.h"
#include "target/runtime/log/log.h"
#include "target/serve/lu/lu.h"
#include "target/state/outdated_file.h"
#include "target/state/state_json.h"

enum {
	POLL_MS = 20,
	RETRY_MS = 2000,
	RETRY_RELEASE_MS = 600000,
	UNREACHABLE_MS = 3000, /* sshd drops some of many connections that begin together */
};

pthread_mutex_t live_restores_lock = PTHREAD_MUTEX_INITIALIZER;
static CDS_LIST_HEAD(restores); /* oldest first; each has a reference until its run ends */
static bool paused;

/* With the lock. */
static struct live_restore *restore_of(const struct snapshot_set *s)
{
	struct live_restore *r;

	cds_list_for_each_entry(r, &restores, link)
		if (r->set == s)
			return r;
	return NULL;
}

/* ---- the status ------------------------------------------------------------------------------ */

/* With the lock. A drive that fails makes its LUN wait, so it comes before the backup. */
static void read_status(const struct live_restore *r, struct live_restore_status *out)
{
	const uint64_t now_ms = monotonic_ms();

	*out = r->status;
	out->job = r->job.id;
	for (unsigned i = 0; out->state == LIVE_RESTORE_COPYING && i < WATCHED_LINKS; i++) {
		const struct link_failure *failure = &r->failures[i];

		if (!failure->since_ms || now_ms < failure->since_ms + UNREACHABLE_MS)
			continue;
		out->state = LIVE_RESTORE_UNREACHABLE;
		memcpy(out->error, failure->text, sizeof(out->error));
	}
	if (out->state == LIVE_RESTORE_COPYING && r->damaged)
		out->state = LIVE_RESTORE_DAMAGED;
	/* What is missing after a short outage is not known to be damaged. */
	out->stalled &= out->state == LIVE_RESTORE_UNREACHABLE ||
			(out->state == LIVE_RESTORE_DAMAGED && !r->failures[WATCHED_COPY].since_ms);
	if (!out->stalled)
		out->nranges = 0;
}

bool live_restore_status(struct snapshot_set *s, struct live_restore_status *out)
{
	const struct live_restore *r;

	if (!snapshot_set_is_incomplete(s))
		return false;
	pthread_mutex_lock(&live_restores_lock);
	r = restore_of(s);
	if (r)
		read_status(r, out);
	else
		*out = (struct live_restore_status){ .state = LIVE_RESTORE_COPYING };
	pthread_mutex_unlock(&live_restores_lock);
	return true;
}

void live_restore_note_file(struct live_restore *r, const char *error)
{
	bool begins;

	pthread_mutex_lock(&live_restores_lock);
	begins = error && r->status.state != LIVE_RESTORE_FAILING;
	r->status.state = error ? LIVE_RESTORE_FAILING : LIVE_RESTORE_COPYING;
	(void)snprintf(r->status.error, sizeof(r->status.error), "%s", error ?: "");
	pthread_mutex_unlock(&live_restores_lock);
	if (begins)
		log_error("event=backup_restore_failed lun=%s msg=%s", r->set->l->name,
			  LOG_Q(error));
}

static bool is_copying(const struct live_restore *r)
{
	return r->status.state == LIVE_RESTORE_COPYING && r->status.done < r->status.total &&
	       !r->status.stalled && !r->failures[WATCHED_COPY].since_ms;
}

bool live_restore_has_turn(const struct live_restore *r)
{
	const struct live_restore *other;
	bool has_turn = true;

	pthread_mutex_lock(&live_restores_lock);
	cds_list_for_each_entry(other, &restores, link) {
		if (other == r)
			break;
		has_turn &=
			!is_copying(other) || strcmp(other->status.source.to, r->source.to) != 0;
	}
	pthread_mutex_unlock(&live_restores_lock);
	return has_turn;
}

/* ---- the job --------------------------------------------------------------------------------- */

void live_restore_sleep(struct live_restore *r, unsigned ms)
{
	const uint64_t until_ms = monotonic_ms() + ms;

	while (!live_restore_is_cancelled(r) && monotonic_ms() < until_ms)
		usleep(POLL_MS * 1000);
}

/* A file with a forged or foreign trailer must not make the daemon read another disk's backup. */
static int find_source(struct live_restore *r, struct error *e)
{
	const struct snapshot_set *s = r->set;
	struct restore_source recorded;
	char disk[sizeof(r->source.disk)];
	int err = restore_source_parse(incomplete_header(r->disk)->source, &r->source);

	hex_put(disk, s->uuid, sizeof(s->uuid));
	if (err)
		return error_set(e, err, ERROR_FAILED, NULL, "the end of %s %s", s->l->path,
				 state_json_problem(err));
	if (strcmp(disk, r->source.disk) != 0)
		return error_set(e, -ESTALE, ERROR_FAILED, NULL,
				 "%s is the incomplete file of another LUN", s->l->path);
	err = restore_source_load(s->state_dir, s->uuid, &recorded);
	if (!err && !strcmp(recorded.pin, r->source.pin))
		memcpy(r->source.to, recorded.to, sizeof(r->source.to));
	else if (!err || err == -ENOENT || err == -EBADMSG)
		err = restore_source_store(s->state_dir, s->uuid, &r->source);
	/* Hosts need their blocks more than the record, which the next job writes. */
	if (err)
		log_warn("event=backup_restore lun=%s msg=\"its record in %s cannot be used: %s\"",
			 s->l->name, s->state_dir, strerror(-err));
	pthread_mutex_lock(&live_restores_lock);
	r->status.source = r->source;
	pthread_mutex_unlock(&live_restores_lock);
	return 0;
}

/* Returns whether the store is complete. */
static bool supply_store(struct live_restore *r, struct backend *be)
{
	struct error e;

	r->disk = incomplete_of(be);
	if (!r->disk)
		return true;
	if (!find_source(r, &e))
		return live_restore_supply(r);
	incomplete_set_supplied(r->disk, false);
	live_restore_note_file(r, e.text);
	return false;
}

/* The LU of an offline LUN has no open store. */
static bool supply_offline(struct live_restore *r)
{
	const struct snapshot_set *s = r->set;
	const struct outdated_place place = { .dir = s->state_dir, .uuid = s->uuid };
	struct backend_options options = config_store(s->l);
	char why[ERROR_TEXT_MAX];
	struct backend *be;
	bool complete = false, wrote = false;

	options.existing = true;
	options.filters = NULL;
	if (backend_open(&options, &be, why, sizeof(why))) {
		live_restore_note_file(r, why);
	} else {
		wrote = incomplete_of(be);
		complete = supply_store(r, be);
	}
	backend_close(be);
	/* These writes are no change of the data, so hosts that were admitted stay so. */
	if (wrote)
		(void)!admitted_list_bind(&place, s->l->path);
	return complete;
}

static bool supply_lu(struct live_restore *r)
{
	struct snapshot_set *s = r->set;
	bool complete;

	if (!snapshot_set_enter(s))
		return false;
	complete = s->l->online ? supply_store(r, s->lu->be) : supply_offline(r);
	snapshot_set_leave(s);
	return complete;
}

static void report_complete(struct live_restore *r)
{
	const char *lun = r->set->l->name;

	r->set->restore = SNAPSHOT_RESTORE_PINNED;
	if (!*r->source.version)
		return;
	log_info("event=backup_restored lun=%s from=%s version=%s", lun, LOG_Q(r->source.to),
		 r->source.version);
	event_report(EVENT("job", CONFIG_RESTORING_JOB, lun, .started = r->job.started),
		     "%s has all its data, and no longer depends on its backup", lun);
}

static void release_pin(struct live_restore *r)
{
	struct snapshot_set *s = r->set;
	struct error e;

	while (!live_restore_is_cancelled(r)) {
		if (!restore_source_release(s->state_dir, s->uuid, &s->restore_cancel, &e)) {
			s->restore = SNAPSHOT_RESTORE_NONE;
			return;
		}
		if (!live_restore_is_cancelled(r))
			log_warn("event=backup_pinned lun=%s msg=%s", s->l->name, LOG_Q(e.text));
		live_restore_sleep(r, RETRY_RELEASE_MS);
	}
}

static void leave_list(struct live_restore *r)
{
	pthread_mutex_lock(&live_restores_lock);
	cds_list_del(&r->link);
	pthread_mutex_unlock(&live_restores_lock);
}

static void run_restore(struct job *job)
{
	struct live_restore *r = (struct live_restore *)job;

	while (snapshot_set_is_incomplete(r->set) && !live_restore_is_cancelled(r)) {
		if (supply_lu(r))
			report_complete(r);
		else
			live_restore_sleep(r, RETRY_MS);
	}
	release_pin(r);
	leave_list(r);
}

static void free_restore(struct job *job)
{
	snapshot_set_put(((struct live_restore *)job)->set);
	free(job);
}

static json_t *describe_restore(struct job *job)
{
	const struct live_restore *r = (struct live_restore *)job;
	json_int_t done, total;

	if (!snapshot_set_is_incomplete(r->set) || live_restore_is_cancelled(r))
		return NULL;
	pthread_mutex_lock(&live_restores_lock);
	done = (json_int_t)r->status.done;
	total = (json_int_t)r->status.total;
	pthread_mutex_unlock(&live_restores_lock);
	return json_pack("{s:s, s:[o], s:n, s:n, s:I, s:I}", "kind", CONFIG_RESTORING_JOB, "luns",
			 json_text(r->set->l->name), "snapshot", "clone", "done", done, "total",
			 total);
}

/* Hosts would lose the blocks that are missing. */
static enum job_cancel refuse_cancel(struct job *, bool)
{
	return JOB_CANCEL_REFUSED;
}

/* ---- starting and ending --------------------------------------------------------------------- */

/* Returns a job that is in the list, or NULL. */
static struct live_restore *admit(struct snapshot_set *s)
{
	struct live_restore *r = NULL;

	pthread_mutex_lock(&live_restores_lock);
	pthread_mutex_lock(&s->lock);
	if (!paused && s->state == SNAPSHOT_SET_OPEN && !s->changing && !restore_of(s))
		r = calloc(1, sizeof(*r));
	if (r) {
		s->restore_cancel = false;
		r->job = (struct job){ .class = JOB_SNAPSHOT,
				       .run = run_restore,
				       .release = free_restore,
				       .describe = describe_restore,
				       .cancel = refuse_cancel,
				       .id = job_new_id() };
		r->set = s;
		cds_list_add_tail(&r->link, &restores);
	}
	pthread_mutex_unlock(&s->lock);
	pthread_mutex_unlock(&live_restores_lock);
	return r;
}

static void start_restore(struct snapshot_set *s)
{
	struct live_restore *r = s->restore != SNAPSHOT_RESTORE_NONE ? admit(s) : NULL;

	if (!r)
		return;
	snapshot_set_get(s);
	if (job_start(&r->job))
		leave_list(r);
	job_put(&r->job);
}

/* Calls fn for each set that is not closed. */
static void each_set(void (*fn)(struct snapshot_set *s, void *arg), void *arg)
{
	struct snapshot_set **sets = NULL;
	const int n = snapshot_sets(&sets);

	for (int i = 0; i < n; i++) {
		fn(sets[i], arg);
		snapshot_set_put(sets[i]);
	}
	free((void *)sets);
}

static void start_one(struct snapshot_set *s, void *)
{
	start_restore(s);
}

void live_restores_start(void)
{
	each_set(start_one, NULL);
}

void live_restores_pause(bool pause)
{
	struct live_restore *r;

	pthread_mutex_lock(&live_restores_lock);
	paused = pause;
	cds_list_for_each_entry(r, &restores, link)
		if (pause)
			r->set->restore_cancel = true;
	pthread_mutex_unlock(&live_restores_lock);
}

static void name_if_incomplete(struct snapshot_set *s, void *lun)
{
	if (snapshot_set_is_incomplete(s))
		(void)snprintf(lun, LU_NAME_MAX + 1, "%s", s->l->name);
}

bool live_restore_find(char lun[LU_NAME_MAX + 1])
{
	*lun = '\0';
	each_set(name_if_incomplete, lun);
	return *lun;
}

int live_restore_halt(struct snapshot_set *s, const atomic_bool *cancel, struct error *e)
{
	struct live_restore *r;
	bool ended = false;

	pthread_mutex_lock(&live_restores_lock);
	r = restore_of(s);
	if (r) {
		s->restore_cancel = true;
		job_get(&r->job);
	}
	pthread_mutex_unlock(&live_restores_lock);
	if (!r)
		return 0;
	while (!ended && !*cancel)
		ended = job_wait(&r->job, POLL_MS);
	job_put(&r->job);
	return ended ? 0 : snapshot_cancelled(e);
}

/* ---- the administrator's requests ------------------------------------------------------------ */

static int not_incomplete(const struct snapshot_set *s, struct error *e)
{
	return error_set(e, -ENOENT, ERROR_REFUSED, NULL, "LUN %s is not being restored",
			 s->l->name);
}

int live_restore_examine(const struct snapshot_set *s, struct error *e)
{
	struct store store;
	const int err =
		store_open(&store, config_place(s->l), O_RDONLY | O_NONBLOCK, STORE_UNCHECKED);

	if (err)
		return error_set(e, err, ERROR_FAILED, NULL, "cannot open %s: %s", s->l->path,
				 store_error_text(err));
	close(store.fd);
	return store.incomplete;
}

int live_restore_resume(struct snapshot_set *s, struct error *e)
{
	const bool is_unknown = !s->l->online && s->l->path && !snapshot_set_is_incomplete(s);
	const int found = is_unknown ? live_restore_examine(s, e) : 0;
	struct live_restore *r;

	if (found < 0)
		return found;
	if (found)
		s->restore = SNAPSHOT_RESTORE_INCOMPLETE;
	pthread_mutex_lock(&live_restores_lock);
	r = restore_of(s);
	if (r) {
		r->nudged = true;
		r->status.stalled = false;
	}
	pthread_mutex_unlock(&live_restores_lock);
	start_restore(s);
	return 0;
}

int live_restore_accept_loss(struct snapshot_set *s, bool force, struct error *e)
{
	struct live_restore_status status = {};
	struct live_restore *r;
	bool accepted;

	pthread_mutex_lock(&live_restores_lock);
	r = restore_of(s);
	if (r)
		read_status(r, &status);
	accepted = status.stalled && (status.state == LIVE_RESTORE_DAMAGED || force);
	if (accepted)
		r->loss_accepted = r->nudged = true;
	pthread_mutex_unlock(&live_restores_lock);
	if (accepted)
		return 0;
	if (status.state == LIVE_RESTORE_UNREACHABLE && !force)
		return error_set(
			e, -EAGAIN, ERROR_NEEDS_FORCE,
			"bring the backup back, or name its new address. If it is gone for "
			"good, add --force",
			"the backup of LUN %s cannot be read, but may be intact", s->l->name);
	if (!snapshot_set_is_incomplete(s))
		return not_incomplete(s, e);
	return error_set(e, -EAGAIN, ERROR_CONFLICT, "wait until the copy has stopped",
			 "LUN %s may still get more of its data", s->l->name);
}

int live_restore_relocate(struct snapshot_set *s, const char *to, const atomic_bool *cancel,
			  struct error *e)
{
	struct live_restore_status status;
	int err;

	if (!live_restore_status(s, &status))
		return not_incomplete(s, e);
	if (!*status.source.pin)
		return error_set(e, -EAGAIN, ERROR_CONFLICT, "see 'holdfast problem list'",
				 "the file of LUN %s has not been opened yet", s->l->name);
	(void)snprintf(status.source.to, sizeof(status.source.to), "%s", to);
	err = restore_source_pin(&status.source, s->state_dir, cancel, e);
	if (err)
		return err;
	err = restore_source_store(s->state_dir, s->uuid, &status.source);
	if (err)
		return error_set_io(e, err, "write to", s->state_dir);
	err = live_restore_halt(s, cancel, e);
	start_restore(s);
	return err;
}
