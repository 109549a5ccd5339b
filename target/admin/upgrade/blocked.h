/* SPDX-License-Identifier: Apache-2.0 */
/* Finds, through /proc, what a disk that hangs has blocked, before a child or an exec meets it. */
#ifndef TARGET_UPGRADE_BLOCKED_H
#define TARGET_UPGRADE_BLOCKED_H

/*
 * Closes a copy of each descriptor, one at a time, and so blocks while close(2) does in some file
 * system (FUSE, NFS). A child would block there with its copies of all others, and keep their locks
 * and connections even when the daemon has ended. Any thread that may block.
 */
void blocked_files_wait(void);

/* Whether no thread of this process is in uninterruptible sleep, for which an exec would wait. */
bool blocked_threads_none(void);

#endif
