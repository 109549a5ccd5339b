/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/txn/rollback.h"

#include <stdlib.h>

#include "target/tools/txn/in_use.h"
#include "target/tools/txn/ops.h"
#include "target/tools/txn/txn_job.h"
#include "target/tools/txn/txn_request.h"

struct step {
	const struct txn_rollback *r;
	bool online, resize;
	bool was_online;  /* before the rollback; the step that takes the LUN offline sets it */
	json_t *findings; /* result of a dry run with was_online; owned */
	json_t *watched;  /* of txn_identify_lun(), or NULL */
};

static bool edit_lun(struct txn *t, void *step)
{
	const struct step *s = step;
	const struct txn_rollback *r = s->r;

	if (r->admit && !r->admit(t->options.arg))
		return false;
	if (!s->online)
		return txn_require_same_disk(t, r->lun, s->watched) &&
		       txn_require_unused(t, r->lun) && txn_lun_set_online(t, r->lun, false);
	return (s->was_online ? txn_lun_back_online(t, r->lun)
			      : txn_lun_set_online(t, r->lun, true)) &&
	       (!s->resize || txn_lun_record_size(t, r->lun, r->size));
}

static bool run_step(const char *path, const struct txn_options *options, struct step *s,
		     struct txn_error *e)
{
	struct txn t;
	const bool done = txn_run(&t, path, options, edit_lun, s);

	if (done && !s->online && *t.diff) {
		s->was_online = true;
		s->findings = json_incref(t.findings);
	}
	if (!s->online && t.error.kind == TXN_UNFINISHED)
		txn_advise(&t.error,
			   "nothing is rolled back yet, and the LUN stays offline: repeat "
			   "the command when its storage works");
	txn_error_move(e, &t.error);
	txn_end(&t);
	return done;
}

static bool finish_rollback(const char *path, const struct txn_options *options,
			    const struct txn_rollback *r, bool was_online, struct txn_error *e)
{
	if (run_step(path, options, &(struct step){ r, true, r->size != 0, was_online }, e))
		return true;
	if (!e->kind)
		return false;
	/* The transaction's own advice may say that nothing was changed. */
	free(e->advice);
	e->advice = NULL;
	if (e->kind == TXN_NEEDS_FORCE)
		return txn_advise(e,
				  "the data is rolled back, but the LUN stays offline: if you "
				  "accept this, bring it online ('holdfast lun online --force')");
	return txn_advise(e, "the data is rolled back, but the LUN may still be offline: %s",
			  r->size ? "repeat the rollback" : "use 'holdfast lun online'");
}

/* A wrong name is reported without a wait. */
static bool await_hosts(const struct txn_options *options, const struct txn_rollback *r,
			struct txn_error *e)
{
	json_t *snapshot;
	struct txn t;

	txn_init(&t, options);
	snapshot = txn_request_snapshot(&t, r->lun, r->snapshot);
	if (!snapshot)
		txn_fail(&t.error, TXN_NOT_FOUND, "LUN %s has no snapshot %s", r->lun, r->snapshot);
	json_decref(snapshot);
	txn_error_move(e, &t.error);
	txn_end(&t);
	return !e->kind && txn_await_unused(options, r->lun, e);
}

static bool take_offline(const char *path, const struct txn_options *options, struct step *s,
			 struct txn_error *e)
{
	bool done;

	s->watched = txn_identify_lun(options, s->r->lun, e);
	done = !e->kind && await_hosts(options, s->r, e) && run_step(path, options, s, e);
	json_decref(s->watched);
	return done;
}

bool txn_rollback(const char *path, const struct txn_options *options, const struct txn_rollback *r,
		  json_t **job, struct txn_error *e)
{
	struct step offline = { r };
	json_t *rq;
	bool done;

	*job = NULL;
	if (path && !take_offline(path, options, &offline, e))
		return false;
	if (options->dry_run && offline.was_online) {
		*job = json_pack("{s:[s], s:s, s:b}", "luns", r->lun, "snapshot", r->snapshot,
				 "dry_run", 1);
		json_object_update_new(*job, offline.findings);
		return true;
	}
	rq = json_pack("{s:s, s:s, s:s, s:b, s:b, s:b, s:o*}", "cmd", "snapshot rollback", "lun",
		       r->lun, "snapshot", r->snapshot, "force", 1, "dry_run", options->dry_run,
		       "no_snapshot", r->no_snapshot, "resize", r->size ? json_true() : NULL);
	done = txn_job_run(options, rq, TXN_UNTIL_DONE, job, e);
	if (!path || options->dry_run)
		return done;
	if (done)
		return finish_rollback(path, options, r, offline.was_online, e);
	/* Also after a failure: the daemon does not serve a disk that is restored only in part. */
	if (r->keep_online || (offline.was_online && e->kind != TXN_TIMEOUT))
		run_step(path, options, &(struct step){ r, true, false, offline.was_online }, e);
	return false;
}
