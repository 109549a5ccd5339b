/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The mark of a disk links it to the saved state of its LU: it holds the LU's UUID, the tie that
 * both share, and a version that the saved state has reached. tie.h compares them.
 *
 * A regular file carries its mark as the extended attribute user.holdfast, a text that getfattr(1)
 * shows. A block device has no room for it, and some file systems do not support attributes. Their
 * marks are files in the directory STATE_DIR.disks. It lies beside state_dir, and so on another
 * file system if state_dir is a mount point. Such a file is named after the identifier of the
 * device if that is unique (WWID, device mapper, loop), otherwise after its path.
 *
 * That name can change with the path, the kernel or the server. So the directory also has, for each
 * LU on a device, the same text in lu-UUID.mark and the device's identity in lu-UUID.device
 * (binding.h). Versions up to 0.4.0 ignore these two.
 *
 * mark_text() in mark.c defines the text and its version.
 */
#ifndef TARGET_MARK_H
#define TARGET_MARK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "scsi/limits.h"

enum {
	MARK_LUN_MAX = ISCSI_NAME_MAX + 1 + LU_NAME_MAX,
	MARK_KEEPER_MAX = 319,
	MARK_TEXT_MAX = 1024,
};

struct disk_mark {
	uint8_t uuid[16]; /* of the LU as which the disk was served */
	uint8_t tie[16];  /* random; the saved state has the same */
	uint64_t version; /* the saved state had this version or a later one; 0: not served yet */
	/*
	 * Inode and time of creation (ns) of the file that was marked, 0 for a device. They tell a
	 * copy from the original, because a copy carries the same mark. An image has a hash of its
	 * ID, and while it is closed the word of its note (close_note.h).
	 */
	uint64_t ino, born;
	char lun[MARK_LUN_MAX + 1];	  /* TARGET/NAME, for people */
	char keeper[MARK_KEEPER_MAX + 1]; /* HOST:STATE_DIR, for people */
};

/* Writes m as text. Returns its length, which is below MARK_TEXT_MAX. Pure. */
size_t mark_text(const struct disk_mark *m, char out[MARK_TEXT_MAX]);
/* Returns false if the text is not a complete mark. Pure. */
bool mark_parse(const char *text, size_t len, struct disk_mark *m);

/* Writes HOST:STATE_DIR for the state directory of this daemon. */
void mark_keeper(char out[MARK_KEEPER_MAX + 1], const char *state_dir);

/*
 * Reads the mark of the disk at path. *copied is set if the mark was made for another file, of
 * which this one is a copy. Returns 0; -ENODATA: there is no mark; -EBADMSG: it cannot be parsed;
 * or another -errno. May block.
 */
int mark_get(const char *path, const char *state_dir, struct disk_mark *m, bool *copied);
/* True without a mark, or if that says so. An unreadable mark counts as served. May block. */
bool mark_was_never_served(const char *path, const char *state_dir);
/* Whether this result of mark_get() leaves open if the disk has a valid mark. */
bool mark_is_unread(int err);
/* Whether the file is a copy of the one that was last served as this LU. Sets *m. May block. */
bool mark_is_moved(const char *path, const char *state_dir, const uint8_t uuid[16],
		   struct disk_mark *m);
/*
 * Whether the file is certainly not the one that got the mark m. Some file systems renumber their
 * inodes at each mount, so only the time of birth proves that. May block.
 */
bool mark_is_of_other_file(const char *path, const struct disk_mark *m);
/* Whether path is a file that could carry a mark itself, but does not. May block. */
bool mark_is_missing(const char *path);
/*
 * Marks the disk at path. If m->ino is 0, any file is accepted and its identity is stored in m->ino
 * and m->born. Otherwise it must still be the same file (-ESTALE). The mark is not synced, because
 * a mark that is older than the state does no harm. Returns 0 or -errno. May block.
 */
int mark_put(const char *path, const char *state_dir, struct disk_mark *m);
/* Makes the mark durable, for one that has replaced another tie. Returns 0 or -errno. May block. */
int mark_sync(const char *path, const char *state_dir);

/* How a disk that is neither a file nor a device keeps its mark itself. Both may block. */
struct backend;
struct mark_home {
	/*
	 * Returns the length of the text, or -errno (-ENODATA: there is none). id: another number
	 * for each disk, also for copies.
	 */
	ssize_t (*get)(struct backend *disk, char *text, size_t size, uint64_t *id);
	int (*put)(struct backend *disk, const char *text);
	struct backend *disk;
};
/* The same as mark_get() and mark_put(). */
int mark_home_get(const struct mark_home *h, struct disk_mark *m, bool *copied);
int mark_home_put(const struct mark_home *h, struct disk_mark *m);

/* Writes the directory that has the marks of disks that cannot carry one. */
void mark_dir(char *dir, size_t size, const char *state_dir);

/* Whether gateways have served the disk last, so that its saved state was in Ceph. Pure. */
bool mark_is_shared(const struct disk_mark *m);

#endif
