/* SPDX-License-Identifier: Apache-2.0 */
/* Shows what changed in a configuration, without its secrets. Pure; any thread. */
#ifndef TARGET_EDIT_DIFF_H
#define TARGET_EDIT_DIFF_H

#include "target/tools/edit/edit.h"

/*
 * Returns the lines that differ and three lines around them, in the form of diff -u without names;
 * "" if nothing differs. Stars stand in the place of secrets, also of those in comments. The caller
 * frees it.
 */
char *edit_diff(const struct edit *old, const struct edit *new);
/* Whether a key of this name holds a secret in any section of the schema. */
bool edit_is_secret(const char *key);

#endif
