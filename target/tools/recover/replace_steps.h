/* SPDX-License-Identifier: Apache-2.0 */
/* Private to replace.h, with the rules of steps.h. */
#ifndef TARGET_RECOVER_REPLACE_STEPS_H
#define TARGET_RECOVER_REPLACE_STEPS_H

#include "target/tools/recover/replace.h"
#include "target/tools/recover/rescue.h"
#include "target/tools/recover/steps.h"

enum { REPLACE_CLONING_SIZE = 21 };

/* ---- replace_origin.c: where a disk's data is ------------------------------------------------ */

enum origin_state {
	ORIGIN_WORKS,
	ORIGIN_FAILING,	 /* some samples cannot be read */
	ORIGIN_DEAD,	 /* none can, or there is no such disk */
	ORIGIN_HIDDEN,	 /* its path is gone, and the file that the daemon serves was not found */
	ORIGIN_OUTDATED, /* another copy was served since */
	ORIGIN_CLOSED,	 /* it cannot be opened, but its drive is not to blame */
	ORIGIN_HUNG,
};

struct origin {
	enum origin_state state;
	int err;	      /* with ORIGIN_CLOSED: -errno */
	char path[PATH_MAX];  /* by which it can be opened */
	uint64_t data_offset; /* these two as in struct store_place */
	bool raw;
	bool detached; /* that is the daemon's descriptor, and not the LUN's path */
	/* If it can be read. */
	struct stat st;
	uint64_t size;
};

static inline struct store_place origin_place(const struct origin *o)
{
	return (struct store_place){ .path = o->path, .offset = o->data_offset, .raw = o->raw };
}

/* An origin that works so far, for an item of replace_find_snapshots(). */
void replace_snapshot_origin(const json_t *snapshot, struct origin *o);
/* Sets state, detached and the place, without reading data. served: the daemon has the LUN open. */
void replace_find_origin(const struct config *c, const struct config_lun *l, const uint8_t uuid[16],
			 bool served, struct origin *o);
/* Reads samples of an origin that works so far, and sets its other members. */
void replace_probe_origin(const struct config *c, struct origin *o);
/*
 * Whether the file system of path has stopped although its drive is not known to be dead. Then a
 * new mount on `point` may bring all data back.
 */
bool replace_can_remount(const struct config *c, const char *path, char point[PATH_MAX]);
/* Whether the mark is that of an earlier copy of the LU's disk. */
struct disk_mark;
bool replace_is_outdated(const struct config *c, const struct disk_mark *m);
/* A new array of {"name", "path", "data_offset", "time", "size"}: those with data, newest first. */
json_t *replace_find_snapshots(const struct config *c, const struct config_lun *l,
			       const uint8_t uuid[16]);

/* ---- replace_choice.c: which disks change, and their sources --------------------------------- */

/* Adds the disks to the plan. statuses: the "luns" of `lun list`. */
bool replace_find_disks(struct recover *r, const json_t *statuses);
/* status: an entry of "lun list", or NULL. */
bool replace_has_reserve6(const json_t *status);
/* Once the versions are known. It may change the fate, also to FATE_MISSING. */
void replace_choose_sources(struct recover *r, json_t *lun, const struct config_lun *l);

/* ---- replace_disks.c: their new places ------------------------------------------------------- */

bool replace_plan_disks(struct recover *r);
/* The mount point above a path, which need not exist. Returns a new string. */
json_t *replace_mount_of(const char *path);

/* ---- replace_tokens.c: the API tokens of the disks ------------------------------------------- */

/* When r->cfg has the new paths. */
bool replace_plan_tokens(struct recover *r);
/* Before the first disk gets its new path, and when the last one has it. */
bool replace_update_tokens(struct recover *r, bool finished);

/* ---- replace_stored.c: the plan that is applied ---------------------------------------------- */

/* A disk that gets new storage. The texts belong to `item`. */
struct replace_disk {
	json_t *item; /* in r->plan, for the steps of steps.h and for the output */
	const char *name, *old_path, *path;
	const char *mount;	   /* of path; NULL: that is a device, which is overwritten */
	const char *snapshots_dir; /* the new value of that key; or NULL */
	uint64_t data_offset;	   /* of the label that path gets; 0: none */
	char cloning[REPLACE_CLONING_SIZE];
	bool witness;
	bool moves;    /* otherwise it is restored */
	bool readable; /* otherwise a move copies the first of `snapshots` */

