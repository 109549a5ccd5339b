/* SPDX-License-Identifier: Apache-2.0 */
/* The configuration copies (recovery/copy.h) at backup destinations. */
#ifndef TARGET_BACKUP_CONFIG_SEND_H
#define TARGET_BACKUP_CONFIG_SEND_H

#include <jansson.h>

#include "target/backup/config_keeper.h"

struct config_backup;
struct destination;

/*
 * Stores the current copy, after a run that has added a version. d is closed, or open without an
 * error, and is closed afterwards. Only the log and the status show a failure. On the job's thread.
 * Returns false if another server has taken over.
 */
bool config_send(struct destination *d, const struct config_backup *job);
/* Its destination has the copy of a server that has replaced this one. Does not block. */
void config_send_note_superseded(const struct config_backup *job);

/* config_keeper_json() with the destinations, or JSON null. Within a visit; does not block. */
json_t *config_copy_json(config_copy_outdated_fn *outdated, void *arg);

#endif
