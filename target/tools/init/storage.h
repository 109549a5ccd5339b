/* SPDX-License-Identifier: Apache-2.0 */
/* Where this server can put new disks. It changes nothing. Main thread; blocks. */
#ifndef TARGET_INIT_STORAGE_H
#define TARGET_INIT_STORAGE_H

#include <jansson.h>

#include "target/config/config.h"

/*
 * Returns the new result of `storage list`, as holdfast(8) describes it. c: NULL before the first
 * set-up. failover: this is one of two servers.
 */
json_t *storage_list(const struct config *c, bool failover);

/* Whether the file system of path answers in time. The functions below hang otherwise. */
bool storage_answers(const char *path);

/* Whether dir is the directory that the list proposes for a file system without data_dir. */
bool storage_is_proposed(const char *dir);

/*
 * Whether a file at path, which need not exist, is in the system's own tmpfs, such as /tmp, while
 * the state of c survives a reboot. A tmpfs that somebody has mounted elsewhere is meant as such.
 */
bool storage_is_scratch(const struct config *c, const char *path);

/*
 * Appends to `warnings` what speaks against `size` bytes of disks at path: a device, a file, or a
 * directory of new files. The last two need not exist. subject: such as "LUN csv1".
 */
void storage_warn(json_t *warnings, const char *subject, const char *path, uint64_t size);
/* The same for a LUN of c. It also counts the space that the other thin disks can still take. */
void storage_warn_lun(json_t *warnings, const struct config *c, const struct config_lun *l);

/*
 * For a backup destination on this server, which need not exist: why it cannot be used, and the
 * main reason against it. Both return a new string or NULL, and do not hang.
 */
json_t *storage_backup_obstacle(const char *dir);
json_t *storage_backup_warning(const struct config *c, const struct config_backup *b);

#endif
