/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored part of the rule for outdated devices (serve/manage/outdated.h): two files of a disk,
 * in state_dir, or for gateways in Ceph (state_io.h). Versions up to 0.8.0 ignore both.
 *
 * lu-KEY.replaced exists from before the disk's data is replaced until the LU is opened again. Its
 * contents do not matter.
 *
 * lu-KEY.outdated lists the devices that are older than the data. Format 1, lines of text:
 *
 *	holdfast outdated 1
 *	INITIATOR [ISID TPGT]
 *	end
 *
 * ISID has 12 hexadecimal digits and TPGT has 4. Without them, the line means all of the
 * initiator's paths. Text after "end" is ignored, so one write replaces an object.
 *
 * KEY is the LU's UUID. For an RBD image, whose UUID an offline gateway does not know, it is its
 * config_backing_id(), big endian, followed by zeroes.
 *
 * The functions may block, and return 0 or -errno.
 */
#ifndef TARGET_STATE_OUTDATED_FILE_H
#define TARGET_STATE_OUTDATED_FILE_H

#include "scsi/nexus.h"

struct outdated_place {
	const char *dir;
	const uint8_t *uuid;
	uint64_t image; /* config_backing_id() of an RBD image, or 0 */
};

struct outdated_list {
	unsigned n;
	struct outdated_device {
		struct nexus nexus;
		bool all_paths; /* only nexus.initiator counts */
	} *v;			/* for free() */
};

/* Durably notes that the data is about to be replaced. */
[[nodiscard]] int replaced_note(const struct outdated_place *p);
[[nodiscard]] int replaced_lookup(const struct outdated_place *p); /* -ENOENT: it was not */
[[nodiscard]] int replaced_forget(const struct outdated_place *p);

/* No file is an empty list. -EBADMSG: it is damaged. After an error *l is empty. */
[[nodiscard]] int outdated_list_load(const struct outdated_place *p, struct outdated_list *l);
/* Durable. An empty list removes the file. */
[[nodiscard]] int outdated_list_store(const struct outdated_place *p,
				      const struct outdated_list *l);
/* False: out of memory. Does not block. */
bool outdated_list_add(struct outdated_list *l, const struct outdated_device *d);

#endif
