/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises the files of local snapshots (snapshot/catalog.c), whose mode does not stop root. */
#ifndef TARGET_BASE_SNAPSHOT_FILE_H
#define TARGET_BASE_SNAPSHOT_FILE_H

#include <stdbool.h>

/*
 * Whether path leads to the data or the record of a snapshot, of any LUN or daemon. A hard link
 * under another name is not recognised. May block.
 */
bool is_snapshot_file(const char *path);

#endif
