/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/query_restore.h"

#include "target/admin/health/problem_list.h"
#include "target/backup/live_restore.h"
#include "target/runtime/base/json.h"
#include "target/runtime/base/min.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/daemon_state.h"

static const struct {
	const char *name;
	enum problem_kind problem;
} states[] = {
	[LIVE_RESTORE_COPYING] = { "copying", PROBLEM_BACKUP_RESTORING },
	[LIVE_RESTORE_DAMAGED] = { "damaged", PROBLEM_BACKUP_RESTORING_DAMAGED },
	[LIVE_RESTORE_UNREACHABLE] = { "unreachable", PROBLEM_BACKUP_RESTORING_UNREACHABLE },
	[LIVE_RESTORE_FAILING] = { "failing", PROBLEM_BACKUP_RESTORING_FAILING },
};

static json_t *ranges_json(const struct live_restore_status *s)
{
	json_t *list = json_array();

	for (const struct block_range *r = s->ranges; r < s->ranges + s->nranges; r++) {
		const uint64_t offset = r->first * INCOMPLETE_BLOCK;
		const uint64_t end = min_u64(r->end * INCOMPLETE_BLOCK, s->total);

		json_array_append_new(list, json_pack("{s:I, s:I}", "offset", (json_int_t)offset,
						      "length", (json_int_t)(end - offset)));
	}
	return list;
}

json_t *query_restore_json(const struct lu *lu)
{
	struct live_restore_status s;
	json_t *o;

	if (!live_restore_status(lu->snapshots, &s))
		return json_null();
	o = json_pack("{s:s}", "state", states[s.state].name);
	json_put_string(o, "error", *s.error ? s.error : NULL);
	json_put_string(o, "source", *s.source.to ? s.source.to : NULL);
	json_put_string(o, "version", *s.source.version ? s.source.version : NULL);
	json_object_set_new(o, "job", s.job ? json_integer((json_int_t)s.job) : json_null());
	json_put_int(o, "done", s.done);
	json_put_int(o, "total", s.total);
	json_put_bool(o, "stalled", s.stalled);
	json_object_set_new(o, "missing", ranges_json(&s));
	return o;
}

/* The text has no progress, because each change of it would be an event. */
static void check_restore(struct problem_list *problems, const struct lu *lu)
{
	struct live_restore_status s;
	struct problem problem = { .subject = lu->id.name };

	if (!live_restore_status(lu->snapshots, &s))
		return;
	problem.kind = states[s.state].problem;
	problem.critical = s.state != LIVE_RESTORE_COPYING;
	if (s.state == LIVE_RESTORE_COPYING)
		problem_raise(problems, &problem,
			      "it is still being restored, and needs its backup");
	else if (s.state == LIVE_RESTORE_DAMAGED)
		problem_raise(problems, &problem, "it lacks blocks that are damaged in version %s",
			      s.source.version);
	else if (s.state == LIVE_RESTORE_UNREACHABLE)
		problem_raise(problems, &problem,
			      "it lacks data, and its backup cannot be read: %s", s.error);
	else
		problem_raise(problems, &problem, "its restore cannot go on: %s", s.error);
}

void query_restores_check(struct problem_list *problems)
{
	const struct served *now = served();

	for (unsigned i = 0; i < now->nlus; i++)
		check_restore(problems, now->lus[i]);
}
