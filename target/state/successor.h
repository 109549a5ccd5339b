/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which of two copies is a LU's disk at the end of a move without downtime, whatever the
 * configuration says after a crash.
 *
 * The copy gets a mark with a new tie (tie.h), so it is refused like any outdated disk. While it
 * durably has every acknowledged write, the record lu-UUID.successor in state_dir names that tie.
 * The next disk that is opened ends the record. If that is the copy, the saved state first takes
 * its tie, and the old disk is refused from then on.
 *
 * Format 1 has two lines: "holdfast successor 1", and the tie in 32 hexadecimal digits. Any other
 * text names no copy. Without a move, the file can hold the note of a clean close (close_note.h).
 *
 * Functions may block, and return 0 or -errno.
 */
#ifndef TARGET_STATE_SUCCESSOR_H
#define TARGET_STATE_SUCCESSOR_H

#include "target/state/mark.h"

/*
 * Marks the copy at path durably. The caller sets m->uuid and m->lun, and gets the rest. The copy
 * of a read-only disk cannot become outdated, so it gets the present tie.
 */
[[nodiscard]] int successor_mark(const char *path, const char *state_dir, bool readonly,
				 struct disk_mark *m);
/* These two are durable. */
[[nodiscard]] int successor_name(const char *state_dir, const struct disk_mark *m);
[[nodiscard]] int successor_forget(const char *state_dir, const uint8_t uuid[16]);
/* The same, but it keeps the note of a clean close. */
[[nodiscard]] int successor_forget_move(const char *state_dir, const uint8_t uuid[16]);
/* Returns 1 if the record names the disk with this mark, 0 if not, or -errno. */
[[nodiscard]] int successor_is(const char *state_dir, const struct disk_mark *m);
/* Before the saved state is opened with a disk. m: its mark, or NULL. */
[[nodiscard]] int successor_settle(const char *state_dir, const uint8_t uuid[16],
				   const struct disk_mark *m);

#endif
