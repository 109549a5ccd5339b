/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/query_paths.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "target/runtime/base/json.h"
#include "target/admin/health/problem_list.h"
#include "target/runtime/log/log.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/observe/paths.h"
#include "target/admin/status/host_admission.h"
#include "target/admin/status/outdated_hosts.h"
#include "target/admin/status/host_survey.h"

enum {
	PHRASE_MAX = 320, /* bytes */
	DEGREE_MAX = 999, /* within one stage of a problem */
};

/* Returns s.arg, which the callbacks fill. */
static json_t *survey_json(struct host_survey s)
{
	if (host_survey_run(&s))
		return s.arg;
	json_decref(s.arg);
	return NULL;
}

static void put_place(json_t *o, const struct host_survey *s, const struct host_path *p)
{
	json_put_string(o, "target", *p->target ? p->target : NULL);
	json_put_string(o, "gateway", s->servers[p->server].name);
	json_put_string(o, "portal", *p->portal ? p->portal : NULL);
	json_put_string(o, "address", *p->address ? p->address : NULL);
}

static void put_state(json_t *o, const struct host_survey *s, const struct host_verdict *h)
{
	json_t *refusal = h->last_refusal ? json_object() : json_null();

	json_put_string(o, "state", host_state_name(h->state));
	json_put_int(o, "paths", h->worst.have);
	json_put_int(o, "expected_paths", h->worst.expected);
	if (h->last_refusal) {
		json_put_time(refusal, "time", h->last_refusal->down_us * 1000);
		put_place(refusal, s, h->last_refusal);
		json_put_string(refusal, "why", h->last_refusal->why);
	}
	json_object_set_new(o, "last_refusal", refusal);
}

/* Appends an object that names the host, and returns it borrowed. */
static json_t *add_row(json_t *list, const struct host_survey *s)
{
	json_t *o = json_object();

	json_put_string(o, "host", s->host);
	json_put_string(o, "initiator", s->initiator);
	return json_array_append_new(list, o) ? NULL : o;
}

/* ---- problems -------------------------------------------------------------------------------- */

/* For a suggested command. Initiators choose their own names. */
static const char *shell_safe(const char *name)
{
	return name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789.:_-")] ? "INITIATOR" : name;
}

/* Such as " from 10.0.0.1 at portal a on gateway b". */
static const char *place(const struct host_survey *s, const struct host_path *p,
			 char out[PHRASE_MAX])
{
	const char *gateway = s->servers[p->server].name;

	(void)snprintf(out, PHRASE_MAX, "%s%s%s%s%s%s", *p->address ? " from " : "", p->address,
		       *p->portal ? " at portal " : "", p->portal, gateway ? " on gateway " : "",
		       gateway ?: "");
	return out;
}

/* The survey's argument while the member "hosts" is collected. */
struct hosts_report {
	json_t *list;
	struct problem_list *problems;
};

static struct problem_list *problems_of(const struct host_survey *s)
{
	return ((const struct hosts_report *)s->arg)->problems;
}

/*
 * It has no repair: the fault is on the host or in its network, and a name that an initiator claims
 * is no reason to admit it.
 */
static struct problem host_problem(const struct host_survey *s, enum problem_kind kind)
{
	return (struct problem){ kind, s->initiator,
				 .argument = s->host ?: shell_safe(s->initiator) };
}

/* Such as " at portal a and at portal b". */
static const char *down_portals(const struct host_survey *s, const struct target_paths *t,
				char out[PHRASE_MAX])
{
	char where[PHRASE_MAX];
	size_t len = 0;

	*out = '\0';
	for (unsigned i = 0; i < t->ndown && len < PHRASE_MAX; i++) {
		const struct host_path p = { .portal = t->down[i].name,
					     .address = "",
					     .server = t->down[i].server };

		len += (size_t)snprintf(out + len, PHRASE_MAX - len, "%s%s", i ? " and" : "",
					place(s, &p, where));
	}
	return out;
}

