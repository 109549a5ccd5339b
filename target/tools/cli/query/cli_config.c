/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/query/cli_config.h"

#include <limits.h>
#include <string.h>

#include "target/config/config_text.h"
#include "target/tools/cli/terminal/cli_table.h"
#include "target/config/config_diff.h"

#define COUNT(a) ((unsigned)(sizeof(a) / sizeof((a)[0])))

enum { LABEL = 21 }; /* columns in front of a value */

/* ---- values ---------------------------------------------------------------------------------- */

static const char *string(json_t *o, const char *path)
{
	return json_string_value(cli_at(o, path)) ?: "";
}

/* Prints a line for the value, or for each item of a list; nothing for null. */
static void field(FILE *out, const char *label, json_t *value, enum cli_format format)
{
	char text[PATH_MAX];
	json_t *item;
	size_t i;

	json_array_foreach(value, i, item)
		field(out, i ? "" : label, item, format);
	if (value && !json_is_array(value) && !json_is_null(value))
		fprintf(out, "%-*s%s\n", LABEL, label, cli_text(value, format, text, sizeof(text)));
}

/* One line for each column, with its title as the label. */
static void fields(FILE *out, const struct cli_column *cols, unsigned ncols, json_t *o)
{
	for (unsigned i = 0; i < ncols; i++)
		field(out, cols[i].title, cli_at(o, cols[i].path), cols[i].format);
}

static void table(FILE *out, const struct cli_column *cols, unsigned ncols, json_t *rows,
		  const char *if_empty)
{
	if (json_array_size(rows))
		cli_table(out, "", cols, ncols, rows);
	else
		fprintf(out, "%s\n", if_empty);
}

/* Replaces an empty list by a word. */
static void if_empty(json_t *o, const char *member, const char *word)
{
	if (!json_array_size(json_object_get(o, member)))
		json_object_set_new(o, member, json_string(word));
}

/* Appends a member of each object to list, unless the list has that value already. */
static void collect(json_t *list, json_t *objects, const char *member)
{
	json_t *o, *have;
	size_t i, k;

	json_array_foreach(objects, i, o) {
		json_t *value = cli_at(o, member);

		json_array_foreach(list, k, have)
			if (json_equal(have, value))
				break;
		if (k == json_array_size(list))
			json_array_append(list, value);
	}
}

/* ---- targets --------------------------------------------------------------------------------- */

/* Whether the target's own CHAP settings apply to initiators outside of its `hosts`. */
static bool admits_others(json_t *t)
{
	return json_array_size(cli_at(t, "initiators")) || !json_array_size(cli_at(t, "hosts"));
}

/* Adds "acl", and "chaps": the kinds of CHAP that those in it use. */
static void summarise_acl(json_t *t)
{
	json_t *acl = json_array(), *chaps = json_array(), *entry;
	size_t i;

	collect(acl, cli_at(t, "hosts"), "name");
	json_array_extend(acl, cli_at(t, "initiators"));
	if (admits_others(t))
		json_array_append(chaps, cli_at(t, "chap"));
	json_array_foreach(cli_at(t, "hosts"), i, entry)
		collect(chaps, cli_at(entry, "members"), "chap");
	json_object_set_new(t, "acl", acl);
	json_object_set_new(t, "chaps", chaps);
	if_empty(t, "acl", "(everybody)");
	if_empty(t, "networks", "any");
}

void cli_show_targets(FILE *out, json_t *result)
{
	static const struct cli_column cols[] = {
		{ "TARGET", "name", CLI_NAME },
		{ "LUNS", "lun_count", CLI_COUNT },
		{ "SESSIONS", "sessions", CLI_COUNT, 2 },
		{ "CHAP", "chaps", CLI_TEXT, 1 },
		{ "PORTALS", "portals", CLI_NAME, 3 },
		{ "NETWORKS", "networks", CLI_NAME, 4 },
		{ "ACL", "acl", CLI_NAME },
	};
	json_t *t;
	size_t i;

	json_array_foreach(cli_at(result, "targets"), i, t)
		summarise_acl(t);
	table(out, cols, COUNT(cols), cli_at(result, "targets"), "no targets");
}

