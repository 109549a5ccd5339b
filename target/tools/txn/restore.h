/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Restores a version of a backup, as a sequence that a repeat completes.
 *
 * A LUN that exists is overwritten, and stays offline. Any other is added like a clone (fill.h):
 * offline and with the key `cloning`, until the daemon has written its data. Under its original
 * name it gets its identity back, and under another name a new one.
 *
 * The destination is trusted with data, but not with this server: a manifest's paths and commands
 * are not used.
 */
#ifndef TARGET_TXN_RESTORE_H
#define TARGET_TXN_RESTORE_H

#include "target/config/config.h"
#include "target/tools/txn/ops.h"

struct txn_restore {
	const char *source, *lun; /* a job or a destination, and the LUN's name there */
	const char *version;	  /* NULL: the newest */
	const char *name;	  /* of the LUN that gets the data */
	const char *target;	  /* as for txn_lun_add(); NULL: the original one */
	bool online; /* take an existing LUN offline first, and bring it online at the end */
	const struct txn_key *keys;
	unsigned nkeys;
	bool salvage, rehearsal; /* backup/backup.h */
	bool with_wwid;		 /* a LUN that exists gets the identity of the version */
	void (*announce)(const char *warning); /* before the transfer; may be NULL */
	bool no_snapshot;
	/*
	 * It returns when the LUN can be served: see live_restore.h. This is cleared if the file
	 * exists, because that is restored in place.
	 */
	bool serve_early;
	bool stay_offline; /* of a new LUN */

	bool incomplete; /* result: a new LUN remains offline until the sequence is repeated */
	char witness[LU_NAME_MAX + 1]; /* result: its name, if `lun` was a witness's directory */
};

/* As txn_clone(). t->result also has "version", and "snapshot" with the replaced data or null. */
bool txn_restore(struct txn *t, const char *path, const struct txn_options *options,
		 struct txn_restore *r);

#endif
