/* SPDX-License-Identifier: Apache-2.0 */
#include "target/config/config_json.h"

#include <stdio.h>
#include <string.h>

#include "target/config/config.h"
#include "target/config/config_text.h"
#include "target/runtime/base/json.h"

static uint64_t number_at(const void *field, size_t width)
{
	return width == 1   ? *(const uint8_t *)field
	       : width == 2 ? *(const uint16_t *)field
	       : width == 4 ? *(const uint32_t *)field
			    : *(const uint64_t *)field;
}

static json_t *word_json(const struct schema_key *k, const void *field)
{
	const struct schema_word *w = k->words;

	while (w->word && w->value != number_at(field, k->width))
		w++;
	return json_text(w->word);
}

static json_t *network_json(const struct login_network *n)
{
	char text[INET6_ADDRSTRLEN];
	const int bits = text_of_network(n, text);

	return json_sprintf("%s/%d", text, bits);
}

static json_t *list_json(const struct schema_key *k, const char *section)
{
	const char *items = *(char *const *)(section + k->offset);
	const unsigned n = *(const unsigned *)(section + k->count);
	json_t *a = !items && k->empty_differs ? json_null() : json_array();

	for (unsigned i = 0; items && i < n; i++)
		json_array_append_new(
			a, k->type == SCHEMA_STRINGS ? json_text(((char *const *)items)[i])
			   : k->sub->items == SCHEMA_VALUES
				   ? config_value_json(k->sub->keys, items + i * k->sub->size)
				   : config_section_json(k->sub, items + i * k->sub->size, ""));
	return a;
}

json_t *config_value_json(const struct schema_key *k, const void *section)
{
	const char *field = (const char *)section + k->offset;

	switch (k->type) {
	case SCHEMA_BOOL:
		return json_boolean(*(const bool *)field);
	case SCHEMA_WORD:
		return word_json(k, field);
	case SCHEMA_STRING:
		return json_text(*(char *const *)field);
	case SCHEMA_CHARS:
		return json_text(*field ? field : NULL);
	case SCHEMA_NETWORK:
		return network_json((const struct login_network *)field);
	case SCHEMA_STRINGS:
	case SCHEMA_LIST:
		return list_json(k, section);
	case SCHEMA_MAP:
		return config_section_json(k->sub, field, "");
	default:
		/* Below the minimum, 0 stands for a key that is not given. */
		return number_at(field, k->width) < k->min
			       ? json_null()
			       : json_integer((json_int_t)number_at(field, k->width));
	}
}

/* A switch that has gained the value auto remains a boolean, and NAME_auto says the rest. */
static void put_key(json_t *o, const struct schema_key *k, const char *section)
{
	char name[64];
	uint64_t value;

	if (!k->is_switch) {
		json_object_set_new(o, k->name, config_value_json(k, section));
		return;
	}
	value = number_at(section + k->offset, k->width);
	snprintf(name, sizeof(name), "%s_auto", k->name);
	json_put_bool(o, k->name, value == 1);
	json_put_bool(o, name, value > 1);
}

json_t *config_section_json(const struct schema *s, const void *section, const char *omit)
{
	json_t *o = json_object();

	for (const struct schema_key *k = s->keys; k < s->keys + s->nkeys; k++)
		if (!k->secret && k->offset != SCHEMA_NOWHERE && k->type != SCHEMA_UUID &&
		    strcmp(k->name, omit) != 0)
			put_key(o, k, section);
	return o;
}