/* The LUNs of an entry of a target's `hosts`, such as "csv1=0, csv2=7 (read-only)". */
static json_t *mapped_luns(json_t *entry)
{
	json_t *luns = cli_at(entry, "luns"), *list, *l;
	size_t i;

	if (!json_is_array(luns))
		return json_string(json_is_true(cli_at(entry, "readonly")) ? "all (read-only)"
									   : "all");
	if (!json_array_size(luns))
		return json_string("none");
	list = json_array();
	json_array_foreach(luns, i, l)
		json_array_append_new(
			list,
			json_sprintf("%s=%d%s", string(l, "name"),
				     (int)json_integer_value(cli_at(l, "lun")),
				     json_is_true(cli_at(l, "readonly")) ? " (read-only)" : ""));
	return list;
}

/* A row for each host that an entry admits, and for each of the target's `initiators`. */
static json_t *acl_rows(json_t *t)
{
	json_t *rows = json_array(), *entry;
	size_t i;

	json_array_foreach(cli_at(t, "hosts"), i, entry) {
		json_t *members = cli_at(entry, "members");

		/* A group has a row even if all its members have entries of their own. */
		for (size_t k = 0; !k || k < json_array_size(members); k++) {
			json_t *h = json_array_get(members, k);

			json_array_append_new(rows, json_pack("{s:O, s:O*, s:O*, s:o}", "entry",
							      cli_at(entry, "name"), "host",
							      cli_at(h, "name"), "chap",
							      cli_at(h, "chap"), "luns",
							      mapped_luns(entry)));
		}
	}
	json_array_foreach(cli_at(t, "initiators"), i, entry)
		json_array_append_new(rows, json_pack("{s:O, s:O, s:s}", "entry", entry, "chap",
						      cli_at(t, "chap"), "luns", "all"));
	return rows;
}

void cli_show_target(FILE *out, json_t *result)
{
	static const struct cli_column head[] = {
		{ "target", "name" },
		{ "alias", "alias" },
		{ "portals", "portals" },
		{ "networks", "networks" },
		{ "CHAP", "chap" },
		{ "CHAP user", "auth.user" },
		{ "mutual CHAP user", "auth.mutual_user" },
		{ "sessions", "sessions" },
		{ "previous secret", "has_previous_secret" },
	};
	static const struct cli_column acl[] = {
		{ "ACL", "entry", CLI_NAME },
		{ "HOST", "host", CLI_NAME },
		{ "CHAP", "chap", CLI_TEXT },
		{ "LUNS", "luns", CLI_NAME },
	};
	static const struct cli_column luns[] = {
		{ "LUN", "lun", CLI_COUNT },
		{ "NAME", "name", CLI_NAME },
		{ "TYPE", "type", CLI_TEXT, 4 },
		{ "SIZE", "size", CLI_DISK },
		{ "STATE", "state", CLI_TEXT },
		{ "READONLY", "readonly", CLI_TEXT, 3 },
		{ "IOPS", "iops", CLI_COUNT, 2 },
		{ "BANDWIDTH", "bandwidth", CLI_SIZE, 2 },
		{ "BACKING STORE", "backing_store", CLI_PATH },
	};
	json_t *t = json_array_get(cli_at(result, "targets"), 0), *rows = acl_rows(t);

	if_empty(t, "networks", "any");
	fields(out, head, COUNT(head), t);
	fputc('\n', out);
	table(out, acl, COUNT(acl), rows, "no ACL: every initiator may log in");
	fputc('\n', out);
	table(out, luns, COUNT(luns), cli_at(t, "luns"), "no LUNs");
	json_decref(rows);
}

/* ---- hosts ----------------------------------------------------------------------------------- */

