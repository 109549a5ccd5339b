/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the API of version 0.8.0, which knows one directory for each token, has all its disks. */
#ifndef TARGET_UPGRADE_API_TOKENS_H
#define TARGET_UPGRADE_API_TOKENS_H

#include "target/config/config.h"

/* False: `why` names a disk in another directory of its token. Any thread that may block. */
bool tokens_have_one_directory(const struct config *c, char *why, size_t size);

#endif
