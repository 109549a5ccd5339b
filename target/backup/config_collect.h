/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers the contents of the configuration copy (recovery/copy.h). One thread, not a reactor's. */
#ifndef TARGET_BACKUP_CONFIG_COLLECT_H
#define TARGET_BACKUP_CONFIG_COLLECT_H

#include <jansson.h>

#include "target/config/config.h"

/* What the daemon serves at one moment. */
struct config_sample {
	struct config *cfg; /* a share */
	unsigned edition;   /* of struct served */
	struct lun_sample *luns;
	unsigned nluns;
};

/* Waits for the reactors, but for no disk. False: out of memory. Otherwise a release is due. */
bool config_sample_take(struct config_sample *s);
void config_sample_release(struct config_sample *s);

/* Changes with the result of config_collect(), and costs no system call per LUN. May block. */
uint64_t config_sample_signature(const struct config_sample *s);
/*
 * Returns a new copy, or NULL. It has the server, the generation and the checksum of `previous`,
 * which may be NULL, and also provides whatever cannot be read now. May block.
 */
json_t *config_collect(const struct config_sample *s, const json_t *previous);

#endif
