/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/lineage.h"

#include <errno.h>

#include "target/base/json.h"
#include "target/state/state_file.h"
#include "target/state/state_json.h"

enum { FORMAT = 1 };

static void lineage_path(const struct snapshot_set *s, char out[PATH_MAX])
{
	char name[STATE_NAME_MAX];

	state_name(name, s->uuid, "lineage");
	snprintf(out, PATH_MAX, "%s/%s", s->state_dir, name);
}

int lineage_load(const struct snapshot_set *s, bool replace_damaged, struct lineage *l,
		 struct snapshot_error *e)
{
	char path[PATH_MAX];
	json_t *o;
	int err;

	lineage_path(s, path);
	err = state_json_load(path, "holdfast_lineage", FORMAT, &o);
	if (!err && !json_is_string(json_object_get(o, "id")))
		err = -EBADMSG;
	snprintf(l->id, sizeof(l->id), "%s", json_get_text(o, "id"));
	snprintf(l->cloning, sizeof(l->cloning), "%s", json_get_text(o, "cloning"));
	l->restored = (int64_t)json_get_int(o, "restored");
	json_decref(o);
	if (!err || err == -ENOENT || (err == -EBADMSG && replace_damaged))
		return 0;
	if (err != -EBADMSG && err != -EPROTONOSUPPORT)
		return snapshot_io_error(e, err, "read", path);
	return snapshot_fail(e, err, err == -EBADMSG ? "needs_force" : "refused",
			     err == -EBADMSG ? "'holdfast backup run --force' replaces it"
					     : "install that version again, or remove the file",
			     "%s %s", path, state_json_problem(err));
}

int lineage_store(const struct snapshot_set *s, const struct lineage *l, struct snapshot_error *e)
{
	json_t *o = json_pack("{s:i, s:s, s:I, s:s}", "holdfast_lineage", FORMAT, "id", l->id,
			      "restored", (json_int_t)l->restored, "cloning", l->cloning);
	char path[PATH_MAX];
	int err;

	lineage_path(s, path);
	err = state_json_store(path, o);
	json_decref(o);
	return err ? snapshot_io_error(e, err, "write", path) : 0;
}
