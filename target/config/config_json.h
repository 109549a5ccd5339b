/* SPDX-License-Identifier: Apache-2.0 */
/* Values of a configuration as JSON, by the table of keys. Results are new. Any thread. */
#ifndef TARGET_CONFIG_JSON_H
#define TARGET_CONFIG_JSON_H

#include <jansson.h>

#include "target/config/config_schema.h"

/*
 * The value of a key that has a field and is no UUID; null if it has none. The caller must check
 * whether the key itself is a secret.
 */
json_t *config_value_json(const struct schema_key *k, const void *section);
/*
 * All keys but `omit`, secrets and `uuid`, which need not be the identity that hosts see.
 */
json_t *config_section_json(const struct schema *s, const void *section, const char *omit);

#endif
