/* SPDX-License-Identifier: Apache-2.0 */
/*
 * DRBD completes a flush when the local disk has, and only queues a barrier for its peer. The peer
 * flushes its disk before it receives the next write (receive_Barrier()), and with protocol C that
 * write waits for the peer. So a flush has reached both disks when any later write has completed.
 *
 * Any thread that may block.
 */
#ifndef TARGET_IO_DRBD_FLUSH_H
#define TARGET_IO_DRBD_FLUSH_H

enum { DRBD_MAJOR = 147 };

/* Whether fd is in a file system that is directly on a DRBD device. */
bool file_on_drbd(int fd);

/*
 * Whether the peer's disk is known to have no volatile cache, so that a flush need not reach it.
 * The monitor of the pair says so (pair_report.h).
 */
bool drbd_peer_is_safe(void);

/*
 * Call this after a sync of the file fd. It writes a block to an unnamed file in the same
 * directory. *scratch is -1 at first, and keeps that file open; the caller closes it. Returns 0 or
 * -errno.
 */
int drbd_flush_wait(int fd, int *scratch);

#endif
