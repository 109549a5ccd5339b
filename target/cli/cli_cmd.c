/* SPDX-License-Identifier: Apache-2.0 */
#include "target/cli/cli_cmd.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "target/cli/cli_show.h"
#include "target/cli/cli_witness.h"
#include "target/import/import.h"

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
	  "confirm a command that takes something away" },
	{ "last", 256, OPT_LAST, "last", value_count, "N", "a number, such as 50",
	  "pr history, witness log: show the last N entries of each disk" },
	{ "older-than", 257, OPT_OLDER_THAN, "older_than", value_duration, "DURATION",
	  "a number and s, m, h, d or w, such as 30d",
	  "pr prune: only hosts that have been away for so long", .abbreviation = "o" },
	{ "dry-run", 'n', OPT_DRY_RUN, "dry_run", value_true, NULL, NULL,
	  "show what would change, but change nothing" },
	{ "holder", 258, OPT_HOLDER, "holder", value_true, NULL, NULL,
	  "pr prune: also remove the holder of the reservation" },
	{ "since", 259, OPT_SINCE, "since", value_since, "TIME",
	  "a time in UTC, such as '2026-11-22 03:00', or how long ago, such as 2h",
	  "witness log: only entries from this time on" },
	{ "follow", 'F', OPT_FOLLOW, NULL, value_true, NULL, NULL,
	  "witness log: print new entries as they come" },
	{ "check", 260, OPT_CHECK, NULL, value_true, NULL, NULL,
	  "status: exit with 0, 1 or 2 for Nagios and Icinga: all is well, warning, critical" },
	{ "once", 261, OPT_ONCE, NULL, value_true, NULL, NULL,
	  "top: measure for a second, print that, and end" },
	{ "user", 262, OPT_USER, "user", value_text, "NAME", "a name in UTF-8",
	  "secret set: the CHAP name that belongs to the secret" },
	{ "mutual", 263, OPT_MUTUAL, NULL, value_true, NULL, NULL,
	  "secret set: the secret that the target proves, not that of the initiators" },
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

static bool request_gateway(json_t *rq, char **v, int n)
{
	return !json_object_set_new(rq, "gateway", json_string(v[0]));
}

static bool request_move(json_t *rq, char **v, int n)
{
	return !json_object_set_new(rq, "lun", json_string(v[0])) && request_gateway(rq, v + 1, 1);
}

static bool request_away(json_t *rq, char **v, int n)
{
	bool on = !strcmp(v[0], "on");

	return (on || !strcmp(v[0], "off")) && !json_object_set_new(rq, "away", json_boolean(on));
}

enum { CHANGE = OPT_FORCE | OPT_DRY_RUN, ANY = 64 /* arguments */ };