/* Hosts that lack paths at the same portals have one cause. what: precedes those portals. */
static void set_group(struct problem *problem, const struct host_survey *s,
		      const struct target_paths *t, const char *what, char group[PROBLEM_TEXT_MAX])
{
	char where[PHRASE_MAX];

	(void)snprintf(group, PROBLEM_TEXT_MAX, "hosts %s%s", what, down_portals(s, t, where));
	problem->group = group;
	problem->group_advice =
		t->missing.state == PATH_UNUSED
			? "These paths have never been used. On each host, run the output of "
			  "'holdfast host script HOST'."
			: "Check what these paths share: the switch, and the server's cable and "
			  "network adapter. 'holdfast host paths' lists all paths.";
}

static bool has_one_left(const struct target_paths *t)
{
	return t->have == 1 && t->overdue && t->missing.state != PATH_UNUSED;
}

static void raise_refused(const struct host_survey *s, const struct host_path *p)
{
	const char *name = path_new_name(p);
	struct problem problem = host_problem(s, PROBLEM_HOST_REFUSED);
	char where[PHRASE_MAX], line[PROBLEM_TEXT_MAX];

	if (name && s->host) {
		(void)snprintf(line, sizeof(line), "holdfast host set %s initiators=%s", s->host,
			       shell_safe(name));
		problem.kind = PROBLEM_HOST_REFUSED_RENAMED;
		problem.command = (struct problem_command){ "enter the new IQN", line };
	} else if (name) {
		problem.kind = PROBLEM_HOST_REFUSED_UNLISTED;
	}
	problem_raise(problems_of(s), &problem, "The login of %s to %s%s was refused: %s.",
		      s->initiator, *p->target ? p->target : "discovery", place(s, p, where),
		      p->why);
}

static const char *lun_names(const struct disk_fault *f, char out[PHRASE_MAX])
{
	(void)snprintf(out, PHRASE_MAX, "%s and %u more", f->lun, f->luns - 1);
	return f->luns > 1 ? out : f->lun;
}

/* It is critical only if the gateways could serve the host, and do not. */
static void raise_unreachable(const struct host_survey *s, const struct target_paths *worst)
{
	const struct disk_fault *f = &s->disks.unreachable;
	const bool standby = s->disks.standby_only;
	struct problem problem =
		host_problem(s, standby ? PROBLEM_HOST_DISKS_STANDBY : PROBLEM_HOST_DISKS);
	char where[PHRASE_MAX], luns[PHRASE_MAX], group[PROBLEM_TEXT_MAX];

	problem.critical = standby;
	problem.degree = MIN(f->luns, DEGREE_MAX);
	set_group(&problem, s, worst, "cannot use some of their LUNs, and lack paths", group);
	problem_raise(problems_of(s), &problem,
		      "%s cannot use LUN %s, because the host has no session to %s%s. A path%s is "
		      "missing.",
		      s->initiator, lun_names(f, luns), standby ? "the owner" : "target ",
		      standby ? "" : f->path.target, place(s, &f->path, where));
}

static void raise_unregistered(const struct host_survey *s)
{
	const struct disk_fault *f = &s->disks.unregistered;
	struct problem problem = host_problem(s, PROBLEM_HOST_KEY);
	char where[PHRASE_MAX], luns[PHRASE_MAX];

	problem.degree = f->luns;
	problem.grace_s = s->boot_us / 1000000; /* hosts register their paths one by one */
	problem_raise(problems_of(s), &problem,
		      "%s cannot write to LUN %s through a path%s. The host's reservation key is "
		      "registered only on its other paths.",
		      s->initiator, lun_names(f, luns), place(s, &f->path, where));
}

enum { LOCKED_OUT_GRACE_S = 10 }; /* hosts register their paths one by one */

