/* SPDX-License-Identifier: Apache-2.0 */
/*
 * For a write to shared blocks, XFS allocates as much as the file's extent size hint, and keeps the
 * rest for later writes. The kernel calls that rest cowblocks. Version 0.5.0 gave its files a hint
 * of 1 MiB, which cannot be changed while they have data, so their cowblocks can fill a file
 * system. XFS does not free those of an open file when a direct write finds no space.
 *
 * So the cowblocks of files with a large hint count as free space, and are trimmed when the file
 * system is almost full. Requests to these files wait meanwhile, because XFS skips a file with
 * direct I/O in flight. The safety of data does not depend on that wait.
 */
#ifndef BACKENDS_FILE_COWBLOCKS_H
#define BACKENDS_FILE_COWBLOCKS_H

#include <stdint.h>
#include <sys/statvfs.h>
#include <sys/types.h>

struct file;
struct io_req;

/*
 * Estimates the bytes that a trim of the file system `dev` would free. It includes the files'
 * growth since their last scan. 0 after a trim has failed. Any thread; does not wait for a disk.
 */
uint64_t file_cowblocks_bytes(dev_t dev);
/* Scans a file for its cowblocks, in bytes. 0 unless it is in `dev` with a large hint. Blocks. */
uint64_t file_cowblocks_measure(const char *path, dev_t dev);
/* Like statvfs(3) and fstatvfs(3), but with the estimate in f_bavail. They may trim, and block. */
int file_statvfs(const char *path, struct statvfs *v);
int file_fstatvfs(int fd, struct statvfs *v);

/* ---- for file_watch.c; not on a reactor ---- */

/* f is open. It is ignored unless it has a large hint. Returns 0 or -ENOMEM. May block. */
int file_cowblocks_add(struct file *f);
void file_cowblocks_remove(struct file *f); /* waits for a trim */
/* f had `allocated` bytes before a scan, which has found `mapped` bytes in its extents. */
void file_cowblocks_scanned(const struct file *f, uint64_t allocated, uint64_t mapped);
/* Trims if space is about to run out. Returns whether the estimate needs a scan. May block. */
bool file_cowblocks_check(dev_t dev);

/* ---- on the reactor of io, which is no IO_CLONE ---- */

/* Submits io again after the trim that has set FILE_TRIMMING. */
void file_cowblocks_hold(struct io_req *io);
/* io has ended with -ENOSPC. Returns true if it is submitted again, after a trim. */
bool file_cowblocks_retry(struct io_req *io);

#endif
