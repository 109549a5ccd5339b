/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operations for disks whose data Holdfast creates and deletes. They are used like those of ops.h,
 * and can be repeated after any failure or crash.
 *
 * Two requests of the control protocol (holdfast-control(7)) go with them, and need no transaction:
 * "lun list" with "brief", and "lun space".
 */
#ifndef TARGET_TXN_DISKS_H
#define TARGET_TXN_DISKS_H

#include "target/tools/txn/ops.h"

/* Where the data of disks is: exactly one of dir and pool is set. */
struct txn_place {
	const char *dir; /* absolute, without a slash at the end */
	const char *pool;
	const char *rbd_namespace, *ceph_conf, *user; /* with pool; NULL: the default */
};

struct txn_disk {
	const char *target, *name;
	struct txn_place place;
	uint64_t size; /* bytes */
};

/*
 * Adds a LUN on a new, empty file or image with a generated name. If the target has a LUN of this
 * name, place and size, nothing changes; any other LUN of this name is TXN_EXISTS. txn_commit()
 * succeeds only if the LUN is served.
 */
bool txn_disk_create(struct txn *t, const struct txn_disk *d);

enum { TXN_STORE_NAME_MAX = 32 }; /* bytes, with the NUL */
/* Writes a random name for an image, or for a file without its ".img". Any thread. */
void txn_store_name(char out[TXN_STORE_NAME_MAX]);

/*
 * Removes a LUN, also from the lists of hosts, and destroys its data, snapshots, saved state and
 * identity. The caller has confirmed that, so `force` makes no difference. TXN_REFUSED: it is in
 * use (in_use.h) or reserved, has I/O in progress or clones that need its data, or Holdfast did not
 * create that.
 *
 * If there is no such LUN, an interrupted deletion of that name is completed. Without one the error
 * is TXN_NOT_FOUND. TXN_TIMEOUT: the daemon is still deleting the data.
 */
bool txn_lun_delete(struct txn *t, const char *lun, unsigned flags);
enum {
	TXN_MISSING_OK = 1,  /* in place of TXN_NOT_FOUND */
	TXN_RESERVED_OK = 2, /* a reservation is cleared, if nothing else prevents the deletion */
};

/*
 * Gives a LUN another name, also in the lists of hosts and in the key `origin` of its clones. It
 * keeps its number, data, identity, persistent reservations, snapshots and sessions.
 */
bool txn_lun_rename(struct txn *t, const char *lun, const char *name);

#endif
