/* SPDX-License-Identifier: Apache-2.0 */
#include "target/txn/txn_edit.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "target/base/lun_name.h"
#include "target/config/config_text.h"
#include "target/edit/edit_put.h"
#include "target/iscsi/name.h"

/* ---- lookups --------------------------------------------------------------------------------- */

const char *txn_text(const struct txn *t, const yaml_node_t *map, const char *key)
{
	return doc_text(doc_get(&t->edit.doc, map, key));
}

static const yaml_node_t *targets_of(const struct txn *t)
{
	return doc_get(&t->edit.doc, t->edit.doc.root, "targets");
}

static const yaml_node_t *find_target(const struct txn *t, const char *name, size_t len)
{
	const yaml_node_t *list = targets_of(t);

	for (unsigned i = 0; i < doc_count(list); i++) {
		const yaml_node_t *map = doc_item(&t->edit.doc, list, i);
		const char *is = txn_text(t, map, "name");

		if (is && strlen(is) == len && !strncasecmp(is, name, len))
			return map;
	}
	return NULL;
}

bool txn_has_target(const struct txn *t, const char *name)
{
	return find_target(t, name, strlen(name)) != NULL;
}

const yaml_node_t *txn_find_target(struct txn *t, const char *name)
{
	const yaml_node_t *map = find_target(t, name, strlen(name));

	if (!map)
		txn_fail(&t->error, TXN_NOT_FOUND,
			 "%s has no target %s ('holdfast lun list' shows them)", t->file.path,
			 name);
	return map;
}

unsigned txn_target_index(const struct txn *t, const yaml_node_t *target)
{
	const yaml_node_t *list = targets_of(t);
	unsigned at = 0;

	while (at < doc_count(list) && doc_item(&t->edit.doc, list, at) != target)
		at++;
	assert(at < doc_count(list));
	return at;
}

const yaml_node_t *txn_host(const struct txn *t, const char *name)
{
	const struct doc *d = &t->edit.doc;
	const yaml_node_t *list = doc_get(d, d->root, "hosts");

	for (unsigned i = 0; i < doc_count(list); i++) {
		const yaml_node_t *map = doc_item(d, list, i);
		const char *is = txn_text(t, map, "name");

		if (is && !strcmp(is, name))
			return map;
	}
	return NULL;
}

/* Whether a LUN has this name or, if that is NULL, this number. */
static bool is_lun(const struct txn *t, const yaml_node_t *map, const char *name, unsigned lun)
{
	const char *is = txn_text(t, map, name ? "name" : "lun");
	uint64_t n;

	return is && (name ? !strcmp(is, name) : text_number(is, &n) && n == lun);
}

static bool find_lun(const struct txn *t, const char *text, struct txn_lun *l)
{
	const yaml_node_t *targets = targets_of(t), *only = NULL;
	unsigned lun = 0;
	size_t len;
	bool named = !lun_name_split(text, &len, &lun);

	if (!named)
		only = find_target(t, text, len);
	for (unsigned k = 0; k < doc_count(targets) && (named || only); k++) {
		const yaml_node_t *target = doc_item(&t->edit.doc, targets, k);
		const yaml_node_t *luns = doc_get(&t->edit.doc, target, "luns");

		for (unsigned i = 0; i < doc_count(luns) && (named || only == target); i++) {
			const yaml_node_t *map = doc_item(&t->edit.doc, luns, i);

			if (!is_lun(t, map, named ? text : NULL, lun))
				continue;
			*l = (struct txn_lun){ target, map, i };
			l->name = txn_text(t, map, "name");
			return true;
		}
	}
	return false;
}

bool txn_has_lun(const struct txn *t, const char *text)
{
	struct txn_lun l;

	return find_lun(t, text, &l);
}

bool txn_find_lun(struct txn *t, const char *text, struct txn_lun *l)
{
	return find_lun(t, text, l) ||
	       txn_fail(&t->error, TXN_NOT_FOUND,
			"%s has no LUN %s (expected TARGET/LUN or the name of a LUN; "
			"'holdfast lun list' shows them)",
			t->file.path, text);
}

const char *txn_backing_store(const struct txn *t, const yaml_node_t *lun)
{
	static const char *const keys[] = { "path", "config", "image" };
	const char *is = NULL;

	for (unsigned i = 0; !is && i < sizeof(keys) / sizeof(keys[0]); i++)
		is = txn_text(t, lun, keys[i]);
	return is;
}

