/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/txn/rollback.h"

#include <stdlib.h>

#include "target/tools/txn/ops.h"
#include "target/tools/txn/txn_job.h"
#include "target/tools/txn/txn_request.h"

struct step {
	const struct txn_rollback *r;
	bool online, resize;
	bool changed; /* result */
};

static bool check_snapshot(struct txn *t, const struct txn_rollback *r)
{
	json_t *snapshot = txn_request_snapshot(t, r->lun, r->snapshot);

	if (!snapshot)
		return txn_fail(&t->error, TXN_NOT_FOUND, "LUN %s has no snapshot %s", r->lun,
				r->snapshot);
	json_decref(snapshot);
	return true;
}

static bool edit_lun(struct txn *t, void *step)
{
	const struct step *s = step;
	const struct txn_rollback *r = s->r;

	return (!r->admit || r->admit(t->options.arg)) && (s->online || check_snapshot(t, r)) &&
	       txn_lun_set_online(t, r->lun, s->online) &&
	       (!s->resize || txn_lun_record_size(t, r->lun, r->size));
}

static bool run_step(const char *path, const struct txn_options *options, struct step *s,
		     struct txn_error *e)
{
	struct txn t;
	const bool done = txn_run(&t, path, options, edit_lun, s);

	s->changed = done && *t.diff;
	txn_error_move(e, &t.error);
	txn_end(&t);
	return done;
}

static bool finish_rollback(const char *path, const struct txn_options *options,
			    const struct txn_rollback *r, struct txn_error *e)
{
	if (run_step(path, options, &(struct step){ r, true, r->size != 0 }, e))
		return true;
	if (!e->kind)
		return false;
	/* The transaction's own advice may say that nothing was changed. */
	free(e->advice);
	e->advice = NULL;
	return txn_advise(e, "the data is rolled back, but the LUN may still be offline: %s",
			  r->size ? "repeat the rollback" : "use 'holdfast lun online'");
}

bool txn_rollback(const char *path, const struct txn_options *options, const struct txn_rollback *r,
		  json_t **job, struct txn_error *e)
{
	struct step offline = { r };
	json_t *rq;
	bool done;

	*job = NULL;
	if (path && !run_step(path, options, &offline, e))
		return false;
	if (options->dry_run && offline.changed) {
		*job = json_pack("{s:[s], s:s, s:b}", "luns", r->lun, "snapshot", r->snapshot,
				 "dry_run", 1);
		return true;
	}
	rq = json_pack("{s:s, s:s, s:s, s:b, s:b, s:b, s:o*}", "cmd", "snapshot rollback", "lun",
		       r->lun, "snapshot", r->snapshot, "force", 1, "dry_run", options->dry_run,
		       "no_snapshot", r->no_snapshot, "resize", r->size ? json_true() : NULL);
	done = txn_job_run(options, rq, TXN_UNTIL_DONE, job, e);
	if (!path || options->dry_run)
		return done;
	if (done)
		return finish_rollback(path, options, r, e);
	/* Also after a failure: the daemon does not serve a disk that is restored only in part. */
	if (r->keep_online || (offline.changed && e->kind != TXN_TIMEOUT))
		run_step(path, options, &(struct step){ r, true }, e);
	return false;
}
