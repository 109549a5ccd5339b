/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The version from which an incomplete disk gets its blocks, and its pin (repository/pin.h).
 *
 * Format 1 is a JSON object of texts with the members below, and "holdfast_restoring": 1. It is the
 * source in the file's trailer (backends/incomplete_file.h). STATE_DIR/lu-UUID.restoring has it,
 * too, until the pin is released. That record tells that an offline LUN is incomplete without a
 * look at its disk, and it has the backup's new address if that has changed.
 *
 * Functions block, on any thread but a reactor's, and return 0 or -errno.
 */
#ifndef TARGET_BACKUP_RESTORE_SOURCE_H
#define TARGET_BACKUP_RESTORE_SOURCE_H

#include <limits.h>

#include "backends/incomplete_file.h"
#include "scsi/limits.h"
#include "target/backup/repository/fetch.h"
#include "target/config/config_backup.h"
#include "target/runtime/base/error.h"

struct restore_source {
	char disk[33]; /* the UUID of the LU that is restored, in hexadecimal */
	char to[DESTINATION_MAX + 1];
	char directory[LU_NAME_MAX + 1];
	char uuid[40]; /* as in the manifest; it finds a directory that was renamed */
	char version[VERSION_NAME_MAX], digest[33], pin[VERSION_NAME_MAX];
	char cloning[21]; /* the LUN's key at that time, by which a repeat knows its own file */
};

/* These two are pure. -EBADMSG: the text is damaged; -EPROTONOSUPPORT: it has a later format. */
[[nodiscard]] int restore_source_text(const struct restore_source *s,
				      char text[INCOMPLETE_SOURCE_MAX]);
[[nodiscard]] int restore_source_parse(const char *text, struct restore_source *s);

/* The record in state_dir. -ENOENT: there is none. */
[[nodiscard]] int restore_source_load(const char *state_dir, const uint8_t uuid[16],
				      struct restore_source *s);
[[nodiscard]] int restore_source_store(const char *state_dir, const uint8_t uuid[16],
				       const struct restore_source *s);

/* A connection to its destination, with the daemon's keys. restore_link_close() is due. */
struct restore_link {
	struct fetch fetch;
	char key_dir[PATH_MAX];
};

/* s and cancel are borrowed. It connects at the first request. */
void restore_link_init(struct restore_link *l, const struct restore_source *s,
		       const char *state_dir, const atomic_bool *cancel);
void restore_link_close(struct restore_link *l);
/* As fetch_open(), for the pinned data. Sets *size, in bytes. */
[[nodiscard]] int restore_link_open(struct restore_link *l, const struct restore_source *s,
				    uint64_t *size);

[[nodiscard]] int restore_source_pin(const struct restore_source *s, const char *state_dir,
				     const atomic_bool *cancel, struct error *e);
/* Releases the pin of the record in state_dir, if there is one, and then removes that record. */
[[nodiscard]] int restore_source_release(const char *state_dir, const uint8_t uuid[16],
					 const atomic_bool *cancel, struct error *e);
/* The same, but the record goes even if the pin has to stay, which is logged. */
[[nodiscard]] int restore_source_forget(const char *state_dir, const uint8_t uuid[16]);
/* Undoes a pin, and its record if that was stored. Errors leave the pin, and are logged. */
void restore_source_drop(const struct restore_source *s, const char *state_dir,
			 const uint8_t uuid[16]);

#endif
