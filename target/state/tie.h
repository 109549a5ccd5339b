/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A disk and the saved state of its LU (saved.h) belong together. Both hold the LU's UUID and the
 * same random value, the tie. The disk's mark (mark.h) also holds a version that the saved state
 * has reached. So Holdfast notices when the reservations are not those with which this disk was
 * served last: the state is missing, an older copy, or another LUN's. Serving the disk all the same
 * could let a fenced host write again. tie_judge() compares the two when the LU is opened.
 *
 * The version in the mark is updated in the background after each stored change, so it lags a
 * little; no command waits for it. A disk without a mark is a new disk and gets its mark when it is
 * served. A block device cannot carry its mark, so the LU is also bound to it (binding.h).
 */
#ifndef TARGET_TIE_H
#define TARGET_TIE_H

#include <sys/stat.h>

#include "target/state/close_note.h"
#include "target/state/mark.h"
#include "target/state/saved.h"

enum tie_verdict {
	TIE_GOOD,
	TIE_LOST,	 /* the disk was served before, but its state is missing */
	TIE_OLD,	 /* the state is an older copy */
	TIE_OTHER_LUN,	 /* the state is another LUN's */
	TIE_OTHER_STATE, /* the disk was replaced, or served with another state directory */
	TIE_OTHER_DISK,	 /* the disk is another LUN's, or the LUN was renamed */
	TIE_NO_SENSE,	 /* the disk's mark cannot be understood */
	TIE_COPY,	 /* the disk came from another server, which may still serve the original */
	TIE_OTHER_DEVICE, /* the path leads to another device than before */
};

/*
 * Decides whether a disk and a state belong together. m is the disk's mark, or NULL if it has none
 * or the mark was copied from another disk. version is that of the state, 0 if there is none. Pure.
 */
enum tie_verdict tie_judge(const uint8_t uuid[16], const struct disk_mark *m,
			   const struct saved_tie *t, uint64_t version);

struct tie_lun {
	const char *state_dir;
	const char *path;	  /* of the disk; NULL: it has none */
	const struct stat *store; /* of the disk that is open; NULL: whatever path leads to */
	struct mark_home home;	  /* without a path; get NULL: the disk is in memory */
	uint64_t backing;	  /* config_backing_id(); 0: not known */
	const char *target, *name;
	const uint8_t *uuid; /* as configured; with `derived` the hash of the names (identity.h) */
	bool derived;
	bool added; /* with derived: an earlier LUN of these names counts as removed (identity.h) */
	bool standard; /* pr_retain */
	bool readonly; /* no initiator can write, so the mark is neither checked nor made */
	bool adopt;    /* the administrator declares that they belong together from now on */
	bool created;  /* the file at path did not exist until the backend was opened just now */
	enum store_match match; /* of the disk with the note of its last close */
};

/*
 * Finds the UUID by which hosts know the LU (identity.h). Returns 1; 0 if they do not know it yet:
 * then tie_open() makes one; or -errno. Changes nothing. A thread that may block.
 */
int tie_identity(const struct tie_lun *l, uint8_t uuid[16]);

/*
 * Whether tie_open() would find that the disk and its state belong together. Returns 0, or -errno
 * with a sentence in err. Changes nothing, also if a daemon serves the disk. A thread that may
 * block.
 */
int tie_check(const struct tie_lun *l, char *err, size_t errlen);

/*
 * The part of tie_check() that tells whether the path leads to the LU's device, for use before the
 * disk is opened. Sets *verdict as tie_open() does. -EROFS: hosts would write to a snapshot.
 */
int tie_check_device(const struct tie_lun *l, enum tie_verdict *verdict, char *err, size_t errlen);
/* After tie_check() has passed: whether a new path leads to another device, with a sentence. */
bool tie_would_rebind(const struct tie_lun *l, char *text, size_t size);
/* Binds the LU to its disk, as tie_open() does and tie_inherit() does not. May block. */
void tie_bind(const struct tie_lun *l, const uint8_t uuid[16]);
/*
 * Makes the disk at path, which has been given the data of a closed LU, the only one that belongs
 * to its saved state. Both get a new tie, so the storage that it replaces is refused if it comes
 * back with outdated data. Returns 0, also if the state has no tie, or -errno. May block.
 */
[[nodiscard]] int tie_replace_disk(const char *path, const char *state_dir, const uint8_t uuid[16]);

/*
 * Whether m is the mark of a block device that its LU was served with, and has left for other
 * storage. It is never served as that LU again, so another disk may move to it. May block.
 */
bool tie_is_freed_device(const char *state_dir, const struct disk_mark *m);

/*
 * Checks that the disk and its state belong together and then does the same as saved_open(). Call
 * it when we hold the disk's lock. A refusal changes nothing, so the caller may try again: a state
 * directory that has been mounted since is found. On refusal (-ESTALE) *verdict has the reason, and
 * err says what happened and what to do. A thread that may block.
 */
int tie_open(const struct tie_lun *l, struct saved **out, struct saved_image *img,
	     enum tie_verdict *verdict, char *err, size_t errlen);

/* A saved state and the mark of its disk, for the next program. */
struct tie_handover {
	struct slot_handover file;
	struct saved_tie tie;
	bool marked;	    /* the mark follows the state's version */
	uint64_t ino, born; /* as in struct disk_mark */
};
/* When neither the state nor the mark is being written. On the reactor that calls saved_put(). */
void tie_save(const struct saved *s, struct tie_handover *h);
/*
 * In place of tie_open(), if the disk has stayed locked since tie_save(): checks and writes
 * nothing. Otherwise as saved_inherit().
 */
int tie_inherit(const struct tie_lun *l, const uint8_t uuid[16], struct tie_handover *h,
		struct saved **out, struct saved_image *img);

#endif
