/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/cli_cmd.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "target/config/config_text.h"
#include "target/tools/cli/commands/cli_backup.h"
#include "target/tools/cli/query/cli_config.h"
#include "target/tools/cli/cli_complete.h"
#include "target/tools/cli/cli_doctor.h"
#include "target/tools/cli/cli_help.h"
#include "target/tools/cli/cli_init.h"
#include "target/tools/cli/commands/cli_job.h"
#include "target/tools/cli/query/cli_show.h"
#include "target/tools/cli/commands/cli_snapshot.h"
#include "target/tools/cli/commands/cli_stream.h"
#include "target/tools/cli/commands/cli_token.h"
#include "target/tools/cli/commands/cli_upgrade.h"
#include "target/tools/cli/query/cli_witness.h"
#include "target/tools/import/import.h"

/* ---- options --------------------------------------------------------------------------------- */

static json_t *value_true(const char *text)
{
	return json_true();
}

static json_t *value_text(const char *text)
{
	return json_string(text);
}

static json_t *value_scaled(const char *text, const char *units, const json_int_t *scale)
{
	char *end;
	long long n;
	const char *u = "";

	errno = 0;
	n = strtoll(text, &end, 10);
	if (*text < '0' || *text > '9' || errno || n < 1 || n > 1000000000)
		return NULL;
	if (units) {
		u = *end ? strchr(units, *end) : NULL;
		if (!u)
			return NULL;
		n *= scale[u - units];
		end++;
	}
	return *end ? NULL : json_integer(n);
}

static json_t *value_count(const char *text)
{
	return value_scaled(text, NULL, NULL);
}

static json_t *value_duration(const char *text)
{
	static const json_int_t scale[] = { 1, 60, 3600, 86400, 7 * 86400 };

	return value_scaled(text, "smhdw", scale);
}

/* Converts a UTC time, or a duration before now, to seconds since 1970. */
static json_t *value_since(const char *text)
{
	static const char *const forms[] = { "%Y-%m-%d %H:%M:%S",  "%Y-%m-%dT%H:%M:%S",
					     "%Y-%m-%dT%H:%M:%SZ", "%Y-%m-%d %H:%M",
					     "%Y-%m-%dT%H:%M",	   "%Y-%m-%d" };
	json_t *ago = value_duration(text);

	if (ago) {
		json_integer_set(ago, (json_int_t)time(NULL) - json_integer_value(ago));
		return ago;
	}
	for (unsigned i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		struct tm tm = { 0 };
		const char *end = strptime(text, forms[i], &tm);

		if (end && !*end && timegm(&tm) > 0)
			return json_integer((json_int_t)timegm(&tm));
	}
	return NULL;
}

const struct cli_opt cli_opts[] = {
	{ "force", 'f', OPT_FORCE, "force", value_true, NULL, NULL,
	  "confirm a destructive or disruptive command" },
	{ "last", 256, OPT_LAST, "last", value_count, "N", "a number, such as 50",
	  "pr history, witness log: show the last N entries of each LUN" },
	{ "older-than", 257, OPT_OLDER_THAN, "older_than", value_duration, "DURATION",
	  "a number and s, m, h, d or w, such as 30d",
	  "pr prune: only hosts that have been logged out for at least this long",
	  .abbreviation = "o" },
	{ "dry-run", 'n', OPT_DRY_RUN, "dry_run", value_true, NULL, NULL,
	  "show what would change, without changing anything" },
	{ "holder", 258, OPT_HOLDER, "holder", value_true, NULL, NULL,
	  "pr prune: also remove the reservation holder" },
	{ "since", 259, OPT_SINCE, "since", value_since, "TIME",
	  "a time in UTC, such as '2026-11-22 03:00', or how long ago, such as 2h",
	  "witness log: omit entries older than TIME; snapshot send: send only the changes since "
	  "the snapshot with this name" },
	{ "follow", 'F', OPT_FOLLOW, NULL, value_true, NULL, NULL,
	  "witness log: print new entries as they arrive" },
	{ "check", 260, OPT_CHECK, NULL, value_true, NULL, NULL,
	  "status: run as a Nagios or Icinga plugin (exit status 0 OK, 1 warning, 2 critical, "
	  "3 unknown)" },
	{ "once", 261, OPT_ONCE, NULL, value_true, NULL, NULL,
	  "top: measure for one second, print the result and exit" },
	{ "user", 262, OPT_USER, "user", value_text, "NAME", "a name in UTF-8",
	  "secret set: the CHAP user name for the secret" },
	{ "mutual", 263, OPT_MUTUAL, NULL, value_true, NULL, NULL,
	  "secret set: set the mutual CHAP secret, with which the target authenticates itself" },
	{ "temporary", 264, OPT_TEMPORARY, NULL, value_true, NULL, NULL,
	  "snapshot create: copy only data that is overwritten; the snapshot ends when the LUN is "
	  "closed" },
	{ "no-wait", 265, OPT_NO_WAIT, NULL, value_true, NULL, NULL,
	  "snapshot create, backup run: exit after the instant, without waiting for completion" },
	{ "no-snapshot", 266, OPT_NO_SNAPSHOT, NULL, value_true, NULL, NULL,
	  "snapshot rollback, backup restore: do not keep the present data as a snapshot" },
	{ "target", 267, OPT_TARGET, "target", value_text, "TARGET[/NUMBER]", "a name in UTF-8",
	  "snapshot clone, backup restore: where to add the LUN (default: the origin's target)" },
	{ "readonly", 268, OPT_READONLY, NULL, value_true, NULL, NULL,
	  "snapshot clone: serve the snapshot read-only, without a copy if it is a file" },
	{ "generate", 269, OPT_GENERATE, NULL, value_true, NULL, NULL,
	  "secret set, host add: make a random CHAP secret that Windows accepts, and print it" },
	{ "keep-previous", 270, OPT_KEEP_PREVIOUS, NULL, value_true, NULL, NULL,
	  "secret set: also accept the previous secret, until 'secret retire'" },
	{ NULL },
};

