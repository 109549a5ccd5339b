/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Neither the name nor the UUID of a LU shows that its disk descends from a backup: a server that
 * is rebuilt from its configuration has both, and an empty disk. So a LU gets a random lineage at
 * its first backup, which its manifests repeat, and a restore brings back.
 *
 * Format 1 of lu-UUID.lineage in state_dir is a JSON object with "holdfast_lineage": 1, and the
 * members of struct lineage. A LUN that gateways share has that text in the metadata key
 * holdfast_lineage of its image instead. All functions block; they return 0, or -errno and fill e.
 */
#ifndef TARGET_BACKUP_LINEAGE_H
#define TARGET_BACKUP_LINEAGE_H

#include "target/snapshot/provider.h"

struct lineage {
	char id[17];	  /* hexadecimal; "": it has none yet */
	int64_t restored; /* seconds since 1970; 0: not restored since its last backup */
	char cloning[17]; /* the LUN's key `cloning` at its last restore, for a repeat of that */
};

/* replace_damaged: a damaged file counts as none. One of a later format is always an error. */
int lineage_load(struct snapshot_set *s, bool replace_damaged, struct lineage *l,
		 struct snapshot_error *e);
int lineage_store(struct snapshot_set *s, const struct lineage *l, struct snapshot_error *e);
/* Moves the file of a shared LUN into its image, unless that has a lineage. */
int lineage_migrate(struct snapshot_set *s, struct snapshot_error *e);

#endif
