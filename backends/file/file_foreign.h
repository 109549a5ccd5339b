/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that another program has written to a store whose data is cached (backend_cache_epoch()),
 * and drops that data. The store's lock does not stop programs such as dd. Part of file_watch.c,
 * and called with its lock.
 */
#ifndef BACKENDS_FILE_FOREIGN_H
#define BACKENDS_FILE_FOREIGN_H

#include "backends/file/file.h"

/* Returns the inotify descriptor for the next call. Pass -1 at first, and close it in the end. */
[[nodiscard]] int file_foreign_check(int inotify, struct file *files);
void file_foreign_forget(int inotify, struct file *f);

#endif