/* ---- commands -------------------------------------------------------------------------------- */

/* "session close": a number is a TSIH. */
static bool request_session(json_t *rq, char **v, int n)
{
	json_t *tsih = value_count(v[0]);

	if (tsih)
		json_object_set_new(rq, "tsih", tsih);
	else
		json_object_set_new(rq, "initiator", json_string(v[0]));
	if (n > 1)
		json_object_set_new(rq, "target", json_string(v[1]));
	return json_object_size(rq) == (size_t)n;
}

static bool request_target(json_t *rq, char **v, int n)
{
	return !json_object_set_new(rq, "target", json_string(v[0]));
}

static bool request_initiator(json_t *rq, char **v, int n)
{
	return request_target(rq, v, n) && !json_object_set_new(rq, "initiator", json_string(v[1]));
}

static bool request_host(json_t *rq, char **v, int n)
{
	return !json_object_set_new(rq, "host", json_string(v[0]));
}

static bool request_gateway(json_t *rq, char **v, int n)
{
	return !json_object_set_new(rq, "gateway", json_string(v[0]));
}

static bool request_move(json_t *rq, char **v, int n)
{
	return !json_object_set_new(rq, "lun", json_string(v[0])) && request_gateway(rq, v + 1, 1);
}

static bool request_job(json_t *rq, char **v, int n)
{
	uint64_t id;

	return text_number(v[0], &id) && id && id <= LLONG_MAX &&
	       !json_object_set_new(rq, "job", json_integer((json_int_t)id));
}

static bool request_away(json_t *rq, char **v, int n)
{
	bool on = !strcmp(v[0], "on");

	return (on || !strcmp(v[0], "off")) && !json_object_set_new(rq, "away", json_boolean(on));
}

enum { CHANGE = OPT_FORCE | OPT_DRY_RUN };

