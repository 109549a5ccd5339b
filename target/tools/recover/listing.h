/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast backup list DIRECTORY` on a server that has no daemon yet. Main thread; blocks. */
#ifndef TARGET_RECOVER_LISTING_H
#define TARGET_RECOVER_LISTING_H

#include "target/tools/txn/txn.h"

/*
 * Returns the output of the request `backup versions` as a new reference, or NULL with an error.
 * dir is absolute. lun and version may be NULL for all.
 */
json_t *recover_list_versions(const char *dir, const char *lun, const char *version,
			      struct txn_error *e);

#endif