static void raise_locked_out(const struct host_survey *s)
{
	const struct disk_fault *f = &s->disks.locked_out;
	struct problem problem = host_problem(s, PROBLEM_HOST_LOCKED_OUT);
	char luns[PHRASE_MAX];

	problem.critical = true;
	problem.degree = MIN(f->luns, DEGREE_MAX);
	problem.grace_s = MIN(s->boot_us / 1000000, LOCKED_OUT_GRACE_S);
	problem_raise(problems_of(s), &problem,
		      "%s cannot write to LUN %s. Its reservation key is registered only at other "
		      "gateways.",
		      s->initiator, lun_names(f, luns));
}

static void raise_lost(const struct host_survey *s, const struct host_verdict *h)
{
	struct problem problem = host_problem(s, PROBLEM_HOST_LOST);
	char where[PHRASE_MAX], group[PROBLEM_TEXT_MAX];

	set_group(&problem, s, &h->worst, "have lost all their paths, which were", group);
	problem_raise(problems_of(s), &problem,
		      "%s has lost all its paths, and did not log out. Its last path was%s.",
		      s->initiator, place(s, h->last_lost, where));
}

static void raise_missing(const struct host_survey *s, const struct target_paths *t)
{
	const bool unused = t->missing.state == PATH_UNUSED;
	struct problem problem =
		host_problem(s, unused ? PROBLEM_HOST_PATHS_UNUSED : PROBLEM_HOST_PATHS);
	char where[PHRASE_MAX], group[PROBLEM_TEXT_MAX];

	problem.degree = t->overdue;
	set_group(&problem, s, t, unused ? "have not logged in" : "have lost their paths", group);
	place(s, &t->missing, where);
	if (has_one_left(t))
		problem_raise(problems_of(s), &problem,
			      "%s has one path left to %s, and had %u. The path%s is down.",
			      s->initiator, t->target, t->expected, where);
	else
		problem_raise(problems_of(s), &problem,
			      "%s has %u of %u paths to %s. A path%s is missing.", s->initiator,
			      t->have, t->expected, t->target, where);
}

/* The grace period lets a session reconnect, and the administrator run the script. */
static void raise_missing_sessions(const struct host_survey *s, const struct target_paths *t)
{
	struct problem problem = host_problem(s, PROBLEM_HOST_PATHS_SESSIONS);
	char where[PHRASE_MAX];

	problem.grace_s = s->boot_us / 1000000;
	problem_raise(problems_of(s), &problem, "%s has %u of %u sessions to %s on the path%s.",
		      s->initiator, t->incomplete.sessions, t->per_path, t->target,
		      place(s, &t->incomplete, where));
}

static void raise_stale(const struct host_survey *s, const char *target)
{
	const struct problem problem = host_problem(s, PROBLEM_HOST_CREDENTIALS);

	problem_raise(problems_of(s), &problem,
		      "The CHAP credentials of %s have changed since its login to %s.",
		      s->initiator, target);
}

static void check_host(const struct host_survey *s, const struct host_verdict *h)
{
	if (h->refusal)
		raise_refused(s, h->refusal);
	if (s->disks.locked_out.luns)
		raise_locked_out(s);
	else if (s->disks.unregistered.luns)
		raise_unregistered(s);
	if (h->state == HOST_LOST)
		raise_lost(s, h);
	else if (s->disks.unreachable.luns)
		raise_unreachable(s, &h->worst);
	else if (h->worst.overdue)
		raise_missing(s, &h->worst);
	else if (h->lacks_sessions.target)
		raise_missing_sessions(s, &h->lacks_sessions);
	if (h->stale)
		raise_stale(s, h->stale->target);
}

/* ---- hosts ----------------------------------------------------------------------------------- */

static void add_host(const struct host_survey *s, const struct host_verdict *h)
{
	const struct hosts_report *report = s->arg;

	if (s->host || h->state != HOST_OFF)
		put_state(add_row(report->list, s), s, h);
	check_host(s, h);
}

