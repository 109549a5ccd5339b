/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the daemon could serve the backing store of a LUN as it is configured. This is the only
 * such check: --check runs it for all LUNs (config_disk.c), and a reload for those that it would
 * open or enlarge (live/probe.h). The editing commands, the API and `upgrade` ask for a reload's
 * verdict. It changes nothing. Any thread that may block.
 */
#ifndef TARGET_CONFIG_DISK_CHECK_H
#define TARGET_CONFIG_DISK_CHECK_H

#include <sys/types.h>

#include "target/config/config.h"
#include "target/config/config_look.h"
#include "target/config/disk_users.h"

/* What the running daemon would do with a LUN, unlike one that starts. */
enum disk_change {
	DISK_ADDED = 1 << 0,   /* only the disk's mark ties it to an earlier LUN of its name */
	DISK_RESIZED = 1 << 1, /* it gets another size, and a smaller file or image is extended */
};

/* For the LUNs of one configuration, which share the free space. Zero the private members. */
struct disk_check {
	const struct config *c;
	struct disk_users users;
	/* Gets each finding about a key of the LUN, as "what is wrong (expected ...)". */
	void (*report)(void *arg, const char *key, bool warning, const char *text);
	void *arg;
	/* Private: the bytes that the LUNs so far will allocate on each file system. */
	struct disk_space {
		dev_t fs;
		uint64_t bytes;
	} *spaces;
	unsigned nspaces;
};

/*
 * One function for each backend. target: the name of the LUN's target; NULL skips the comparison
 * with the saved state. f: what look_at() has found. change: enum disk_change.
 */
void disk_check_file(struct disk_check *d, const char *target, const struct config_lun *l,
		     const struct look *f, unsigned change);
/* Returns the backing files of the image, for the caller to free; or NULL. */
struct backing_chain *disk_check_plugin(struct disk_check *d, const struct config_lun *l,
					const struct look *f);
/* Returns false if Ceph does not answer. */
bool disk_check_image(struct disk_check *d, const char *target, const struct config_lun *l,
		      unsigned change);
void disk_check_free(struct disk_check *d);

#endif
