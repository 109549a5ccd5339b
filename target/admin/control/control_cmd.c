/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "target/admin/control/control_job.h"
#include "target/admin/control/control_route.h"
#include "target/admin/control/control_rq.h"
#include "target/admin/control/control_send.h"
#include "target/admin/health/notifier.h"
#include "target/admin/health/timeline.h"
#include "target/admin/health/timeline.h"
#include "target/admin/live/config_watch.h"
#include "target/runtime/log/log.h"
#include "target/serve/snapshot/snapshot.h"
#include "target/admin/status/query_paths.h"
#include "target/admin/status/query_times.h"

static uint64_t started_ms;

void control_cmd_init(int wake)
{
	control_job_init(wake);
	if (!started_ms)
		started_ms = reactor_now_ms();
}

uint64_t control_started_ms(void)
{
	return started_ms;
}

void control_set_started_ms(uint64_t ms)
{
	started_ms = ms;
}

void control_look(void)
{
	struct visit visit;

	visit_begin(&visit);
	if (daemon_cfg()) {
		json_t *status = query_status_json(0);

		timeline_observe(status);
		json_decref(status);
		query_log_paths();
	}
	visit_end(&visit);
}

uint64_t control_uptime_ms(void)
{
	return reactor_now_ms() - started_ms;
}

/* ---- commands -------------------------------------------------------------------------------- */

static json_t *cmd_status(struct control_request *rq)
{
	config_watch_refresh();
	return control_answer(query_status_json(control_uptime_ms()));
}

static json_t *cmd_problem_list(struct control_request *rq)
{
	json_t *status, *result;

	config_watch_refresh();
	status = query_status_json(0);
	result = json_pack("{s:O}", "problems", json_object_get(status, "problems"));
	json_decref(status);
	return control_answer(result);
}

static json_t *cmd_history(struct control_request *rq)
{
	if (control_flag(rq, "load"))
		return control_load(rq);
	if (control_number(rq, "until") || control_number(rq, "step"))
		return control_error("bad_request", NULL,
				     "events have no --until or --step (expected with --load)");
	return control_history(rq);
}

static json_t *cmd_pair_moved(struct control_request *rq)
{
	const bool taken =
		timeline_explain_move(control_text(rq, "reason"), control_flag(rq, "planned"));

	return control_answer(json_pack("{s:b}", "again", !taken));
}

static json_t *cmd_top(struct control_request *rq)
{
	return control_answer(query_top_json());
}

static json_t *cmd_notify_test(struct control_request *rq)
{
	struct config *cfg = config_share(daemon_cfg());
	struct error e;
	json_t *sent;

	visit_end(rq->visit); /* a slow command must not delay the closing of LUNs */
	sent = notifier_test(cfg, control_job_alive, &e);
	visit_begin(rq->visit);
	config_free(cfg);
	if (*e.text)
		return control_error("failed", "it runs with the daemon's user and restrictions",
				     "%s", e.text);
	if (!sent || json_array_size(sent))
		return control_answer(json_pack("{s:o}", "sent", sent));
	json_decref(sent);
	return control_error("refused", "see 'holdfast help notify set'",
			     "no mail, webhook or 'notify' command is configured");
}

static json_t *cmd_lun_list(struct control_request *rq)
{
	const bool brief = control_flag(rq, "brief");

	if (control_text(rq, "target") && !brief)
		return control_error("bad_request", NULL, "\"target\" needs \"brief\"");
	return brief ? control_lun_brief(rq) : control_lun_list(rq);
}

#define ARGS(...)	  ((const struct control_arg[]){ __VA_ARGS__, { NULL } })
#define FLAG(name)	  { name, ARG_FLAG }
#define NUMBER(name, ...) { name, ARG_NUMBER, __VA_ARGS__ }
#define TEXT(name, ...)	  { name, ARG_TEXT, __VA_ARGS__ }
#define OBJECT(name, ...) { name, ARG_OBJECT, __VA_ARGS__ }
#define LIST(name, ...)	  { name, ARG_LIST, __VA_ARGS__ }
#define REQUIRED	  .required = true
#define OPTIONAL_LUN	  { "lun", ARG_LUN }
#define LUN		  { "lun", ARG_LUN, REQUIRED }
#define READY_LUN	  { "lun", ARG_LUN, REQUIRED, .ready = true }
#define FORCE		  FLAG("force")
#define DRY_RUN		  FLAG("dry_run")
#define BACKUP		  TEXT("source"), TEXT("version") /* the source is a job or a destination */