json_t *query_hosts_json(struct problem_list *problems)
{
	const struct config *cfg = daemon_cfg();
	const unsigned first = problems->count;
	json_t *list = json_array(), *listed = json_object(), *row;
	struct hosts_report report = { list, problems };
	struct host_survey survey = { .each_host = add_host, .with_disks = true, .arg = &report };
	size_t i;

	if (!host_survey_run(&survey))
		problems->incomplete = true;
	json_array_foreach(list, i, row)
		json_put_bool(listed, json_get_text(row, "host"), true);
	for (i = 0; i < cfg->nhosts; i++) {
		const struct host_survey s = { .host = cfg->hosts[i].name,
					       .initiator = cfg->hosts[i].initiators[0] };

		if (!json_object_get(listed, s.host))
			put_state(add_row(list, &s), &s, &(struct host_verdict){ HOST_NEW });
	}
	json_decref(listed);
	host_admission_check(problems);
	outdated_hosts_check(problems);
	return json_pack("{s:o, s:o}", "warnings", problem_warnings_json(problems, first), "list",
			 list);
}

static void put_if_worse(const struct host_survey *s, const struct host_verdict *h)
{
	json_t *o = json_object_get(s->arg, s->host ?: "");

	for (enum host_state state = HOST_NEW; state <= h->state; state++)
		if (!strcmp(json_get_text(o, "state"), host_state_name(state))) {
			put_state(o, s, h);
			return;
		}
}

void query_put_host_states(json_t *by_name)
{
	struct host_survey s = { .each_host = put_if_worse, .with_disks = true, .arg = by_name };
	const char *name;
	json_t *o;

	json_object_foreach(by_name, name, o)
		put_state(o, &s, &(struct host_verdict){ HOST_NEW });
	host_survey_run(&s);
}

/* ---- paths ----------------------------------------------------------------------------------- */

static void add_path(const struct host_survey *s, const struct host_path *p)
{
	const uint64_t since_us = p->state == PATH_UP ? p->up_us : p->down_us;
	json_t *o = add_row(s->arg, s);

	put_place(o, s, p);
	json_put_string(o, "state", path_state_name(p->state));
	json_put_int(o, "sessions", p->sessions);
	json_put_int(o, "expected_sessions", host_survey_sessions_per_path(s, p->target));
	if (since_us && p->state != PATH_UNUSED && s->servers[p->server].alive)
		json_put_time(o, "since", since_us * 1000);
	else
		json_put_string(o, "since", NULL);
}

static void add_refusal(const struct host_survey *s, const struct host_verdict *h)
{
	if (h->refusal)
		add_path(s, h->refusal);
}

json_t *query_paths_json(const char *only)
{
	return survey_json((struct host_survey){ .each_path = add_path,
						 .each_host = add_refusal,
						 .arg = json_array(),
						 .only = only });
}

/* Witnesses have their own warnings. */
static void add_one_path(const struct host_survey *s, const struct target_paths *t)
{
	const struct node *node = has_one_left(t) ? served_node(served(), t->target, 0) : NULL;
	const uint64_t since_us = t->missing.down_us;
	json_t *o;

	if (!node || node_lane(node))
		return;
	o = json_object();
	json_put_string(o, "target", t->target);
	json_put_string(o, "initiator", s->initiator);
	json_put_int(o, "had", t->expected);
	json_put_int(o, "for_s", s->now_us > since_us ? (s->now_us - since_us) / 1000000 : 0);
	json_array_append_new(s->arg, o);
}

json_t *query_one_path_json(void)
{
	return survey_json(
		(struct host_survey){ .each_target = add_one_path, .arg = json_array() });
}

static void log_target(const struct host_survey *s, const struct target_paths *t)
{
	if (has_one_left(t) && paths_mark_logged(t->target, s->initiator))
		log_warn("event=path_lost ini=%s target=%s had=%u msg=\"this host has one path "
			 "left\"",
			 s->initiator, t->target, t->expected);
}

void query_log_paths(void)
{
	host_survey_run(&(struct host_survey){ .each_target = log_target });
}