const struct cli_cmd cli_cmds[] = {
	{ "init", .main = cli_init, .own_opts = cli_init_opts, .args = "[OPTIONS]",
	  .help = "create the first configuration, from options or questions, and print how each "
		  "host logs in",
	  .example = "init --platform hyper-v --network 10.0.1.0/24 \\\n      --host "
		     "hv1.example.com --host hv2.example.com --disk csv1=1T" },
	{ "status", .opts = OPT_CHECK, .help = "show the state of the daemon",
	  .show = cli_show_status, .example = "status --check" },
	{ "top", .opts = OPT_ONCE, .top = true,
	  .help = "show IOPS, throughput and latency of LUNs and hosts, busiest first",
	  .example = "top --once" },
	{ "session list", .help = "list the sessions", .show = cli_show_sessions,
	  .example = "session list --wide" },
	{ "lun list", .lun = LUN_OPTIONAL, .help = "list the LUNs with their state and counters",
	  .show = cli_show_luns, .example = "lun list csv1" },
	{ "lun show", .lun = LUN_NEEDED,
	  .help = "show a LUN's identity and settings, and who sees it", .show = cli_show_lun,
	  .example = "lun show csv1" },
	{ "lun recover", .lun = LUN_NEEDED, .help = "return a failed or shrunk LUN to service",
	  .show = cli_show_recovered, .unsought = true, .example = "lun recover csv1" },
	{ "lun adopt", .lun = LUN_NEEDED,
	  .help = "serve a LUN whose saved reservations are lost; fenced hosts can write again",
	  .show = cli_show_recovered, .unsought = true, .example = "lun adopt csv1" },
	{ "lun add", .opts = CHANGE, .change = cli_lun_add, .args = "TARGET NAME KEY=VALUE...",
	  .min = 2, .max = CLI_ARGS_MAX, .help = "add a LUN; example keys: path=csv2.img size=1T",
	  .example = "lun add cluster1 csv2 path=csv2.img size=1T" },
	{ "lun set", .opts = CHANGE, .change = cli_lun_set, .args = "LUN KEY=VALUE...", .min = 2,
	  .max = CLI_ARGS_MAX, .help = "change keys of a LUN; KEY= restores the default",
	  .example = "lun set csv1 iops=5000 snapshots.every=1h" },
	{ "lun map", .opts = CHANGE, .change = cli_lun_map, .args = "LUN HOST [KEY=VALUE...]",
	  .min = 2, .max = 4, .help = "let a host or group see a LUN; keys: lun=NUMBER readonly=on",
	  .example = "lun map csv1 backup lun=0 readonly=on" },
	{ "lun unmap", .opts = CHANGE, .change = cli_lun_unmap, .args = "LUN HOST", .min = 2,
	  .max = 2, .help = "hide a LUN from a host or group", .example = "lun unmap csv1 backup" },
	{ "lun resize", .opts = CHANGE, .change = cli_lun_resize, .args = "LUN [SIZE]", .min = 1,
	  .max = 2, .sized = true,
	  .help = "grow a LUN to SIZE, by +SIZE, or to the size of its backing store",
	  .example = "lun resize csv1 2T" },
	{ "lun offline", .opts = CHANGE, .change = cli_lun_offline, .args = "LUN", .min = 1,
	  .max = 1, .help = "take a LUN offline and close its backing store",
	  .example = "lun offline csv1" },
	{ "lun online", .opts = CHANGE, .change = cli_lun_online, .args = "LUN", .min = 1, .max = 1,
	  .help = "bring an offline LUN back online", .example = "lun online csv1" },
	{ "lun remove", .opts = CHANGE, .force = true, .change = cli_lun_remove, .args = "LUN",
	  .min = 1, .max = 1, .help = "remove a LUN, but keep its backing store",
	  .example = "lun remove --force csv2" },
	{ "lun delete", .opts = CHANGE, .change = cli_lun_delete, .args = "LUN", .min = 1, .max = 1,
	  .help = "remove a LUN, and destroy its data and snapshots", .unsought = true,
	  .example = "lun delete scratch" },
	{ "lun rename", .opts = CHANGE, .change = cli_lun_rename, .args = "LUN NEW", .min = 2,
	  .max = 2, .help = "give a LUN another name; hosts keep the disk",
	  .example = "lun rename csv2 sql" },
	{ "snapshot create", .opts = OPT_DRY_RUN | OPT_TEMPORARY | OPT_NO_WAIT,
	  .change = cli_snapshot_create, .args = "LUN... NAME", .min = 1, .max = INT_MAX,
	  .help = "take a snapshot of one or more LUNs at one instant",
	  .example = "snapshot create sql-data sql-log before-update" },
	{ "snapshot list", .lun = LUN_OPTIONAL, .help = "list the snapshots, oldest first",
	  .show = cli_show_snapshots, .example = "snapshot list csv1" },
	{ "snapshot delete", .opts = OPT_DRY_RUN, .change = cli_snapshot_delete, .args = "LUN@NAME",
	  .min = 1, .max = 1, .help = "delete a snapshot",
	  .example = "snapshot delete csv1@monday" },
	{ "snapshot rollback", .opts = CHANGE | OPT_NO_SNAPSHOT, .force = true,
	  .change = cli_snapshot_rollback, .args = "LUN@NAME", .min = 1, .max = 1,
	  .help = "replace the data of an offline LUN with that of a snapshot",
	  .example = "snapshot rollback --force csv1@monday" },
	{ "snapshot clone", .opts = CHANGE | OPT_TARGET | OPT_READONLY,
	  .change = cli_snapshot_clone, .args = "LUN@NAME NEW [KEY=VALUE...]", .min = 2,
	  .max = CLI_ARGS_MAX, .help = "add a LUN named NEW that has the data of a snapshot",
	  .example = "snapshot clone --readonly csv1@monday restore" },
	{ "snapshot send", .opts = CHANGE | OPT_SINCE, .change = cli_snapshot_send,
	  .args = "LUN@NAME [FILE]", .min = 1, .max = 2,
	  .help = "write a snapshot, or its changes --since an older one, as a stream",
	  .example = "snapshot send --since monday csv1@tuesday tuesday.diff" },
	{ "snapshot receive", .opts = CHANGE, .change = cli_snapshot_receive,
	  .args = "FILE [STREAM]", .min = 1, .max = 2,
	  .help = "apply a stream to the copy in FILE; needs no daemon",
	  .example = "snapshot receive csv1-copy.img tuesday.diff" },
	{ "snapshot base", .change = cli_snapshot_base, .args = "FILE", .min = 1, .max = 1,
	  .help = "print which snapshot the copy in FILE equals, for --since",
	  .example = "snapshot base csv1-copy.img" },
	{ "backup add", .opts = CHANGE, .change = cli_backup_add, .args = "NAME KEY=VALUE...",
	  .min = 1, .max = CLI_ARGS_MAX,
	  .help = "add a backup job; example keys: luns=LUN,LUN to=DESTINATION every=1d",
	  .example = "backup add nightly luns=csv1,sql to=backup@nas:/srv/backup" },
	{ "backup set", .opts = CHANGE, .change = cli_backup_set, .args = "BACKUP KEY=VALUE...",
	  .min = 2, .max = CLI_ARGS_MAX,
	  .help = "change keys of a backup job; KEY= restores the default",
	  .example = "backup set nightly at=22:30 keep_weekly=8" },
	{ "backup remove", .opts = CHANGE, .change = cli_backup_remove, .args = "BACKUP", .min = 1,
	  .max = 1, .help = "remove a backup job, but keep its versions",
	  .example = "backup remove nightly" },
	{ "backup run", .opts = OPT_FORCE | OPT_NO_WAIT, .change = cli_backup_run, .args = "BACKUP",
	  .min = 1, .max = 1, .help = "run a backup job now", .example = "backup run nightly" },
	{ "backup list", .change = cli_backup_list, .args = "[BACKUP [LUN]]", .max = 2,
	  .help = "list the backup jobs, or the versions of a job or destination",
	  .example = "backup list nightly" },
	{ "backup verify", .change = cli_backup_verify, .args = "BACKUP [LUN[@VERSION]]", .min = 1,
	  .max = 2, .help = "check every block of the versions of a job or destination",
	  .example = "backup verify nightly" },
	{ "backup restore", .opts = CHANGE | OPT_TARGET | OPT_NO_SNAPSHOT,
	  .change = cli_backup_restore, .args = "BACKUP LUN[@VERSION] [NEW] [KEY=VALUE...]",
	  .min = 2, .max = CLI_ARGS_MAX, .help = "restore a version in place, or as a new LUN",
	  .example = "backup restore --force nightly csv1@20261201-010000" },
	{ "backup delete", .opts = OPT_FORCE, .force = true, .change = cli_backup_delete,
	  .args = "BACKUP LUN@VERSION", .min = 2, .max = 2, .help = "delete a version",
	  .unsought = true, .example = "backup delete --force nightly csv1@20261201-010000" },
	{ "backup key", .change = cli_backup_key, .args = "BACKUP", .min = 1, .max = 1,
	  .help = "print the line for authorized_keys at a destination",
	  .example = "backup key backup@nas:/srv/backup" },
	{ "backup serve", .change = cli_backup_serve, .args = "DIRECTORY", .min = 1, .max = 1,
	  .help = "keep backups in a directory; sshd runs it, and it needs no daemon",
	  .example = "backup serve /srv/backup" },
	{ "job list", .help = "list the running snapshots, clones, backups and other long jobs",
	  .show = cli_show_jobs, .example = "job list" },
	{ "job cancel", .opts = OPT_FORCE, .request = request_job, .args = "JOB", .min = 1,
	  .max = 1, .help = "cancel the job with this number, and wait until it has ended",
	  .show = cli_show_cancelled, .example = "job cancel 179851249812345" },
	{ "notify test", .help = "have the daemon run its 'notify' command with a test message",
	  .show = cli_show_notified, .example = "notify test" },
	{ "target list", .help = "list the targets with their ACLs and CHAP settings",
	  .show = cli_show_targets, .example = "target list" },
	{ "target show", .request = request_target, .args = "TARGET", .min = 1, .max = 1,
	  .help = "show a target's ACL, and its LUNs with their backing stores",
	  .show = cli_show_target, .example = "target show cluster1" },
	{ "target add", .opts = CHANGE, .change = cli_target_add, .args = "TARGET KEY=VALUE...",
	  .min = 1, .max = CLI_ARGS_MAX, .help = "add a target; example key: initiators=NAME,NAME",
	  .example = "target add iqn.2026-11.com.example:sql hosts=hv1,hv2" },
	{ "target set", .opts = CHANGE, .change = cli_target_set, .args = "TARGET KEY=VALUE...",
	  .min = 2, .max = CLI_ARGS_MAX,
	  .help = "change keys of a target; KEY= restores the default",
	  .example = "target set cluster1 networks=192.0.2.0/24" },
	{ "target remove", .opts = CHANGE, .force = true, .change = cli_target_remove,
	  .args = "TARGET", .min = 1, .max = 1,
	  .help = "remove a target and its LUNs, but keep their backing stores",
	  .example = "target remove --force iqn.2026-11.com.example:sql" },
	{ "host list", .help = "list the hosts with their initiators, CHAP settings and limits",
	  .show = cli_show_hosts, .example = "host list" },
	{ "host show", .request = request_host, .args = "HOST", .min = 1, .max = 1,
	  .help = "show a host or the hosts of a group, and the LUNs that they see",
	  .show = cli_show_host, .example = "host show hv1" },
	{ "host script", .change = cli_host_script, .args = "HOST [KEY=VALUE...]", .min = 1,
	  .max = 3,
	  .help = "print the script that logs a host in; keys: platform=kvm|hyper-v "
		  "address=ADDRESS",
	  .example = "host script hv1 >connect-hv1.ps1" },
	{ "host add", .opts = CHANGE | OPT_GENERATE, .change = cli_host_add,
	  .args = "NAME KEY=VALUE...", .min = 1, .max = CLI_ARGS_MAX,
	  .help = "add a host; example keys: initiators=IQN group=NAME",
	  .example = "host add hv3 initiators=iqn.1991-05.com.microsoft:hv3 --generate" },
	{ "host set", .opts = CHANGE, .change = cli_host_set, .args = "HOST KEY=VALUE...", .min = 2,
	  .max = CLI_ARGS_MAX, .help = "change keys of a host; KEY= restores the default",
	  .example = "host set backup bandwidth=200M" },
	{ "host remove", .opts = CHANGE, .change = cli_host_remove, .args = "HOST", .min = 1,
	  .max = 1, .help = "remove a host, also from all ACLs", .example = "host remove hv3" },
	{ "portal list", .help = "list the addresses on which the daemon listens",
	  .show = cli_show_portals, .example = "portal list" },
	{ "initiator allow", .opts = CHANGE, .change = cli_initiator_allow,
	  .args = "TARGET INITIATOR|HOST", .min = 2, .max = 2,
	  .help = "add a host to the target's ACL", .example = "initiator allow cluster1 hv3" },
	{ "initiator deny", .opts = CHANGE, .change = cli_initiator_deny,
	  .args = "TARGET INITIATOR|HOST", .min = 2, .max = 2,
	  .help = "remove a host from the target's ACL and close its sessions",
	  .example = "initiator deny cluster1 hv3" },
	{ "initiator forget", .opts = OPT_FORCE | OPT_DRY_RUN, .force = true,
	  .request = request_initiator, .args = "TARGET INITIATOR", .min = 2, .max = 2,
	  .help = "free the numbers of removed LUNs that an initiator has seen",
	  .show = cli_show_forgotten, .unsought = true,
	  .example = "initiator forget --force data iqn.2026-11.com.example:kvm3" },
	{ "secret set", .opts = CHANGE | OPT_USER | OPT_MUTUAL | OPT_GENERATE | OPT_KEEP_PREVIOUS,
	  .change = cli_secret_set, .args = "TARGET|HOST [FILE]", .min = 1, .max = 2,
	  .help = "set a CHAP secret, from a file, standard input or a prompt",
	  .example = "secret set hv1 --generate --keep-previous" },
	{ "secret retire", .opts = CHANGE, .change = cli_secret_retire, .args = "TARGET|HOST",
	  .min = 1, .max = 1, .help = "stop accepting the previous CHAP secret",
	  .example = "secret retire hv1" },
	{ "token create", .change = cli_token_create, .args = "NAME KEY=VALUE...", .min = 1,
	  .max = CLI_ARGS_MAX,
	  .help = "create an API token; keys: target, directory or pool, quota, role",
	  .example = "token create pve target=cluster1 directory=/srv/pve quota=10T" },
	{ "token list", .change = cli_token_list, .args = "", .help = "list the API tokens",
	  .example = "token list" },
	{ "token revoke", .change = cli_token_revoke, .args = "TOKEN", .min = 1, .max = 1,
	  .help = "revoke an API token at once; its disks stay", .example = "token revoke pve" },
	{ "session close", .request = request_session, .args = "INITIATOR [TARGET]", .min = 1,
	  .max = 2, .help = "close an initiator's sessions, or one session by its TSIH",
	  .show = cli_show_closed,
	  .example = "session close iqn.1991-05.com.microsoft:hv1.example.com" },
	{ "reload", .opts = CHANGE, .help = "apply the configuration file without a restart",
	  .show = cli_show_reload, .example = "reload --dry-run" },
	{ "upgrade", .opts = CHANGE, .change = cli_upgrade, .args = "",
	  .help = "switch to the installed holdfastd; hosts stay connected",
	  .example = "upgrade --dry-run" },
	{ "pr show", .lun = LUN_OPTIONAL, .help = "show persistent reservations and registrations",
	  .show = cli_show_pr, .example = "pr show csv1" },
	{ "pr history", .lun = LUN_OPTIONAL, .opts = OPT_LAST,
	  .help = "show reservation changes, oldest first", .show = cli_show_history,
	  .example = "pr history --last 20 csv1" },
	{ "pr export", .lun = LUN_NEEDED, .help = "print a LUN's reservations as JSON",
	  .show = cli_show_json, .example = "pr export csv1 >csv1.json" },
	{ "pr import", .lun = LUN_NEEDED, .opts = OPT_FORCE, .force = true, .file = true,
	  .help = "replace a LUN's reservations with those in a JSON document", .show = cli_show_pr,
	  .unsought = true, .example = "pr import --force csv1 csv1.json" },
	{ "pr prune", .lun = LUN_NEEDED,
	  .opts = OPT_FORCE | OPT_OLDER_THAN | OPT_DRY_RUN | OPT_HOLDER, .force = true,
	  .help = "remove registrations of hosts that are not logged in", .show = cli_show_pruned,
	  .unsought = true, .example = "pr prune --dry-run --older-than 30d csv1" },
	{ "pr clear", .lun = LUN_NEEDED, .opts = OPT_FORCE, .force = true,
	  .help = "remove all registrations and the reservation", .show = cli_show_pr,
	  .unsought = true, .example = "pr clear --force csv1" },
	{ "cluster status", .help = "show the gateways, and which gateway serves each LUN",
	  .show = cli_show_cluster, .example = "cluster status" },
	{ "cluster move", .opts = OPT_FORCE, .request = request_move, .args = "LUN GATEWAY",
	  .min = 2, .max = 2, .help = "move a LUN to another gateway while it is in use",
	  .show = cli_show_cluster, .example = "cluster move csv1 gw2" },
	{ "cluster maintenance", .opts = OPT_FORCE, .request = request_away, .args = "on|off",
	  .min = 1, .max = 1,
	  .help = "enter or leave maintenance mode, which moves all LUNs to other gateways",
	  .show = cli_show_cluster, .example = "cluster maintenance on" },
	{ "cluster redefine", .lun = LUN_NEEDED,
	  .help = "allow another image, block size or serial for an offline LUN",
	  .show = cli_show_cluster, .example = "cluster redefine csv1" },
	{ "cluster forget", .request = request_gateway, .args = "GATEWAY|LUN", .min = 1, .max = 1,
	  .help = "remove the cluster's record of a gateway or LUN that is permanently gone",
	  .show = cli_show_cluster, .example = "cluster forget gw3" },
	{ "cluster convert", .opts = CHANGE, .change = cli_cluster_convert, .args = "",
	  .help = "make this gateway's hosts and targets the shared configuration of all",
	  .example = "cluster convert --dry-run" },
	{ "cluster export", .change = cli_cluster_export, .args = "",
	  .help = "print the shared configuration, with its secrets",
	  .example = "cluster export >shared.yaml" },
	{ "cluster import", .opts = CHANGE, .change = cli_cluster_import, .args = "FILE", .min = 1,
	  .max = 1, .help = "replace the shared configuration with an edited export",
	  .example = "cluster import shared.yaml" },
	{ "witness show", .lun = LUN_OPTIONAL,
	  .help = "show the owner, hosts and warnings of witness LUNs (quorum disks)",
	  .show = cli_show_witness, .example = "witness show quorum" },
	{ "witness log", .lun = LUN_OPTIONAL, .opts = OPT_LAST | OPT_SINCE | OPT_FOLLOW,
	  .help = "show events on witness LUNs, oldest first", .show = cli_show_witness_log,
	  .example = "witness log --since 2h quorum" },
	{ "witness explain", .lun = LUN_OPTIONAL,
	  .help = "explain the last ownership change of witness LUNs",
	  .show = cli_show_witness_story, .example = "witness explain quorum" },
	{ "import tgt", .help = "convert tgt's targets.conf and print the Holdfast configuration",
	  .import = import_tgt, .example = "import tgt /etc/tgt/targets.conf >holdfast.yaml" },
	{ "import lio",
	  .help = "convert LIO's saveconfig.json and print the Holdfast configuration",
	  .import = import_lio,
	  .example = "import lio /etc/target/saveconfig.json >holdfast.yaml" },
	{ "doctor", .main = cli_doctor, .args = "URL",
	  .help = "test whether a LUN of any iSCSI target is suitable for clusters",
	  .example = "doctor iscsi://10.0.1.1/iqn.2026-11.com.example:cluster1/0" },
	{ "help", .change = cli_help, .args = "[COMMAND]", .max = CLI_ARGS_MAX,
	  .help = "show the options of a command, and an example", .example = "help lun add" },
	{ "complete", .main = cli_complete, .args = "WORD...",
	  .help = "print the completions of the last word, for bash and zsh",
	  .example = "complete snapshot cr" },
	{ NULL },
};
_Static_assert(sizeof(cli_opts) / sizeof(cli_opts[0]) <= CLI_OPTS_MAX, "room for all options");
_Static_assert(sizeof(cli_cmds) / sizeof(cli_cmds[0]) <= CLI_CMDS_MAX, "room for all commands");

