/* SPDX-License-Identifier: Apache-2.0 */
#include "target/backup/lineage.h"

#include <errno.h>
#include <stdlib.h>

#include "target/base/json.h"
#include "target/state/state_file.h"

static void lineage_path(const struct snapshot_set *s, char out[PATH_MAX])
{
	char name[STATE_NAME_MAX];

	state_name(name, s->uuid, "lineage");
	snprintf(out, PATH_MAX, "%s/%s", s->state_dir, name);
}

int lineage_load(const struct snapshot_set *s, struct lineage *l, struct snapshot_error *e)
{
	char path[PATH_MAX], text[1024];
	json_t *o;
	ssize_t n;

	lineage_path(s, path);
	n = state_read(path, text, sizeof(text));
	o = json_loadb(text, n > 0 ? (size_t)n : 0, 0, NULL);
	snprintf(l->id, sizeof(l->id), "%s", json_get_text(o, "id"));
	snprintf(l->cloning, sizeof(l->cloning), "%s", json_get_text(o, "cloning"));
	l->restored = (int64_t)json_get_int(o, "restored");
	json_decref(o);
	return n < 0 && n != -ENOENT ? snapshot_io_error(e, (int)n, "read", path) : 0;
}

int lineage_store(const struct snapshot_set *s, const struct lineage *l, struct snapshot_error *e)
{
	json_t *o = json_pack("{s:i, s:s, s:I, s:s}", "holdfast_lineage", 1, "id", l->id,
			      "restored", (json_int_t)l->restored, "cloning", l->cloning);
	char path[PATH_MAX], *text = json_dumps(o, 0);
	int err;

	lineage_path(s, path);
	err = text ? state_replace(path, text, strlen(text)) ?: state_sync_dir(path) : -ENOMEM;
	free(text);
	json_decref(o);
	return err ? snapshot_io_error(e, err, "write", path) : 0;
}
