/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/health/problem_list.h"

#include <assert.h>
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/admin/health/problem_text.h"
#include "target/runtime/base/health.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/utf8.h"

enum { STAGE_DEGREES = 1000 }; /* more than any degree within a stage */

/* Stored keys and holdfast-control(7) fix these differences between the parts. */
static const struct part {
	const char *name;
	const char *prefix; /* of the names of its kinds, which its keys and warnings omit */
	const char *label; /* if set, a text in "problems" begins with it and the path or subject */
	bool keyed_by_text;
	/* The members of its warnings. */
	const char *subject_member, *kind_member;
	bool shows_severity, shows_degree, shows_grace; /* even with the default value */
} parts[PROBLEM_PARTS] = {
	[PART_DAEMON] = { "daemon", "daemon_" },
	[PART_TROUBLES] = { "troubles", "lun_", .label = "" },
	[PART_PORTALS] = { "portals", "portal_down" },
	[PART_WITNESS] = { "witness", "witness_", .label = "", .kind_member = "name" },
	[PART_DUPLICATES] = { "duplicate_initiators", "" },
	[PART_HOSTS] = { "hosts", "", .subject_member = "subject", .kind_member = "kind",
			 .shows_severity = true, .shows_degree = true },
	[PART_OPEN_TARGETS] = { "open_targets", "open_target" },
	[PART_REGISTRATIONS] = { "registrations", "" },
	[PART_SNAPSHOTS] = { "snapshots", "snapshot_", .label = "", .subject_member = "name",
			     .kind_member = "kind" },
	[PART_BACKUPS] = { "backups", "backup_", .label = "", .subject_member = "name",
			   .kind_member = "kind", .shows_degree = true },
	[PART_STATE_DIR] = { "state_dir", "state_dir_", .label = "state_dir ",
			     .kind_member = "state", .shows_severity = true },
	[PART_STORES] = { "store_warnings", "", .subject_member = "subject",
			  .kind_member = "kind" },
	[PART_CONFIG_FILE] = { "config_file", "config_", .label = "", .kind_member = "state" },
	[PART_CONFIG_COPY] = { "config_copy", "", .subject_member = "subject",
			       .kind_member = "kind", .shows_severity = true, .shows_grace = true },
	[PART_REPLICAS] = { "replicas", "replica_", .label = "" },
	[PART_PAIR] = { "pair", "", .kind_member = "kind" },
	[PART_CLUSTER] = { "cluster", "", .subject_member = "subject", .kind_member = "kind",
			   .shows_severity = true },
	[PART_NOTIFY] = { "notify", "", .keyed_by_text = true },
	[PART_METRICS] = { "metrics", "", .keyed_by_text = true },
	[PART_SESSIONS] = { "sessions", "session_limit" },
};

static enum problem_part part_of(const struct problem *p)
{
	return p->unlisted.name ? p->unlisted.part : problem_rows[p->kind].part;
}

/* The kind as programs see it: never a special case. */
static enum problem_kind kind_of(const struct problem *p)
{
	return p->unlisted.name ? PROBLEM_NONE : problem_kind_general(p->kind);
}

static const char *name_of(const struct problem *p)
{
	return p->unlisted.name ?: problem_rows[kind_of(p)].name;
}

static const char *without_prefix(enum problem_part part, const char *name)
{
	const size_t len = strlen(parts[part].prefix);

	assert(!strncmp(name, parts[part].prefix, len));
	return name + len;
}

/* ---- the list -------------------------------------------------------------------------------- */

/* Returns a copy that the list owns, in valid UTF-8. NULL gives NULL. */
static const char *keep_string(struct problem_list *list, const char *string)
{
	if (!string)
		return NULL;
	list->strings = list->strings ?: json_array();
	if (json_array_append_new(list->strings, json_text(string))) {
		list->incomplete = true;
		return "";
	}
	return json_string_value(json_last(list->strings));
}

static bool make_room(struct problem_list *list)
{
	const unsigned capacity = 2 * list->count + 4;
	struct problem *items;

	if (list->count < list->capacity)
		return true;
	items = reallocarray(list->items, capacity, sizeof(*items));
	if (!items)
		return false;
	list->items = items;
	list->capacity = capacity;
	return true;
}

void problem_raise(struct problem_list *list, const struct problem *problem, const char *fmt, ...)
{
	struct problem p = *problem;
	const char **const strings[] = {
		&p.subject,	  &p.instance, &p.path,	  &p.lun,
		&p.argument,	  &p.cause,    &p.advice, &p.command.purpose,
		&p.command.line,  &p.repair,   &p.group,  &p.group_advice,
		&p.unlisted.name, &p.text,
	};
	char *text;
	va_list ap;

	assert(p.kind || p.unlisted.name);
	va_start(ap, fmt);
	if (vasprintf(&text, fmt, ap) < 0)
		text = NULL;
	va_end(ap);
	p.text = text;
	for (size_t i = 0; i < sizeof(strings) / sizeof(strings[0]); i++)
		*strings[i] = keep_string(list, *strings[i]);
	if (!text || !make_room(list))
		list->incomplete = true;
	if (!list->incomplete)
		list->items[list->count++] = p;
	free(text);
}

