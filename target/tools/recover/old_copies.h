/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files that moves have left on the old storage, with the snapshots beside them. Their record
 * is CONFIGURATION.old-copies, because it outlives the LUNs, and the daemon's user must not choose
 * what root deletes.
 *
 * Format 1 is a JSON object with "holdfast_old_copies": 1 and the array "copies", the oldest first:
 *
 *	lun, uuid		its name at the move, and its UUID with hyphens
 *	path			absolute
 *	time			of the move, in seconds since 1970
 *	inode, changed		of the file after the move; its ctime in nanoseconds since 1970
 *
 * An item counts only while no LUN has that file, and its data and mark are unchanged. So only
 * moves write the record.
 *
 * Main thread; not in the daemon. Each directory that hangs delays a function by LOOK_MS.
 */
#ifndef TARGET_RECOVER_OLD_COPIES_H
#define TARGET_RECOVER_OLD_COPIES_H

#include <limits.h>
#include <stdint.h>

#include "target/config/config.h"
#include "target/tools/txn/txn_error.h"

enum { OLD_COPIES_MAX = 10000 }; /* in the record; the oldest are forgotten */

struct old_copy {
	char lun[LU_NAME_MAX + 1];
	uint8_t uuid[16];
	char *path;
	uint64_t time, inode, changed;
	/* Set by old_copies_keep_present(). */
	uint64_t used; /* bytes of the file */
	unsigned snapshots;
};

struct old_copies {
	struct old_copy *v;
	unsigned n;
};

/* A missing record is empty. old_copies_free() is due, also after an error. */
[[nodiscard]] bool old_copies_load(const char *config_path, struct old_copies *all,
				   struct txn_error *e);
/* Keeps only the items that count, and measures them. c: the present configuration. */
void old_copies_keep_present(struct old_copies *all, const struct config *c);
void old_copies_free(struct old_copies *all);

/* Returns whether it has added the file: it has this inode number, and was not in `all` yet. */
bool old_copies_add(struct old_copies *all, const char *lun, const uint8_t uuid[16],
		    const char *path, uint64_t inode);
/* Durable. The caller has the lock of the moves. */
[[nodiscard]] bool old_copies_store(const char *config_path, const struct old_copies *all,
				    struct txn_error *e);

/*
 * Deletes an item that counts durably, its snapshots first. Refuses one that a LUN or
 * another process uses. The caller has the lock of the configuration.
 */
[[nodiscard]] bool old_copy_delete(const struct config *c, const struct old_copy *copy,
				   bool dry_run, struct txn_error *e);

#endif
