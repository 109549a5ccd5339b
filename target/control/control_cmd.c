/* SPDX-License-Identifier: Apache-2.0 */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/control/control_job.h"
#include "target/control/control_route.h"
#include "target/control/control_rq.h"
#include "target/control/control_send.h"
#include "target/control/notifier.h"
#include "target/control/query_times.h"
#include "target/live/config_watch.h"
#include "target/observe/paths.h"
#include "target/log/log.h"
#include "target/snapshot/snapshot.h"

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
	unsigned n;

	visit_begin(&visit);
	free(query_lus(NULL, &n));
	paths_log();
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

static json_t *cmd_top(struct control_request *rq)
{
	return control_answer(query_top_json());
}

static json_t *cmd_notify_test(struct control_request *rq)
{
	const char *configured = daemon_cfg()->notify;
	struct snapshot_error e;
	char *command;
	int err;

	if (!configured)
		return control_error("refused", "add it, and run 'holdfast reload'",
				     "the configuration has no key 'notify'");
	command = strdup(configured);
	if (!command)
		return control_answer(NULL);
	visit_end(rq->visit); /* a slow command must not delay the closing of LUNs */
	err = notifier_test(command, control_job_alive, &e);
	visit_begin(rq->visit);
	free(command);
	if (err)
		return control_error("failed", "it runs with the daemon's user and restrictions",
				     "%s", e.text);
	return control_answer(json_object());
}

static json_t *cmd_lun_list(struct control_request *rq)
{
	if (rq->target && !rq->brief)
		return control_error("bad_request", NULL, "\"target\" needs \"brief\"");
	return rq->brief ? control_lun_brief(rq) : control_lun_list(rq);
}

enum {
	ONE_LUN = ARG_LUN | ARG_LUN_NEEDED | ARG_LUN_READY,
	ONE_SNAPSHOT = ARG_LUN | ARG_LUN_NEEDED | ARG_SNAPSHOT
};

