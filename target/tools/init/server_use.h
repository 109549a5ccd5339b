/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the server itself needs the contents of a LUN's block device. An active volume or array
 * alone is no sign of that, because the server activates those of hosts, too. The first two
 * functions return a constant clause that says why, or NULL. None changes anything. Main thread;
 * blocks.
 */
#ifndef TARGET_INIT_SERVER_USE_H
#define TARGET_INIT_SERVER_USE_H

#include <jansson.h>

#include "target/config/config.h"

#define SERVER_PVS "/sbin/pvs"

/* Judges mounts, swap, /etc/fstab and the devices above dev. It opens no device. */
const char *server_use(dev_t dev, const struct config *c);
/* Also asks LVM about inactive volume groups, if udev has found or may hide a physical volume. */
const char *server_use_with_lvm(dev_t dev, const struct config *c);

/* The physical volumes that LVM's filters admit, which the caller releases. NULL if pvs fails. */
json_t *server_lvm_members(void);
/*
 * Whether a volume group on dev has the name of one of the server's, according to those members
 * (may be NULL). A boot could then activate and mount its volumes in place of the server's.
 */
bool server_group_name_clashes(const json_t *members, dev_t dev, const struct config *c);

#endif
