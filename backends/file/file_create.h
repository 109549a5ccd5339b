/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Creates the file of a LUN. It is prepared as .NAME.creating in the same directory and then
 * renamed, so a crash cannot leave an incomplete file under the LUN's path. The next attempt reuses
 * a temporary file that a crash has left. Call these functions on a thread that may block.
 */
#ifndef BACKENDS_FILE_CREATE_H
#define BACKENDS_FILE_CREATE_H

#include <stdint.h>

/*
 * Creates a durable file of `size` bytes, and never replaces one. flags: for open(2). Returns a
 * descriptor with an exclusive flock(2), which the caller closes. Or returns -errno and leaves no
 * file; -EEXIST also means that another thread or process is creating it.
 */
int file_create(const char *path, int flags, uint64_t size, bool preallocate);
/* Removes the temporary file that a crash has left for path, if there is one. */
void file_create_abandon(const char *path);
/* Makes the directory entry of path durable. Returns 0 or -errno. */
int file_sync_name(const char *path);

#endif
