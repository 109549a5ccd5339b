/* SPDX-License-Identifier: Apache-2.0 */
#include "target/control/host_admission.h"

#include <string.h>

#include "target/base/event.h"
#include "target/base/health.h"
#include "target/base/json.h"
#include "target/config/config_lookup.h"
#include "target/control/control_rq.h"
#include "target/iscsi/name.h"
#include "target/log/log.h"
#include "target/manage/admission.h"
#include "target/manage/daemon_state.h"

/* ---- warnings -------------------------------------------------------------------------------- */

static const struct {
	const char *kind, *severity, *text;
	const char *advice; /* for health_command() */
} problems[ADMISSION_ADMITTED] = {
	[ADMISSION_WAITING] = { "host_waiting", "warning",
				"is not admitted yet after the recovery of this server",
				"shut the host down, or unmount its disks and log it out; only "
				"then "
				"admit it" },
	[ADMISSION_PREEMPTED] = { "host_fenced", "warning",
				  "is kept out: it was fenced before the recovery of this server",
				  "shut the host down; if it may rejoin its cluster, run 'holdfast "
				  "host admit %s' and start it" },
	[ADMISSION_BLOCKED] = { "host_blocked", "critical",
				"is blocked: it still uses its devices from before the recovery of "
				"this server",
				"shut the host down, run 'holdfast host admit %s', and start it; "
				"if "
				"it is blocked again, repeat that with --force" },
};

static bool has_target(const struct config *cfg, const char *pattern)
{
	char name[ISCSI_NAME_MAX + 1];

	name_sample(pattern, name);
	for (unsigned i = 0; i < cfg->ntargets; i++)
		if (!config_admit(cfg, &cfg->targets[i], name, NULL, NULL).refused)
			return true;
	return false;
}

static bool is_pattern(const char *name)
{
	char normal[ISCSI_NAME_MAX + 1];

	return !name_normalize(name, normal);
}

static bool holds_back(const char *pattern, const char *initiator)
{
	char name[ISCSI_NAME_MAX + 1];

	name_sample(initiator, name);
	return name_match(pattern, name) && admission_state(name) == ADMISSION_WAITING;
}

/* A pattern that has left the configuration still applies to the names that have replaced it. */
static bool is_configured(const struct config *cfg, const char *name)
{
	bool found = has_target(cfg, name);

	if (found || !is_pattern(name))
		return found;
	for (unsigned i = 0; i < cfg->nhosts; i++)
		for (unsigned k = 0; k < cfg->hosts[i].ninitiators; k++)
			found = found || holds_back(name, cfg->hosts[i].initiators[k]);
	for (unsigned i = 0; i < cfg->ntargets; i++)
		for (unsigned k = 0; k < cfg->targets[i].ninitiators; k++)
			found = found || holds_back(name, cfg->targets[i].initiators[k]);
	return found;
}

/* Returns a new object with the state of each name or pattern that is kept out, or NULL. */
static json_t *kept_out(void)
{
	json_t *hosts = admission_hosts(), *host;
	const char *name;
	void *next;

	json_object_foreach_safe(hosts, next, name, host) {
		if (admission_state_of(host) >= ADMISSION_ADMITTED ||
		    !is_configured(daemon_cfg(), name))
			json_object_del(hosts, name);
	}
	return hosts;
}

void host_admission_warnings(json_t *warnings)
{
	json_t *hosts = kept_out(), *host;
	const char *name;

	json_object_foreach(hosts, name, host) {
		const enum admission_state state = admission_state_of(host);
		json_t *text = json_sprintf("%s%s %s", is_pattern(name) ? "any host named " : "",
					    name, problems[state].text);

		json_array_append_new(
			warnings,
			json_pack("{s:s, s:s, s:s, s:i, s:o, s:o, s:n}", "kind",
				  problems[state].kind, "subject", name, "severity",
				  problems[state].severity, "degree", 0, "text", text, "advice",
				  health_command(problems[state].advice, name), "repair"));
	}
	json_decref(hosts);
}

/* ---- host admit ------------------------------------------------------------------------------ */

struct selection {
	json_t *names;
	enum admission_state to;
	bool failed; /* out of memory */
};

/* named: the administrator has chosen this very host, not a group or all. */
static void select_initiator(struct selection *s, const char *initiator, bool named)
{
	char normal[ISCSI_NAME_MAX + 1];
	const char *name = name_normalize(initiator, normal) ? normal : initiator;
	const enum admission_state state = admission_state(name);

	if (state == ADMISSION_WAITING || (named && state < s->to))
		s->failed |= json_array_append_new(s->names, json_string(name)) != 0;
}

/* word NULL: all. Returns whether it is a host, a group, an IQN or a pattern of the record. */
static bool select_hosts(struct selection *s, const char *word)
{
	const struct config *cfg = daemon_cfg();
	json_t *hosts = admission_hosts(), *host;
	bool found = !word;
	const char *name;

	s->failed |= !hosts;
	if (!word) {
		json_object_foreach(hosts, name, host)
			select_initiator(s, name, false);
	}
	for (unsigned i = 0; word && i < cfg->nhosts; i++) {
		const struct login_host *h = &cfg->hosts[i];

		if (!access_names_host(word, h))
			continue;
		found = true;
		for (unsigned k = 0; k < h->ninitiators; k++)
			select_initiator(s, h->initiators[k], !strcmp(word, h->name));
	}
	if (!found && (!is_pattern(word) || json_object_get(hosts, word))) {
		found = true;
		select_initiator(s, word, true);
	}
	json_decref(hosts);
	return found;
}

static json_t *admit_selection(const struct control_request *rq, const struct selection *s)
{
	const int err = json_array_size(s->names) ? admission_set(s->names, s->to) : 0;
	json_t *name, *warnings;
	size_t i;

	if (err)
		return control_error("failed", NULL, "%s/" ADMISSION_FILE " cannot be written: %s",
				     daemon_state.state_dir, strerror(-err));
	json_array_foreach(s->names, i, name) {
		log_info("event=admin cmd=\"%s\" ini=%s force=%d uid=%d pid=%d", rq->cmd->name,
			 LOG_Q(json_string_value(name)), rq->force, (int)rq->who->uid,
			 (int)rq->who->pid);
		event_report(EVENT("host", "host_admitted", json_string_value(name)),
			     "%s was admitted after a recovery%s", json_string_value(name),
			     rq->force ? ", with --force" : "");
	}
	warnings = json_array();
	host_admission_warnings(warnings);
	return control_answer(json_pack("{s:O, s:o}", "admitted", s->names, "kept_out", warnings));
}

json_t *control_host_admit(struct control_request *rq)
{
	struct selection s = { .to = rq->force ? ADMISSION_FORCED : ADMISSION_ADMITTED };
	const char *word = control_text(rq, "host");
	json_t *answer;
	char why[512];

	if (control_flag(rq, "all") ? word || rq->force : !word)
		return control_error("bad_request", NULL,
				     "expected either a host, or --all without --force");
	if (admission_load(daemon_state.state_dir, why, sizeof(why)))
		return control_error("failed", NULL, "%s", why);
	s.names = json_array();
	if (!select_hosts(&s, word))
		answer = control_error("not_found", "'holdfast host list' shows the hosts",
				       "\"%.300s\" is not a host, a group or an IQN", word);
	else
		answer = s.failed ? control_answer(NULL) : admit_selection(rq, &s);
	json_decref(s.names);
	return answer;
}