static const struct control_cmd cmds[] = {
	{ "status", NULL, WAITS_NOT, cmd_status },
	{ "top", NULL, WAITS_NOT, cmd_top },
	{ "problem list", NULL, WAITS_NOT, cmd_problem_list },
	{ "problem ack", ARGS(TEXT("kind", REQUIRED), TEXT("subject"), OBJECT("seen")), WAITS_STATE,
	  control_problem_ack, .route = { TO_PEERS, .changes = true } },
	{ "problem unack", ARGS(TEXT("kind", REQUIRED), TEXT("subject"), OBJECT("seen")),
	  WAITS_STATE, control_problem_unack, .route = { TO_PEERS, .changes = true } },
	{ "history",
	  ARGS(NUMBER("since", .expected = "seconds since 1970, 1 or more"), FLAG("load"),
	       NUMBER("until", .expected = "seconds since 1970, 1 or more"), NUMBER("step")),
	  WAITS_STATE, cmd_history, .route = { TO_PEERS } },
	{ "pair moved", ARGS(TEXT("reason", REQUIRED), FLAG("planned")), WAITS_NOT,
	  cmd_pair_moved },
	{ "notify test", NULL, WAITS_DISKS, cmd_notify_test },
	{ "target list", NULL, WAITS_NOT, control_target_list },
	{ "target show", ARGS(TEXT("target")), WAITS_NOT, control_target_show },
	{ "host list", NULL, WAITS_NOT, control_host_list },
	{ "host show", ARGS(TEXT("host")), WAITS_NOT, control_host_show },
	{ "host paths", ARGS(TEXT("host")), WAITS_NOT, control_host_paths },
	{ "host forget-paths", ARGS(TEXT("host", REQUIRED)), WAITS_NOT, control_host_forget_paths,
	  .route = { TO_ALL, .changes = true } },
	{ "host admit", ARGS(TEXT("host"), FLAG("all"), FORCE), WAITS_STATE, control_host_admit,
	  .route = { TO_ALL, .changes = true } },
	{ "can-stop", NULL, WAITS_NOT, control_can_stop },
	{ "host logins", ARGS(TEXT("host")), WAITS_NOT, control_host_logins },
	{ "config show", NULL, WAITS_DISKS, control_config_show },
	{ "portal list", NULL, WAITS_NOT, control_portal_list },
	{ "lun show", ARGS(LUN), WAITS_NOT, control_lun_show },
	{ "session list", NULL, WAITS_NOT, control_session_list },
	{ "session close", ARGS(TEXT("initiator"), NUMBER("tsih"), TEXT("target"), FORCE),
	  WAITS_NOT, control_session_close, .route = { TO_ALL, .changes = true } },
	{ "reload", ARGS(TEXT("file"), TEXT("by"), FORCE, DRY_RUN), WAITS_DISKS, control_reload },
	{ "upgrade", ARGS(FORCE, DRY_RUN), WAITS_NOT, control_upgrade },
	{ "lun list", ARGS(OPTIONAL_LUN, FLAG("brief"), TEXT("target"), FLAG("owner")), WAITS_NOT,
	  cmd_lun_list, .route = { TO_OWNER, .list = "luns", .only_with = "owner" } },
	{ "lun space",
	  ARGS(TEXT("directory"), TEXT("pool"), TEXT("namespace"), TEXT("ceph_conf"), TEXT("user"),
	       TEXT("target")),
	  WAITS_DISKS, control_lun_space },
	{ "lun delete", ARGS(LUN, TEXT("file"), FORCE, DRY_RUN), WAITS_LUN, control_lun_delete,
	  .route = { TO_SERVING_OWNER } },
	{ "lun activity", ARGS(LUN), WAITS_NOT, control_lun_activity, .route = { TO_OWNER } },
	{ "lun purge", ARGS(TEXT("name", REQUIRED)), WAITS_DISKS, control_lun_purge },
	{ "lun number", ARGS(TEXT("target")), WAITS_STATE, control_lun_number,
	  .route = { TO_ALL } },
	{ "initiator forget", ARGS(TEXT("target"), TEXT("initiator"), LIST("luns"), FORCE, DRY_RUN),
	  WAITS_STATE, control_initiator_forget, .route = { TO_ALL } },
	{ "lun recover", ARGS(READY_LUN), WAITS_LUN, control_lun_recover, control_lun_after,
	  .route = { TO_OWNER, .changes = true } },
	{ "lun resize", ARGS(READY_LUN, NUMBER("size", .expected = "a number of bytes, 1 or more")),
	  WAITS_LUN, control_lun_resize, .route = { TO_SERVING_OWNER, .changes = true } },
	{ "lun adopt", ARGS(LUN), WAITS_LUN, control_lun_adopt,
	  .route = { TO_OWNER, .changes = true } },
	{ "snapshot create", ARGS(LIST("luns"), FLAG("temporary"), TEXT("snapshot"), DRY_RUN),
	  WAITS_NOT, control_snapshot_create, .route = { TO_SERVING_OWNER, .changes = true } },
	{ "snapshot list", ARGS(OPTIONAL_LUN), WAITS_DISKS, control_snapshot_list,
	  .route = { TO_OWNER, .list = "luns" } },
	{ "snapshot delete", ARGS(LUN, TEXT("snapshot"), DRY_RUN), WAITS_NOT,
	  control_snapshot_delete, .route = { TO_SERVING_OWNER, .changes = true } },
	{ "snapshot rollback",
	  ARGS(LUN, TEXT("snapshot"), FLAG("no_snapshot"), FLAG("resize"), FORCE, DRY_RUN),
	  WAITS_NOT, control_snapshot_rollback },
	{ "snapshot clone", ARGS(LUN, TEXT("snapshot"), TEXT("clone"), DRY_RUN), WAITS_NOT,
	  control_snapshot_clone, .route = { TO_SERVING_OWNER, .changes = true } },
	{ "snapshot send", ARGS(LUN, TEXT("snapshot"), TEXT("base"), DRY_RUN), WAITS_NOT,
	  control_snapshot_send },
	{ "snapshot job", ARGS(NUMBER("job", REQUIRED)), WAITS_NOT, control_snapshot_job,
	  .route = { TO_ALL } },
	{ "backup list", NULL, WAITS_NOT, control_backup_list,
	  .route = { TO_OWNER, .list = "jobs" } },
	{ "backup run", ARGS(BACKUP, FORCE, TEXT("release")), WAITS_NOT, control_backup_run,
	  .route = { TO_SERVING_OWNER, .changes = true } },
	{ "backup key", ARGS(BACKUP, TEXT("min_age")), WAITS_NOT, control_backup_request },
	{ "backup check", ARGS(BACKUP), WAITS_NOT, control_backup_request },
	{ "backup versions", ARGS(BACKUP, TEXT("name"), TEXT("reader")), WAITS_NOT,
	  control_backup_request },
	{ "backup verify", ARGS(BACKUP, TEXT("name"), TEXT("reader")), WAITS_NOT,
	  control_backup_request, .route = { TO_OWNER, .changes = true } },
	{ "backup delete", ARGS(BACKUP, TEXT("name")), WAITS_NOT, control_backup_request,
	  .route = { TO_OWNER, .changes = true } },
	{ "backup restore",
	  ARGS(LUN, BACKUP, TEXT("name"), FLAG("new_device"), FLAG("no_snapshot"), FLAG("salvage"),
	       FLAG("rehearsal"), FLAG("new_identity"), FLAG("serve_early"), TEXT("reader"), FORCE,
	       DRY_RUN),
	  WAITS_NOT, control_backup_restore },
	{ "backup resume", ARGS(LUN, FLAG("accept_data_loss"), FORCE), WAITS_LUN,
	  control_backup_resume },
	{ "backup relocate", ARGS(LUN, TEXT("source", REQUIRED)), WAITS_NOT,
	  control_backup_relocate },
	{ "backup fill",
	  ARGS(LUN, BACKUP, TEXT("name"), TEXT("reader"), TEXT("cloning", REQUIRED),
	       TEXT("path", REQUIRED), LIST("ranges", REQUIRED), NUMBER("data_offset")),
	  WAITS_NOT, control_backup_fill },
	{ "lun moved",
	  ARGS(LUN, TEXT("cloning", REQUIRED), TEXT("path", REQUIRED), FLAG("forget_failures"),
	       FLAG("lost_data")),
	  WAITS_LUN, control_lun_moved },
	{ "lun mirror", ARGS(LUN, TEXT("path", REQUIRED), NUMBER("data_offset"), FLAG("find")),
	  WAITS_NOT, control_lun_mirror },
	{ "lun mirrored", ARGS(LUN, TEXT("path", REQUIRED), TEXT("snapshots_dir")), WAITS_LUN,
	  control_lun_mirrored },
	{ "job list", NULL, WAITS_NOT, control_job_list, .route = { TO_ALL } },
	{ "job cancel", ARGS(NUMBER("job", REQUIRED), FORCE), WAITS_DISKS, control_job_cancel,
	  .route = { TO_ALL, .changes = true } },
	{ "pr show", ARGS(OPTIONAL_LUN), WAITS_NOT, control_pr_show,
	  .route = { TO_OWNER, .list = "luns" } },
	{ "pr history", ARGS(OPTIONAL_LUN, NUMBER("last")), WAITS_STATE, control_pr_history,
	  .route = { TO_OWNER, .list = "luns" } },
	{ "pr export", ARGS(READY_LUN), WAITS_NOT, control_pr_export,
	  .route = { TO_SERVING_OWNER } },
	{ "pr import",
	  ARGS(READY_LUN, FORCE,
	       OBJECT("document", REQUIRED, .expected = "an object from pr export")),
	  WAITS_LUN, control_pr_import, control_pr_after,
	  .route = { TO_SERVING_OWNER, .changes = true } },
	{ "pr prune",
	  ARGS(READY_LUN, FORCE, DRY_RUN, FLAG("holder"),
	       NUMBER("older_than", .expected = "a number of seconds, 1 or more")),
	  WAITS_STATE, control_pr_prune, control_pr_pruned,
	  .route = { TO_SERVING_OWNER, .changes = true } },
	{ "pr clear", ARGS(READY_LUN, FORCE), WAITS_LUN, control_pr_clear, control_pr_after,
	  .route = { TO_SERVING_OWNER, .changes = true } },
	{ "cluster status", NULL, WAITS_NOT, control_cluster_status },
	{ "cluster move", ARGS(LUN, TEXT("gateway", REQUIRED), FORCE), WAITS_CEPH,
	  control_cluster_move },
	{ "cluster maintenance", ARGS(FLAG("away"), FORCE), WAITS_CEPH,
	  control_cluster_maintenance },
	{ "cluster redefine", ARGS(LUN), WAITS_CEPH, control_cluster_redefine },
	{ "cluster forget", ARGS(TEXT("gateway", REQUIRED)), WAITS_CEPH, control_cluster_forget },
	{ "cluster config", ARGS(TEXT("name"), FLAG("copy")), WAITS_CEPH, control_cluster_config },
	{ "cluster commit", ARGS(OBJECT("document", REQUIRED), TEXT("by"), FORCE, DRY_RUN),
	  WAITS_CEPH, control_cluster_commit },
	{ "cluster check", ARGS(OBJECT("document", REQUIRED), FORCE), WAITS_DISKS,
	  control_cluster_check, .route = { TO_PEERS } },
	{ "cluster await", ARGS(OBJECT("document", REQUIRED)), WAITS_CEPH, control_cluster_await,
	  .route = { TO_PEERS } },
	{ "witness show", ARGS(OPTIONAL_LUN), WAITS_NOT, control_witness_show,
	  .route = { TO_OWNER, .list = "luns" } },
	{ "witness log",
	  ARGS(OPTIONAL_LUN, NUMBER("last"),
	       NUMBER("since", .expected = "seconds since 1970, 1 or more"), OBJECT("after"),
	       FLAG("brief")),
	  WAITS_STATE, control_witness_log, .route = { TO_OWNER, .list = "luns" } },
	{ "witness explain", ARGS(OPTIONAL_LUN), WAITS_NOT, control_witness_explain,
	  .route = { TO_OWNER, .list = "luns" } },
};

