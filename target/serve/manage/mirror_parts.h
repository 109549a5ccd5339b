/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Private to mirror.h.
 *
 *	mirror_store.c	writes to the copy, and the end of a mirror by an error
 *	mirror_filter.c	repeats the hosts' changes
 *	mirror_open.c	opens the copy
 *	mirror_copy.c	the thread that copies
 *	mirror_resume.c	goes on after a stop or an upgrade
 *	mirror.c	its life, and the offer
 */
#ifndef TARGET_MANAGE_MIRROR_PARTS_H
#define TARGET_MANAGE_MIRROR_PARTS_H

#include <pthread.h>
#include <stdatomic.h>

#include "target/serve/lu/lu.h"
#include "target/serve/manage/mirror.h"
#include "target/serve/manage/move_pace.h"
#include "target/serve/qos/drive_turn.h"
#include "target/state/mark.h"

enum { MIRROR_PIECES = 16, MIRROR_SECTOR = 512 };

enum mirror_piece_state { PIECE_FREE, PIECE_READING, PIECE_READ, PIECE_WRITING };

/* A range on its way to the copy. */
struct mirror_piece {
	/* Under the mirror's lock. */
	enum mirror_piece_state state;
	uint64_t off, len;
	uint8_t *changes; /* what hosts have written since the read began; NULL: nothing */
	bool changed[IO_UNIT_MAX / MIRROR_SECTOR];

	/* The reactor's with PIECE_READING, and otherwise the copying thread's. */
	struct mirror *mirror;
	uint8_t *data;
	struct io_req io;
	struct msg msg;
	struct drive_turn turn;
	uint64_t began_ns, took_ns;
};

struct mirror {
	struct backend filter; /* `next` is the LU's backend */
	atomic_uint refs;
	_Atomic uint64_t job;
	struct cds_list_head link; /* of mirror.c, while it has its LU */

	/* These do not change. */
	struct store_place place; /* it owns the path */
	uint64_t size;		  /* of the LU */
	unsigned lu_number;
	bool to_file;
	bool preallocate, readonly;
	bool resumed;
	uint64_t copy_mtime; /* with `resumed`: as in struct move_note */
	struct snapshot_set *snapshots;

	pthread_mutex_t lu_lock; /* held while lu is used, so wait for nothing but its disk */
	struct lu *lu;		 /* NULL: it is closed, or the mirror was stopped */

	/* The copying thread's. Others use `to` only with `is_open`. */
	struct store to;
	uint64_t to_drive; /* backends/drive_id.h; or 0 */
	uint64_t copy_id;  /* as in struct move_note */
	uint64_t zeroed;   /* bytes of a larger device, behind the disk */
	struct move_pace pace;
	_Atomic uint64_t copy_io_ms; /* since when it waits for the copy; or 0 */

	pthread_mutex_t lock; /* never held across I/O */
	pthread_cond_t changed;
	enum mirror_state state;
	struct error error;
	atomic_bool failed;
	bool is_open, suspended, discarded;
	bool running; /* the thread */
	struct mirror_piece pieces[MIRROR_PIECES];
	uint64_t reached; /* all before it is in the copy, or in a piece */
	/* Not below `reached`. The disk is asked whether the range between them is a hole. */
	_Atomic uint64_t probed;
	_Atomic uint64_t repeated_ms; /* when the last repeat of a host's change ended */

	pthread_mutex_t sync_lock; /* held during a flush, whose error the kernel reports once */
	_Atomic uint64_t written;  /* bytes, as a running count */
	_Atomic uint64_t synced;   /* so many of them are durable */

	pthread_mutex_t offer_lock; /* held while the successor's record is changed */
	atomic_bool durable;	    /* that record may exist */
	atomic_bool holds_snapshots;
	struct disk_mark mark;
};

/* ---- mirror_store.c -------------------------------------------------------------------------- */

/* Ends the mirror, unless it has ended. code: as in struct error. Any thread. */
void mirror_fail(struct mirror *m, enum error_code code, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* These end the mirror after an error. data NULL: zeroes. */
void mirror_write(struct mirror *m, const void *data, uint64_t off, uint64_t len);
void mirror_sync(struct mirror *m);
/* Removes the successor's record of a mirror that has failed. */
int mirror_withdraw(struct mirror *m);
bool mirror_is_open_copy(const struct mirror *m, const char *path);

/* ---- mirror_open.c --------------------------------------------------------------------------- */

/* Sets `is_open`, or ends the mirror. A mirror that has not resumed then gets its filter. */
void mirror_open_copy(struct mirror *m);
uint64_t mirror_mtime_of(const struct stat *st); /* as in struct move_note */

/* ---- mirror_copy.c --------------------------------------------------------------------------- */

/* Reads or flushes the LU's disk, or finds an extent. False: the mirror has ended. */
bool mirror_ask_disk(struct mirror *m, struct io_req *io);
/* Ends the mirror if the LU has grown. */
void mirror_check_size(struct mirror *m);
/* After the mirror has ended: until no read of the LU's disk is pending. */
void mirror_await_reads(struct mirror *m);

/* ---- mirror_filter.c ------------------------------------------------------------------------- */

/* With the lock: puts the hosts' changes into the data that was read. */
void mirror_piece_merge(struct mirror_piece *p);
/* These two with lu_lock. The first waits for all I/O that has not passed the filter. */
void mirror_insert_filter(struct mirror *m);
void mirror_remove_filter(struct mirror *m);

#endif