static const struct control_cmd cmds[] = {
	{ "status", 0, WAITS_NOT, cmd_status, NULL },
	{ "top", 0, WAITS_NOT, cmd_top, NULL },
	{ "notify test", 0, WAITS_DISKS, cmd_notify_test, NULL },
	{ "target list", 0, WAITS_NOT, control_target_list, NULL },
	{ "target show", ARG_TARGET, WAITS_NOT, control_target_show, NULL },
	{ "host list", 0, WAITS_NOT, control_host_list, NULL },
	{ "host show", ARG_HOST, WAITS_NOT, control_host_show, NULL },
	{ "host logins", ARG_HOST, WAITS_NOT, control_host_logins, NULL },
	{ "portal list", 0, WAITS_NOT, control_portal_list, NULL },
	{ "lun show", ARG_LUN | ARG_LUN_NEEDED, WAITS_NOT, control_lun_show, NULL },
	{ "session list", 0, WAITS_NOT, control_session_list, NULL },
	{ "session close", ARG_SESSION | ARG_TARGET, WAITS_NOT, control_session_close,
	  .route = { TO_ALL, .changes = true } },
	{ "reload", ARG_FILE | ARG_FORCE | ARG_DRY_RUN, WAITS_DISKS, control_reload, NULL },
	{ "upgrade", ARG_FORCE | ARG_DRY_RUN, WAITS_NOT, control_upgrade, NULL },
	{ "lun list", ARG_LUN | ARG_BRIEF | ARG_TARGET | ARG_OWNER, WAITS_NOT, cmd_lun_list,
	  .route = { TO_OWNER, .list = "luns" } },
	{ "lun space", ARG_PLACE | ARG_TARGET, WAITS_DISKS, control_lun_space, NULL },
	{ "lun delete", ARG_LUN | ARG_LUN_NEEDED | ARG_FILE | ARG_FORCE | ARG_DRY_RUN, WAITS_LUN,
	  control_lun_delete, .route = { TO_SERVING_OWNER } },
	{ "lun purge", ARG_NAME, WAITS_DISKS, control_lun_purge, NULL },
	{ "lun number", ARG_TARGET, WAITS_STATE, control_lun_number, .route = { TO_ALL } },
	{ "initiator forget", ARG_TARGET | ARG_FORGET | ARG_FORCE | ARG_DRY_RUN, WAITS_STATE,
	  control_initiator_forget, .route = { TO_ALL } },
	{ "lun recover", ONE_LUN, WAITS_LUN, control_lun_recover, control_lun_after,
	  .route = { TO_OWNER, .changes = true } },
	{ "lun resize", ONE_LUN | ARG_SIZE, WAITS_LUN, control_lun_resize,
	  .route = { TO_SERVING_OWNER, .changes = true } },
	{ "lun adopt", ARG_LUN | ARG_LUN_NEEDED, WAITS_LUN, control_lun_adopt,
	  .route = { TO_OWNER, .changes = true } },
	{ "snapshot create", ARG_CREATE | ARG_SNAPSHOT | ARG_DRY_RUN, WAITS_NOT,
	  control_snapshot_create, .route = { TO_SERVING_OWNER, .changes = true } },
	{ "snapshot list", ARG_LUN, WAITS_DISKS, control_snapshot_list,
	  .route = { TO_OWNER, .list = "luns" } },
	{ "snapshot delete", ONE_SNAPSHOT | ARG_DRY_RUN, WAITS_NOT, control_snapshot_delete,
	  .route = { TO_SERVING_OWNER, .changes = true } },
	{ "snapshot rollback",
	  ONE_SNAPSHOT | ARG_NO_SNAPSHOT | ARG_RESIZE | ARG_FORCE | ARG_DRY_RUN, WAITS_NOT,
	  control_snapshot_rollback, NULL },
	{ "snapshot clone", ONE_SNAPSHOT | ARG_CLONE | ARG_DRY_RUN, WAITS_NOT,
	  control_snapshot_clone, .route = { TO_SERVING_OWNER, .changes = true } },
	{ "snapshot send", ONE_SNAPSHOT | ARG_BASE | ARG_DRY_RUN, WAITS_NOT, control_snapshot_send,
	  NULL },
	{ "snapshot job", ARG_JOB, WAITS_NOT, control_snapshot_job, .route = { TO_ALL } },
	{ "backup list", 0, WAITS_NOT, control_backup_list, .route = { TO_OWNER, .list = "jobs" } },
	{ "backup run", ARG_SOURCE | ARG_FORCE, WAITS_NOT, control_backup_run,
	  .route = { TO_SERVING_OWNER, .changes = true } },
	{ "backup key", ARG_SOURCE, WAITS_NOT, control_backup_request, NULL },
	{ "backup check", ARG_SOURCE, WAITS_NOT, control_backup_request, NULL },
	{ "backup versions", ARG_SOURCE | ARG_NAME, WAITS_NOT, control_backup_request, NULL },
	{ "backup verify", ARG_SOURCE | ARG_NAME, WAITS_NOT, control_backup_request,
	  .route = { TO_OWNER, .changes = true } },
	{ "backup delete", ARG_SOURCE | ARG_NAME, WAITS_NOT, control_backup_request,
	  .route = { TO_OWNER, .changes = true } },
	{ "backup restore",
	  ARG_LUN | ARG_LUN_NEEDED | ARG_SOURCE | ARG_NAME | ARG_NEW_DEVICE | ARG_NO_SNAPSHOT |
		  ARG_FORCE | ARG_DRY_RUN,
	  WAITS_NOT, control_backup_restore, NULL },
	{ "job list", 0, WAITS_NOT, control_job_list, .route = { TO_ALL } },
	{ "job cancel", ARG_JOB | ARG_FORCE, WAITS_DISKS, control_job_cancel,
	  .route = { TO_ALL, .changes = true } },
	{ "pr show", ARG_LUN, WAITS_NOT, control_pr_show, .route = { TO_OWNER, .list = "luns" } },
	{ "pr history", ARG_LUN | ARG_LAST, WAITS_STATE, control_pr_history,
	  .route = { TO_OWNER, .list = "luns" } },
	{ "pr export", ONE_LUN, WAITS_NOT, control_pr_export, .route = { TO_SERVING_OWNER } },
	{ "pr import", ONE_LUN | ARG_FORCE | ARG_DOCUMENT, WAITS_LUN, control_pr_import,
	  control_pr_after, .route = { TO_SERVING_OWNER, .changes = true } },
	{ "pr prune", ONE_LUN | ARG_FORCE | ARG_DRY_RUN | ARG_HOLDER | ARG_OLDER_THAN, WAITS_STATE,
	  control_pr_prune, control_pr_pruned, .route = { TO_SERVING_OWNER, .changes = true } },
	{ "pr clear", ONE_LUN | ARG_FORCE, WAITS_LUN, control_pr_clear, control_pr_after,
	  .route = { TO_SERVING_OWNER, .changes = true } },
	{ "cluster status", 0, WAITS_NOT, control_cluster_status, NULL },
	{ "cluster move", ARG_LUN | ARG_LUN_NEEDED | ARG_GATEWAY | ARG_FORCE, WAITS_CEPH,
	  control_cluster_move, NULL },
	{ "cluster maintenance", ARG_AWAY | ARG_FORCE, WAITS_CEPH, control_cluster_maintenance,
	  NULL },
	{ "cluster redefine", ARG_LUN | ARG_LUN_NEEDED, WAITS_CEPH, control_cluster_redefine,
	  NULL },
	{ "cluster forget", ARG_GATEWAY, WAITS_CEPH, control_cluster_forget, NULL },
	{ "cluster config", ARG_NAME, WAITS_CEPH, control_cluster_config, NULL },
	{ "cluster commit", ARG_DOCUMENT | ARG_FORCE | ARG_DRY_RUN, WAITS_CEPH,
	  control_cluster_commit, NULL },
	{ "cluster check", ARG_DOCUMENT | ARG_FORCE, WAITS_DISKS, control_cluster_check,
	  .route = { TO_PEERS } },
	{ "cluster await", ARG_DOCUMENT, WAITS_CEPH, control_cluster_await, .route = { TO_PEERS } },
	{ "witness show", ARG_LUN, WAITS_NOT, control_witness_show,
	  .route = { TO_OWNER, .list = "luns" } },
	{ "witness log", ARG_LUN | ARG_LAST | ARG_SINCE | ARG_AFTER | ARG_BRIEF, WAITS_STATE,
	  control_witness_log, .route = { TO_OWNER, .list = "luns" } },
	{ "witness explain", ARG_LUN, WAITS_NOT, control_witness_explain,
	  .route = { TO_OWNER, .list = "luns" } },
};

