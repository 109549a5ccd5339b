/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What identifies a block device under any name and number, from sysfs and udev's database. It is
 * a text with lines "KIND VALUE", the most reliable kind first:
 *
 *	naa, eui, uuid	the WWID of a disk, also below multipath
 *	dm, md, bcache	the UUID of the volume
 *	rbd		the id of a mapped image
 *	drbd-resource	its name and volume. Not the lower disk, which differs between servers
 *	drbd		its minor number
 *	zvol		the name of the dataset
 *	loop		the backing file
 *	serial, wwid	the serial number, and a WWID that is made from it
 *	dm-name		the name of a mapping without a UUID
 *
 * For a partition they are those of its disk, and VALUE begins with "partN-". A device with none
 * of them is anonymous, and has these instead:
 *
 *	partuuid	the UUID of the partition
 *	port@HOST	where it is attached to that server
 *	size		in sectors of 512 bytes
 *
 * Last comes "start": the offset in bytes of a partition or loop device in what is below it.
 *
 * These texts are stored (binding.h), so a kind never changes its meaning. Any thread.
 */
#ifndef TARGET_STATE_DEVICE_ID_H
#define TARGET_STATE_DEVICE_ID_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

enum { DEVICE_ID_MAX = 2048, DEVICE_VALUE_MAX = 256 };

struct device_id {
	char text[DEVICE_ID_MAX]; /* "": it is no block device */
};

/* Returns 0 or -errno. May block. */
int device_id_read(dev_t dev, struct device_id *id);
/*
 * Whether both are the same disk. The first kind that both have decides; by size, a disk may have
 * grown. Pure.
 */
bool device_id_same(const struct device_id *was, const struct device_id *now);
/* Adds the kinds that id lacks: another server, or this one later, may know only those. Pure. */
void device_id_merge(struct device_id *id, const struct device_id *was);

/* Copies text as one printable line. If it is too long, it ends with a checksum of all. Pure. */
void device_value(char out[DEVICE_VALUE_MAX], const char *text);
/* Reads the first line of a file that sysfs has for the device. False: it is missing or empty. */
bool device_attribute(dev_t dev, const char *name, char *out, size_t size);
/*
 * Whether path, which leads to the device dev, may lead to another one after a reboot. Then advice
 * gets a sentence with the name to use instead. May block.
 */
bool device_name_is_unstable(const char *path, dev_t dev, char *advice, size_t size);

#endif
