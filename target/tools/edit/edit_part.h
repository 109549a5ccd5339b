/* SPDX-License-Identifier: Apache-2.0 */
/* Where the parts of a configuration stand in its text. Pure; any thread. */
#ifndef TARGET_EDIT_PART_H
#define TARGET_EDIT_PART_H

#include "target/tools/edit/edit.h"

/*
 * An item of a list, or a key with its value: characters, without the commas, blanks and comments
 * around it. An item begins with its dash if it has one.
 */
struct edit_part {
	size_t from, to;
};
/* Part i of a list or mapping. */
struct edit_part edit_part(const struct edit *e, const yaml_node_t *of, unsigned i);
/* The position of a key in its mapping, or -1. */
int edit_key(const struct edit *e, const yaml_node_t *map, const char *name);
/* Where a value ends. libyaml's mark of a block is where the next thing begins. */
size_t edit_end(const struct edit *e, const yaml_node_t *n);

/* Whether nothing but blanks stands in front of i in its line. */
bool edit_begins_line(const struct edit *e, size_t i);
/* Whether only blanks and a comment follow in the line of i. */
bool edit_ends_line(const struct edit *e, size_t i);
/* Whether the line that begins at i is blank. */
bool edit_is_blank(const struct edit *e, size_t i);

#endif