bool txn_is_unserved(const struct txn *t, json_t *result)
{
	json_t *name;
	size_t i;

	json_array_foreach(json_object_get(result, "unserved"), i, name)
		if (!strcmp(json_string_value(name) ?: "", t->goal.lun))
			return true;
	return false;
}

/* ---- edits ----------------------------------------------------------------------------------- */

bool txn_edited(struct txn *t, bool ok)
{
	if (ok)
		return true;
	if (!t->edit.line)
		return txn_fail(&t->error, TXN_FILE, "%s: %s", t->file.path, t->edit.why);
	return txn_fail(&t->error, TXN_FILE, "%s:%u: %s", t->file.path, t->edit.line, t->edit.why);
}

bool txn_set(struct txn *t, const yaml_node_t *map, const char *key, json_t *value)
{
	bool ok;

	assert(t->phase == TXN_EDITING && value);
	ok = edit_set(&t->edit, map, key, value);
	json_decref(value);
	return txn_edited(t, ok);
}

bool txn_append(struct txn *t, const yaml_node_t *map, const char *key, json_t *item)
{
	bool ok;

	assert(t->phase == TXN_EDITING && item);
	ok = edit_append(&t->edit, map, key, item);
	json_decref(item);
	return txn_edited(t, ok);
}

void txn_note(struct txn *t, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(t->note, sizeof(t->note), fmt, ap);
	va_end(ap);
}

bool txn_check_initiator(struct txn *t, const char *name, const char *hint)
{
	return name_possible(name) ||
	       txn_fail(&t->error, TXN_BAD_ARGUMENT,
			"no initiator has the name %s (expected one that begins with iqn., "
			"eui. or naa.; a Linux host has it in /etc/iscsi/initiatorname.iscsi, "
			"Windows in the tab Configuration of the iSCSI Initiator; %s)",
			name, hint);
}

/* ---- keys ------------------------------------------------------------------------------------ */

/* Splits a list at its commas. */
static json_t *split(const char *text)
{
	json_t *list = json_array();

	for (;;) {
		size_t n = strcspn(text, ",");

		json_array_append_new(list, json_stringn(text, n));
		if (!text[n])
			return list;
		text += n + 1;
	}
}

/* Returns NULL if the value is of another type. The daemon checks the rest. */
static json_t *value_of(const struct schema_key *k, const char *text)
{
	uint64_t n;
	bool on;

	switch (k->type) {
	case SCHEMA_BOOL:
		return text_bool(text, &on) ? json_boolean(on) : NULL;
	case SCHEMA_INT:
		return text_number(text, &n) && n <= INT64_MAX ? json_integer((json_int_t)n) : NULL;
	case SCHEMA_STRINGS:
	case SCHEMA_LIST:
		return split(text);
	default:
		return *text ? json_string(text) : NULL;
	}
}

static bool take_key(struct txn *t, const struct schema *s, const struct txn_key *key,
		     json_t *given)
{
	const char *name = key->name;
	const struct schema_key *k;
	char expect[256];
	json_t *value;

	k = schema_find(s, name);
	if (!k) {
		k = schema_nearest(s, name);
		return txn_fail(&t->error, TXN_BAD_ARGUMENT,
				"unknown key '%s' (%s%s; see holdfast.yaml(5))", name,
				k ? "expected perhaps " : "expected one of a LUN or target",
				k ? k->name : "");
	}
	if (edit_sections(k))
		return txn_fail_advice(&t->error, TXN_BAD_ARGUMENT,
				       "use its own command, or an editor", "%s is a section",
				       name);
	if (json_object_get(given, name))
		return txn_fail(&t->error, TXN_BAD_ARGUMENT, "%s is given twice", name);
	value = value_of(k, key->value);
	if (!value)
		return txn_fail(&t->error, TXN_BAD_ARGUMENT, "%s: found \"%s\" (expected %s)", name,
				key->value, schema_expect(k, expect, sizeof(expect)));
	json_object_set_new(given, name, value);
	return true;
}

json_t *txn_item(struct txn *t, const struct schema *s, json_t *given, const struct txn_key *keys,
		 unsigned nkeys)
{
	json_t *item = NULL;
	bool good = true;

	for (unsigned i = 0; i < nkeys && good; i++)
		good = take_key(t, s, &keys[i], given);
	if (good) {
		item = json_object();
		for (unsigned i = 0; i < s->nkeys; i++)
			json_object_set(item, s->keys[i].name,
					json_object_get(given, s->keys[i].name));
	}
	json_decref(given);
	return item;
}
