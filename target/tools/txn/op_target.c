/* SPDX-License-Identifier: Apache-2.0 */
/* Part of ops.h: adds, changes and removes targets. */
#include "target/tools/txn/temporary.h"
#include "target/tools/txn/txn_edit.h"

bool txn_target_add(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys)
{
	json_t *item, *initiator;
	size_t i;

	if (txn_has_target(t, name))
		return txn_fail_field(&t->error, TXN_EXISTS, "name", "there is a target %s already",
				      name);
	item = json_pack("{s:s}", "name", name);
	if (!item)
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"the name of the target is not valid UTF-8");
	item = txn_item(t, config_target_schema(), item, keys, nkeys);
	if (!item)
		return false;
	json_array_foreach(json_object_get(item, "initiators"), i, initiator) {
		if (txn_check_initiator(t, json_string_value(initiator),
					"hosts=NAME takes a host or group of the section hosts"))
			continue;
		json_decref(item);
		return false;
	}
	if (!json_object_get(item, "initiators") && !json_object_get(item, "hosts"))
		txn_note(t, "every host that reaches it may log in ('holdfast initiator allow' "
			    "restricts it)");
	return txn_append(t, t->edit.doc.root, "targets", item);
}

bool txn_target_set(struct txn *t, const char *name, const struct txn_key *keys, unsigned nkeys)
{
	static const char acl[] = "use 'holdfast initiator allow' and 'holdfast initiator deny'";
	static const struct txn_key fixed[] = {
		{ "name", "hosts know their disks by it" },
		{ "hosts", acl },
		{ "initiators", acl },
		{ "luns", "use 'holdfast lun add' and 'holdfast lun remove'" },
		{ NULL },
	};
	const yaml_node_t *target = txn_find_target(t, name);

	t->goal.must_finish = true;
	return target && txn_set_keys(t, target, fixed, keys, nkeys);
}

bool txn_target_remove(struct txn *t, const char *name)
{
	const yaml_node_t *target = txn_find_target(t, name), *luns;
	const struct doc *d = &t->edit.doc;
	unsigned kept = 0;

	if (!target || !txn_check_no_target_backup(t, txn_text(t, target, "name")))
		return false;
	luns = doc_get(d, target, "luns");
	if (doc_count(luns) && txn_text(t, doc_item(d, luns, 0), "overlay"))
		return txn_backup_close(t, txn_text(t, doc_item(d, luns, 0), "name"));
	for (unsigned i = 0; i < doc_count(luns); i++) {
		if (!txn_check_no_backup(t, txn_text(t, doc_item(d, luns, i), "name")))
			return false;
		kept += txn_backing_store(t, doc_item(d, luns, i)) != NULL;
	}
	if (doc_count(luns))
		txn_note(t, "the data of %u of its %u LUNs is left as it is", kept,
			 doc_count(luns));
	t->goal.must_finish = true;
	return txn_edited(t,
			  edit_drop(&t->edit, d->root, "targets", txn_target_index(t, target))) &&
	       txn_prune_exclusions(t);
}
