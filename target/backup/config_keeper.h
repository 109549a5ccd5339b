/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the configuration copy (recovery/copy.h) current. A thread checks for changes once a
 * second. Each directory is written by a thread of its own, so one that hangs stops no other, and
 * no command waits for a copy. A new server ID is durable in state_dir before it is used elsewhere.
 * So is each generation, unless state_dir fails or hangs: `recover` refuses a state_dir that is
 * behind another copy, and a crash must not cause that.
 *
 * Gateways with a shared configuration have cluster/config_copy.h instead.
 */
#ifndef TARGET_BACKUP_CONFIG_KEEPER_H
#define TARGET_BACKUP_CONFIG_KEEPER_H

#include <jansson.h>
#include <stdatomic.h>

/* Main thread, once each. The stop waits up to a second for the last changes to be written. */
void config_keeper_start(void);
void config_keeper_stop(void);

/*
 * Checks for changes now, and sets *copy to a new reference; to NULL if this daemon keeps none.
 * renew: it gets a new generation in any case. Blocks for up to a minute. Returns 0 or -errno.
 */
int config_keeper_get(bool renew, const atomic_bool *cancel, json_t **copy);
/* Whether recovery_copy_hold() is in force, or has not been checked yet. Does not block. */
bool config_keeper_may_be_held(void);

/*
 * The copy in `where` is not current. err is -ESTALE if another server has replaced it, and
 * -EINPROGRESS if it waits for a recovery. Called under a lock, so it must not block.
 */
typedef void config_copy_outdated_fn(void *arg, const char *where, int err, const char *why);
/*
 * The member "config_copy" of the status (holdfast-control(7)) without the destinations and the
 * warnings, as a new reference; NULL for a shared configuration. Within a visit; does not block.
 */
json_t *config_keeper_json(config_copy_outdated_fn *outdated, void *arg);

#endif
