/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/live/opened_targets.h"

#include <string.h>

#include "target/admin/live/impact_secrets.h"
#include "target/config/applied.h"
#include "target/config/config_lookup.h"
#include "target/runtime/base/event.h"
#include "target/runtime/log/log.h"

static const char *admitted_name(const struct impact *effect)
{
	return strcmp(effect->initiator, "*") != 0 ? effect->initiator : "everybody";
}

static void keep_first_effect(void *arg, const struct impact *effect)
{
	struct impact *first = arg;

	if (!first->target)
		*first = *effect;
}

void opened_targets_describe(const struct config *now, const struct config *next, char *why,
			     size_t size)
{
	struct impact first = { .target = NULL };

	*why = '\0';
	impact_secrets(&(struct impact_input){ .now = now, .next = next }, keep_first_effect,
		       &first);
	if (first.target)
		(void)snprintf(why, size,
			       "a reload is refused without --force, because target %s would be "
			       "open without a CHAP secret to %s%s",
			       first.target, admitted_name(&first),
			       now->failover ? "" : ". A restart would apply the file");
}

struct start_report {
	const struct config *cfg;
	const char *last_target; /* its effects follow each other */
};

static bool is_meant_for_everybody(const struct config_target *t)
{
	for (unsigned i = 0; i < t->ninitiators; i++)
		if (!strcmp(t->initiators[i], "*"))
			return true;
	return false;
}

static void report_effect(void *arg, const struct impact *effect)
{
	struct start_report *report = arg;

	if (effect->target == report->last_target)
		return;
	report->last_target = effect->target;
	if (is_meant_for_everybody(config_target_named(report->cfg, effect->target, 0)))
		return;
	log_warn("event=target_opened target=%s initiator=%s msg=\"it needs no CHAP secret since "
		 "this start\"",
		 LOG_Q(effect->target), LOG_Q(effect->initiator));
	event_report(EVENT("incident", "target_opened", effect->target,
			   "If that is a mistake, correct the target's hosts or initiators in the "
			   "file, and run 'holdfast reload'."),
		     "the start has applied an edit of the configuration file that opens target "
		     "%s without a CHAP secret to %s",
		     effect->target, admitted_name(effect));
}

void opened_targets_report(const struct config *c)
{
	/* The targets of a shared configuration are not in the file. */
	struct config *before = c->text.shared ? NULL : applied_previous(c);

	if (before)
		impact_secrets(&(struct impact_input){ .now = before, .next = c }, report_effect,
			       &(struct start_report){ .cfg = c });
	config_free(before);
}
