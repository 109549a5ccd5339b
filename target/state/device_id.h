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
 * of them, or with only a well-known default, is anonymous. Hints follow, which count only if two
 * devices have no kind of identifier in common:
 *
 *	partuuid	the UUID of the partition
 *	port@HOST	where it is attached to that server
 *	size		in sectors of 512 bytes
 *
 * SCSI disks that have only a serial number may share it. They have two more kinds:
 *
 *	duplicate	another disk has, or once had, this serial number
 *	slot@HOST	as port@HOST; it must agree if there is a duplicate
 *
 * Last comes "start": the offset in bytes of a partition or loop device in what is below it.
 *
 * These texts are stored (binding.h), so a kind never changes its meaning. Any thread.
 */
#ifndef TARGET_STATE_DEVICE_ID_H
#define TARGET_STATE_DEVICE_ID_H

#include <stddef.h>
#include <sys/types.h>

enum { DEVICE_ID_MAX = 2048, DEVICE_KIND_MAX = 80, DEVICE_VALUE_MAX = 256 };

struct device_id {
	char text[DEVICE_ID_MAX]; /* "": it is no block device */
};

/* Returns 0 or -errno. May block. */
int device_id_read(dev_t dev, struct device_id *id);
/* Pure. */
bool device_id_is_anonymous(const struct device_id *id);

enum device_match {
	DEVICE_OTHER,
	DEVICE_PLAUSIBLE, /* only hints can be compared, and they agree */
	DEVICE_SAME,	  /* an identifier agrees */
};
/*
 * Compares a record with a result of device_id_read(). A disk may gain identifiers, and lose some.
 * One that lacks all recorded identifiers is another disk, unless this server has only ever seen
 * it that way. kind, unless NULL, gets the kind whose values contradict each other, or "". Pure.
 */
enum device_match device_id_compare(const struct device_id *was, const struct device_id *now,
				    char kind[DEVICE_KIND_MAX]);
/*
 * Turns a result of device_id_read() into the next record: drops the hints that it does not need,
 * and adds the other kinds of `was` (may be NULL), because another server or kernel may know only
 * those. Pure.
 */
void device_id_learn(struct device_id *id, const struct device_id *was);
/* For messages: the line of this kind, or else the best one, and the offset. Pure. */
void device_id_describe(const struct device_id *id, const char *kind, char out[DEVICE_VALUE_MAX]);

/* Copies text as one printable line. If it is too long, it ends with a checksum of all. Pure. */
void device_value(char out[DEVICE_VALUE_MAX], const char *text);
/*
 * Whether path, which leads to the device dev, may lead to another one after a reboot. Then advice
 * gets a sentence with the name to use instead. May block.
 */
bool device_name_is_unstable(const char *path, dev_t dev, char *advice, size_t size);
/* Writes that name. Returns false if udev has none, or if it does not fit. May block. */
bool device_stable_link(dev_t dev, char *out, size_t size);
/* file_line() for udev's record: "E:KEY=VALUE" for each property, "S:NAME" for each link. */
bool device_udev_line(dev_t dev, const char *prefix, char *out, size_t size);

#endif