	/* Only if it moves. */
	uint8_t uuid[16];
	uint64_t size, inode;
	const json_t *snapshots;
	bool live; /* it stays online */
	bool has_backup, online, was_online, flush_failed;
	/* Its progress, which replace_store() saves. */
	uint64_t copied, modified, checksum;
	struct rescue_ranges unreadable;
	bool filled; /* then item has the ranges, with their sources */

	struct rescue_source source;
	int unopened; /* why source is not open: -errno; or 0 */
};

struct replacement {
	struct recover *r;
	const struct replace_dialog *dialog;
	const char *data_dir; /* its new value; or NULL */
	struct replace_disk *disks;
	unsigned n;
	bool stopped;	/* the move of a disk that stays online has failed, or was cancelled */
	bool cancelled; /* the job of a disk */
};

/* Reads p->r->plan, which has "cloning", and refuses a damaged one. replace_free() is due. */
bool replace_decode(struct replacement *p);
/* Stores the plan, with the progress of d unless that is NULL. It must be durable. 0 or -errno. */
int replace_store(struct replacement *p, const struct replace_disk *d);
void replace_free(struct replacement *p);
/* The LUN of an item of the plan, if that still waits for its data. c may be NULL. */
const struct config_lun *replace_waiting_lun(const struct config *c, const json_t *plan,
					     const json_t *lun);
/* A new array of {"offset", "length"}. */
json_t *replace_ranges_json(const struct rescue_ranges *list);
/* Appends those to the list. False: they are not in order, too many, or end behind `size`. */
bool replace_ranges_parse(const json_t *array, uint64_t size, struct rescue_ranges *list);

/* ---- replace_edit.c: changes of the configuration -------------------------------------------- */

/* Makes the edits of all steps in t, which is not to be committed. */
bool replace_try_edits(struct txn *t, const struct replacement *p);
/* Steps 2 and 3. d NULL: all disks but those that stay online. */
bool replace_take_offline(struct replacement *p, const struct replace_disk *d, struct txn_error *e);
bool replace_prepare_places(struct replacement *p);
/* The end of step 4. */
bool replace_switch(struct replacement *p, const struct replace_disk *d, bool online,
		    struct txn_error *e);

/* Its two parts for a disk that stays online. */
bool replace_edit_switch(struct txn *t, const struct replacement *p, const struct replace_disk *d);
bool replace_leave_snapshots(const struct replacement *p, const struct replace_disk *d,
			     struct txn_error *e);

/* ---- replace_live.c: step 4 for a disk that stays online ------------------------------------- */

/* *unreadable: it has failed because of the old storage, and nothing is left of the attempt. */
bool replace_move_live(struct replacement *p, struct replace_disk *d, bool *unreadable,
		       struct txn_error *e);
/* Whether the daemon has the job of such a move for this item of a plan. */
bool replace_is_copying(struct recover *r, const json_t *lun);

/* ---- replace_move.c: step 4 ------------------------------------------------------------------ */

/*
 * Sets d->source or d->unopened. Closing a disk can drop its page cache, or the last reference to
 * an unmounted file system, so this precedes step 2.
 */
void replace_open_source(struct replacement *p, struct replace_disk *d, bool served);
/* Where the copy is until it is complete. */
void replace_copy_path(const struct replace_disk *d, char path[PATH_MAX]);
/* For a copy that the daemon makes: before it begins, and when it is complete. */
bool replace_prepare_copy(struct replacement *p, struct replace_disk *d, struct txn_error *e);
bool replace_finish_copy(struct replacement *p, const struct replace_disk *d, struct txn_error *e);
/* Copies what can be read. d->unreadable has the rest. */
bool replace_copy(struct replacement *p, struct replace_disk *d, struct txn_error *e);
/* Fills the unreadable ranges, if the administrator accepts that, and gives the LUN the copy. */
bool replace_finish_move(struct replacement *p, struct replace_disk *d, struct txn_error *e);

#endif
