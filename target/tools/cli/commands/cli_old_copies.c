/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast storage old-copies` and `storage delete`. */
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/hex.h"
#include "target/runtime/base/json.h"
#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/cli/commands/cli_server.h"
#include "target/tools/cli/query/cli_show.h"
#include "target/tools/cli/terminal/cli_error.h"
#include "target/tools/cli/terminal/cli_table.h"
#include "target/tools/recover/old_copies.h"
#include "target/tools/txn/txn_edit.h"
#include "target/tools/txn/txn_request.h"

static bool find_copies(struct cli_server *s, struct old_copies *found)
{
	*found = (struct old_copies){};
	if (s->c && old_copies_load(s->t.file.path, found, &s->t.error))
		old_copies_keep_present(found, s->c);
	return !s->t.error.kind;
}

static json_t *old_copy_json(const struct old_copy *copy)
{
	json_t *o = json_object();

	json_put_string(o, "path", copy->path);
	json_put_string(o, "lun", copy->lun);
	json_put_uuid(o, "uuid", copy->uuid);
	json_put_time(o, "moved", copy->time * 1000000000);
	json_put_int(o, "used", copy->used);
	json_put_int(o, "snapshots", copy->snapshots);
	return o;
}

static void print_copies(const struct old_copies *found, bool as_json)
{
	static const struct cli_column columns[] = {
		{ "LUN", "lun", CLI_TEXT },   { "MOVED", "moved", CLI_TIME },
		{ "USED", "used", CLI_SIZE }, { "SNAPSHOTS", "snapshots", CLI_COUNT },
		{ "PATH", "path", CLI_PATH },
	};
	json_t *copies = json_array(), *result = json_pack("{s:o}", "copies", copies);

	for (unsigned i = 0; i < found->n; i++)
		json_array_append_new(copies, old_copy_json(&found->v[i]));
	if (as_json)
		cli_show_json(stdout, result);
	else if (found->n)
		cli_table(stdout, "", columns, sizeof(columns) / sizeof(columns[0]), copies);
	else
		puts("No move has left an old copy on a mounted drive.");
	json_decref(result);
}

int cli_storage_old_copies(const struct cli_args *a)
{
	struct cli_server s = {};
	struct old_copies found;
	const int status = cli_read_server(&s, a, false);

	if (status)
		return status;
	if (find_copies(&s, &found))
		print_copies(&found, a->json);
	old_copies_free(&found);
	config_free(s.c);
	return cli_txn_report(&s.t, a);
}

/* Otherwise the old copy may be all that is left of the disk. */
static bool check_disk_works(struct txn *t, const struct old_copy *copy)
{
	char uuid[37], name[LU_NAME_MAX + 1];

	hex_put_uuid(uuid, copy->uuid);
	if (!txn_lun_with_uuid(t, uuid, name) || !*name)
		return !t->error.kind;
	json_t *lun = txn_request_lun(t, "lun list", name, &t->error);

	if (lun && !txn_string_is(lun, "state", "ready"))
		txn_fail_advice(&t->error, TXN_REFUSED,
				"wait until it is ready, or delete the LUN first",
				"LUN %s has the state %s, so its old copy may be needed", name,
				json_get_text(lun, "state"));
	json_decref(lun);
	return !t->error.kind;
}

static void delete_copy(struct cli_server *s, const struct old_copy *copy, const struct cli_args *a)
{
	if (!a->force && !a->dry_run) {
		txn_fail_advice(&s->t.error, TXN_NEEDS_FORCE, "confirm that (--force)",
				"this destroys the old copy of LUN %s, and the snapshots beside it",
				copy->lun);
		return;
	}
	if (!check_disk_works(&s->t, copy) || !old_copy_delete(s->c, copy, a->dry_run, &s->t.error))
		return;
	json_t *result = old_copy_json(copy);

	json_put_bool(result, "dry_run", a->dry_run);
	if (a->json)
		cli_show_json(stdout, result);
	else
		printf("The old copy of LUN %s %s deleted, with its snapshots.\n", copy->lun,
		       a->dry_run ? "would be" : "is");
	json_decref(result);
}

int cli_storage_delete(const struct cli_args *a)
{
	const struct old_copy *copy = NULL;
	struct cli_server s = {};
	struct old_copies found;
	const int status = cli_read_server(&s, a, true);

	if (status)
		return status;
	if (find_copies(&s, &found))
		for (unsigned i = 0; i < found.n; i++)
			if (!strcmp(found.v[i].path, a->v[0]))
				copy = &found.v[i];
	if (copy)
		delete_copy(&s, copy, a);
	else
		txn_fail_advice(&s.t.error, TXN_NOT_FOUND,
				"give a path from the list ('holdfast storage old-copies')",
				"%s is not the old copy of a moved disk", a->v[0]);
	old_copies_free(&found);
	config_free(s.c);
	return cli_txn_report(&s.t, a);
}
