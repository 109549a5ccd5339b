/* SPDX-License-Identifier: Apache-2.0 */
#include "target/cli/cli_find.h"

#include <stdlib.h>
#include <string.h>

#include "target/base/lun_name.h"
#include "target/config/config_text.h"
#include "target/edit/edit_put.h"
#include "target/iscsi/name.h"

/* ---- in the file ----------------------------------------------------------------------------- */

static const yaml_node_t *targets_of(const struct cli_change *c)
{
	return doc_get(&c->edit.doc, c->edit.doc.root, "targets");
}

static const yaml_node_t *find_target(const struct cli_change *c, const char *name, size_t len)
{
	const yaml_node_t *list = targets_of(c);

	for (unsigned i = 0; i < doc_count(list); i++) {
		const yaml_node_t *map = doc_item(&c->edit.doc, list, i);
		const char *is = doc_text(doc_get(&c->edit.doc, map, "name"));

		if (is && strlen(is) == len && !strncasecmp(is, name, len))
			return map;
	}
	return NULL;
}

bool cli_has_target(const struct cli_change *c, const char *name)
{
	return find_target(c, name, strlen(name)) != NULL;
}

const yaml_node_t *cli_find_target(struct cli_change *c, const char *name)
{
	const yaml_node_t *map = find_target(c, name, strlen(name));

	if (!map)
		cli_change_fail(c, 1, "%s has no target %s ('holdfast lun list' shows them)",
				c->file.path, name);
	return map;
}

const yaml_node_t *cli_find_host(const struct cli_change *c, const char *name)
{
	const struct doc *d = &c->edit.doc;
	const yaml_node_t *list = doc_get(d, d->root, "hosts");

	for (unsigned i = 0; i < doc_count(list); i++) {
		const yaml_node_t *map = doc_item(d, list, i);
		const char *is = doc_text(doc_get(d, map, "name"));

		if (is && !strcmp(is, name))
			return map;
	}
	return NULL;
}

/* Whether LUN i of a target is the one with this name, or (NULL) this number. */
static bool is_lun(const struct cli_change *c, const yaml_node_t *map, const char *name,
		   unsigned lun)
{
	const char *is = doc_text(doc_get(&c->edit.doc, map, name ? "name" : "lun"));
	uint64_t n;

	return is && (name ? !strcmp(is, name) : text_number(is, &n) && n == lun);
}

static bool find_lun(const struct cli_change *c, const char *text, struct cli_lun *l)
{
	const yaml_node_t *targets = targets_of(c), *only = NULL;
	unsigned lun = 0;
	size_t len;
	bool named = !lun_name_split(text, &len, &lun);

	if (!named)
		only = find_target(c, text, len);
	for (unsigned t = 0; t < doc_count(targets) && (named || only); t++) {
		const yaml_node_t *target = doc_item(&c->edit.doc, targets, t);
		const yaml_node_t *luns = doc_get(&c->edit.doc, target, "luns");

		for (unsigned i = 0; i < doc_count(luns) && (named || only == target); i++) {
			const yaml_node_t *map = doc_item(&c->edit.doc, luns, i);

			if (!is_lun(c, map, named ? text : NULL, lun))
				continue;
			*l = (struct cli_lun){ target, map, i };
			l->name = doc_text(doc_get(&c->edit.doc, map, "name"));
			return true;
		}
	}
	return false;
}

bool cli_has_lun(const struct cli_change *c, const char *name)
{
	struct cli_lun l;

	return find_lun(c, name, &l);
}

bool cli_find_lun(struct cli_change *c, const char *text, struct cli_lun *l)
{
	return find_lun(c, text, l) ||
	       cli_change_fail(c, 1,
			       "%s has no LUN %s (expected TARGET/LUN or the name of a LUN; "
			       "'holdfast lun list' shows them)",
			       c->file.path, text);
}

const char *cli_data_of(const struct cli_change *c, const yaml_node_t *lun)
{
	static const char *const keys[] = { "path", "config", "image" };
	const char *is = NULL;

	for (unsigned i = 0; !is && i < sizeof(keys) / sizeof(keys[0]); i++)
		is = doc_text(doc_get(&c->edit.doc, lun, keys[i]));
	return is;
}

bool cli_is_initiator(struct cli_change *c, const char *name, const char *hosts)
{
	return name_possible(name) ||
	       cli_change_fail(
		       c, 2,
		       "no initiator has the name %s (expected one that begins with iqn., "
		       "eui. or naa.; a Linux host has it in /etc/iscsi/initiatorname.iscsi, "
		       "Windows in the tab Configuration of the iSCSI Initiator; %s)",
		       name, hosts);
}

/* ---- KEY=VALUE ------------------------------------------------------------------------------- */

/* Names that stand between commas. */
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

static bool take_key(struct cli_change *c, const struct schema *s, const char *arg, json_t *given)
{
	size_t n = strcspn(arg, "=");
	char name[64], expect[256];
	const struct schema_key *k;
	json_t *value;

	if (!arg[n] || n >= sizeof(name))
		return cli_change_fail(c, 2, "unexpected argument '%s' (expected KEY=VALUE)", arg);
	snprintf(name, sizeof(name), "%.*s", (int)n, arg);
	k = schema_find(s, name);
	if (!k) {
		k = schema_nearest(s, name);
		return cli_change_fail(c, 2, "unknown key '%s' (%s%s; see holdfast.yaml(5))", name,
				       k ? "expected perhaps " : "expected one of a LUN or target",
				       k ? k->name : "");
	}
	if (edit_sections(k))
		return cli_change_fail(c, 2, "%s is a section: use its own command, or an editor",
				       name);
	if (json_object_get(given, name))
		return cli_change_fail(c, 2, "%s is given twice", name);
	value = value_of(k, arg + n + 1);
	if (!value)
		return cli_change_fail(c, 2, "%s: found \"%s\" (expected %s)", name, arg + n + 1,
				       schema_expect(k, expect, sizeof(expect)));
	json_object_set_new(given, name, value);
	return true;
}

json_t *cli_keys(struct cli_change *c, const struct schema *s, json_t *given, char **v, int n)
{
	json_t *item = NULL;
	bool good = true;

	for (int i = 0; i < n && good; i++)
		good = take_key(c, s, v[i], given);
	if (good) {
		item = json_object();
		for (unsigned i = 0; i < s->nkeys; i++)
			json_object_set(item, s->keys[i].name,
					json_object_get(given, s->keys[i].name));
	}
	json_decref(given);
	return item;
}
