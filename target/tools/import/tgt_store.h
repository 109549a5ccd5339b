/* SPDX-License-Identifier: Apache-2.0 */
/* The files and devices of one target of tgt, with the LUN numbers that tgt-admin gives them. */
#ifndef TARGET_IMPORT_TGT_STORE_H
#define TARGET_IMPORT_TGT_STORE_H

#include "target/tools/import/model.h"

struct tgt_store {
	const char *path, *place;
	json_t *block;	 /* its own options, or NULL */
	bool device;	 /* direct-store: tgt-admin asks the device for its identity */
	bool there;	 /* the file or device is on this machine */
	bool counted;	 /* its number comes from counting */
	char number[24]; /* as it was written or counted; "": it has none */
};

/*
 * Makes a list in the order of the numbers, which the caller frees, and returns its length. texts
 * is a JSON array that gets the texts of the list, and must live as long. If the numbers are in
 * doubt, the target becomes comments.
 */
unsigned tgt_stores(struct import *im, struct import_target *t, json_t *block,
		    struct tgt_store **list, json_t *texts);

#endif
