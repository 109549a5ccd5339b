/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a block device can become a new disk. It changes nothing. Main thread; blocks. */
#ifndef TARGET_INIT_DEVICES_H
#define TARGET_INIT_DEVICES_H

#include <jansson.h>
#include <limits.h>

#include "target/config/config.h"

/* What a device's name, or a user's, may consist of to be written into a udev rule. */
#define DEVICE_PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+:=@"

enum { DEVICE_LINK_MAX = 200 }; /* bytes with the NUL, so that it fits into the rule's name */

struct device_verdict {
	char path[NAME_MAX]; /* a link of udev that survives a reboot, or "" */
	char obstacle[256];  /* a clause such as "it has partitions"; or "" */
	bool blank;	     /* it has no signature, and samples from all over it hold no data */
};

/*
 * Returns whether there is no obstacle. A failed check is one, too. Data without a signature is
 * none, because a new volume or array often has remains of old data. c may be NULL.
 */
bool device_examine(const char *path, const struct config *c, struct device_verdict *v);
/*
 * For a device that is to be overwritten, or served as it is: data, partitions and the lack of a
 * v->path are no obstacles. It does not set v->blank.
 */
bool device_examine_with_data(const char *path, const struct config *c, struct device_verdict *v);
/* The same, but a udev rule needs v->path. */
bool device_examine_to_grant(const char *path, const struct config *c, struct device_verdict *v);
/*
 * Whether it has no partitions, no signature and blank samples; behind Holdfast's label, whether
 * the disk has. With a data_offset, all that a new label would overwrite, and both ends of the
 * disk behind it, must be blank too.
 */
bool device_is_empty(const char *path, uint64_t data_offset, struct device_verdict *v);
/* Whether it has no signature besides the remains of a wiped GPT. */
bool device_lacks_signature(const char *path, struct device_verdict *v);
/* Whether this server has last served the device as the LUN `name`, and it has lost no label. */
bool device_was_served_as(const char *path, const struct config *c, const char *name);
/* Whether the path of l, a LUN of c, leads to the device from which l was last served. */
bool device_is_bound(const struct config *c, const struct config_lun *l);
/* Writes a link that survives a reboot, and that a udev rule can name; or "", and returns false. */
bool device_rule_link(dev_t dev, char link[DEVICE_LINK_MAX]);

/* The number of the block device at path, or 0. */
dev_t device_at(const char *path);
/* The data offset that the device's label has; 0: it has none, or cannot be read. */
uint64_t device_label_offset(const char *path);
/* device_at() for a LUN. It does not look up what is certainly a file, because that could hang. */
dev_t device_of_lun(const struct config_lun *l);
/* Only for a path in /dev, so that it never hangs. */
dev_t device_of_lun_in_dev(const struct config_lun *l);
/* The LUN that has dev under a path in /dev, or NULL. c may be NULL. */
const struct config_lun *device_lun(dev_t dev, const struct config *c);
/* Whether both are on one disk, through partitions, volumes or arrays. False if either is 0. */
bool device_shares_disk(dev_t a, dev_t b);

/* Runs a program. Returns its standard output for free(), or NULL if it has failed. */
char *device_tool_output(const char *const *argv);

#endif
