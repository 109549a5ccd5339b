/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What becomes of a block device that `init` or `lun add` takes: an empty one gets a label
 * (backends/label.h), and one with data needs the user's choice. Main thread; blocks.
 */
#ifndef TARGET_INIT_DRIVE_H
#define TARGET_INIT_DRIVE_H

#include "target/config/config.h"
#include "target/tools/txn/txn_edit.h"

enum drive_choice { DRIVE_UNDECIDED, DRIVE_ERASE, DRIVE_KEEP };

struct drive_plan {
	uint64_t data_offset; /* the LUN's key */
	bool writes_label, erases;
	bool too_small;	    /* for a label */
	char contents[128]; /* what is erased: "it contains data (xfs)"; or "" */
};

/*
 * Plans the new LUN l without changing anything. Its path need not be a device. c: the other LUNs,
 * or NULL. TXN_REFUSED: the device has data, and the caller advises on the choice.
 */
bool drive_plan(const struct config_lun *l, const struct config *c, enum drive_choice choice,
		struct drive_plan *plan, struct txn_error *e);
/* A new sentence for the user, or NULL if the device stays as it is. */
json_t *drive_describe(const char *path, const struct drive_plan *plan);
bool drive_apply(const char *path, const struct drive_plan *plan, struct txn_error *e);

/* Writes the label of l, a LUN of c, again. Without force, the device must show no other use. */
bool drive_relabel(const struct config *c, const struct config_lun *l,
		   const struct txn_options *options, struct txn_error *e);

/* A new value for the key data_offset; NULL for 0. */
json_t *drive_offset_json(uint64_t data_offset);
/* Sets or removes that key. This invalidates lun. */
bool drive_set_offset(struct txn *t, const struct txn_lun *lun, uint64_t data_offset);

#endif
