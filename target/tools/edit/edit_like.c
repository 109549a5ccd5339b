/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/edit/edit_like.h"

/* The key of pair i in the schema, or NULL. */
static const struct schema_key *key_of(const struct edit *e, const struct schema *s,
				       const yaml_node_t *map, unsigned i, yaml_node_t **value)
{
	yaml_node_t *key;

	doc_pair(&e->doc, map, i, &key, value);
	return s && doc_text(key) ? schema_find(s, doc_text(key)) : NULL;
}

/* What is looked for: a mapping, or one that has a schema and a key. */
struct search {
	const yaml_node_t *map;
	const char *key;
	const struct schema *schema; /* of the last one found, if map is given */
	const yaml_node_t *found;
};

/* Looks at n, which has schema s, and at all sections below it. */
static void look(const struct edit *e, const struct schema *s, const yaml_node_t *n,
		 struct search *q)
{
	const yaml_node_t *v = q->key && s == q->schema ? doc_get(&e->doc, n, q->key) : NULL;

	if (n == q->map)
		q->schema = s;
	if (v && (doc_is_scalar(v) || doc_count(v)))
		q->found = n;
	for (unsigned i = 0; doc_is_list(n) && i < doc_count(n); i++)
		look(e, s, doc_item(&e->doc, n, i), q);
	for (unsigned i = 0; doc_is_map(n) && i < doc_count(n); i++) {
		yaml_node_t *value;
		const struct schema_key *k = key_of(e, s, n, i, &value);

		if (k && k->sub)
			look(e, k->sub, value, q);
	}
}

const struct schema *edit_schema(const struct edit *e, const yaml_node_t *map)
{
	struct search q = { .map = map };

	look(e, &config_schema, e->doc.root, &q);
	return q.schema;
}

const yaml_node_t *edit_sample(const struct edit *e, const struct schema *s, const char *key)
{
	struct search q = { .key = key, .schema = s };

	look(e, &config_schema, e->doc.root, &q);
	return q.found;
}

unsigned edit_behind(const struct edit *e, const struct schema *s, const yaml_node_t *map,
		     const char *key)
{
	const struct schema_key *new = s ? schema_find(s, key) : NULL, *best = NULL;
	unsigned at = doc_count(map) - 1;

	for (unsigned i = 0; new && i < doc_count(map); i++) {
		yaml_node_t *value;
		const struct schema_key *k = key_of(e, s, map, i, &value);

		if (k && k < new && (!best || k > best)) {
			best = k;
			at = i;
		}
	}
	return at;
}
