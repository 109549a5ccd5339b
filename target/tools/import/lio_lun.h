/* SPDX-License-Identifier: Apache-2.0 */
/* A disk of LIO (a storage object) as a LUN of Holdfast, with the identity that hosts see. */
#ifndef TARGET_IMPORT_LIO_LUN_H
#define TARGET_IMPORT_LIO_LUN_H

#include "target/tools/import/model.h"

/*
 * Returns an item of `luns:` for a LUN of a portal group, without its number. Returns NULL with a
 * remark if Holdfast cannot serve the disk. root is the whole document, place that of the LUN.
 */
json_t *lio_lun(struct import *im, struct import_target *t, const json_t *root, const json_t *lun,
		const char *place);

/* Adds remarks about what is different for all disks of a kind. */
void lio_luns_notes(struct import *im);

#endif
