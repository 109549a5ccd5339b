/* SPDX-License-Identifier: Apache-2.0 */
/* Commands for backups. All but "backup list" start a job, which "snapshot job" polls. */
#include "target/backup/backup.h"
#include "target/backup/live_move.h"
#include "target/backup/live_restore.h"
#include "target/config/config_text.h"
#include "target/admin/control/control_rq.h"
#include "target/admin/health/problem_list.h"
#include "target/runtime/log/log.h"
#include "target/admin/status/query_backup.h"

enum { MIN_AGE_MAX_S = 520 * 7 * 86400 };

json_t *control_backup_list(struct control_request *rq)
{
	struct problem_list problems = { 0 };
	json_t *result = query_backups_json(&problems);

	problem_list_free(&problems);
	return control_answer(result);
}

static json_t *started(const struct control_request *rq, uint64_t job)
{
	log_info("event=admin cmd=\"%s\" source=%s name=%s version=%s uid=%d pid=%d", rq->cmd->name,
		 LOG_Q(control_text(rq, "source")), control_text(rq, "name") ?: "-",
		 LOG_Q(control_text(rq, "version") ?: "-"), (int)rq->who->uid, (int)rq->who->pid);
	return control_answer(
		json_pack("{s:I, s:s}", "job", (json_int_t)job, "stage", "preparing"));
}

json_t *control_backup_run(struct control_request *rq)
{
	struct error e;
	uint64_t job;

	return backup_start_run(control_text(rq, "source") ?: "", rq->force,
				control_text(rq, "release"), &job, &e)
		       ? control_snapshot_error(&e)
		       : started(rq, job);
}

json_t *control_backup_request(struct control_request *rq)
{
	const char *age = control_text(rq, "min_age") ?: "1w";
	struct backup_request what = { control_text(rq, "source") ?: "", control_text(rq, "name"),
				       control_text(rq, "version"),
				       .reader = control_text(rq, "reader") };
	struct error e;
	uint64_t job;

	if (!text_seconds(age, &what.min_age) || what.min_age > MIN_AGE_MAX_S)
		return control_error("bad_request", NULL,
				     "found the minimum age \"%.100s\" (expected 0s to 520w)", age);
	return backup_start_request(rq->cmd->name, &what, &job, &e) ? control_snapshot_error(&e)
								    : started(rq, job);
}

json_t *control_backup_restore(struct control_request *rq)
{
	const struct backup_request what = { control_text(rq, "source") ?: "",
					     control_text(rq, "name") ?: rq->lu->id.name,
					     control_text(rq, "version"),
					     .reader = control_text(rq, "reader"),
					     .salvage = control_flag(rq, "salvage"),
					     .rehearsal = control_flag(rq, "rehearsal") };
	struct snapshot_request into = { .sets = { rq->lu->snapshots },
					 .nsets = 1,
					 .dry_run = rq->dry_run,
					 .overwrite = rq->force || rq->dry_run,
					 .new_device = control_flag(rq, "new_device"),
					 .new_identity = control_flag(rq, "new_identity"),
					 .serve_early = control_flag(rq, "serve_early"),
					 .no_snapshot = control_flag(rq, "no_snapshot") };
	struct error e;
	uint64_t job;

	return backup_start_restore(&what, &into, &job, &e) ? control_snapshot_error(&e)
							    : started(rq, job);
}

json_t *control_backup_resume(struct control_request *rq)
{
	struct snapshot_set *s = rq->lu->snapshots;
	const bool accepts = control_flag(rq, "accept_data_loss");
	struct error e;

	if (accepts ? live_restore_accept_loss(s, rq->force, &e) : live_restore_resume(s, &e))
		return control_snapshot_error(&e);
	if (accepts)
		log_info("event=admin cmd=\"%s\" lun=%s accept_data_loss=1 uid=%d pid=%d",
			 rq->cmd->name, rq->lu->id.name, (int)rq->who->uid, (int)rq->who->pid);
	return control_answer(json_object());
}

json_t *control_backup_relocate(struct control_request *rq)
{
	const struct backup_request what = { control_text(rq, "source") ?: "" };
	struct error e;
	uint64_t job;

	return backup_start_relocation(&what, rq->lu->snapshots, &job, &e)
		       ? control_snapshot_error(&e)
		       : started(rq, job);
}

static struct backup_move move_of(const struct control_request *rq)
{
	return (struct backup_move){
		control_text(rq, "cloning"),   control_text(rq, "path"),
		control_member(rq, "ranges"),  control_flag(rq, "forget_failures"),
		control_flag(rq, "lost_data"), (uint64_t)control_number(rq, "data_offset")
	};
}

json_t *control_backup_fill(struct control_request *rq)
{
	const struct backup_request what = { control_text(rq, "source") ?: "",
					     control_text(rq, "name") ?: rq->lu->id.name,
					     control_text(rq, "version"),
					     .reader = control_text(rq, "reader") };
	const struct backup_move move = move_of(rq);
	struct error e;
	uint64_t job;

	return backup_start_fill(&what, rq->lu->snapshots, &move, &job, &e)
		       ? control_snapshot_error(&e)
		       : started(rq, job);
}

json_t *control_lun_moved(struct control_request *rq)
{
	const struct backup_move move = move_of(rq);
	struct error e;

	return backup_adopt_copy(rq->lu->snapshots, &move, &e) ? control_snapshot_error(&e)
							       : control_answer(json_object());
}

json_t *control_lun_mirror(struct control_request *rq)
{
	const struct store_place to = { .path = control_text(rq, "path"),
					.offset = (uint64_t)control_number(rq, "data_offset"),
					.raw = true };
	struct error e;
	uint64_t job;

	if (*to.path != '/')
		return control_error("bad_request", NULL,
				     "found the path \"%.100s\" (expected an absolute one)",
				     to.path);
	if (control_flag(rq, "find") ? live_move_find(rq->lu, to.path, &job, &e)
				     : live_move_start(rq->lu, to, &job, &e))
		return control_snapshot_error(&e);
	log_info("event=admin cmd=\"lun mirror\" lun=%s path=%s uid=%d pid=%d", rq->lu->id.name,
		 LOG_Q(to.path), (int)rq->who->uid, (int)rq->who->pid);
	return control_answer(
		json_pack("{s:I, s:s}", "job", (json_int_t)job, "stage", "preparing"));
}

json_t *control_lun_mirrored(struct control_request *rq)
{
	struct error e;

	if (live_move_offer(rq->lu, control_text(rq, "path"), control_text(rq, "snapshots_dir"),
			    &e))
		return control_snapshot_error(&e);
	return control_answer(json_object());
}
