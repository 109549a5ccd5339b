/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The label of a block device that holds a LUN. It is a GPT (UEFI 2.10, 5.3), so the server's tools
 * take the device for used. The LUN's data begins at least LABEL_MARGIN after the device's start,
 * and ends that much before its end, where no scanner looks for a signature.
 *
 * Format 1. All that is read is in the GPT header, so an interrupted update cannot tear it:
 *
 *	DiskGUID	the 6 bytes "HFLABL", the format's number, and 9 random bytes
 *	FirstUsableLBA	15 MiB before the LUN's data
 *	AlternateLBA	the device's last sector when the label was written
 *
 * The one partition, "Holdfast LUN", reaches from FirstUsableLBA to 1 MiB before the device's end.
 * A multipath device has none, because kpartx would map it and so lock the device. The partition
 * begins with a protective MBR of its own, without which pvcreate and mkfs would take it for
 * unused. Version 0.9.0 wrote none, and ignores it. The rest of both margins has zeroes.
 *
 * Sizes and offsets are bytes. Functions return 0 or -errno. Any thread that may block.
 */
#ifndef BACKENDS_LABEL_H
#define BACKENDS_LABEL_H

#include <stdint.h>

#define LABEL_MARGIN	  (UINT64_C(16) << 20)
#define LABEL_ALIGN	  (UINT64_C(1) << 20) /* of the data offset */
#define LABEL_OFFSET_MAX  (UINT64_C(256) << 20)
#define LABEL_START_BYTES 8192 /* these first bytes have the header, with either size of sectors */

struct blockdev;

struct label {
	uint64_t data_offset;
	uint64_t device_size; /* when it was written */
	uint8_t guid[16];
};

/* What a labelled device of this size leaves for the LUN; 0: nothing. */
uint64_t label_capacity(uint64_t device_size, uint64_t data_offset);
/*
 * The data offset for a new label, which keeps stripes and discard granules aligned. 0: the device
 * is too small for a label and a LUN of `needed` bytes.
 */
uint64_t label_choose_offset(const struct blockdev *dev, uint64_t needed);

/*
 * fd is a device or an image of one, and may have O_DIRECT. If the first header cannot be read, the
 * one at the end counts. -ENODATA: there is no label. -EPROTO: it has a later format.
 */
int label_read(int fd, struct label *out);
/* Whether a device or an image that begins with these bytes has a label, of any format. */
bool label_is_present(const uint8_t start[LABEL_START_BYTES]);

enum label_state {
	LABEL_INTACT,
	LABEL_UNGUARDED, /* its partition lacks the protective MBR */
	LABEL_FORMATTED, /* another program has written to the start of its partition */
	LABEL_MISSING,
};
/* The state of the partition of a device that has a label. fd may have O_DIRECT. */
[[nodiscard]] int label_read_partition(int fd, uint64_t data_offset, enum label_state *state);
/* Sets *state from the page cache. Or it starts a read, and returns false without waiting. */
bool label_peek(int fd, uint64_t data_offset, enum label_state *state);
/* Repairs LABEL_UNGUARDED, durably. fd may have O_DIRECT. */
[[nodiscard]] int label_guard(int fd, uint64_t data_offset);

/* Gives the device a new label, durably. It overwrites both margins, and nothing between them. */
int label_write(int fd, uint64_t data_offset);
/* Adapts the label of a device that has grown. Call it before hosts get the new space. */
int label_extend(int fd);

#endif
