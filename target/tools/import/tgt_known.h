/* SPDX-License-Identifier: Apache-2.0 */
/* Which options targets.conf may have where, and which of them Holdfast has nothing for. */
#ifndef TARGET_IMPORT_TGT_KNOWN_H
#define TARGET_IMPORT_TGT_KNOWN_H

#include "target/tools/import/model.h"

enum tgt_where { TGT_FILE = 1, TGT_TARGET = 2, TGT_LUN = 4 };

/* Adds a remark for each option and block that tgt or Holdfast ignores. t is NULL for the file. */
void tgt_known(struct import *im, struct import_target *t, const json_t *block,
	       enum tgt_where where);

#endif
