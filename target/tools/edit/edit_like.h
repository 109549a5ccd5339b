/* SPDX-License-Identifier: Apache-2.0 */
/* What a new part of a configuration is written like, and where it belongs. Pure; any thread. */
#ifndef TARGET_EDIT_LIKE_H
#define TARGET_EDIT_LIKE_H

#include "target/config/config_schema.h"
#include "target/tools/edit/edit.h"

/* The schema of a mapping of the document, or NULL. */
const struct schema *edit_schema(const struct edit *e, const yaml_node_t *map);
/* The last mapping with this schema that has something under `key`, or NULL. */
const yaml_node_t *edit_sample(const struct edit *e, const struct schema *s, const char *key);
/*
 * The pair behind which a new key belongs: the last one of those that the schema has before it. The
 * mapping is not empty.
 */
unsigned edit_behind(const struct edit *e, const struct schema *s, const yaml_node_t *map,
		     const char *key);

#endif
