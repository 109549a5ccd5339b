/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The locks of QEMU and its tools, which ignore flock(2). Each process takes shared locks on single
 * bytes of an image, for what it does and for what it forbids others to do. They belong to the open
 * file description, so they pass to the next program in a handover, and end with its last close.
 *
 * fd must be open for reading. On a network file system these functions may block.
 */
#ifndef BACKENDS_QEMU_LOCK_H
#define BACKENDS_QEMU_LOCK_H

/* Whether another process writes or, with `writes`, forbids writing. Takes no lock. */
bool qemu_lock_conflicts(int fd, bool writes);
/*
 * Forbids others to write and resize. Returns 0; -EWOULDBLOCK after a conflict, with the locks
 * taken all the same; or another -errno if they cannot be taken.
 */
int qemu_lock(int fd, bool writes);
/*
 * qemu_lock() for a raw disk that fd has locked with flock(2). Returns false after a conflict. A
 * file system without byte-range locks is no error, because QEMU cannot lock its files either.
 */
bool qemu_lock_raw(int fd, bool writes);

#endif
