/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record that Holdfast created a file, and the deletion of such a file. The record is the
 * extended attribute user.holdfast.created. Format 1 is the text "1 ID", where ID is the inode
 * number and the time of birth (ns; 0 if unknown) in hexadecimal, joined by '-'. A copy of the file
 * has another ID, so its record does not count, until it takes the original's place as the disk of
 * the same LU. All functions may block.
 */
#ifndef BACKENDS_FILE_DELETE_H
#define BACKENDS_FILE_DELETE_H

#include <stdint.h>

enum { FILE_ID_MAX = 40 }; /* bytes, with the NUL */

/* For a new file, before it is synced and gets its name. Without attributes it has no record. */
void file_set_created(int fd);
/* Gets the ID. Returns 0; -ENODATA: Holdfast did not create it; or another -errno. */
int file_created_id(const char *path, char id[FILE_ID_MAX]);
/*
 * The file is a copy that replaces the one with this inode number and time of birth. Makes that
 * file's record valid for it, unless dry_run is set. Returns as file_created_id() for the original.
 */
int file_inherit_created(const char *path, uint64_t ino, uint64_t born, bool dry_run);
/* Returns 0; -EWOULDBLOCK: somebody has locked the file, if only to read it; or another -errno. */
int file_check_unlocked(const char *path);
/*
 * Deletes the file at path durably, if it has this ID. Returns 0, also if the directory has no such
 * file; -EWOULDBLOCK: somebody has locked it; or another -errno.
 */
int file_delete(const char *path, const char *id);

#endif