static const struct control_cmd *cmd_find(const char *name)
{
	for (unsigned i = 0; i < sizeof(cmds) / sizeof(cmds[0]); i++)
		if (!strcmp(cmds[i].name, name))
			return &cmds[i];
	return NULL;
}

static json_t *take_lun(struct control_request *rq, json_t *v)
{
	json_t *error = NULL;

	if (!json_is_string(v))
		return control_error("bad_request", NULL,
				     "\"lun\" is not a string (expected \"TARGET/LUN\")");
	rq->lu = control_lu_find(json_string_value(v), &error);
	return error;
}

/* All arguments but "lun": flags, numbers of 1 or more, texts, objects and lists. */
static const struct arg {
	const char *name;
	enum control_arg bit;
	size_t at; /* in struct control_request */
	json_type type;
	const char *expected;
} args[] = {
	{ "force", ARG_FORCE, offsetof(struct control_request, force), JSON_TRUE, "true or false" },
	{ "dry_run", ARG_DRY_RUN, offsetof(struct control_request, dry_run), JSON_TRUE,
	  "true or false" },
	{ "holder", ARG_HOLDER, offsetof(struct control_request, holder), JSON_TRUE,
	  "true or false" },
	{ "brief", ARG_BRIEF, offsetof(struct control_request, brief), JSON_TRUE, "true or false" },
	{ "owner", ARG_OWNER, offsetof(struct control_request, owner), JSON_TRUE, "true or false" },
	{ "away", ARG_AWAY, offsetof(struct control_request, away), JSON_TRUE, "true or false" },
	{ "gateway", ARG_GATEWAY, offsetof(struct control_request, gateway), JSON_STRING,
	  "a string" },
	{ "last", ARG_LAST, offsetof(struct control_request, last), JSON_INTEGER,
	  "a number of 1 or more" },
	{ "older_than", ARG_OLDER_THAN, offsetof(struct control_request, older_than), JSON_INTEGER,
	  "a number of seconds, 1 or more" },
	{ "since", ARG_SINCE, offsetof(struct control_request, since), JSON_INTEGER,
	  "seconds since 1970, 1 or more" },
	{ "size", ARG_SIZE, offsetof(struct control_request, size), JSON_INTEGER,
	  "a number of bytes, 1 or more" },
	{ "tsih", ARG_SESSION, offsetof(struct control_request, tsih), JSON_INTEGER,
	  "a number of 1 or more" },
	{ "initiator", ARG_SESSION | ARG_FORGET, offsetof(struct control_request, initiator),
	  JSON_STRING, "a string" },
	{ "target", ARG_TARGET, offsetof(struct control_request, target), JSON_STRING, "a string" },
	{ "host", ARG_HOST, offsetof(struct control_request, host), JSON_STRING, "a string" },
	{ "name", ARG_NAME, offsetof(struct control_request, name), JSON_STRING, "a string" },
	{ "directory", ARG_PLACE, offsetof(struct control_request, directory), JSON_STRING,
	  "a string" },
	{ "pool", ARG_PLACE, offsetof(struct control_request, pool), JSON_STRING, "a string" },
	{ "namespace", ARG_PLACE, offsetof(struct control_request, rbd_namespace), JSON_STRING,
	  "a string" },
	{ "ceph_conf", ARG_PLACE, offsetof(struct control_request, ceph_conf), JSON_STRING,
	  "a string" },
	{ "user", ARG_PLACE, offsetof(struct control_request, user), JSON_STRING, "a string" },
	{ "snapshot", ARG_SNAPSHOT, offsetof(struct control_request, snapshot), JSON_STRING,
	  "a string" },
	{ "luns", ARG_CREATE | ARG_FORGET, offsetof(struct control_request, luns), JSON_ARRAY,
	  "a list" },
	{ "temporary", ARG_CREATE, offsetof(struct control_request, temporary), JSON_TRUE,
	  "true or false" },
	{ "no_snapshot", ARG_NO_SNAPSHOT, offsetof(struct control_request, no_snapshot), JSON_TRUE,
	  "true or false" },
	{ "resize", ARG_RESIZE, offsetof(struct control_request, resize), JSON_TRUE,
	  "true or false" },
	{ "clone", ARG_CLONE, offsetof(struct control_request, clone), JSON_STRING, "a string" },
	{ "base", ARG_BASE, offsetof(struct control_request, base), JSON_STRING, "a string" },
	{ "source", ARG_SOURCE, offsetof(struct control_request, source), JSON_STRING, "a string" },
	{ "version", ARG_SOURCE, offsetof(struct control_request, version), JSON_STRING,
	  "a string" },
	{ "new_device", ARG_NEW_DEVICE, offsetof(struct control_request, new_device), JSON_TRUE,
	  "true or false" },
	{ "job", ARG_JOB, offsetof(struct control_request, job), JSON_INTEGER,
	  "a number of 1 or more" },
	{ "after", ARG_AFTER, offsetof(struct control_request, after), JSON_OBJECT, "an object" },
	{ "file", ARG_FILE, offsetof(struct control_request, file), JSON_STRING, "a path" },
	{ "document", ARG_DOCUMENT, offsetof(struct control_request, document), JSON_OBJECT,
	  "an object" },
};