void cli_show_paths(FILE *out, json_t *result)
{
	static const struct cli_column cols[] = {
		{ "HOST", "host", CLI_NAME },	    { "TARGET", "target", CLI_NAME },
		{ "GATEWAY", "gateway", CLI_NAME }, { "PORTAL", "portal", CLI_NAME },
		{ "FROM", "address", CLI_TEXT, 1 }, { "STATE", "state", CLI_TEXT },
		{ "SINCE", "since", CLI_TIME, 2 },
	};
	json_t *path;
	size_t i;

	json_array_foreach(cli_at(result, "paths"), i, path)
		if (!*string(path, "host"))
			json_object_set(path, "host", cli_at(path, "initiator"));
	table(out, cols, COUNT(cols), cli_at(result, "paths"), "no paths");
}

void cli_show_forgotten_paths(FILE *out, json_t *result)
{
	fputs("No longer expected:\n", out);
	cli_show_paths(out, result);
}

void cli_show_admitted(FILE *out, json_t *result)
{
	json_t *item;
	size_t i;

	if (!json_array_size(cli_at(result, "admitted")) &&
	    !json_array_size(cli_at(result, "offline_luns")))
		(void)fputs("No host to admit.\n", out);
	json_array_foreach(cli_at(result, "admitted"), i, item)
		(void)fprintf(out, "%s is admitted\n", json_string_value(item) ?: "");
	json_array_foreach(cli_at(result, "kept_out"), i, item)
		(void)fprintf(out, "%s\n", string(item, "text"));
	json_array_foreach(cli_at(result, "offline_luns"), i, item)
		(void)fprintf(out,
			      "LUN %s is offline. The admission applies when it comes online.\n",
			      json_string_value(item) ?: "");
}

/* Adds "3 of 4 paths", or the state of a host that has none. */
static void put_paths_text(json_t *h)
{
	const json_int_t paths = json_integer_value(cli_at(h, "paths"));

	json_object_set_new(h, "paths_text",
			    paths ? json_sprintf("%lld of %lld paths", paths,
						 json_integer_value(cli_at(h, "expected_paths")))
				  : json_incref(cli_at(h, "state")));
}

void cli_show_hosts(FILE *out, json_t *result)
{
	static const struct cli_column cols[] = {
		{ "HOST", "name", CLI_NAME },
		{ "GROUP", "group", CLI_NAME, 1 },
		{ "SESSIONS", "sessions", CLI_COUNT, 2 },
		{ "CHAP", "chaps", CLI_TEXT },
		{ "IOPS", "iops", CLI_COUNT, 3 },
		{ "BANDWIDTH", "bandwidth", CLI_SIZE, 3 },
		{ "TARGETS", "target_count", CLI_COUNT, 2 },
		{ "INITIATORS", "initiators", CLI_NAME },
		{ "PATHS", "paths_text", CLI_TEXT, .late = true },
	};
	json_t *h;
	size_t i;

	json_array_foreach(cli_at(result, "hosts"), i, h) {
		json_t *chaps = json_array(), *targets = cli_at(h, "targets");

		put_paths_text(h);
		collect(chaps, targets, "chap");
		json_object_set_new(h, "chaps", chaps);
		if_empty(h, "chaps", string(h, "chap"));
		json_object_set_new(h, "target_count",
				    json_integer((json_int_t)json_array_size(targets)));
	}
	table(out, cols, COUNT(cols), cli_at(result, "hosts"), "no hosts");
}

/* A row for each LUN that the host sees, and for each target where it sees none. */
static json_t *seen_rows(json_t *h)
{
	json_t *rows = json_array(), *t, *l;
	size_t i, k;

	json_array_foreach(cli_at(h, "targets"), i, t) {
		json_array_foreach(cli_at(t, "luns"), k, l)
			json_array_append_new(rows, json_pack("{s:O, s:O}", "target", t, "lun", l));
		if (!k)
			json_array_append_new(rows, json_pack("{s:O}", "target", t));
	}
	return rows;
}

