/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/lineage.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "target/base/json.h"
#include "target/state/state_file.h"
#include "target/state/state_json.h"

#define KEY "holdfast_lineage"

enum { FORMAT = 1, TEXT_MAX = 1024 };

static void lineage_path(const struct snapshot_set *s, char out[PATH_MAX])
{
	char name[STATE_NAME_MAX];

	state_name(name, s->uuid, "lineage");
	snprintf(out, PATH_MAX, "%s/%s", s->state_dir, name);
}

int lineage_load(struct snapshot_set *s, bool replace_damaged, struct lineage *l,
		 struct snapshot_error *e)
{
	char path[PATH_MAX], text[TEXT_MAX];
	json_t *o;
	int err = snapshot_set_is_shared(s) ? snapshot_metadata_get(s, KEY, text, sizeof(text), e)
					    : -ENOENT;

	if (err == -ENOENT) {
		lineage_path(s, path);
		err = state_json_load(path, KEY, FORMAT, &o);
	} else if (!err) {
		snprintf(path, sizeof(path), "the metadata " KEY " of image %s/%s", s->l->pool,
			 s->l->image);
		err = state_json_parse(text, KEY, FORMAT, &o);
	} else {
		return err;
	}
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
					     : "install that version again, or remove it",
			     "%s %s", path, state_json_problem(err));
}

static int store_in_image(struct snapshot_set *s, const json_t *o, const char *path,
			  struct snapshot_error *e)
{
	char *text = json_dumps(o, 0);
	const int err = text ? snapshot_metadata_set(s, KEY, text, e) : snapshot_no_memory(e);

	if (!err)
		unlink(path);
	free(text);
	return err;
}

int lineage_store(struct snapshot_set *s, const struct lineage *l, struct snapshot_error *e)
{
	json_t *o = json_pack("{s:i, s:s, s:I, s:s}", KEY, FORMAT, "id", l->id, "restored",
			      (json_int_t)l->restored, "cloning", l->cloning);
	char path[PATH_MAX];
	int err;

	lineage_path(s, path);
	if (snapshot_set_is_shared(s))
		err = store_in_image(s, o, path, e);
	else if ((err = state_json_store(path, o)))
		snapshot_io_error(e, err, "write", path);
	json_decref(o);
	return err;
}

int lineage_migrate(struct snapshot_set *s, struct snapshot_error *e)
{
	char path[PATH_MAX];
	struct lineage l;

	lineage_path(s, path);
	return access(path, F_OK) ? 0 : lineage_load(s, false, &l, e) ?: lineage_store(s, &l, e);
}
