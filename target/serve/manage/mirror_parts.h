/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Private to mirror.h.
 *
 *	mirror_store.c	writes to the copy, and the end of a mirror by an error
 *	mirror_filter.c	repeats the hosts' changes
 *	mirror_copy.c	the steps of the copy
 *	mirror.c	its life, and the offer
 */
#ifndef TARGET_MANAGE_MIRROR_PARTS_H
#define TARGET_MANAGE_MIRROR_PARTS_H

#include <pthread.h>
#include <stdatomic.h>

#include "target/serve/lu/lu.h"
#include "target/serve/manage/mirror.h"
#include "target/state/mark.h"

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
	struct snapshot_set *snapshots;

	pthread_mutex_t lu_lock; /* held while lu is used, so wait for nothing but its disk */
	struct lu *lu;		 /* NULL: it is closed, or the mirror was stopped */

	/* The copying thread's. `to` is open before the filter gets I/O. */
	struct store to;
	uint64_t to_drive; /* backends/drive_id.h; or 0 */
	uint8_t *buffer;
	uint64_t zeroed; /* bytes of a larger device, behind the disk */

	pthread_mutex_t lock; /* never held across I/O */
	pthread_cond_t changed;
	enum mirror_state state;
	struct error error;
	atomic_bool failed;
	uint64_t copied;	   /* the present step is [copied, step_end), which may be empty */
	_Atomic uint64_t step_end; /* it can also go back */
	uint64_t steps;		   /* that have ended */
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
void mirror_fail(struct mirror *m, const char *code, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* These end the mirror after an error. data NULL: zeroes. */
void mirror_write(struct mirror *m, const void *data, uint64_t off, uint64_t len);
void mirror_sync(struct mirror *m);
/* Removes the successor's record of a mirror that has failed. */
int mirror_withdraw(struct mirror *m);

/* ---- mirror_copy.c --------------------------------------------------------------------------- */

/* Reads or flushes the LU's disk, or finds an extent. False: the mirror has ended. */
bool mirror_ask_disk(struct mirror *m, struct io_req *io);
/* Ends the mirror if the LU has grown. */
void mirror_check_size(struct mirror *m);

/* ---- mirror_filter.c; with lu_lock ----------------------------------------------------------- */

/* Returns when all I/O that has not passed the filter has ended. */
void mirror_insert_filter(struct mirror *m);
void mirror_remove_filter(struct mirror *m);

#endif
