/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Degraded md arrays, from sysfs. The kernel shows these attributes without I/O and without the
 * array's lock, so a hung array does not block the caller. Any thread but a reactor.
 */
#ifndef TARGET_HEALTH_RAID_H
#define TARGET_HEALTH_RAID_H

#include <jansson.h>
#include <sys/types.h>

struct raid_user {
	const char *lun; /* NULL: state_dir */
	dev_t dev;	 /* its block device, or that of its file system */
};

/* A new array, with a warning for each degraded md array at any depth below one of the users. */
json_t *raid_warnings(const struct raid_user *users, unsigned n);

#endif
