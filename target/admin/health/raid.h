/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Degraded md arrays, Btrfs file systems and ZFS pools. The kernel shows their state without I/O
 * and without their locks, so a hung one does not block the caller. Device mapper tells the state
 * of its targets only to CAP_SYS_ADMIN. Any thread but a reactor.
 */
#ifndef TARGET_HEALTH_RAID_H
#define TARGET_HEALTH_RAID_H

#include <sys/types.h>

struct problem_list;

struct raid_user {
	const char *lun; /* NULL: state_dir */
	dev_t dev;	 /* its block device, or that of its file system */
};

/* Raises a problem for each degraded one at any depth below one of the users. */
void raid_check(struct problem_list *problems, const struct raid_user *users, unsigned n);

#endif
