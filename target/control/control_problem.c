/* SPDX-License-Identifier: Apache-2.0 */
/* The commands that acknowledge problems (problems.h). */
#include <string.h>

#include "target/config/config_lookup.h"
#include "target/control/control_rq.h"
#include "target/health/problems.h"
#include "target/log/log.h"

/* The name of a host stands for its initiators. */
static bool is_about(const json_t *problem, const char *name)
{
	const char *subject = json_get_text(problem, "subject");
	const struct login_host *host = config_host_of(daemon_cfg(), subject);

	return !strcmp(subject, name) || (host && !strcmp(host->name, name));
}

static json_t *acknowledge(struct control_request *rq, bool on)
{
	const char *kind = control_text(rq, "kind"), *subject = control_text(rq, "subject");
	json_t *status = query_status_json(0), *found, *p;
	size_t i;
	int err;

	if (!status)
		return control_error("internal", NULL, "out of memory");
	found = json_array();
	json_array_foreach(json_object_get(status, "problems"), i, p) {
		if (strcmp(json_get_text(p, "kind"), kind) != 0 ||
		    (subject && !is_about(p, subject)))
			continue;
		problems_acknowledge(p, on);
		json_array_append(found, p);
	}
	json_decref(status);
	if (!json_array_size(found)) {
		json_decref(found);
		return control_error("not_found",
				     "'holdfast problem list' shows each kind and subject",
				     "there is no problem \"%.100s%s%.300s\"", kind,
				     subject ? " " : "", subject ?: "");
	}
	log_info("event=problems cmd=%s kind=%s subject=%s uid=%u", LOG_Q(rq->cmd->name),
		 LOG_Q(kind), LOG_Q(subject ?: "*"), (unsigned)rq->who->uid);
	visit_end(rq->visit); /* no LU must wait for a state_dir that hangs */
	err = problems_save();
	visit_begin(rq->visit);
	if (!err)
		return control_answer(json_pack("{s:o}", "problems", found));
	json_decref(found);
	return control_error(
		"failed", "repair state_dir, and repeat the command",
		"the change lasts only until the next start, because it cannot be stored: %s",
		strerror(-err));
}

json_t *control_problem_ack(struct control_request *rq)
{
	return acknowledge(rq, true);
}

json_t *control_problem_unack(struct control_request *rq)
{
	return acknowledge(rq, false);
}
