/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Private to the local provider, which keeps snapshots of all LUNs but RBD images.
 *
 *	record.c	the stored form of a snapshot and its changed blocks
 *	catalog.c	the directory of a LU's snapshots, and its recovery after a crash
 *	chain.c		the blocks changed since the newest snapshot, also across a restart
 *	follow.c	takes the chain to a copy of the disk (follow.h)
 *	local.c		open, close, list and delete
 *	local_create.c	the steps of creating, by a capture or by the administrator's command
 *	local_read.c	readers
 *
 * Snapshots between which every write was tracked form a chain. Each has a number, `seq`, and a map
 * of at least the blocks that have changed since number `from`. So the changes between two
 * snapshots are the union of some maps, and a map that is missing leaves a visible gap.
 *
 * Functions may block unless a comment says otherwise. Errors are as in provider.h.
 */
#ifndef TARGET_SNAPSHOT_LOCAL_H
#define TARGET_SNAPSHOT_LOCAL_H

#include <unistd.h>

#include "target/serve/capture/capture.h"
#include "target/serve/capture/change_map.h"
#include "target/serve/snapshot/provider.h"

/* Locks a mutex that is held across waits. The simulation can let time pass only in a sleep. */
static inline void sleep_lock(pthread_mutex_t *m)
{
	for (unsigned us = 100; pthread_mutex_trylock(m); us = us < 20000 ? 2 * us : us)
		usleep(us);
}

/* ---- record.c -------------------------------------------------------------------------------- */

/* Why a chain has begun. The numbers are stored. */
enum chain_break {
	BREAK_CRASH,
	BREAK_ROLLBACK,
	BREAK_FLUSH,
	BREAK_OUTSIDE,
	BREAK_UNKNOWN,
	BREAK_MAP_LOST,
	BREAKS,
};
const char *chain_break_text(enum chain_break why); /* a static sentence */

struct record {
	uint8_t uuid[16]; /* of the LU */
	uint64_t id;
	uint64_t chain; /* random */
	uint64_t seq, from;
	int64_t time;
	uint64_t size;
	uint64_t data_offset; /* SNAPSHOT_COMMAND: of the LUN's label, which the snapshot has too */
	uint64_t group;	      /* struct snapshot_job */
	unsigned member;
	enum snapshot_method method;
	enum chain_break began;
	/*
	 * SNAPSHOT_COMMAND: the path of its data. A raw file: its time of modification, in decimal
	 * seconds; "" if that is not known. In chain.c: the store's fingerprint.
	 */
	char text[SNAPSHOT_PATH_MAX];
};

/* Replaces the file atomically, but does not sync its directory. map may be NULL. 0 or -errno. */
int record_write(const char *path, const struct record *r, const struct change_map *map);
/*
 * With `map` it reads that, too. Returns 0; -EBADMSG: damaged; -EPROTONOSUPPORT: of a later
 * version; -ENODATA: it has no map; or another -errno.
 */
[[nodiscard]] int record_read(const char *path, struct record *r, struct change_map **map);
/* Whether this result of record_read(), without a map, leaves open if there is a valid record. */
bool record_is_unread(int err);

/* ---- catalog.c ------------------------------------------------------------------------------- */

struct entry {
	char name[SNAPSHOT_NAME_MAX + 1]; /* "": deleted, but a later increment needs its map */
	struct record r;
};

enum { CATALOG_DIR_MAX = SNAPSHOT_PATH_MAX - SNAPSHOT_NAME_MAX - 16 };

struct catalog {
	pthread_mutex_t lock; /* held across file I/O, so a close must not take it */
	bool loaded;
	char dir[CATALOG_DIR_MAX]; /* it does not change once catalog_lock() has succeeded */
	struct entry *entries;	   /* by seq */
	unsigned n, room;
};

/* Locks the catalog, and loads it if necessary. After an error it is not locked. */
int catalog_lock(struct snapshot_set *s, struct error *e);
void catalog_unlock(struct snapshot_set *s);
/* Whether the snapshots may be in another directory than the one for the LUN's path. */
bool catalog_has_moved(const struct snapshot_set *s);
/* The path of a snapshot's file with a suffix such as ".img". Does not block. */
void catalog_path(const struct catalog *c, const char *name, const char *suffix,
		  char out[SNAPSHOT_PATH_MAX]);
/* The catalog's directory, or the nearest above it that exists. */
void catalog_existing_dir(const struct catalog *c, char out[CATALOG_DIR_MAX]);

/* The rest needs the lock. */
struct entry *catalog_find(const struct catalog *c, const char *name);
/* Checks that no file has this name. Unless dry_run is set, it stores the snapshot as pending. */
int catalog_begin(struct snapshot_set *s, const struct entry *n, bool dry_run, struct error *e);
/* A pending snapshot whose record and data are durable becomes complete. */
int catalog_commit(struct catalog *c, const struct entry *n, struct error *e);
/* Takes a snapshot whose data is gone from the list. Its map stays for catalog_tidy(). */
int catalog_forget(struct catalog *c, struct entry *n, struct error *e);
/*
 * Writes the backups' bookmarks, and the maps since, to the directory that the LUN has with the
 * section `next` and that data_dir, unless this is the present one.
 */
int catalog_copy_bookmarks(struct snapshot_set *s, const struct config_lun *next,
			   const char *data_dir, struct error *e);