struct problem *problem_list_find(const struct problem_list *list, enum problem_kind kind,
				  const char *subject)
{
	for (unsigned i = 0; i < list->count; i++) {
		struct problem *p = &list->items[i];

		if (kind_of(p) == problem_kind_general(kind) && !strcmp(p->subject ?: "", subject))
			return p;
	}
	return NULL;
}

void problem_list_free(struct problem_list *list)
{
	free(list->items);
	json_decref(list->strings);
	*list = (struct problem_list){ 0 };
}

/* ---- members of both problems and warnings --------------------------------------------------- */

static unsigned grace_of(const struct problem *p)
{
	return p->no_grace ? 0 : p->grace_s ?: problem_rows[p->kind].grace_s;
}

static void put_words(json_t *o, const struct problem *p)
{
	if (!p->kind) {
		json_put_string(o, "advice", p->advice);
		json_put_string(o, "repair", p->repair);
		return;
	}
	problem_describe(o, p->kind, p->subject ?: "", p->argument);
	problem_replace_advice(o, p->advice);
	if (p->command.line)
		problem_add_command(o, p->command.purpose, json_string(p->command.line));
	if (p->repair)
		json_put_string(o, "repair", *p->repair ? p->repair : NULL);
}

static void put_group(json_t *o, const struct problem *p)
{
	if (p->group)
		json_object_set_new(o, "group",
				    problem_group(p->subject, p->group_advice, "%s", p->group));
}

/* Each LUN of a backup job has a problem of its own. */
static bool is_backup_of_lun(const struct problem *p)
{
	return part_of(p) == PART_BACKUPS && p->lun;
}

/* ---- warnings -------------------------------------------------------------------------------- */

static json_t *warning_json(const struct problem *p)
{
	const struct part *part = &parts[part_of(p)];
	json_t *o = json_object();

	if (p->path)
		json_put_string(o, "path", p->path);
	if (part->kind_member)
		json_put_string(o, part->kind_member, without_prefix(part_of(p), name_of(p)));
	if (part->subject_member)
		json_put_string(o, part->subject_member, p->subject ?: "");
	if (part->shows_severity || p->critical)
		json_put_string(o, "severity", p->critical ? "critical" : "warning");
	if (part->shows_degree || p->shows_degree || p->degree)
		json_put_int(o, "degree", p->degree);
	json_put_string(o, "text", p->text);
	if (p->lun)
		json_put_string(o, "lun", p->lun);
	if (p->since > 0)
		json_put_time(o, "since", (uint64_t)p->since * 1000000000);
	else if (is_backup_of_lun(p))
		json_put_string(o, "since", NULL);
	if (part->shows_grace || p->grace_s)
		json_put_int(o, "grace_s", grace_of(p));
	put_words(o, p);
	put_group(o, p);
	return o;
}

json_t *problem_warnings_json(const struct problem_list *list, unsigned first)
{
	json_t *warnings = list->incomplete ? NULL : json_array();

	for (unsigned i = first; i < list->count; i++)
		json_array_append_new(warnings, warning_json(&list->items[i]));
	return warnings;
}

json_t *problem_warning_json(const struct problem_list *list, unsigned first)
{
	assert(list->count <= first + 1);
	if (list->incomplete)
		return NULL;
	return first < list->count ? warning_json(&list->items[first]) : json_null();
}

/* ---- keys ------------------------------------------------------------------------------------ */

/* The text up to its first colon, less the words that begin with a digit. */
static const char *stable_part_of(const char *text, char buf[PROBLEM_TEXT_MAX])
{
	size_t n = 0;

	for (const char *c = text; *c && *c != ':' && n < PROBLEM_TEXT_MAX - 1;) {
		if (isdigit((unsigned char)*c) && (!n || strchr(" (", buf[n - 1])))
			c += strcspn(c, " :");
		else
			buf[n++] = *c++;
	}
	buf[n] = '\0';
	return buf;
}

static json_t *key_json(const struct problem *p, const char *subject)
{
	const struct part *part = &parts[part_of(p)];
	const enum problem_kind first_stage = problem_rows[kind_of(p)].stage_of;
	const char *name = first_stage ? problem_rows[first_stage].name : name_of(p);
	const char *end = p->instance ?: without_prefix(part_of(p), name);
	const char *level = health_name(p->critical ? HEALTH_CRITICAL : HEALTH_WARNING);
	char stable[PROBLEM_TEXT_MAX], key[2 * PROBLEM_TEXT_MAX];

	if (part->keyed_by_text)
		end = stable_part_of(p->text, stable);
	if (snprintf(key, sizeof(key), "%s/%s/%s/%s", level, part->name, subject, end) < 0)
		return NULL;
	return json_text(key);
}

