/* SPDX-License-Identifier: Apache-2.0 */
#include "target/control/query_backup.h"

#include <time.h>

#include "target/backup/backup.h"
#include "target/config/config_backup.h"
#include "target/config/config_schema.h"
#include "target/control/query_snapshot.h"
#include "target/manage/daemon_state.h"

static const char *const states[] = { [BACKUP_OK] = "ok",
				      [BACKUP_ELSEWHERE] = "elsewhere",
				      [BACKUP_NONE] = "none",
				      [BACKUP_FAILED] = "failed",
				      [BACKUP_OVERDUE] = "overdue" };

static void put_names(json_t *o, const char *member, char *const *names, unsigned n)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < n; i++)
		json_array_append_new(list, json_text(names[i]));
	json_object_set_new(o, member, list);
}

static json_t *job_json(const struct config *cfg, const struct config_backup *b,
			const struct backup_status *s)
{
	static const char *const keep[KEEP_RULES] = { "keep_last", "keep_hourly", "keep_daily",
						      "keep_weekly", "keep_monthly" };
	json_t *o = json_pack("{s:s, s:[], s:s}", "name", b->name, "luns", "to", b->to);
	const int64_t now = time(NULL);
	char every[32];

	for (unsigned i = 0; i < b->nluns; i++)
		json_array_append_new(json_object_get(o, "luns"), json_text(b->luns[i]));
	json_put_string(o, "every", schema_seconds_text(b->every, every, sizeof(every)));
	json_put_string(o, "at", b->at);
	json_put_bool(o, "manual", b->manual);
	for (unsigned i = 0; i < KEEP_RULES; i++)
		json_put_int(o, keep[i], b->keep[i]);
	json_put_int(o, "bandwidth", b->bandwidth);
	json_put_string(o, "state", states[s->state]);
	json_put_bool(o, "running", s->running);
	query_put_seconds(o, "last_success", s->success);
	json_object_set_new(o, "age_s",
			    s->success ? json_integer(now > s->success ? now - s->success : 0)
				       : json_null());
	json_put_int(o, "duration_s", (uint64_t)s->duration);
	json_put_int(o, "sent", s->sent);
	query_put_seconds(o, "next", s->running ? 0 : s->next);
	json_put_string(o, "error", *s->error ? s->error : NULL);
	put_names(o, "listed_luns", b->listed, b->nlisted);
	put_names(o, "targets", b->targets, b->ntargets);
	put_names(o, "exclude", b->exclude, b->nexclude);
	json_put_string(o, "leader", config_backup_leader(cfg, b));
	json_object_set_new(o, "skipped", s->partial ? backup_skipped_luns(b) : json_array());
	return o;
}

/* Rises when the newest backup is 4, 8, 16, ... intervals old. */
static int age_degree(const struct config_backup *b, const struct backup_status *s)
{
	int degree = 0;

	if (b->manual || !b->every || !s->success)
		return 0;
	for (int64_t n = (time(NULL) - s->success) / (int64_t)b->every; n >= 4; n /= 2)
		degree++;
	return degree;
}

static json_t *warning_json(const struct config_backup *b, const struct backup_status *s)
{
	static const char *const texts[] = {
		[BACKUP_OK] = "backup: ",
		[BACKUP_NONE] = "there is no backup yet",
		[BACKUP_FAILED] = "backup failed: ",
		[BACKUP_OVERDUE] = "the newest backup is older than its interval"
	};
	const char *advice = *s->advice		     ? s->advice
			     : s->state == BACKUP_OK ? "see 'holdfast backup list'"
			     : s->running	     ? "it is running; see 'holdfast job list'"
						     : "start it with 'holdfast backup run'";
	char text[SNAPSHOT_TEXT_MAX + 64];

	snprintf(text, sizeof(text), "%s%s", texts[s->state],
		 s->state == BACKUP_OK ? s->warning : s->error);
	return json_pack("{s:s, s:s, s:o, s:o, s:i}", "name", b->name, "kind",
			 s->state == BACKUP_OK ? "retention" : states[s->state], "text",
			 json_text(text), "advice", json_text(advice), "degree", age_degree(b, s));
}

static json_t *damage_json(const struct config_backup *b, const struct backup_status *s)
{
	return json_pack("{s:s, s:s, s:o, s:s}", "name", b->name, "kind", "damaged", "text",
			 json_text(s->damage), "advice",
			 "check the destination's disk. A run heals the blocks that the LUN still "
			 "has; 'holdfast backup delete' removes a version that stays damaged");
}

/* Takes over the text. */
static void add_warning(json_t *warnings, const struct config_backup *b, const char *kind,
			json_t *text, const char *advice)
{
	json_array_append_new(warnings, json_pack("{s:s, s:s, s:o, s:s}", "name", b->name, "kind",
						  kind, "text", text, "advice", advice));
}

/* Another run does not end these. */
static void add_setup_warnings(json_t *warnings, const struct config *cfg,
			       const struct config_backup *b, const struct backup_status *s)
{
	const char *renamed = NULL, *name = backup_replaced_lun(cfg, b, &renamed);

	if (name)
		add_warning(warnings, b, "renamed",
			    json_sprintf("LUN %s has no backup: the job has followed the previous "
					 "disk of that name, now %s",
					 name, renamed),
			    "change its luns with 'holdfast backup set'");
	if (s->not_mounted)
		add_warning(warnings, b, "not_mounted",
			    json_sprintf("nothing is mounted at %s, so the backups are on the root "
					 "file system",
					 b->to),
			    "mount it, move the backups there, and run the job; or use 'holdfast "
			    "problem ack'");
}

json_t *query_backups_json(void)
{
	const struct config *cfg = daemon_cfg();
	json_t *jobs = json_array(), *warnings = json_array();

	for (unsigned i = 0; i < cfg->nbackups; i++) {
		struct backup_status s;

		backup_status(&cfg->backups[i], &s);
		json_array_append_new(jobs, job_json(cfg, &cfg->backups[i], &s));
		if (*s.warning || (s.state != BACKUP_OK && s.state != BACKUP_ELSEWHERE))
			json_array_append_new(warnings, warning_json(&cfg->backups[i], &s));
		if (*s.damage && (s.state != BACKUP_FAILED || s.partial))
			json_array_append_new(warnings, damage_json(&cfg->backups[i], &s));
		if (s.state != BACKUP_ELSEWHERE)
			add_setup_warnings(warnings, cfg, &cfg->backups[i], &s);
	}
	return json_pack("{s:o, s:o, s:o}", "jobs", jobs, "warnings", warnings, "without_backup",
			 backup_missing_luns(cfg));
}
