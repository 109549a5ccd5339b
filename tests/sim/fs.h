/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file system of snapshots: everything under /data, and their files in state_dir. It promises
 * no more than POSIX does. After a power cut a file has what fsync() has covered and any part of
 * the rest, and a directory has what its own fsync() has covered and some of the later changes, in
 * their order. In a thread (threads.c) each call takes time.
 */
#ifndef TESTS_SIM_FS_H
#define TESTS_SIM_FS_H

#include <stdint.h>
#include <sys/types.h>

/* The first disks have an empty file, for stat(). */
#define FS_DISK_PATH "/data/d%u.img"
enum { FS_DISKS = 2 };

/* The first five may be set at any time. */
extern struct fs_state {
	uint64_t capacity;     /* bytes */
	unsigned faults;       /* per mille of writes and syncs fail with EIO */
	bool writeback_fails;  /* in sync_file_range() */
	bool reflinks;	       /* files can share blocks with the disks */
	void (*changes)(void); /* a thread is about to change something; may be NULL */

	bool hangs;		 /* fs_hang() */
	bool failed;		 /* a call has failed for a fault or for lack of space */
	uint64_t copied, shared; /* bytes so far */
} fs;

void fs_start(void); /* a new world */
void fs_stop(void);
void fs_kill(bool power); /* the daemon has died */
/* Threads wait in each call, and the work of captures does not begin. */
void fs_hang(bool on);
uint64_t fs_used(void);	       /* bytes */
uint64_t fs_unsynced(void);    /* bytes for which no writeback was requested */
const char *fs_any_file(void); /* the path of a regular file that is not empty, or NULL */
unsigned fs_open_files(void);

/* For os.c and disk.c. Errors are in errno. */
bool fs_has_path(const char *path);
bool fs_has_fd(int fd);
int fs_open(const char *path, int flags);
int fs_close(int fd);
int fs_access(const char *path);
int fs_mkdir(const char *path);
int fs_rename(const char *from, const char *to);
int fs_fsync(int fd);
int fs_ftruncate(int fd, off_t len);
ssize_t fs_pread(int fd, void *buf, size_t n, off_t off);
ssize_t fs_pwrite(int fd, const void *buf, size_t n, off_t off);
/* Like FICLONERANGE from a disk with this content. Returns 0 or -errno. */
int fs_reflink(int fd, const uint8_t *disk, uint64_t disk_size, uint64_t off, uint64_t len);

#endif
