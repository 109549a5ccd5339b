/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The configuration copy, from which `holdfast recover` rebuilds a server. The daemon keeps it
 * current (backup/config_keeper.h) in these files, all with mode 0600:
 *
 *	STATE_DIR/.holdfast-config.json
 *	DIRECTORY/.holdfast-config-SERVER.json		beside the data
 *	DESTINATION/.holdfast-config-SERVER-*.json	repository/configs.h
 *
 * Format 1 is a JSON object. Readers ignore other members.
 *
 *	holdfast_recovery 1
 *	server		16 random hexadecimal digits. A pair has one ID, and a recovery keeps it
 *	recovered	when the server was last recovered, in seconds since 1970; or 0
 *	generation	rises with each change, at least to the milliseconds since 1970
 *	time		of that change, in seconds since 1970
 *	hostname, version	of the daemon that has made the change
 *	failover	true: it runs with --failover
 *	path, text	the applied configuration: its absolute path, and its text in UTF-8
 *	state_dir, data_dir	absolute
 *	secrets		false: `text` has no comments, and "" for each secret and shell command,
 *			which no daemon accepts; `files` has no contents but those of known_hosts
 *	omitted		without secrets: those keys, such as "hosts[0].auth.secret" or "notify"
 *	files		an array of objects:
 *	  kind		  "secret", "certificate", "key" or "ca" for a file that the text names;
 *			  "api" or "ssh" for one in STATE_DIR/api or STATE_DIR/backup-ssh
 *	  name		  the absolute path; for the last two kinds relative to state_dir
 *	  text or hex	  its contents. Neither: they were withheld, or there is an
 *	  error		  why the daemon cannot read it
 *	luns		an array of objects, by target and number:
 *	  name, target, lun, backend, block_size, witness, readonly	as configured
 *	  path		  of its file or device, absolute; or null
 *	  mount		  the mount point of `path` as last served; missing if that is / or unknown
 *	  uuid		  with hyphens; missing if it has never had one
 *	  size		  bytes, as last served or else as configured; 0: unknown
 *	  device	  the text of lu-UUID.device (state/binding.h), if it has one
 *	  lineage	  the object in lu-UUID.lineage (backup/lineage.h) without "heads", likewise
 *	  registered	  the names of the initiators that were last known to have a registration
 *	  preempted	  those that lost theirs to a PREEMPT, and have not registered since
 *	preempted	initiators that an earlier recovery still keeps out as preempted
 *	backup_owners	{OWNER: END} for each "owner" (backup/history.h) of this server and those
 *			that it was recovered from; missing if there is none. END is the "time"
 *			of the last copy in which it was in use; 0: it still is
 *	checksum	XXH3-64 of the other members as compact JSON with sorted keys, hexadecimal
 *
 * The checksum detects damage, not forgery: check names and paths from a copy before using them.
 *
 * Any thread. Functions with a directory block, and return 0 or -errno. Results are new references,
 * or NULL after an error.
 */
#ifndef TARGET_RECOVERY_COPY_H
#define TARGET_RECOVERY_COPY_H

#include <jansson.h>

#define RECOVERY_COPY_PREFIX ".holdfast-config"
#define RECOVERY_COPY_OWN    RECOVERY_COPY_PREFIX ".json" /* in state_dir */
#define RECOVERY_COPY_HOLD   RECOVERY_COPY_PREFIX ".hold" /* likewise; it is empty */

enum { RECOVERY_COPY_MAX = 12 << 20 }; /* bytes */

/* Sets the format and the checksum. Returns 0, -ENOMEM or -EFBIG. */
int recovery_copy_seal(json_t *copy);
/* Returns 0; -EBADMSG: it is damaged, or NULL; -EPROTONOSUPPORT: of a later format; -ENOMEM. */
int recovery_copy_check(const json_t *copy);
/* Above 0 if a is newer than b, by "recovered" and then "generation". For copies and entries. */
int recovery_copy_compare(const json_t *a, const json_t *b);
/* The contents of an item of "files", with a NUL after them, to be freed; NULL: it has none. */
char *recovery_file_contents(const json_t *file, size_t *len);

/* The names of the copies in a directory, sorted. */
int recovery_copy_names(const char *dir, json_t **names);
/*
 * Describes the copies of all servers in a directory, newest first; of two equal ones, that with
 * secrets is first. An entry has "file", "stored" (its mtime in seconds), and the copy's "server",
 * "recovered", "generation", "time", "hostname" and "secrets". Those that cannot be loaded are
 * last, and have "error" in place of the copy's members.
 */
int recovery_copy_list(const char *dir, json_t **entries);
/* Also fails as recovery_copy_check() does, and with -EINVAL if `file` is no name of a copy. */
int recovery_copy_load(const char *dir, const char *file, json_t **copy);
/*
 * Replaces the file durably. -ENOKEY: the copy has secrets, and the file system ignores the mode,
 * so nothing was written.
 */
int recovery_copy_store(const char *dir, const char *file, const json_t *copy);

/*
 * While the hold is set, the daemon writes and sends no copy. It is for a rehearsal, and for a
 * recovery until its configuration is complete. A running daemon notices a change.
 */
int recovery_copy_hold(const char *state_dir, bool hold);
/*
 * Makes the daemon of state_dir the successor of the copy's server: its copies replace those of the
 * lost one, never the reverse. Otherwise a daemon takes a new ID. Call it before the daemon starts,
 * or during a hold. The file gets the owner of state_dir.
 */
int recovery_copy_continue(const char *state_dir, const json_t *copy);

#endif