/* Drops old bookmarks, and folds the maps of deleted snapshots into their successors. */
void catalog_tidy(struct catalog *c, uint64_t open_temporary);
/*
 * Whether the changes from base to n are known: then it returns NULL, and sets *map unless that is
 * NULL. Otherwise a static sentence says why not.
 */
const char *catalog_changes(const struct catalog *c, const struct entry *base,
			    const struct entry *n, struct change_map **map);

/* Removes the files of a pending snapshot. Needs no lock. */
void catalog_discard(const struct catalog *c, const char *name);

/* ---- chain.c --------------------------------------------------------------------------------- */

/* The capture of a temporary snapshot. Its readers have references. */
struct temporary {
	atomic_uint refs;
	atomic_bool reported; /* that it has broken */
	uint64_t id;
	struct capture *capture;
};
void temporary_put(struct temporary *t); /* also NULL */

struct chain {
	pthread_mutex_t lock; /* not held across I/O in the catalog */
	uint64_t id;	      /* 0: it is broken, and the next snapshot begins another */
	enum chain_break began;
	uint64_t seq;		       /* the highest that was used */
	uint64_t from;		       /* the snapshot since which `live` has the changes */
	struct tracker *tracker;       /* NULL: writes are not tracked */
	struct change_map *live;       /* in use by the tracker */
	const struct change_map *held; /* the part of them that an unfinished snapshot has taken */
	struct temporary *temporary;
	uint64_t failed_flushes;  /* of the LU, when it was checked last */
	struct timespec modified; /* of a read-only file, when it was checked last */
	bool creating;		  /* between chain_prepare() and chain_settle() */
	char *copy_path;	  /* follow.h; or NULL */
	atomic_bool follows_copy; /* the close stores the chain for that file or device */
};

/* Resumes the chain that the last close has stored, and makes the stored one void. */
void chain_open(struct snapshot_set *s);
void chain_close(struct snapshot_set *s, bool flushed);
/* False only if it is certain that there is no stored chain. */
bool chain_may_be_stored(const struct snapshot_set *s);
/* Whether the LUN's path, if it has one, leads to the store that is open. The set is entered. */
bool chain_store_is_at_path(const struct snapshot_set *s);
/* For an offline LUN whose store is about to change. */
int chain_break_stored(struct snapshot_set *s, enum chain_break why, struct error *e);
/*
 * Stops tracking if the LUN has no snapshots, and none is being created. With the catalog's lock.
 */
void chain_stop_if_unused(struct snapshot_set *s);

/* A snapshot is to follow: then the chain has a tracker. The set is entered. 0 or -ENOMEM. */
int chain_prepare(struct snapshot_set *s);
/*
 * The instant; the set is entered. It takes `next` as the live map, and sets r->chain, from and
 * began; r->seq is raised if it was used before. Returns the snapshot's map, or NULL if it is the
 * first of its chain. The caller frees that after chain_settle().
 */
struct change_map *chain_switch(struct snapshot_set *s, struct change_map *next, struct record *r);
/* Follows chain_prepare(). r: the snapshot, if it is complete; otherwise its changes go back. */
void chain_settle(struct snapshot_set *s, const struct record *r);

/* Returns a reference to the temporary snapshot's capture, or NULL. */
struct temporary *chain_temporary(struct snapshot_set *s);
/* Takes a reference, or NULL, and ends the previous one. */
void chain_set_temporary(struct snapshot_set *s, struct temporary *t);
/* Ends it if it has this id. Returns whether it had. */
bool chain_end_temporary(struct snapshot_set *s, uint64_t id);

/* ---- the provider ---------------------------------------------------------------------------- */

struct local {
	struct catalog catalog;
	struct chain chain;
};

static inline struct catalog *catalog_of(const struct snapshot_set *s)
{
	return &((struct local *)s->priv)->catalog;
}

static inline struct chain *chain_of(const struct snapshot_set *s)
{
	return &((struct local *)s->priv)->chain;
}

/* With the catalog's lock. t: chain_temporary(). */
void local_describe(const struct catalog *c, const struct entry *n, const struct temporary *t,
		    struct snapshot_info *out);
/* After a snapshot has come or gone: tidies the catalog, and stops tracking if it is empty. */
void local_tidy(struct snapshot_set *s);
/* Free and total bytes of the catalog's file system. Returns 0 or -errno. */
int local_space(const char *dir, uint64_t *avail, uint64_t *total);
/*
 * Returns the length of the hole (*zero) or of the data at off, in a file or device. Whatever is
 * not known to be a hole is data. The extent ends at a multiple of 4096 bytes, or at size > off.
 */
uint64_t local_extent(const struct store *s, uint64_t off, uint64_t size, bool *zero);

/* As in struct snapshot_provider. */
int local_read(struct snapshot_set *s, const char *name, const char *since,
	       struct snapshot_reader **out, struct error *e);
int local_prepare(struct snapshot_member *m, struct error *e);
int local_instant(struct snapshot_member *m, struct error *e);
int local_instant_wait(struct snapshot_member *m, struct error *e);
void local_resumed(struct snapshot_member *m);
int local_work(struct snapshot_member *m, struct error *e);
int local_sync(struct snapshot_member *m, struct error *e);
int local_commit(struct snapshot_member *m, struct error *e);
void local_finish(struct snapshot_member *m, bool keep);

#endif
