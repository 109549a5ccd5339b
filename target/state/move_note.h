/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How far the copy of a served disk had come at a clean stop or an upgrade, so that its move can
 * resume (serve/manage/mirror.h). Format 1, with decimal numbers in the order of the members below:
 *
 *	holdfast moving 1
 *	SIZE COPIED ZEROED OFFSET COPY_ID COPY_MTIME DISK_MTIME
 *	PATH
 *
 * The note is stored as lu-UUID.successor (successor.h), in place of the close note. Each version
 * of Holdfast removes that file before it serves, restores or rolls back the disk, so no note
 * outlasts a change by Holdfast. A damaged note counts as none.
 */
#ifndef TARGET_STATE_MOVE_NOTE_H
#define TARGET_STATE_MOVE_NOTE_H

#include <limits.h>
#include <stdint.h>

enum { MOVE_NOTE_MAX = PATH_MAX + 192 };

struct move_note {
	uint64_t size;	  /* bytes of the disk */
	uint64_t copied;  /* the copy is current up to here */
	uint64_t zeroed;  /* bytes of a larger device, behind the disk */
	uint64_t offset;  /* of the disk in the copy (backends/store.h) */
	uint64_t copy_id; /* the inode of a file, or a hash of a device's identifiers */
	/* In ns. 0: it is a device, or has been locked all the time. */
	uint64_t copy_mtime, disk_mtime;
	char path[PATH_MAX]; /* of the copy; "": there is no note */
};

/* These two are pure. */
void move_note_text(const struct move_note *n, char text[MOVE_NOTE_MAX]);
bool move_note_parse(const char *text, struct move_note *n);

/* These two are durable, may block, and return 0 or -errno. The second removes the note. */
[[nodiscard]] int move_note_store(const char *state_dir, const uint8_t uuid[16],
				  const struct move_note *n);
[[nodiscard]] int move_note_take(const char *state_dir, const uint8_t uuid[16],
				 struct move_note *n);

#endif