static const struct control_cmd *cmd_find(const char *name)
{
	for (unsigned i = 0; i < sizeof(cmds) / sizeof(cmds[0]); i++)
		if (!strcmp(cmds[i].name, name))
			return &cmds[i];
	return NULL;
}

static const struct {
	json_type json;
	const char *expected;
} types[] = {
	[ARG_FLAG] = { JSON_TRUE, "true or false" },
	[ARG_NUMBER] = { JSON_INTEGER, "a number of 1 or more" },
	[ARG_TEXT] = { JSON_STRING, "a string" },
	[ARG_OBJECT] = { JSON_OBJECT, "an object" },
	[ARG_LIST] = { JSON_ARRAY, "a list" },
	[ARG_LUN] = { JSON_STRING, "a string such as \"TARGET/LUN\"" },
};

static const struct control_arg *arg_find(const struct control_cmd *cmd, const char *name)
{
	for (const struct control_arg *a = cmd->args; a && a->name; a++)
		if (!strcmp(a->name, name))
			return a;
	return NULL;
}

/* Checks one member of the request. Returns an error or NULL. */
static json_t *arg_take(struct control_request *rq, const char *key, json_t *v)
{
	const struct control_arg *a = arg_find(rq->cmd, key);
	json_t *error = NULL;

	if (!a)
		return control_error("bad_request", NULL, "%s takes no \"%.100s\"", rq->cmd->name,
				     key);
	if ((json_is_false(v) ? JSON_TRUE : json_typeof(v)) != types[a->type].json ||
	    (a->type == ARG_NUMBER && json_integer_value(v) < 1))
		return control_error("bad_request", NULL, "\"%s\" is not %s", key,
				     a->expected ?: types[a->type].expected);
	if (a->type == ARG_LUN)
		rq->lu = control_lu_find(json_string_value(v), &error);
	return error;
}

