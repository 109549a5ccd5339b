/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The note that the clean close of a LU makes of its store. The next opening compares them, to tell
 * whether the data was replaced meanwhile (serve/manage/outdated.h). Another inode, image ID or
 * name proves nothing. A note ends before the LU is served, so there is none after a crash.
 *
 * A file is noted by its size and mtime, which `cp -a` and `rsync -a` keep. Format 1:
 *
 *	holdfast closed 1
 *	SIZE SECONDS.NANOSECONDS
 *
 * The note shares the file lu-UUID.successor with the record of a move (successor.h), which takes
 * precedence. Version 0.9.0 removes that file, too, so no note outlasts the writes that it serves.
 *
 * An RBD image gets a random word in its mark (mark.h), where a migration keeps it. The
 * file lu-UUID.image has the same word, or 0 while the image is served. It also has the names that
 * the image has had, as config_backing_id(), with the latest first. Format 1, with numbers of 16
 * hexadecimal digits; text after "end" is ignored:
 *
 *	holdfast image 1
 *	WORD
 *	NAME...
 *	end
 *
 * A damaged note counts as none. The functions may block, and return 0 or -errno.
 */
#ifndef TARGET_STATE_CLOSE_NOTE_H
#define TARGET_STATE_CLOSE_NOTE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

enum store_match {
	STORE_UNNOTED, /* there is no note, or it proves nothing */
	STORE_SAME,
	STORE_RESIZED, /* it is newer, and has grown or has shrunk to its configured size */
	STORE_CHANGED,
};

struct noted_file {
	const char *state_dir;
	const uint8_t *uuid;
	const char *path;
	uint64_t size; /* in the configuration; or 0 */
};

/* Notes the file that was open, which has the status st. All its data is durable. */
[[nodiscard]] int file_note_write(const struct noted_file *f, const struct stat *st);
[[nodiscard]] int file_note_compare(const struct noted_file *f, enum store_match *match);
/* A copy on another file system, or from an archive, may have lost the last digits. Pure. */
bool file_times_match(struct timespec noted, struct timespec now);
/* Whether the text of lu-UUID.successor is such a note. Pure. */
bool file_note_is(const char *text, size_t len);

enum { IMAGE_NAMES_MAX = 8 }; /* older ones are forgotten */

struct image_note {
	uint64_t word;
	uint64_t names[IMAGE_NAMES_MAX]; /* the unused ones are 0 */
};

[[nodiscard]] int image_note_load(const char *dir, const uint8_t uuid[16], struct image_note *n);
[[nodiscard]] int image_note_store(const char *dir, const uint8_t uuid[16],
				   const struct image_note *n);
/* Makes it the latest name. Pure. */
void image_note_name(struct image_note *n, uint64_t name);

#endif
