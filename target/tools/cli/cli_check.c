/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/cli_check.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "target/tools/cli/cli_table.h"

/* The exit status of a check is one of these. */
enum level { WELL, WARNING, CRITICAL };

enum { SESSIONS_PERCENT = 90 }; /* of sessions_max: a warning */

struct found {
	enum level worst;
	unsigned n;
	char first[4 * CLI_CELL_MAX]; /* the first of the worst ones */
	char *all;		      /* a line each */
	size_t len;
	FILE *lines; /* writes to all */
};

static void text_of(json_t *o, const char *path, char *buf)
{
	cli_text(cli_at(o, path), CLI_TEXT, buf, CLI_CELL_MAX);
	/* Behind '|' a monitoring system expects figures. */
	for (char *c = buf; *c; c++)
		if (*c == '|')
			*c = '/';
}

static void __attribute__((format(printf, 3, 4))) found(struct found *f, enum level level,
							const char *fmt, ...)
{
	char text[4 * CLI_CELL_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (!f->n++ || level > f->worst)
		snprintf(f->first, sizeof(f->first), "%s", text);
	if (level > f->worst)
		f->worst = level;
	fprintf(f->lines, "%s: %s\n", level == CRITICAL ? "CRITICAL" : "WARNING", text);
}

static void check_luns(struct found *f, json_t *troubles)
{
	char name[CLI_CELL_MAX], what[CLI_CELL_MAX], severity[CLI_CELL_MAX], why[CLI_CELL_MAX];
	json_t *t;
	size_t i;

	json_array_foreach(troubles, i, t) {
		text_of(t, "name", name);
		text_of(t, "state_text", what);
		text_of(t, "severity", severity);
		*why = 0;
		if (json_is_string(cli_at(t, "why")))
			text_of(t, "why", why);
		found(f, strcmp(severity, "critical") ? WARNING : CRITICAL, "%s: %s%s%s", name,
		      what, *why ? ": " : "", why);
	}
}

static void check_portals(struct found *f, json_t *portals)
{
	char name[CLI_CELL_MAX], why[CLI_CELL_MAX];
	size_t i, deaf = 0;
	json_t *p;

	json_array_foreach(portals, i, p)
		deaf += json_is_false(cli_at(p, "listening"));
	json_array_foreach(portals, i, p) {
		if (!json_is_false(cli_at(p, "listening")))
			continue;
		text_of(p, "name", name);
		text_of(p, "why", why);
		found(f, deaf == json_array_size(portals) ? CRITICAL : WARNING,
		      "portal %s does not listen: %s", name, why);
	}
}

/* Whether this warning of a witness only repeats the state of its LUN. */
static bool is_state(json_t *warning, json_t *troubles)
{
	const char *text = json_string_value(cli_at(warning, "text")) ?: "";
	json_t *t;
	size_t i;

	json_array_foreach(troubles, i, t) {
		const char *state = json_string_value(cli_at(t, "state_text"));

		if (json_equal(cli_at(t, "name"), cli_at(warning, "lun")) && state &&
		    !strncmp(text, state, strlen(state)))
			return true;
	}
	return false;
}

static void check_witnesses(struct found *f, json_t *warnings, json_t *troubles)
{
	char name[CLI_CELL_MAX], what[CLI_CELL_MAX];
	json_t *w;
	size_t i;

	json_array_foreach(warnings, i, w) {
		if (is_state(w, troubles))
			continue;
		text_of(w, "lun", name);
		text_of(w, "text", what);
		found(f, WARNING, "%s: %s", name, what);
	}
}

static void check_paths(struct found *f, json_t *hosts)
{
	char name[CLI_CELL_MAX], target[CLI_CELL_MAX];
	json_t *h;
	size_t i;

	json_array_foreach(hosts, i, h) {
		text_of(h, "initiator", name);
		text_of(h, "target", target);
		found(f, WARNING, "%s has one path left to %s", name, target);
	}
}

static void check_duplicates(struct found *f, json_t *conflicts)
{
	char one[CLI_CELL_MAX], other[CLI_CELL_MAX], name[CLI_CELL_MAX], target[CLI_CELL_MAX];
	json_t *c;
	size_t i;

	json_array_foreach(conflicts, i, c) {
		text_of(json_array_get(cli_at(c, "addresses"), 0), NULL, one);
		text_of(json_array_get(cli_at(c, "addresses"), 1), NULL, other);
		text_of(c, "initiator", name);
		text_of(c, "target", target);
		found(f, WARNING,
		      "%s and %s both log in to %s as %s, and replace each other's session", one,
		      other, target, name);
	}
}

static void check_registrations(struct found *f, json_t *limits)
{
	char name[CLI_CELL_MAX], who[CLI_CELL_MAX];
	json_t *l;
	size_t i;

	json_array_foreach(limits, i, l) {
		text_of(l, "name", name);
		text_of(l, "initiator", who);
		found(f, WARNING, "%s: %lld of %lld registrations are in use by %s", name,
		      (long long)json_integer_value(cli_at(l, "used")),
		      (long long)json_integer_value(cli_at(l, "max")),
		      json_is_string(cli_at(l, "initiator")) ? who : "all hosts together");
	}
}

static void check_snapshots(struct found *f, json_t *warnings)
{
	char name[CLI_CELL_MAX], what[CLI_CELL_MAX];
	json_t *w;
	size_t i;

	json_array_foreach(warnings, i, w) {
		text_of(w, "name", name);
		text_of(w, "text", what);
		found(f, WARNING, "%s: %s", name, what);
	}
}

static void check_state_dir(struct found *f, json_t *d)
{
	char path[CLI_CELL_MAX], what[CLI_CELL_MAX];

	if (!json_is_object(d))
		return;
	text_of(d, "path", path);
	text_of(d, "text", what);
	found(f,
	      strcmp(json_string_value(cli_at(d, "severity")) ?: "", "critical") ? WARNING
										 : CRITICAL,
	      "state_dir %s: %s", path, what);
}

static void check_config_file(struct found *f, json_t *c)
{
	char path[CLI_CELL_MAX], what[CLI_CELL_MAX];

	if (!json_is_object(c))
		return;
	text_of(c, "path", path);
	text_of(c, "text", what);
	found(f, WARNING, "%s: %s", path, what);
}

static void check_replicas(struct found *f, json_t *replicas)
{
	char device[CLI_CELL_MAX], what[CLI_CELL_MAX];
	json_t *r;
	size_t i;

	json_array_foreach(replicas, i, r) {
		if (!json_is_string(cli_at(r, "text")))
			continue;
		text_of(r, "device", device);
		text_of(r, "text", what);
		found(f, WARNING, "%s: %s", device, what);
	}
}

static bool is_critical(json_t *o)
{
	return !strcmp(json_string_value(cli_at(o, "severity")) ?: "", "critical");
}

static void check_cluster(struct found *f, json_t *warnings)
{
	char what[CLI_CELL_MAX];
	json_t *w;
	size_t i;

	json_array_foreach(warnings, i, w) {
		text_of(w, "text", what);
		found(f, is_critical(w) ? CRITICAL : WARNING, "%s", what);
	}
}

static void check_open(struct found *f, json_t *targets)
{
	char name[CLI_CELL_MAX];
	json_t *t;
	size_t i;

	json_array_foreach(targets, i, t) {
		text_of(t, NULL, name);
		found(f, WARNING,
		      "everybody may write to the disks of %s (initiators: [\"*\"] in the "
		      "configuration says that this is meant)",
		      name);
	}
}

static void check_status(struct found *f, json_t *s)
{
	json_int_t sessions = json_integer_value(cli_at(s, "sessions"));
	json_int_t most = json_integer_value(cli_at(s, "sessions_max"));

	if (strcmp(json_string_value(cli_at(s, "state")) ?: "", "ready"))
		found(f, WARNING, "the daemon is stopping");
	if (!json_integer_value(cli_at(s, "luns.total")))
		found(f, WARNING, "no LUN is served: the configuration has none");
	check_luns(f, cli_at(s, "troubles"));
	check_portals(f, cli_at(s, "portals"));
	check_witnesses(f, cli_at(s, "witness.warnings"), cli_at(s, "troubles"));
	check_duplicates(f, cli_at(s, "duplicate_initiators"));
	check_paths(f, cli_at(s, "one_path"));
	check_open(f, cli_at(s, "open_targets"));
	check_registrations(f, cli_at(s, "registrations"));
	check_snapshots(f, cli_at(s, "snapshots.warnings"));
	check_state_dir(f, cli_at(s, "state_dir"));
	check_config_file(f, cli_at(s, "config_file"));
	check_replicas(f, cli_at(s, "replicas"));
	check_cluster(f, cli_at(s, "cluster.warnings"));
	if (sessions * 100 >= most * SESSIONS_PERCENT)
		found(f, WARNING, "%lld of %lld sessions are in use (limits.sessions)",
		      (long long)sessions, (long long)most);
}

static void print(FILE *out, const struct found *f, json_t *status)
{
	static const char *const words[] = { "OK", "WARNING", "CRITICAL" };
	json_t *luns = cli_at(status, "luns.total");
	const long long away = json_integer_value(cli_at(status, "luns.elsewhere"));

	fprintf(out, "HOLDFAST %s: ", words[f->worst]);
	if (f->n)
		fputs(f->first, out);
	else if (away)
		fprintf(out, "%lld LUNs are served here, %lld by other gateways",
			(long long)json_integer_value(luns) - away, away);
	else
		fprintf(out, "%lld LUNs are served", (long long)json_integer_value(luns));
	if (f->n > 1)
		fprintf(out, "; and %u more", f->n - 1);
	if (status)
		fprintf(out, " | luns=%lld sessions=%lld;;;0;%lld commands=%lld",
			(long long)json_integer_value(luns),
			(long long)json_integer_value(cli_at(status, "sessions")),
			(long long)json_integer_value(cli_at(status, "sessions_max")),
			(long long)json_integer_value(cli_at(status, "tasks")));
	fprintf(out, "\n%s", f->n > 1 ? f->all : "");
}

int cli_check(FILE *out, json_t *status)
{
	struct found f = { .worst = WELL };

	f.lines = open_memstream(&f.all, &f.len);
	if (!f.lines)
		abort();
	if (status)
		check_status(&f, status);
	else
		found(&f, CRITICAL, "holdfastd does not answer");
	fclose(f.lines);
	if (out)
		print(out, &f, status);
	free(f.all);
	return (int)f.worst;
}
