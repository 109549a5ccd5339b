/* SPDX-License-Identifier: Apache-2.0 */
/* Properties of block devices, from ioctls and sysfs. Any thread that may block. */
#ifndef BACKENDS_BLOCKDEV_H
#define BACKENDS_BLOCKDEV_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct blockdev {
	uint64_t size;		      /* bytes */
	uint32_t logical;	      /* bytes */
	uint32_t discard_granularity; /* bytes; 0: it cannot deallocate */
	bool write_zeroes;	      /* it can deallocate a range so that it reads as zeroes */
	bool rotational;
};
/* Reads the current size in bytes. Returns 0 or -errno. */
int blockdev_size(int fd, uint64_t *out);
/* Reads the first line of a file that sysfs has for the device. False: there is none. */
bool blockdev_line(dev_t dev, const char *what, char *out, size_t size);
/* Reads the properties of the device fd. Returns 0 or -errno. May block. */
int blockdev_read(int fd, struct blockdev *out);
/*
 * Reads a value of the device's request queue in /sys. For a partition it is the queue of its disk.
 * False: not known.
 */
bool blockdev_queue(dev_t dev, const char *what, uint64_t *out);

#endif
