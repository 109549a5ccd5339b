/* SPDX-License-Identifier: Apache-2.0 */
/* Commands that add and remove targets. */
#include <stdlib.h>
#include <string.h>

#include "target/cli/cli_find.h"

bool cli_target_add(struct cli_change *c)
{
	json_t *item = json_pack("{s:s}", "name", c->args->v[0]), *v;
	bool good = true;
	size_t i;

	if (!item)
		return cli_change_fail(c, 2, "the name of the target is not valid UTF-8");
	if (cli_has_target(c, c->args->v[0])) {
		json_decref(item);
		return cli_change_fail(c, 1, "there is a target %s already", c->args->v[0]);
	}
	item = cli_keys(c, config_target_schema(), item, c->args->v + 1, c->args->n - 1);
	if (!item)
		return false;
	json_array_foreach(json_object_get(item, "initiators"), i, v)
		good = good &&
		       cli_is_initiator(c, json_string_value(v) ?: "",
					"hosts=NAME takes a host or group of the section hosts");
	if (!json_object_get(item, "initiators") && !json_object_get(item, "hosts"))
		cli_change_note(c, "every host that reaches it may log in: 'holdfast initiator "
				   "allow' restricts it");
	if (good)
		good = edit_append(&c->edit, c->edit.doc.root, "targets", item) ||
		       cli_change_odd(c);
	json_decref(item);
	return good;
}

bool cli_target_remove(struct cli_change *c)
{
	const yaml_node_t *target = cli_find_target(c, c->args->v[0]), *luns, *list;
	const struct doc *d = &c->edit.doc;
	unsigned at = 0, stay = 0;

	if (!target)
		return false;
	luns = doc_get(d, target, "luns");
	for (unsigned i = 0; i < doc_count(luns); i++)
		stay += cli_data_of(c, doc_item(d, luns, i)) != NULL;
	if (doc_count(luns))
		cli_change_note(c, "the data of %u of its %u LUNs is left as it is", stay,
				doc_count(luns));
	c->must_finish = true;
	list = doc_get(d, d->root, "targets");
	while (doc_item(d, list, at) != target)
		at++;
	return edit_drop(&c->edit, d->root, "targets", at) || cli_change_odd(c);
}
