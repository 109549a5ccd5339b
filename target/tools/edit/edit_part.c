/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/edit/edit_part.h"

#include <string.h>

#include "target/tools/edit/edit_put.h"

static bool is_space(uint32_t c)
{
	return c == ' ' || c == '\t' || c == '\n';
}

size_t edit_end(const struct edit *e, const yaml_node_t *n)
{
	size_t to = n->end_mark.index;
	yaml_node_t *key, *last;

	/* libyaml ends a block where the next thing begins. */
	if (doc_count(n) && !edit_is_flow(n)) {
		if (doc_is_map(n))
			doc_pair(&e->doc, n, doc_count(n) - 1, &key, &last);
		else
			last = doc_item(&e->doc, n, doc_count(n) - 1);
		return edit_end(e, last);
	}
	/* It ends an indented text behind the blank lines that follow. */
	while (to > n->start_mark.index && is_space(e->text.chars[to - 1]))
		to--;
	return to;
}

static struct edit_part edit_pair(const struct edit *e, const yaml_node_t *map, unsigned i)
{
	yaml_node_t *key, *value;

	doc_pair(&e->doc, map, i, &key, &value);
	return (struct edit_part){ key->start_mark.index, edit_end(e, value) };
}

static struct edit_part edit_item(const struct edit *e, const yaml_node_t *list, unsigned i)
{
	const yaml_node_t *item = doc_item(&e->doc, list, i);
	const struct edit_text *t = &e->text;
	size_t column = list->start_mark.column, from = item->start_mark.index;

	/* The dash of a block's item may stand in a line above it. */
	if (!edit_is_flow(list)) {
		size_t line = edit_line_begin(t, from);

		while (line > list->start_mark.index &&
		       (edit_skip_blanks(t, line) != line + column ||
			t->chars[line + column] != '-'))
			line = edit_line_begin(t, line - 1);
		from = line < list->start_mark.index ? list->start_mark.index : line + column;
	}
	return (struct edit_part){ from, edit_end(e, item) };
}

struct edit_part edit_part(const struct edit *e, const yaml_node_t *of, unsigned i)
{
	return doc_is_map(of) ? edit_pair(e, of, i) : edit_item(e, of, i);
}

int edit_key(const struct edit *e, const yaml_node_t *map, const char *name)
{
	for (unsigned i = 0; i < doc_count(map); i++) {
		yaml_node_t *key, *value;

		doc_pair(&e->doc, map, i, &key, &value);
		if (doc_text(key) && !strcmp(doc_text(key), name))
			return (int)i;
	}
	return -1;
}

bool edit_begins_line(const struct edit *e, size_t i)
{
	return edit_skip_blanks(&e->text, edit_line_begin(&e->text, i)) >= i;
}

bool edit_ends_line(const struct edit *e, size_t i)
{
	i = edit_skip_blanks(&e->text, i);
	return i == e->text.n || e->text.chars[i] == '\n' || e->text.chars[i] == '#';
}

bool edit_is_blank(const struct edit *e, size_t line)
{
	size_t i = edit_skip_blanks(&e->text, line);

	return i == e->text.n || e->text.chars[i] == '\n';
}