const struct cli_cmd cli_cmds[] = {
	{ "status", LUN_NONE, OPT_CHECK, false, false, "show the state of the daemon",
	  cli_show_status },
	{ "top", .opts = OPT_ONCE, .top = true,
	  .help = "show what disks and hosts do now, the busiest first" },
	{ "session list", LUN_NONE, 0, false, false, "list the sessions", cli_show_sessions },
	{ "lun list", LUN_OPTIONAL, 0, false, false, "list the disks with their state and counters",
	  cli_show_luns },
	{ "lun recover", LUN_NEEDED, 0, false, false,
	  "serve a disk again whose write cache could not be flushed", cli_show_recovered,
	  .unsought = true },
	{ "lun adopt", LUN_NEEDED, 0, false, false,
	  "serve a disk whose reservations are lost; fenced hosts can write", cli_show_recovered,
	  .unsought = true },
	{ "lun add", .opts = CHANGE, .change = cli_lun_add, .args = "TARGET NAME KEY=VALUE...",
	  .min = 2, .max = ANY, .help = "add a disk, such as: path=csv2.img size=1T" },
	{ "lun resize", .opts = CHANGE, .change = cli_lun_resize, .args = "LUN [SIZE]", .min = 1,
	  .max = 2, .help = "make a disk larger, or take the size of its device" },
	{ "lun offline", .opts = CHANGE, .change = cli_lun_offline, .args = "LUN", .min = 1,
	  .max = 1, .help = "take a disk away from its hosts for a while" },
	{ "lun online", .opts = CHANGE, .change = cli_lun_online, .args = "LUN", .min = 1, .max = 1,
	  .help = "serve it again" },
	{ "lun remove", .opts = CHANGE, .force = true, .change = cli_lun_remove, .args = "LUN",
	  .min = 1, .max = 1, .help = "serve a disk no more; its data stays" },
	{ "target add", .opts = CHANGE, .change = cli_target_add, .args = "TARGET KEY=VALUE...",
	  .min = 1, .max = ANY, .help = "add a target, such as: initiators=NAME,NAME" },
	{ "target remove", .opts = CHANGE, .force = true, .change = cli_target_remove,
	  .args = "TARGET", .min = 1, .max = 1,
	  .help = "serve a target no more; the data of its disks stays" },
	{ "initiator allow", .opts = CHANGE, .change = cli_initiator_allow,
	  .args = "TARGET INITIATOR|HOST", .min = 2, .max = 2, .help = "let a host log in" },
	{ "initiator deny", .opts = CHANGE, .change = cli_initiator_deny,
	  .args = "TARGET INITIATOR|HOST", .min = 2, .max = 2, .help = "keep a host out" },
	{ "secret set", .opts = CHANGE | OPT_USER | OPT_MUTUAL, .change = cli_secret_set,
	  .args = "TARGET|HOST [FILE]", .min = 1, .max = 2,
	  .help = "set a CHAP secret, from a file, standard input or a prompt" },
	{ "session close", .request = request_session, .args = "INITIATOR [TARGET]", .min = 1,
	  .max = 2, .help = "end the sessions of a host, or the one with a TSIH",
	  .show = cli_show_closed },
	{ "reload", .opts = CHANGE, .help = "apply the configuration file without a restart",
	  .show = cli_show_reload },
	{ "pr show", LUN_OPTIONAL, 0, false, false, "show registrations and reservations",
	  cli_show_pr },
	{ "pr history", LUN_OPTIONAL, OPT_LAST, false, false,
	  "show who changed them and when, the newest change last", cli_show_history },
	{ "pr export", LUN_NEEDED, 0, false, false, "print them as a JSON document",
	  cli_show_json },
	{ "pr import", LUN_NEEDED, OPT_FORCE, true, true,
	  "replace them by those of a JSON document", cli_show_pr, .unsought = true },
	{ "pr prune", LUN_NEEDED, OPT_FORCE | OPT_OLDER_THAN | OPT_DRY_RUN | OPT_HOLDER, true,
	  false, "remove registrations of hosts that are not logged in", cli_show_pruned,
	  .unsought = true },
	{ "pr clear", LUN_NEEDED, OPT_FORCE, true, false,
	  "remove all registrations and the reservation", cli_show_pr, .unsought = true },
	{ "cluster status", LUN_NONE, 0, false, false,
	  "show the gateways that serve disks together, and who has which", cli_show_cluster },
	{ "cluster move", .opts = OPT_FORCE, .request = request_move, .args = "LUN GATEWAY",
	  .min = 2, .max = 2, .help = "let another gateway serve a disk; hosts go on",
	  .show = cli_show_cluster },
	{ "cluster maintenance", .opts = OPT_FORCE, .request = request_away, .args = "on|off",
	  .min = 1, .max = 1, .help = "let the others serve the disks of this gateway",
	  .show = cli_show_cluster },
	{ "cluster redefine", LUN_NEEDED, 0, false, false,
	  "allow another image, block size or serial for a disk that is offline",
	  cli_show_cluster },
	{ "cluster forget", .request = request_gateway, .args = "GATEWAY|LUN", .min = 1, .max = 1,
	  .help = "remove a gateway or disk that is gone for good", .show = cli_show_cluster },
	{ "witness show", LUN_OPTIONAL, 0, false, false,
	  "show owner, hosts and warnings of quorum disks", cli_show_witness },
	{ "witness log", LUN_OPTIONAL, OPT_LAST | OPT_SINCE | OPT_FOLLOW, false, false,
	  "show what happened on them, the newest entry last", cli_show_witness_log },
	{ "witness explain", LUN_OPTIONAL, 0, false, false,
	  "explain who owns them, since when, and why", cli_show_witness_story },
	{ "import tgt", LUN_NONE, 0, false, false,
	  "print a configuration made from tgt's targets.conf", NULL, import_tgt },
	{ "import lio", LUN_NONE, 0, false, false,
	  "print a configuration made from LIO's saveconfig.json", NULL, import_lio },
	{ NULL },
};
_Static_assert(sizeof(cli_opts) / sizeof(cli_opts[0]) <= CLI_OPTS_MAX, "room for all options");
_Static_assert(sizeof(cli_cmds) / sizeof(cli_cmds[0]) <= CLI_CMDS_MAX, "room for all commands");

unsigned cli_words_typed(const struct cli_cmd *c, int argc, char **argv, unsigned *words)
{
	const char *name = c->name;
	unsigned hit = 0;

	for (*words = 0; *name; (*words)++) {
		size_t n = strcspn(name, " ");

		if (hit == *words && (int)hit < argc && strlen(argv[hit]) == n &&
		    !memcmp(argv[hit], name, n))
			hit++;
		name += n + (name[n] == ' ');
	}
	return hit;
}