void cli_show_host(FILE *out, json_t *result)
{
	static const struct cli_column head[] = {
		{ "host", "name" },
		{ "group", "group" },
		{ "initiators", "initiators" },
		{ "state", "state" },
		{ "paths", "paths" },
		{ "expected paths", "expected_paths" },
		{ "last refused", "last_refusal.time", CLI_TIME },
		{ "refused because", "last_refusal.why" },
		{ "CHAP user", "auth.user" },
		{ "mutual CHAP user", "auth.mutual_user" },
		{ "iops", "iops" },
		{ "bandwidth", "bandwidth", CLI_SIZE },
		{ "burst", "burst" },
		{ "sessions", "sessions" },
		{ "previous secret", "has_previous_secret" },
		{ "script networks", "script_networks" },
		{ "sessions per path", "sessions_per_path" },
	};
	static const struct cli_column seen[] = {
		{ "TARGET", "target.name", CLI_NAME },	{ "ENTRY", "target.entry", CLI_NAME, 2 },
		{ "CHAP", "target.chap", CLI_TEXT, 1 }, { "LUN", "lun.lun", CLI_COUNT },
		{ "NAME", "lun.name", CLI_NAME },	{ "READONLY", "lun.readonly", CLI_TEXT },
	};
	json_t *h;
	size_t i;

	json_array_foreach(cli_at(result, "hosts"), i, h) {
		json_t *rows = seen_rows(h);

		fputs(i ? "\n" : "", out);
		fields(out, head, COUNT(head), h);
		fputc('\n', out);
		table(out, seen, COUNT(seen), rows, "no target admits it");
		json_decref(rows);
	}
}

/* ---- portals --------------------------------------------------------------------------------- */

void cli_show_portals(FILE *out, json_t *result)
{
	static const struct cli_column cols[] = {
		{ "PORTAL", "name", CLI_NAME },		  { "LISTEN", "listen", CLI_TEXT },
		{ "GROUP", "group", CLI_COUNT },	  { "LISTENING", "listening", CLI_TEXT, 1 },
		{ "SESSIONS", "sessions", CLI_COUNT, 1 }, { "ADDRESS", "address", CLI_TEXT, 3 },
		{ "NETWORKS", "networks", CLI_NAME, 2 },
	};
	char why[CLI_CELL_MAX];
	bool all_down = true;
	json_t *p;
	size_t i;

	json_array_foreach(cli_at(result, "portals"), i, p) {
		if_empty(p, "networks", "any");
		all_down &= json_is_false(cli_at(p, "listening"));
	}
	cli_table(out, "", cols, COUNT(cols), cli_at(result, "portals"));
	json_array_foreach(cli_at(result, "portals"), i, p)
		if (json_is_false(cli_at(p, "listening")))
			fprintf(out, "%s: %s does not listen: %s\n",
				all_down ? "CRITICAL" : "WARNING", string(p, "name"),
				cli_text(cli_at(p, "why"), CLI_TEXT, why, sizeof(why)));
}

/* ---- global settings ------------------------------------------------------------------------- */

/* A switch, size or duration as commands take it; NULL for other values. */
static const char *as_typed(const struct schema_key *k, const json_t *value, char *buf, size_t size)
{
	const uint64_t n = (uint64_t)json_integer_value(value);

	if (json_is_boolean(value))
		return json_is_true(value) ? "on" : "off";
	if (n && k->type == SCHEMA_SIZE)
		return schema_size_text(n, buf, size);
	return n && k->type == SCHEMA_SECONDS ? schema_seconds_text(n, buf, size) : NULL;
}

