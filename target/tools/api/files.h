/* SPDX-License-Identifier: Apache-2.0 */
/* The API's files, in STATE_DIR/api. All functions block; any thread. */
#ifndef TARGET_API_FILES_H
#define TARGET_API_FILES_H

#include <limits.h>

#include "target/tools/txn/txn_error.h"

/* Writes the path of NAME followed by SUFFIX, and returns it. It is "" if it would be too long. */
const char *api_file_path(char out[PATH_MAX], const char *state_dir, const char *name,
			  const char *suffix);
/*
 * Creates the directory if necessary, and locks it against other writers. Returns a descriptor,
 * which unlocks when it is closed, or -1 with *e set.
 */
int api_files_lock(const char *state_dir, struct txn_error *e);
/* Writes a file in the locked directory, atomically, durably, with mode 0600. False sets *e. */
bool api_file_write(int lock, const char *path, const char *text, size_t len, struct txn_error *e);

#endif
