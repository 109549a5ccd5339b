/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lists of outdated devices (state/outdated_file.h) in memory, one for each disk. Private to
 * outdated.c and outdated_lu.c. A record lives until outdated_record_prune().
 */
#ifndef TARGET_MANAGE_OUTDATED_RECORD_H
#define TARGET_MANAGE_OUTDATED_RECORD_H

#include <pthread.h>

#include "target/runtime/io/workers.h"
#include "target/state/close_note.h"
#include "target/state/outdated_file.h"

struct lu;

/* Guards the records and all data of outdated.c. It is never held during I/O. */
extern pthread_mutex_t outdated_lock;

struct outdated_record {
	struct outdated_record *next;
	uint64_t disk;			  /* opening_disk_id() */
	uint64_t former[IMAGE_NAMES_MAX]; /* the same under the names that its image has had */
	struct outdated_list list;
	bool loaded; /* the LU is served, here or by another gateway, and `list` applies */
	/* The devices that were created until then; all_paths means after a logout. */
	struct outdated_list deferred;
	bool standby;	/* another gateway has the LU */
	uint64_t epoch; /* of that gateway, if `list` was requested for it; or 0 */
	unsigned holds; /* of threads that use it without the lock */
	bool dirty, writing;
	struct work work;
	int write_err; /* of that work */
	/* Guards the file and what follows; taken before outdated_lock. */
	pthread_mutex_t file_lock;
	char *dir;
	uint8_t uuid[16];
	struct outdated_place place; /* points to these two */
};

/* With outdated_lock. The first returns NULL if the disk has none, the second if memory is out. */
struct outdated_record *outdated_record_find(uint64_t disk);
struct outdated_record *outdated_record_get(uint64_t disk);
/* With outdated_lock. Frees r if its LU is closed, and it has nothing to remember. */
void outdated_record_prune(struct outdated_record *r);
/* With outdated_lock. Whether r, which may be NULL, has had this ID. */
bool outdated_record_was(const struct outdated_record *r, uint64_t disk);
/* With outdated_lock. Without memory, or beyond KNOWN_NEXUS_MAX paths, the device is not noted. */
void outdated_record_defer(struct outdated_record *r, const struct nexus *path, bool after_logout);

/* Releases outdated_lock, and has a worker store the changes of r, or NULL. On a reactor. */
void outdated_record_commit(struct outdated_record *r);

/* These two: without the lock; they may block, and return 0 or -errno. */
[[nodiscard]] int outdated_record_store(struct outdated_record *r); /* if it has changes */
/*
 * Replaces the list by that of the file at p, which is r's place from now on. -ESTALE: r->epoch is
 * no longer `epoch`. -EBADMSG: the file is damaged, and the list is empty.
 */
[[nodiscard]] int outdated_record_load(struct outdated_record *r, const struct outdated_place *p,
				       uint64_t epoch);

void outdated_records_end(void); /* no session and no work is left */

/* ---- outdated.c; with outdated_lock ---------------------------------------------------------- */

bool initiator_is_windows(const char *initiator);
/* The path has a new device. after_logout: as for host_device_created(). */
void outdated_renew_path(struct outdated_record *r, const char *target, const struct nexus *path,
			 bool after_logout);
/* The devices of lu on the hosts for which match() is true no longer count as used. */
void outdated_end_uses(const struct lu *lu, bool (*match)(void *arg, const char *initiator),
		       void *arg);

#endif