static const char *setting_text(const struct schema_key *k, json_t *value, char buf[PATH_MAX])
{
	return as_typed(k, value, buf, PATH_MAX) ?: cli_text(value, CLI_TEXT, buf, PATH_MAX);
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the schema */
static void global_settings(FILE *out, const char *prefix, const struct schema *s, json_t *result)
{
	for (const struct schema_key *k = s->keys; k < s->keys + s->nkeys; k++) {
		const bool is_section = k->type == SCHEMA_MAP;
		char name[64], auto_name[72], text[PATH_MAX];
		json_t *value, *pending, *is_auto, *pending_auto;

		(void)snprintf(name, sizeof(name), "%s%s%s", prefix, k->name,
			       is_section ? "." : "");
		if (is_section)
			global_settings(out, name, k->sub, result);
		value = json_object_get(cli_at(result, "settings"), name);
		pending = json_object_get(cli_at(result, "pending"), name);
		if (!value)
			continue;
		(void)snprintf(auto_name, sizeof(auto_name), "%s_auto", name);
		is_auto = json_object_get(cli_at(result, "settings"), auto_name);
		pending_auto = json_object_get(cli_at(result, "pending"), auto_name);
		fprintf(out, "%-35s %s%s", name, setting_text(k, value, text),
			json_is_true(is_auto) ? " (auto)" : "");
		if (pending || pending_auto)
			fprintf(out, " (%s after %s)",
				json_is_true(pending_auto)
					? "auto"
					: setting_text(k, pending ?: value, text),
				config_key_is_fixed(name) ? "a restart"
				: k->restart		  ? "'holdfast upgrade'"
							  : "'holdfast reload'");
		fputc('\n', out);
	}
}

void cli_show_config(FILE *out, json_t *result)
{
	global_settings(out, "", &config_schema, result);
}

/* ---- a LUN ----------------------------------------------------------------------------------- */

/* Prints the keys that have a value, as `lun set` takes them. */
static void settings(FILE *out, const char *prefix, const struct schema *s, json_t *section)
{
	for (const struct schema_key *k = s->keys; k < s->keys + s->nkeys; k++) {
		json_t *value = json_incref(json_object_get(section, k->name));
		char label[64], text[32];
		const char *word = as_typed(k, value, text, sizeof(text));

		snprintf(label, sizeof(label), "%s_auto", k->name);
		if (json_is_true(json_object_get(section, label)))
			word = "auto";
		if (word) {
			json_decref(value);
			value = json_string(word);
		}
		snprintf(label, sizeof(label), "%s%s%s", prefix, k->name, k->sub ? "." : "");
		if (k->sub)
			settings(out, label, k->sub, value);
		else
			field(out, label, value, CLI_TEXT);
		json_decref(value);
	}
}

void cli_show_lun(FILE *out, json_t *result)
{
	static const struct cli_column head[] = {
		{ "name", "name" },
		{ "target", "target" },
		{ "state", "state" },
		{ "why", "why" },
		{ "advice", "advice" },
		{ "capacity", "size", CLI_DISK },
		{ "backing store", "backing_store" },
		{ "direct I/O", "direct_io" },
		{ "thin", "thin" },
		{ "UUID", "uuid" },
		{ "NAA", "naa" },
		{ "serial number", "serial" },
		{ "sessions", "sessions" },
		{ "reservation", "pr", CLI_PR },
		{ "registrations", "pr", CLI_KEYS },
		{ "snapshots", "snapshots.count" },
	};
	static const struct cli_column access[] = {
		{ "ACL", "who", CLI_NAME },
		{ "AS LUN", "lun", CLI_COUNT },
		{ "READONLY", "readonly", CLI_TEXT },
	};
	json_t *l = json_array_get(cli_at(result, "luns"), 0), *a;
	size_t i;

	fields(out, head, COUNT(head), l);
	fputc('\n', out);
	json_array_foreach(cli_at(l, "access"), i, a)
		json_object_set(a, "who", cli_at(a, "host") ?: cli_at(a, "initiator"));
	table(out, access, COUNT(access), cli_at(l, "access"), "no host sees it");
	fputc('\n', out);
	json_object_del(cli_at(l, "settings"), "name");
	settings(out, "", config_lun_schema(), cli_at(l, "settings"));
}
