/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads targets.conf and the files that it includes, by the rules of tgt-admin: blocks, options,
 * comments and continued lines. It does not know what an option means.
 *
 * A block is a JSON object:
 *	"place"		where it begins
 *	"options"	by name, each a list of {"value", "place"}
 *	"blocks"	by kind, then by name: blocks
 * A block that is given twice is one block with the options of both, as in tgt.
 *
 * Main thread.
 */
#ifndef TARGET_IMPORT_TGT_TREE_H
#define TARGET_IMPORT_TGT_TREE_H

#include "target/tools/import/model.h"

/* Returns the outermost block, or NULL after import_fail(). */
json_t *tgt_tree(struct import *im);

/* Return an object that may be empty, never NULL. They belong to the block. */
json_t *tgt_blocks(json_t *block, const char *kind);
/* All values of an option, or NULL. */
json_t *tgt_values(const json_t *block, const char *option);

/*
 * Returns the value of an option that may be given once, or NULL. More than one is an error, also
 * to tgt. *place gets its place if place is not NULL.
 */
const char *tgt_value(struct import *im, const json_t *block, const char *option,
		      const char **place);

/* Returns the keys of an object as a new list in the order of their bytes, as tgt sorts them. */
json_t *tgt_sorted(const json_t *object);

#endif
