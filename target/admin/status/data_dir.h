/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether restores and opened backups could create their files in data_dir. While a LUN or
 * state_dir is there, their own problems report its loss.
 */
#ifndef TARGET_STATUS_DATA_DIR_H
#define TARGET_STATUS_DATA_DIR_H

#include "target/config/config.h"

/*
 * Returns a static text that says what is wrong, or NULL. Does not block: it has the result of the
 * last look, and begins the next one on a thread of its own. Any thread but a reactor's.
 */
const char *data_dir_trouble(const struct config *c);

#endif
