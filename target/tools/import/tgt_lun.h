/* SPDX-License-Identifier: Apache-2.0 */
/* The LUNs of one target of tgt: their numbers and identities, as tgt-admin and tgtd make them. */
#ifndef TARGET_IMPORT_TGT_LUN_H
#define TARGET_IMPORT_TGT_LUN_H

#include "target/tools/import/model.h"

/*
 * Adds `luns:` to a target. block is its block in targets.conf, tid the number that tgt gives the
 * target.
 */
void tgt_luns(struct import *im, struct import_target *t, json_t *block, unsigned tid);

#endif
