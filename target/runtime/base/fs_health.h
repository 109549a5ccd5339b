/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a mounted file system has stopped after an error. The answer comes from the kernel's
 * memory, so asking neither loads a drive nor wakes it, unless an ext4 has recorded errors. Any
 * thread that may block.
 */
#ifndef TARGET_BASE_FS_HEALTH_H
#define TARGET_BASE_FS_HEALTH_H

enum fs_health {
	FS_WORKS, /* also if that is not known */
	FS_READ_ONLY,
	FS_SHUT_DOWN, /* reads fail, too */
};

/* path: any file or directory in the file system, also through /proc/self/fd. */
enum fs_health fs_health_of(const char *path);

#endif