/* Only for words of commands that take nothing away: "rm" could mean "remove" or "delete". */
static const struct {
	const char *typed, *word;
} synonyms[] = { { "ls", "list" }, { "create", "add" }, { "add", "create" } };

/* name: the rest of a command's name. */
static bool is_first_word(const char *typed, const char *name)
{
	const size_t n = strcspn(name, " ");

	for (unsigned i = 0; i < sizeof(synonyms) / sizeof(synonyms[0]); i++)
		if (!strcmp(typed, synonyms[i].typed) && !strcmp(name, synonyms[i].word))
			return true;
	return strlen(typed) == n && !memcmp(typed, name, n);
}

unsigned cli_words_typed(const struct cli_cmd *c, int argc, char **argv, unsigned *words)
{
	const char *name = c->name;
	unsigned hit = 0;

	if (argc > 0 && !strcmp(argv[0], "ls") && !strcmp(name, "lun list"))
		name = "list";
	for (*words = 0; *name; (*words)++) {
		size_t n = strcspn(name, " ");

		if (hit == *words && (int)hit < argc && is_first_word(argv[hit], name))
			hit++;
		name += n + (name[n] == ' ');
	}
	return hit;
}

const struct cli_cmd *cli_find(int argc, char **argv)
{
	unsigned words;

	for (const struct cli_cmd *c = cli_cmds; c->name; c++)
		if (cli_words_typed(c, argc, argv, &words) == words)
			return c;
	return NULL;
}
