/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/takeover.h"

#include <errno.h>
#include <stdlib.h>

#include "target/backup/config_keeper.h"
#include "target/backup/config_send.h"
#include "target/backup/destination.h"
#include "target/backup/repository/fetch.h"
#include "target/backup/ssh_files.h"
#include "target/runtime/base/alloc.h"
#include "target/runtime/base/deadline.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/min.h"

enum { TIMEOUT_MS = 20000, RETRY_FIRST_MS = 5000, RETRY_MAX_MS = 600000 };

/* The question to one destination. It belongs to its task while that runs. */
struct question {
	struct snapshot_task task; /* first */
	char job[CONFIG_BACKUP_NAME_MAX + 1];
	struct config *cfg; /* a share, while the task runs */
	atomic_bool running;
	bool answered;
	uint64_t due_ms, retry_ms;
};

static struct question *questions; /* for the jobs of the start */
static unsigned nquestions;

/* The time of the latest recovery of this server that a copy there shows. False: there is none. */
static bool latest_recovery(const json_t *entries, const json_t *own, uint64_t *recovered)
{
	bool found = false;

	*recovered = 0;
	for (size_t i = 0; i < json_array_size(entries); i++) {
		const json_t *entry = json_array_get(entries, i);

		if (!json_equal(json_object_get(entry, "server"), json_object_get(own, "server")))
			continue;
		found = true;
		*recovered = max_u64(*recovered, json_get_int(entry, "recovered"));
	}
	return found;
}

static int compare_copies(struct snapshot_job *j, const struct config *cfg,
			  const struct config_backup *job, const json_t *own)
{
	char key_dir[PATH_MAX];
	struct fetch fetch = { job->to, key_dir, TIMEOUT_MS, &j->cancel };
	uint64_t recovered;
	json_t *entries;
	int err;

	(void)snprintf(key_dir, sizeof(key_dir), SSH_DIR, cfg->state_dir);
	err = fetch_copies(&fetch, &entries);
	fetch_abandon(&fetch);
	if (latest_recovery(entries, own, &recovered)) {
		if (recovered > json_get_int(own, "recovered"))
			config_send_note_superseded(job);
		else if (recovered < json_get_int(own, "recovered"))
			(void)config_send(&(struct destination){ j, cfg->state_dir, job->to }, job);
	}
	json_decref(entries);
	return err;
}

/* The status has what it finds, and a run reports a destination that fails. */
static int ask_destination(struct snapshot_job *j, struct error *)
{
	struct question *q = (struct question *)j->rq.task;
	json_t *own;
	int err = config_keeper_get(false, &j->cancel, &own);

	if (own)
		err = compare_copies(j, q->cfg, config_backup_named(q->cfg, q->job), own);
	json_decref(own);
	q->answered = !err && !j->cancel;
	return 0;
}

static void end_question(struct snapshot_task *task)
{
	struct question *q = (struct question *)task;

	config_free(q->cfg);
	q->retry_ms = min_u64(2 * q->retry_ms ?: RETRY_FIRST_MS, RETRY_MAX_MS);
	q->due_ms = monotonic_ms() + q->retry_ms;
	q->running = false;
}

static void list_questions(const struct config *cfg)
{
	questions = must_alloc(cfg->nbackups + 1, sizeof(*questions));
	/* Gateways keep their configuration in Ceph, and are not recovered from a destination. */
	for (; !cfg->cluster.name && nquestions < cfg->nbackups; nquestions++) {
		struct question *q = &questions[nquestions];

		q->task = (struct snapshot_task){ "backup check", ask_destination, end_question };
		(void)snprintf(q->job, sizeof(q->job), "%s", cfg->backups[nquestions].name);
	}
}

void backup_check_takeover(const struct config *cfg)
{
	struct error ignored;
	uint64_t job;

	if (!questions)
		list_questions(cfg);
	for (struct question *q = questions; q < questions + nquestions; q++) {
		/* One at a time, so that they take few of the places for jobs. */
		if (q->running)
			return;
		if (q->answered || monotonic_ms() < q->due_ms ||
		    !config_backup_named(cfg, q->job) || config_keeper_may_be_held())
			continue;
		q->running = true;
		q->cfg = config_share(cfg);
		(void)snapshot_job_start(
			&(struct snapshot_request){ SNAPSHOT_TASK, .task = &q->task }, &job,
			&ignored);
		return;
	}
}
