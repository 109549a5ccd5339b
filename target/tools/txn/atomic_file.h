/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces a file atomically, without losing what others wrote since it was read. The new text is
 * staged in a temporary file in the same directory. Owner, mode and extended attributes are kept,
 * and a symbolic link still leads to the file. Blocks; one file belongs to one thread.
 */
#ifndef TARGET_TXN_ATOMIC_FILE_H
#define TARGET_TXN_ATOMIC_FILE_H

#include <limits.h>
#include <stddef.h>
#include <sys/stat.h>

#include "target/tools/txn/txn_error.h"

struct atomic_file {
	char path[PATH_MAX]; /* without symbolic links */
	/* Where relative names in the file start: the directory of the symbolic link, if any. */
	char home[PATH_MAX];
	char temp[PATH_MAX + 16]; /* the temporary file, "" if there is none */
	char link[PATH_MAX + 16]; /* a link to it in `home`, "" if they are in one directory */
	int dir;		  /* the directory of path */
	int fd;			  /* the file as it was */
	struct stat st;
	char *old, *new; /* the texts that were read and staged */
	size_t old_len, new_len;
	int sync_errno; /* not 0: it was replaced, but a power loss may bring the old file back */
};

/* After this, atomic_file_close() is allowed at any time. */
void atomic_file_init(struct atomic_file *f);
/* Removes the temporary file, wipes the texts and releases the lock. */
void atomic_file_close(struct atomic_file *f);

/* These return true, or false with *e set (TXN_FILE or TXN_CONFLICT). */

/*
 * Reads a file of at most DOC_BYTES_MAX bytes. path is absolute. lock: first wait until nobody else
 * has a file in this directory open with `lock`.
 */
bool atomic_file_open(struct atomic_file *f, const char *path, bool lock, struct txn_error *e);
/* Writes and syncs the temporary file, in place of an earlier one. */
bool atomic_file_stage(struct atomic_file *f, const void *data, size_t len, struct txn_error *e);
/* Gives it the file's name, unless somebody has changed the file. */
bool atomic_file_replace(struct atomic_file *f, struct txn_error *e);
/* After that: puts the old text back, on the same condition. */
bool atomic_file_restore(struct atomic_file *f, struct txn_error *e);

/* A name of the temporary file under which its relative paths mean the same; or "". */
const char *atomic_file_staged(const struct atomic_file *f);

#endif
