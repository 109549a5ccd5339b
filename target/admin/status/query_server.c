/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/query_server.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "target/admin/health/problem_list.h"
#include "target/backup/config_send.h"
#include "target/config/config.h"
#include "target/runtime/base/json.h"
#include "target/serve/manage/daemon_state.h"
#include "target/state/state_watch.h"

enum {
	SESSIONS_PERCENT = 90, /* of limits.sessions: a warning */
	SESSIONS_MAX = 65535,  /* the highest limits.sessions */
};

json_t *query_state_dir_json(struct problem_list *problems)
{
	static const struct {
		enum problem_kind kind;
		const char *text;
	} rows[] = {
		[STATE_HIDDEN] = { PROBLEM_STATE_DIR_HIDDEN,
				   "another directory has its name now, perhaps a late mount: "
				   "reservations go to the old one, and the next start would not "
				   "find them" },
		[STATE_DELETED] = { PROBLEM_STATE_DIR_DELETED,
				    "files in it were deleted: the next start would not find the "
				    "reservations of their disks, and not serve those" },
		[STATE_FULL] = { PROBLEM_STATE_DIR_FULL,
				 "its file system is full: writes are slower, and new disks, the "
				 "history and the witness's journal cannot be kept" },
		[STATE_DENIED] = { PROBLEM_STATE_DIR_DENIED,
				   "the daemon's user may no longer use it: the next start would "
				   "not serve the disks" },
		[STATE_FAILED] = { PROBLEM_STATE_DIR_FAILED,
				   "it cannot be written, so hosts can neither register nor "
				   "fence" },
		[STATE_HUNG] = { PROBLEM_STATE_DIR_HUNG,
				 "it does not respond, so hosts can neither register nor fence" },
	};
	const enum state_trouble trouble = state_trouble();
	const unsigned first = problems->count;
	struct problem problem = { rows[trouble].kind, .path = daemon_state.state_dir,
				   .critical = trouble != STATE_FULL };
	char line[PATH_MAX + 64];

	if (trouble == STATE_GOOD)
		return json_null();
	if (trouble == STATE_HIDDEN) {
		(void)snprintf(line, sizeof(line), "cp -au /proc/%d/fd/%d/. %s/", getpid(),
			       state_watch_fd(), daemon_state.state_dir);
		problem.command = (struct problem_command){ "copy them", line };
	}
	if (trouble == STATE_FAILED)
		problem_raise(problems, &problem, "%s: %s", rows[trouble].text,
			      strerror(state_watch_error()));
	else
		problem_raise(problems, &problem, "%s", rows[trouble].text);
	return problem_warning_json(problems, first);
}

static void raise_outdated_copy(void *problems, const char *where, int err, const char *why)
{
	struct problem problem = { PROBLEM_CONFIG_COPY, where };

	if (err == -ESTALE) {
		problem.kind = PROBLEM_CONFIG_COPY_SUPERSEDED;
		why = "a server that was recovered or cloned from this one has a newer one there";
	} else if (err == -EINPROGRESS) {
		problem.kind = PROBLEM_CONFIG_COPY_RECOVERING;
	}
	problem_raise(problems, &problem, "the configuration copy in %s is not current: %s", where,
		      why);
}

json_t *query_config_copy_json(struct problem_list *problems)
{
	const unsigned first = problems->count;
	json_t *o = config_copy_json(raise_outdated_copy, problems);

	if (json_is_object(o))
		json_object_set_new(o, "warnings", problem_warnings_json(problems, first));
	return o;
}

json_t *query_open_targets_json(struct problem_list *problems, const struct config *cfg)
{
	json_t *a = json_array();

	for (unsigned i = 0; i < cfg->ntargets; i++) {
		const char *name = cfg->targets[i].name;

		if (!config_is_open(cfg, &cfg->targets[i]))
			continue;
		json_array_append_new(a, json_text(name));
		problem_raise(problems, &(struct problem){ PROBLEM_OPEN_TARGET, name },
			      "everybody may write to the disks of %s (initiators: [\"*\"] in the "
			      "configuration says that this is meant)",
			      name);
	}
	return a;
}

void query_check_sessions(struct problem_list *problems, uint64_t sessions, uint64_t max)
{
	char higher[32];
	const struct problem problem = { PROBLEM_SESSION_LIMIT, .degree = sessions >= max,
					 .argument = higher,
					 .repair_is_useless = max >= SESSIONS_MAX };

	if (sessions * 100 < max * SESSIONS_PERCENT)
		return;
	(void)snprintf(higher, sizeof(higher), "%" PRIu64, MIN(2 * max, SESSIONS_MAX));
	problem_raise(problems, &problem,
		      "%" PRIu64 " of %" PRIu64 " sessions are in use (limits.sessions)", sessions,
		      max);
}
