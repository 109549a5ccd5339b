/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a block device can become a new disk. It changes nothing. Main thread; blocks. */
#ifndef TARGET_INIT_DEVICES_H
#define TARGET_INIT_DEVICES_H

#include <limits.h>

#include "target/config/config.h"

/* What a device's name, or a user's, may consist of to be written into a udev rule. */
#define DEVICE_PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+:=@"

enum { DEVICE_LINK_MAX = 200 }; /* bytes with the NUL, so that it fits into the rule's name */

struct device_verdict {
	char path[NAME_MAX]; /* a link of udev that survives a reboot, or "" */
	char obstacle[256];  /* a clause such as "it has partitions"; or "" */
};

/*
 * Returns whether there is no obstacle. A failed check is one, too. Data is none if this server has
 * last served the device as the LUN `name`. c and name may be NULL.
 */
bool device_examine(const char *path, const struct config *c, const char *name,
		    struct device_verdict *v);
/* The number of the block device at path, or 0. */
dev_t device_at(const char *path);
/* The same for a LUN. It does not look up what is certainly a file, because that could hang. */
dev_t device_of_lun(const struct config_lun *l);
/* Whether both are on one disk, through partitions, volumes or arrays. False if either is 0. */
bool device_shares_disk(dev_t a, dev_t b);

/* Runs a program. Returns its standard output for free(), or NULL if it has failed. */
char *device_tool_output(const char *const *argv);

#endif
