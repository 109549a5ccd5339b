/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Besides "level" and "text", a known problem has: "present", whether the last update had it;
 * "since", when that changed; "active"; "doublings" of ALERT_CLEAR_S; "acknowledged"; and "repair".
 */
#include "target/health/alerts.h"

#include <stdio.h>

#include "target/base/json.h"

static bool flag(const json_t *alert, const char *member)
{
	return json_is_true(json_object_get(alert, member));
}

static int64_t number(const json_t *alert, const char *member)
{
	return json_integer_value(json_object_get(alert, member));
}

static json_t *problem_copy(const json_t *p)
{
	return json_pack("{s:i, s:s}", "level", (int)health_level(p), "text", health_text(p));
}

static json_t *find_or_add(struct alerts *a, const char *key, const json_t *problem, int64_t now)
{
	if (!a->known)
		a->known = json_object();
	if (!json_object_get(a->known, key) &&
	    !json_object_set_new(a->known, key, problem_copy(problem)))
		json_put_int(json_object_get(a->known, key), "since", (uint64_t)now);
	return json_object_get(a->known, key);
}

/* Returns false if the problem can be forgotten. */
static bool advance(json_t *alert, bool present, bool delivered, int64_t now)
{
	const int64_t doublings = number(alert, "doublings");
	int64_t age;

	if (present != flag(alert, "present")) {
		json_put_bool(alert, "present", present);
		json_put_int(alert, "since", (uint64_t)now);
	}
	age = now - number(alert, "since");
	if (present) {
		if (age >= ALERT_RAISE_S)
			json_put_bool(alert, "active", true);
		return true;
	}
	if (!flag(alert, "active"))
		return delivered || (doublings && age < ALERT_FORGET_S);
	if (delivered && age >= (int64_t)ALERT_CLEAR_S << doublings) {
		json_put_bool(alert, "active", false);
		json_put_int(alert, "doublings",
			     (uint64_t)doublings + (doublings < ALERT_DOUBLINGS));
	}
	return true;
}

bool alerts_update(struct alerts *a, json_t *problems, int64_t now)
{
	json_t *present = json_object(), *p;
	const char *key;
	bool due = false;
	void *next;
	size_t i;

	json_array_foreach(problems, i, p) {
		json_t *alert;

		key = json_string_value(json_object_get(p, "key"));
		alert = find_or_add(a, key, p, now);
		json_put_string(alert, "text", health_text(p));
		json_put_string(alert, "repair", json_get_text(p, "repair"));
		json_put_bool(alert, "acknowledged", health_acknowledged(p));
		if (health_acknowledged(p))
			json_put_bool(alert, "active", false);
		else
			json_put_bool(present, key, true);
	}
	json_object_foreach_safe(a->known, next, key, p) {
		const bool delivered = json_object_get(a->delivered, key);

		if (advance(p, flag(present, key), delivered, now))
			due |= flag(p, "active") != delivered;
		else
			json_object_del(a->known, key);
	}
	json_decref(present);
	return due;
}

json_t *alerts_active(const struct alerts *a)
{
	json_t *active = json_object(), *p;
	const char *key;

	json_object_foreach(a->known, key, p)
		if (flag(p, "active"))
			json_object_set_new(active, key, problem_copy(p));
	return active;
}

void alerts_delivered(struct alerts *a, json_t *active, int64_t now)
{
	const char *key;
	json_t *p;

	json_decref(a->delivered);
	a->delivered = active;
	json_object_foreach(active, key, p)
		json_put_bool(find_or_add(a, key, p, now), "active", true);
}

void alerts_reset(struct alerts *a)
{
	json_decref(a->known);
	json_decref(a->delivered);
	*a = (struct alerts){ 0 };
}

/* Lists the problems in this state. Returns the worst, or NULL. */
static const json_t *put_section(FILE *f, const struct alerts *a, const char *title, bool active,
				 bool delivered, bool acknowledged)
{
	json_t *worst = NULL, *p;
	const char *key;

	json_object_foreach(a->known, key, p) {
		if (flag(p, "active") != active ||
		    !json_object_get(a->delivered, key) == delivered ||
		    health_acknowledged(p) != acknowledged)
			continue;
		if (!worst)
			(void)fprintf(f, "\n%s:\n", title);
		(void)fprintf(f, "%s: %s%s\n", health_name(health_level(p)), health_text(p),
			      active && !flag(p, "present") ? " (absent at the last check)" : "");
		if (active && *json_get_text(p, "repair"))
			(void)fprintf(f, "  repair: %s\n", json_get_text(p, "repair"));
		if (health_level(p) > health_level(worst))
			worst = p;
	}
	return worst;
}

void alerts_message(const struct alerts *a, const char *host, struct alert_message *m)
{
	const json_t *raised, *resolved, *acknowledged, *unchanged, *subject;
	const char *change = "";
	size_t len;
	FILE *f;

	*m = (struct alert_message){ .body = NULL };
	f = open_memstream(&m->body, &len);
	if (!f)
		return;
	(void)fprintf(f, "The health of Holdfast on %s has changed. See 'holdfast status'.\n",
		      host);
	raised = put_section(f, a, "New", true, false, false);
	resolved = put_section(f, a, "Resolved", false, true, false);
	acknowledged = put_section(f, a, "Acknowledged", false, true, true);
	unchanged = put_section(f, a, "Unchanged", true, true, false);
	(void)fclose(f);
	m->level =
		health_level(health_level(raised) > health_level(unchanged) ? raised : unchanged);
	subject = raised ?: resolved;
	subject = subject ?: acknowledged;
	if (subject && !raised)
		change = resolved ? "resolved: " : "acknowledged: ";
	(void)snprintf(m->summary, sizeof(m->summary), "Holdfast %s on %s: %s%s",
		       health_name(m->level), host, change, health_text(subject ?: unchanged));
	for (char *c = m->summary; *c; c++)
		if (*c < ' ' || *c > '~')
			*c = '?';
}
