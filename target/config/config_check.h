/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks the configuration as a whole: unique names, valid references, secrets that others cannot
 * read, and defaults that depend on other keys. Main thread.
 */
#ifndef TARGET_CONFIG_CHECK_H
#define TARGET_CONFIG_CHECK_H

#include <sys/types.h>

#include "target/config/config.h"
#include "target/config/config_read.h"
#include "target/config/disk_check.h"
#include "target/runtime/base/path.h"

struct check {
	struct reader *r; /* collects the errors; its document is still open */
	struct config *c;
	bool files;		 /* read the files that hold secrets */
	bool look;		 /* check that paths and addresses exist */
	bool failover;		 /* check that another server can go on; only with `files` */
	mode_t mode;		 /* of the configuration file; only with `files` */
	gid_t gid;		 /* likewise */
	const char *dir;	 /* directory of the configuration file; only with `files` */
	struct disk_check disks; /* only with `look` */
	/* With look: directories whose file systems do not answer. They are asked once. */
	char **silent;
	unsigned nsilent;
	struct config_failure *failure; /* for config_examine(); or NULL */
};

/* Completes c, which reader_section() filled from the root node. Adds errors to the reader. */
void config_check(struct check *k);

/* The functions below are parts of config_check() in other files. */

/*
 * Before the reader fills the configuration: puts the sections of a shared one (config_shared.h)
 * into its document. Returns false if they cannot be read.
 */
bool check_take_shared(struct reader *r, const struct json_t *document);
/* Reports what would differ between gateways. The reader's path is empty. */
void check_shared(struct check *k);
/* Looks up the key `user`. The reader's path is empty. */
void check_user(struct check *k);
/* For EACCES. The administrator can read the file, and may not think of the daemon's user. */
#define EXPECT_READABLE "a file that the daemon's user can read: see USER in holdfastd(8)"
/* After check_user(): whether a file may have secrets, and the modes that allow it, for errors. */
bool check_private(const struct check *k, mode_t mode, gid_t gid);
const char *check_private_modes(const struct check *k);
/*
 * Checks an `auth` section. map is NULL if there is none. The reader's path is that of the section.
 */
void check_auth(struct check *k, const yaml_node_t *map, struct login_auth *auth);
/*
 * Compares the secrets of all `auth` sections, of which check_auth() was called. The reader's path
 * is empty.
 */
void check_secrets(struct check *k);
/*
 * Reports patterns in the list `initiators` that no iSCSI name matches, with served as a warning
 * only if the daemon starts: earlier versions took them. The reader's path is that of map.
 */
void check_patterns(struct check *k, const yaml_node_t *map, bool served);
/* Checks the section `hosts`. The reader's path is empty. */
void check_hosts(struct check *k);
/*
 * After the checks. Where a host needs a CHAP secret, a target without an ACL, networks or CHAP of
 * its own admits only the hosts that have a secret. This gives such targets those hosts.
 */
void config_imply_hosts(struct config *c);
/* Checks the hosts and groups that a target names. The reader's path is that of the target. */
void check_grants(struct check *k, const yaml_node_t *map, const struct config_target *t);
/* Checks the limits in the section of a LUN or host. */
void check_burst(struct check *k, const yaml_node_t *map);
/* Checks the keys `snapshots` and `origin` of a LUN, before the LUNs are sorted. */
void check_snapshots(struct check *k, const yaml_node_t *lun_map, struct config_lun *l);
/* Checks all LUNs of all targets. */
void check_luns(struct check *k);
/*
 * Reports LUNs that have data in common although they have different files or devices. Only with
 * `look`.
 */
void check_places(struct check *k);
/*
 * Checks whether the daemon could serve the backing store of a LUN now, as far as another process
 * can tell. Sets l->backing. Only with `look`.
 */
void check_disk(struct check *k, const yaml_node_t *map, const struct config_target *t,
		struct config_lun *l);
/* Returns whether check_disk() found that the file system of path does not answer. */
bool check_silent(const struct check *k, const char *path);
/*
 * With `failover`: whether another server can go on (config_failover.c). The first function checks
 * what is not about LUNs, with an empty path of the reader.
 */
void check_failover(struct check *k);
void check_failover_lun(struct check *k, const yaml_node_t *map, struct config_lun *l);
/*
 * With `failover`: reports an error about a key of map if path is not on the volume that has the
 * configuration file. A path that does not exist yet is where its directory is.
 */
void check_on_volume(struct check *k, const yaml_node_t *map, const char *key, const char *path);
/* The section `cluster`, when all targets and LUNs are checked. The reader's path is empty. */
void check_cluster(struct check *k);
/* The section `backups`, likewise. */
void check_backups(struct check *k);
void check_notifications(struct check *k);
/* Checks the directories that the daemon writes to. Only with `look`. */
void check_dirs(struct check *k);

/*
 * Returns whether a directory exists or will exist: the daemon creates the last component of
 * state_dir and data_dir when it starts.
 */
bool dir_will_be(const struct config *c, const char *dir);
/*
 * Returns whether dir is part of /dev itself and not of another file system below it. A file that
 * is created there would be kept in memory.
 */
bool dir_of_devices(const char *dir);

/* Sets a text that the file does not have. */
void text_default(char **text, const char *value);

/* A value that must be unique, and where it is used. */
struct check_unique {
	char *text;	      /* allocated */
	unsigned target, lun; /* indices as in the document */
	unsigned order;
	const yaml_node_t *map; /* the section with this value */
};

/*
 * Sorts by text and reports each duplicate as an error about `key`. Frees the texts. `what`
 * describes the value, such as "the name" or "the path". With of_lun the values belong to LUNs,
 * otherwise to the items of the top-level list `list`.
 */
void check_unique(struct check *k, struct check_unique *u, unsigned n, const char *key,
		  const char *what, const char *list, bool of_lun);

/*
 * Sets the reader's path to targets[t].luns[l]. The path must be empty before; path_pop(r, 0)
 * empties it again.
 */
void check_path_lun(struct check *k, unsigned t, unsigned l);

/*
 * Whether a backing file of the qcow2 image of l is the disk of a LUN that is online, which --check
 * refuses. False if the image cannot be read. Reads all its tables; any thread that may block.
 */
bool config_overlays_lun(const struct config *c, const struct config_lun *l);
/*
 * Whether l needs this file: under any name, or through a loop device; with `chain` also as a
 * backing file of its qcow2 image, which reads all its tables. Any thread that may block.
 */
bool config_lun_needs(const struct config_lun *l, bool chain, dev_t device, ino_t inode);
/*
 * Whether the disk of l and that of another LUN of c have data in common through a partition or a
 * loop device, which --check refuses. Looks up the paths of all LUNs; any thread that may block.
 */
bool config_overlaps_lun(const struct config *c, const struct config_lun *l);

#endif
