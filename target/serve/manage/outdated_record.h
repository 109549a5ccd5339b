/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lists of outdated devices (state/outdated_file.h) in memory, one for each disk that has had
 * one. Private to outdated.c. A record lives until outdated_records_end().
 */
#ifndef TARGET_MANAGE_OUTDATED_RECORD_H
#define TARGET_MANAGE_OUTDATED_RECORD_H

#include <pthread.h>

#include "target/runtime/io/workers.h"
#include "target/state/outdated_file.h"

/* Guards the records and all data of outdated.c. It is never held during I/O. */
extern pthread_mutex_t outdated_lock;

struct outdated_record {
	struct outdated_record *next;
	uint64_t disk; /* opening_disk_id() */
	struct outdated_list list;
	bool dirty, writing;
	struct work work;
	int write_err; /* of that work */
	pthread_mutex_t
		file_lock; /* guards the file and what follows; taken before outdated_lock */
	char *dir;
	uint8_t uuid[16];
	uint64_t image;
};

/* With outdated_lock. The first returns NULL if the disk has none, the second if memory is out. */
struct outdated_record *outdated_record_find(uint64_t disk);
struct outdated_record *outdated_record_get(uint64_t disk);

/* With outdated_lock. In these two, r may be NULL. */
bool outdated_record_has(const struct outdated_record *r, const struct nexus *n);
bool outdated_record_has_all_paths(const struct outdated_record *r, const char *initiator);
/* Remove the entry of one path, or all entries of a host. */
void outdated_record_drop_path(struct outdated_record *r, const struct nexus *n);
void outdated_record_drop_host(struct outdated_record *r, const char *initiator);

/* Releases outdated_lock, and has a worker store the changes of r, or NULL. On a reactor. */
void outdated_record_commit(struct outdated_record *r);

/* These two: without the lock; they may block, and return 0 or -errno. */
[[nodiscard]] int outdated_record_store(struct outdated_record *r); /* if it has changes */
/* Replaces the list by that of the file at p, which is r's place from now on. */
[[nodiscard]] int outdated_record_load(struct outdated_record *r, const struct outdated_place *p);

void outdated_records_end(void); /* no session and no work is left */

#endif