/* Fills rq from the members of the request. Returns an error or NULL. */
static json_t *args_get(struct control_request *rq, json_t *j)
{
	json_t *error, *v;
	const char *key;

	json_object_foreach(j, key, v) {
		error = strcmp(key, "cmd") ? arg_take(rq, key, v) : NULL;
		if (error)
			return error;
	}
	for (const struct control_arg *a = rq->cmd->args; a && a->name; a++)
		if (a->required && !json_object_get(j, a->name))
			return control_error("bad_request", NULL, "%s needs \"%s\" (expected %s)",
					     rq->cmd->name, a->name,
					     a->expected ?: types[a->type].expected);
	rq->whole = j;
	rq->force = control_flag(rq, "force");
	rq->dry_run = control_flag(rq, "dry_run");
	return NULL;
}

/* Takes over the request. */
static json_t *cmd_run(struct control_request *rq, json_t *request, struct control_job **job)
{
	json_t *a;

	if (rq->cmd->waits || rq->route) {
		*job = control_job_begin(rq, request);
		return *job ? NULL : control_error("internal", NULL, "out of memory");
	}
	a = rq->cmd->run(rq);
	json_decref(request);
	return a;
}

static json_t *cmd_begin(const char *line, size_t len, struct control_request *rq,
			 struct control_job **job)
{
	const char *name;
	json_error_t err;
	json_t *j = json_loadb(line, len, JSON_REJECT_DUPLICATES, &err), *a;

	*job = NULL;
	if (!j)
		return control_error("bad_request", NULL,
				     "the request is no JSON object in one line: %s", err.text);
	name = json_string_value(json_object_get(j, "cmd"));
	rq->cmd = name ? cmd_find(name) : NULL;
	if (!name)
		a = control_error("bad_request", NULL,
				  "the request has no \"cmd\" that is a string");
	else if (!rq->cmd)
		a = control_error("unknown_command", NULL,
				  "holdfastd %s does not know the command \"%.100s\"",
				  HOLDFAST_VERSION, name);
	else
		a = args_get(rq, j);
	a = a ?: control_route_choose(rq);
	if (!a && !rq->route && rq->lu && arg_find(rq->cmd, "lun")->ready)
		a = control_lun_unready(rq->lu);
	if (!a)
		return cmd_run(rq, j, job);
	json_decref(j);
	return a;
}

json_t *control_cmd_begin(const char *line, size_t len, const struct ucred *who, int *fd,
			  struct control_job **job)
{
	struct visit visit;
	struct control_request rq = { .who = who, .visit = &visit, .fd = fd };
	json_t *a;

	visit_begin(&visit);
	a = cmd_begin(line, len, &rq, job);
	visit_end(&visit);
	return a;
}
