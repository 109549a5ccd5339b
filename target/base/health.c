/* SPDX-License-Identifier: Apache-2.0 */
#include "target/base/health.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "target/base/json.h"
#include "target/base/utf8.h"

enum {
	SESSIONS_PERCENT = 90, /* of sessions_max: a warning */
	TEXT_MAX = 900,	       /* a line of a mail has at most 998 bytes (RFC 5322 2.1.1) */
};

struct verdict {
	json_t *status;
	json_t *problems; /* NULL: memory is out */
	const char *part; /* the member of the status that is being checked */
};

/* Identifies a problem within its part of the status. */
struct key {
	const char *subject, *kind;
};
#define KEY(subject, kind) ((struct key){ subject, kind })

static const char *text(const json_t *o, const char *member)
{
	return json_string_value(json_object_get(o, member)) ?: "-";
}

static bool has_text(const json_t *o, const char *member)
{
	return json_is_string(json_object_get(o, member));
}

static long long number(const json_t *o, const char *member)
{
	return json_integer_value(json_object_get(o, member));
}

static enum health severity(const json_t *o)
{
	return strcmp(text(o, "severity"), "critical") != 0 ? HEALTH_WARNING : HEALTH_CRITICAL;
}

/* Without "kind": the text up to its first colon, less the words that begin with a digit. */
static const char *kind_of(const json_t *warning, char buf[TEXT_MAX])
{
	size_t n = 0;

	if (has_text(warning, "kind"))
		return text(warning, "kind");
	for (const char *c = text(warning, "text"); *c && *c != ':' && n < TEXT_MAX - 1;) {
		if (isdigit((unsigned char)*c) && (!n || strchr(" (", buf[n - 1])))
			c += strcspn(c, " :");
		else
			buf[n++] = *c++;
	}
	buf[n] = '\0';
	return buf;
}

