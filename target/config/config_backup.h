/* SPDX-License-Identifier: Apache-2.0 */
/* The values of the section `backups`. Pure; any thread. */
#ifndef TARGET_CONFIG_CONFIG_BACKUP_H
#define TARGET_CONFIG_CONFIG_BACKUP_H

#include "target/config/config.h"

#define DESTINATION_FORMS "/DIRECTORY, USER@HOST:/DIRECTORY or ssh://USER@HOST:PORT/DIRECTORY"
enum { DESTINATION_MAX = 255 }; /* bytes */

struct destination_address {
	char login[DESTINATION_MAX + 1]; /* [USER@]HOST; "": this server */
	char port[8];			 /* "": SSH's default */
	const char *directory;		 /* points into the text */
};

/* The parts of a remote destination have no character that a shell or ssh would interpret. */
bool text_destination(const char *text, struct destination_address *out);
/* Redundant slashes make no difference. */
bool text_same_destination(const char *a, const char *b);
/* HH:MM as seconds since midnight; -1 for any other text. */
int text_time_of_day(const char *text);
/* A schema_check for LUN@VERSION. */
bool text_is_version(const char *text, char *why, size_t size);
/* text_destination() and text_time_of_day() as schema_check. */
bool text_is_destination(const char *text, char *why, size_t size);
bool text_is_time_of_day(const char *text, char *why, size_t size);

/* NULL: there is none of that name. */
const struct config_backup *config_backup_named(const struct config *c, const char *name);
bool config_backup_has(const struct config_backup *b, const char *lun);
bool config_in_any_backup(const struct config *c, const char *lun);
/* Whether it is the target of a temporary LUN, which is then its only one. */
bool config_is_temporary(const struct config_target *t);
/* Whether it has complete, persistent data, and can have snapshots. */
bool config_wants_backup(const struct config_lun *l);
/* Begins the key `cloning` of a LUN that a recovery lacks: any version of its UUID completes it. */
#define CONFIG_LOST "lost-"
bool config_is_lost(const char *cloning); /* which may be NULL */
/*
 * Whether an unfinished restore has generated the LUN's UUID, so that no host has had this disk.
 * Its key `cloning` then ends with the first CONFIG_NEW_UUID_BYTES of the UUID, in hexadecimal.
 */
enum { CONFIG_NEW_UUID_BYTES = 4 };
bool config_is_new_identity(const struct config_lun *l);
/*
 * Begins that key while the LUN's disk is copied to new storage. Its path is still the old one.
 * With 8 digits, the value is too long for 0.7.0, which would advise deleting the disk as an
 * incomplete clone.
 */
#define CONFIG_MOVING	     "being-moved-"
/* With the first 8 digits of the LU's UUID, it ends the name of such a copy until that is whole. */
#define CONFIG_MOVING_SUFFIX ".part-"
/* The kind of the job that copies a disk which stays online. */
#define CONFIG_MOVING_JOB    "storage replace"
#define CONFIG_RESTORING_JOB "live restore" /* backup/live_restore.h */
bool config_is_moving(const char *cloning);
/* In any target; or NULL. */
const struct config_lun *config_lun_named(const struct config *c, const char *name);
/* The LUN whose owner runs the job: its first one that is online, if any. NULL: it has none. */
const char *config_backup_leader(const struct config *c, const struct config_backup *b);

enum {
	BACKUP_VERSIONS_MAX = 900, /* of one LUN at a destination */
	BACKUP_HELD_MAX = 3,	   /* last versions of earlier disks or contents under one name */
	BACKUP_WHY_MAX = 256,
};
#define BACKUP_TOO_FREQUENT_ADVICE                                                                 \
	"lengthen the job's interval, or lower the minimum age (--min-age) in authorized_keys at " \
	"the destination"
/* Whether a LUN gets too many versions if each has to stay so long. Then `why` has a sentence. */
bool config_backup_too_frequent(const struct config_backup *b, uint64_t min_age_s,
				char why[BACKUP_WHY_MAX]);

#endif
