/* SPDX-License-Identifier: Apache-2.0 */
/* Part of ops.h: adds, changes and removes the entries of the section `backups`. */
#include "target/base/json.h"
#include "target/tools/txn/txn_edit.h"

static const yaml_node_t *jobs_of(const struct txn *t)
{
	return doc_get(&t->edit.doc, t->edit.doc.root, "backups");
}

static const yaml_node_t *job_at(const struct txn *t, int at)
{
	return doc_item(&t->edit.doc, jobs_of(t), (unsigned)at);
}

/* Returns its position, or -1 with t->error set. */
static int find_job(struct txn *t, const char *name)
{
	const int at = txn_position(t, t->edit.doc.root, "backups", name);

	if (at < 0)
		txn_fail_field(&t->error, TXN_NOT_FOUND, "backup",
			       "%s has no backup job %s ('holdfast backup list' shows them)",
			       t->name, name);
	return at;
}

bool txn_backup_add(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys)
{
	json_t *item;

	if (txn_position(t, t->edit.doc.root, "backups", name) >= 0)
		return txn_fail_field(&t->error, TXN_EXISTS, "name",
				      "there is a backup job %s already", name);
	item = json_pack("{s:s}", "name", name);
	if (!item)
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"the name of the job is not valid UTF-8");
	item = txn_item(t, config_backup_schema(), item, keys, nkeys);
	if (!json_object_get(item, "luns") || !json_object_get(item, "to")) {
		json_decref(item);
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"a backup job needs LUNs and a destination (expected luns=LUN,LUN "
				"to=DESTINATION)");
	}
	if (!json_is_true(json_object_get(item, "manual")))
		txn_note(t, "the first backup begins at once; see 'holdfast backup list'");
	if (t->shared && *json_get_text(item, "to") == '/')
		txn_note_add(t, "every gateway must mount the same file system at %s",
			     json_get_text(item, "to"));
	return txn_append(t, t->edit.doc.root, "backups", item);
}

bool txn_backup_set(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys)
{
	static const struct txn_key fixed[] = { { "name", "remove the job, and add it again" },
						{ NULL } };
	const int at = find_job(t, name);

	return at >= 0 && txn_set_keys(t, job_at(t, at), fixed, keys, nkeys);
}

bool txn_backup_remove(struct txn *t, const char *name)
{
	const yaml_node_t *root = t->edit.doc.root;
	const int at = find_job(t, name);

	if (at < 0)
		return false;
	txn_note(t, "its versions stay in %s", txn_text(t, job_at(t, at), "to"));
	return txn_edited(t, doc_count(jobs_of(t)) == 1
				     ? edit_unset(&t->edit, root, "backups")
				     : edit_drop(&t->edit, root, "backups", (unsigned)at));
}

/* ---- their LUNs ------------------------------------------------------------------------------ */

bool txn_check_no_backup(struct txn *t, const char *lun)
{
	for (int i = 0; i < (int)doc_count(jobs_of(t)); i++)
		if (txn_position(t, job_at(t, i), "luns", lun) >= 0)
			return txn_fail_advice(&t->error, TXN_REFUSED,
					       "take it out with 'holdfast backup set' or "
					       "'holdfast backup remove' first",
					       "LUN %s is in the backup job %s", lun,
					       txn_text(t, job_at(t, i), "name"));
	return true;
}

bool txn_rename_in_backups(struct txn *t, const char *from, const char *to)
{
	json_t *name = json_string(to);
	bool ok = true;

	for (int i = 0; ok && i < (int)doc_count(jobs_of(t)); i++) {
		const int at = txn_position(t, job_at(t, i), "luns", from);

		ok = at < 0 || txn_edited(t, edit_set_item(&t->edit, job_at(t, i), "luns",
							   (unsigned)at, name));
	}
	json_decref(name);
	return ok;
}