static void __attribute__((format(printf, 4, 5))) add(struct verdict *v, enum health level,
						      struct key key, const char *fmt, ...)
{
	char raw[2 * TEXT_MAX], line[TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(raw, sizeof(raw), fmt, ap);
	va_end(ap);
	utf8_printable(raw, line, sizeof(line));
	/* After '|' a monitoring system expects performance data. */
	for (char *c = line; (c = strchr(c, '|'));)
		*c = '/';
	(void)snprintf(raw, sizeof(raw), "%s/%s/%s/%s", health_name(level), v->part, key.subject,
		       key.kind);
	if (json_array_append_new(v->problems,
				  json_pack("{s:i, s:o, s:o}", "level", (int)level, "text",
					    json_text(line), "key", json_text(raw)))) {
		json_decref(v->problems);
		v->problems = NULL;
	}
}

static void check_lun(struct verdict *v, json_t *o)
{
	const char *why = has_text(o, "why") ? text(o, "why") : "";

	add(v, severity(o), KEY(text(o, "name"), text(o, "state")), "%s: %s%s%s", text(o, "name"),
	    text(o, "state_text"), *why ? ": " : "", why);
}

static void check_portal(struct verdict *v, json_t *o)
{
	enum health level = HEALTH_CRITICAL;
	json_t *other;
	size_t i;

	if (!json_is_false(json_object_get(o, "listening")))
		return;
	json_array_foreach(json_object_get(v->status, "portals"), i, other)
		if (!json_is_false(json_object_get(other, "listening")))
			level = HEALTH_WARNING;
	add(v, level, KEY(text(o, "name"), ""), "portal %s does not listen: %s", text(o, "name"),
	    text(o, "why"));
}

static void check_witness(struct verdict *v, json_t *o)
{
	json_t *lun;
	size_t i;

	/* A warning may only repeat the state of its LUN. */
	json_array_foreach(json_object_get(v->status, "troubles"), i, lun) {
		const char *state = text(lun, "state_text");

		if (!strcmp(text(lun, "name"), text(o, "lun")) &&
		    !strncmp(text(o, "text"), state, strlen(state)))
			return;
	}
	add(v, HEALTH_WARNING, KEY(text(o, "lun"), text(o, "name")), "%s: %s", text(o, "lun"),
	    text(o, "text"));
}

static void check_duplicate(struct verdict *v, json_t *o)
{
	const json_t *addresses = json_object_get(o, "addresses");

	add(v, HEALTH_WARNING, KEY(text(o, "initiator"), text(o, "target")),
	    "%s and %s both log in to %s as %s, and replace each other's session",
	    json_string_value(json_array_get(addresses, 0)) ?: "-",
	    json_string_value(json_array_get(addresses, 1)) ?: "-", text(o, "target"),
	    text(o, "initiator"));
}

static void check_path(struct verdict *v, json_t *o)
{
	add(v, HEALTH_WARNING, KEY(text(o, "initiator"), text(o, "target")),
	    "%s has one path left to %s", text(o, "initiator"), text(o, "target"));
}

static void check_open_target(struct verdict *v, json_t *o)
{
	const char *name = json_string_value(o) ?: "-";

	add(v, HEALTH_WARNING, KEY(name, ""),
	    "everybody may write to the disks of %s (initiators: [\"*\"] in the "
	    "configuration says that this is meant)",
	    name);
}

static void check_registrations(struct verdict *v, json_t *o)
{
	const char *who = has_text(o, "initiator") ? text(o, "initiator") : "all hosts together";

	add(v, HEALTH_WARNING, KEY(text(o, "name"), who),
	    "%s: %lld of %lld registrations are in use by %s", text(o, "name"), number(o, "used"),
	    number(o, "max"), who);
}

static void check_named(struct verdict *v, json_t *o)
{
	char kind[TEXT_MAX];

	add(v, HEALTH_WARNING, KEY(text(o, "name"), kind_of(o, kind)), "%s: %s", text(o, "name"),
	    text(o, "text"));
}

static void check_state_dir(struct verdict *v, json_t *o)
{
	add(v, severity(o), KEY("", text(o, "state")), "state_dir %s: %s", text(o, "path"),
	    text(o, "text"));
}

static void check_config_file(struct verdict *v, json_t *o)
{
	add(v, HEALTH_WARNING, KEY("", text(o, "state")), "%s: %s", text(o, "path"),
	    text(o, "text"));
}

static void check_replica(struct verdict *v, json_t *o)
{
	if (has_text(o, "text"))
		add(v, HEALTH_WARNING, KEY(text(o, "device"), text(o, "state")), "%s: %s",
		    text(o, "device"), text(o, "text"));
}

static void check_unnamed(struct verdict *v, json_t *o)
{
	char kind[TEXT_MAX];

	add(v, severity(o), KEY("", kind_of(o, kind)), "%s", text(o, "text"));
}

/* check() gets the member if that is an object, and each element if it is an array. */
static const struct part {
	const char *member;
	void (*check)(struct verdict *v, json_t *o);
	const char *inner; /* a member of that member; or NULL */
} parts[] = {
	{ "troubles", check_lun },
	{ "portals", check_portal },
	{ "witness", check_witness, "warnings" },
	{ "duplicate_initiators", check_duplicate },
	{ "one_path", check_path },
	{ "open_targets", check_open_target },
	{ "registrations", check_registrations },
	{ "snapshots", check_named, "warnings" },
	{ "backups", check_named, "warnings" },
	{ "state_dir", check_state_dir },
	{ "config_file", check_config_file },
	{ "replicas", check_replica },
	{ "cluster", check_unnamed, "warnings" },
	{ "notify", check_unnamed },
};

static void check_part(struct verdict *v, const struct part *p)
{
	json_t *o = json_object_get(v->status, p->member), *element;
	size_t i;

	v->part = p->member;
	if (p->inner)
		o = json_object_get(o, p->inner);
	if (json_is_object(o))
		p->check(v, o);
	json_array_foreach(o, i, element)
		p->check(v, element);
}

json_t *health_problems(json_t *status)
{
	const long long sessions = number(status, "sessions"), max = number(status, "sessions_max");
	struct verdict v = { status, json_array(), "daemon" };

	if (!status) {
		add(&v, HEALTH_CRITICAL, KEY("", "down"), "holdfastd does not answer");
		return v.problems;
	}
	if (strcmp(text(status, "state"), "ready") != 0)
		add(&v, HEALTH_WARNING, KEY("", "stopping"), "the daemon is stopping");
	if (!number(json_object_get(status, "luns"), "total"))
		add(&v, HEALTH_WARNING, KEY("", "no_luns"),
		    "no LUN is served: the configuration has none");
	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
		check_part(&v, &parts[i]);
	v.part = "sessions";
	if (sessions * 100 >= max * SESSIONS_PERCENT)
		add(&v, HEALTH_WARNING, KEY("", ""),
		    "%lld of %lld sessions are in use (limits.sessions)", sessions, max);
	return v.problems;
}

const char *health_name(enum health level)
{
	if (level == HEALTH_OK)
		return "OK";
	return level == HEALTH_WARNING ? "WARNING" : "CRITICAL";
}

enum health health_level(const json_t *problem)
{
	return (enum health)number(problem, "level");
}

const char *health_text(const json_t *problem)
{
	return text(problem, "text");
}
