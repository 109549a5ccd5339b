/* SPDX-License-Identifier: Apache-2.0 */
/* Members of saveconfig.json. Versions of rtslib differ in how they write numbers. Any thread. */
#ifndef TARGET_IMPORT_LIO_JSON_H
#define TARGET_IMPORT_LIO_JSON_H

#include "target/tools/import/model.h"

/*
 * Returns the document, or NULL after import_fail() with the line. Never shows what the file has,
 * which may be a secret.
 */
json_t *lio_load(struct import *im);

/* A number, a truth value, or digits in quotes. Returns `otherwise` if it is none of these. */
json_int_t lio_number(const json_t *object, const char *name, json_int_t otherwise);
/* The same of a member of "attributes". */
json_int_t lio_attribute(const json_t *object, const char *name, json_int_t otherwise);
/* Returns "" if there is no such text. */
const char *lio_text(const json_t *object, const char *name);

#endif