static uint64_t base_degree(enum problem_kind kind)
{
	return (uint64_t)problem_rows[kind].rank * STAGE_DEGREES;
}

struct problem_stage problem_stage_of(const json_t *problem)
{
	const enum problem_kind kind = problem_kind_find(json_get_text(problem, "kind"));
	const struct problem_row *row = &problem_rows[kind];
	const char *id = strchrnul(json_get_text(problem, "key"), '/');
	struct problem_stage out = { .degree =
					     json_get_int(problem, "degree") - base_degree(kind) };

	if (row->stage_of && *id)
		(void)snprintf(out.id, sizeof(out.id), "%.*s/%s", (int)(strrchr(id, '/') - id), id,
			       without_prefix(row->part, row->name));
	else
		(void)snprintf(out.id, sizeof(out.id), "%s", id);
	return out;
}

enum problem_kind problem_kind_of_id(const char *id)
{
	char name[PROBLEM_TEXT_MAX];

	for (const struct part *part = parts; part < parts + PROBLEM_PARTS; part++) {
		const int len = snprintf(name, sizeof(name), "/%s/", part->name);

		if (strncmp(id, name, (size_t)len) != 0)
			continue;
		(void)snprintf(name, sizeof(name), "%s%s", part->prefix, strrchr(id, '/') + 1);
		return problem_kind_find(name);
	}
	return PROBLEM_NONE;
}

/* ---- problems -------------------------------------------------------------------------------- */

static json_t *text_json(const struct problem *p)
{
	const char *label = parts[part_of(p)].label;
	const char *cause = p->cause ?: "";
	char raw[2 * PROBLEM_TEXT_MAX], line[PROBLEM_TEXT_MAX];

	if (label)
		(void)snprintf(raw, sizeof(raw), "%s%s: %s%s%s", label, p->path ?: p->subject,
			       p->text, *cause ? ": " : "", cause);
	utf8_printable(label ? raw : p->text, line, sizeof(line));
	/* After '|' a monitoring system expects performance data. */
	for (char *c = line; (c = strchr(c, '|'));)
		*c = '/';
	return json_text(line);
}

/* The arguments of a repair that is one `holdfast` command and needs no shell; otherwise null. */
static json_t *repair_args(const char *line)
{
	static const char program[] = "holdfast ";
	json_t *args;

	if (strncmp(line, program, strlen(program)) != 0)
		return json_null();
	for (const char *c = line; *c; c++)
		if (!isalnum((unsigned char)*c) && !strchr("_-.:/@= ", *c))
			return json_null();
	args = json_array();
	while ((line = strchr(line, ' '))) {
		line++;
		if (json_array_append_new(args, json_stringn(line, strcspn(line, " ")))) {
			json_decref(args);
			return json_null();
		}
	}
	return args;
}

static json_t *problem_json(const struct problem *p)
{
	char job_and_lun[PROBLEM_TEXT_MAX], printable[PROBLEM_TEXT_MAX];
	const char *subject = p->subject ?: "";
	const uint64_t degree = base_degree(kind_of(p)) + p->degree;
	json_t *o;

	if (is_backup_of_lun(p)) {
		(void)snprintf(job_and_lun, sizeof(job_and_lun), "%s/%s", subject, p->lun);
		subject = job_and_lun;
	}
	utf8_printable(subject, printable, sizeof(printable));
	o = json_pack("{s:s, s:o, s:s, s:o, s:I, s:o, s:I}", "kind", name_of(p), "subject",
		      json_text(printable), "level", p->critical ? "critical" : "warning", "text",
		      text_json(p), "degree", (json_int_t)degree, "key", key_json(p, subject),
		      "grace_s", (json_int_t)grace_of(p));
	put_words(o, p);
	if (p->repair_is_useless)
		json_put_string(o, "repair", NULL);
	if (p->kind)
		json_put_string(o, "detail", p->cause ?: health_text(o));
	json_object_set_new(o, "repair_args", repair_args(json_get_text(o, "repair")));
	put_group(o, p);
	if (is_backup_of_lun(p))
		json_object_set_new(o, "group",
				    problem_group(p->lun, NULL,
						  "LUNs of backup job %s have the same problem",
						  p->subject));
	return o;
}

json_t *problem_list_json(const struct problem_list *list)
{
	json_t *problems = json_array();
	bool failed = list->incomplete;

	for (enum problem_part part = 0; part < PROBLEM_PARTS; part++)
		for (unsigned i = 0; i < list->count && !failed; i++) {
			const struct problem *p = &list->items[i];

			if (part_of(p) == part && !p->covered)
				failed = json_array_append_new(problems, problem_json(p));
		}
	if (!failed)
		return problems;
	json_decref(problems);
	return NULL;
}
