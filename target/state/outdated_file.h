/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored part of the rule for outdated devices (serve/manage/outdated.h): files of a disk, in
 * state_dir, or for gateways in Ceph (state_io.h).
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
 * Each gateway has a list of its own, lu-UUID.outdated.GATEWAY, because only it sees the new
 * devices on its paths. Version 0.9.0 had one lu-KEY.outdated for all gateways.
 *
 * lu-KEY.admitted, in the same format, has the initiator names and patterns that were admitted
 * while the LU was offline. The next opening or replacement removes it. For a LU in a file it
 * has the mtime of that file, and counts only while the two are equal.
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
	uint64_t image;	     /* config_backing_id() of an RBD image, or 0 */
	const char *gateway; /* whose list is meant; or NULL */
};

struct outdated_list {
	unsigned n;
	struct outdated_device {
		struct nexus nexus;
		bool all_paths; /* only nexus.initiator counts */
	} *v;			/* for free() */
};

/* Durably notes that the data is about to be replaced. That ends earlier admissions. */
[[nodiscard]] int replaced_announce(const struct outdated_place *p);
/* Durably notes that the data was found to be replaced. */
[[nodiscard]] int replaced_note(const struct outdated_place *p);
[[nodiscard]] int replaced_lookup(const struct outdated_place *p); /* -ENOENT: it was not */
[[nodiscard]] int replaced_forget(const struct outdated_place *p);

/* No file is an empty list. -EBADMSG: it is damaged. After an error *l is empty. */
[[nodiscard]] int outdated_list_load(const struct outdated_place *p, struct outdated_list *l);
/* Durable. An empty list removes the file. */
[[nodiscard]] int outdated_list_store(const struct outdated_place *p,
				      const struct outdated_list *l);
/* As these two, for the admissions. */
[[nodiscard]] int admitted_list_load(const struct outdated_place *p, struct outdated_list *l);
[[nodiscard]] int admitted_list_store(const struct outdated_place *p,
				      const struct outdated_list *l);
/* Gives that list the mtime of the LU's file. */
[[nodiscard]] int admitted_list_bind(const struct outdated_place *p, const char *file);
/* Removes the list if the file has another mtime. */
[[nodiscard]] int admitted_list_expire(const struct outdated_place *p, const char *file);
/* The image at p had the config_backing_id() `was`. Its replacement and its list follow it. */
[[nodiscard]] int outdated_files_rename(const struct outdated_place *p, uint64_t was);

/* The rest does not block. */
bool outdated_list_add(struct outdated_list *l, const struct outdated_device *d); /* or no memory */
/* Whether the path is listed, by itself or with all paths of its host. */
bool outdated_list_has(const struct outdated_list *l, const struct nexus *path);
bool outdated_list_has_all_paths(const struct outdated_list *l, const char *initiator);
/* Remove the entry of one path, or all entries of a host. They return whether there were any. */
bool outdated_list_drop_path(struct outdated_list *l, const struct nexus *path);
bool outdated_list_drop_host(struct outdated_list *l, const char *initiator);

#endif