static bool arg_set(struct control_request *rq, const struct arg *a, json_t *v)
{
	void *at = (char *)rq + a->at;

	if (a->type == JSON_TRUE && json_is_boolean(v))
		*(bool *)at = json_is_true(v);
	else if (a->type == JSON_INTEGER && json_integer_value(v) > 0)
		*(json_int_t *)at = json_integer_value(v);
	else if (a->type == JSON_STRING && json_is_string(v))
		*(const char **)at = json_string_value(v);
	else if ((a->type == JSON_OBJECT || a->type == JSON_ARRAY) && json_typeof(v) == a->type)
		*(json_t **)at = v;
	else
		return false;
	return true;
}

/* Takes one member of the request. Returns an error or NULL. */
static json_t *arg_take(struct control_request *rq, const char *key, json_t *v)
{
	if (!strcmp(key, "cmd"))
		return NULL;
	if (!strcmp(key, "lun") && rq->cmd->args & ARG_LUN)
		return take_lun(rq, v);
	for (unsigned i = 0; i < sizeof(args) / sizeof(args[0]); i++) {
		if (strcmp(key, args[i].name) || !(rq->cmd->args & args[i].bit))
			continue;
		return arg_set(rq, &args[i], v)
			       ? NULL
			       : control_error("bad_request", NULL, "\"%s\" is not %s", key,
					       args[i].expected);
	}
	return control_error("bad_request", NULL, "%s takes no \"%.100s\"", rq->cmd->name, key);
}

/* Fills rq from the members of the request. Returns an error or NULL. */
static json_t *args_get(struct control_request *rq, json_t *j)
{
	json_t *error = NULL, *v;
	const char *key;

	json_object_foreach(j, key, v) {
		error = arg_take(rq, key, v);
		if (error)
			return error;
	}
	if (rq->cmd->args & ARG_LUN_NEEDED && !rq->lu)
		return control_error("bad_request", NULL,
				     "%s needs \"lun\" (expected \"TARGET/LUN\")", rq->cmd->name);
	if (rq->cmd->args & ARG_DOCUMENT && !rq->document)
		return control_error("bad_request", NULL, "%s needs \"document\"%s", rq->cmd->name,
				     rq->lu ? " (expected what pr export gave)" : "");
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
	a = a ?: control_route_choose(rq, j);
	if (!a && !rq->route && rq->cmd->args & ARG_LUN_READY)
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
