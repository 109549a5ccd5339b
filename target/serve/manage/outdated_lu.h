/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The side of the LUs in the rule for outdated devices (outdated.h): lists the hosts when replaced
 * data is opened, and admits them. Unless a comment says otherwise, the functions may block, and
 * return 0 or -errno.
 */
#ifndef TARGET_MANAGE_OUTDATED_LU_H
#define TARGET_MANAGE_OUTDATED_LU_H

#include "target/state/outdated_file.h"

struct lu;

/* Where the records of a LU are, and how hosts know it. */
struct outdated_lu {
	const char *name, *target;
	uint64_t disk;	 /* config_disk_id() */
	uint64_t format; /* config_format_id() */
	struct outdated_place place;
};

/* Reads the list of a LU that is about to be served, and completes it if the data was replaced. */
[[nodiscard]] int outdated_open(const struct outdated_lu *l);
/* In place of that, for a disk whose list was empty at a handover. Does not block. */
[[nodiscard]] int outdated_inherit(uint64_t disk);
/*
 * Another gateway has the LU, and serves it in this epoch; 0: not yet. A job then reads our list
 * once, for which l->place.dir does not matter. Repeat the call after a failure. Does not block.
 */
void outdated_stand_by(const struct outdated_lu *l, uint64_t epoch);
/* The LU is closed, so its data may be replaced. Does not block. */
void outdated_close(uint64_t disk);
/* Whether the disk's list has entries. Any thread; does not block. */
bool outdated_any(uint64_t disk);

/* The administrator vouches for the devices of some hosts. */
struct outdated_admission {
	const struct outdated_list *hosts; /* initiator names and patterns */
	/* For each host that had an outdated device, perhaps repeatedly, and under a lock. */
	void (*admitted)(void *arg, const char *initiator);
	void *arg;
};
/* Whether such hosts, which may be NULL, include this one. Does not block. */
bool outdated_admits(const struct outdated_list *hosts, const char *initiator);
/*
 * For a LU that is served, here or by another gateway. The owner also changes the lists of the
 * other gateways. Changed numbers need host_luns_renew() before.
 */
[[nodiscard]] int outdated_admit(const struct lu *lu, const struct outdated_admission *a);
/*
 * For an offline LU with this file, or NULL. It applies at the next opening, unless the data is
 * replaced before.
 */
[[nodiscard]] int outdated_admit_later(const struct outdated_place *p,
				       const struct outdated_list *hosts, const char *file);

/* Removes the gateways' lists of a LU that is deleted. */
[[nodiscard]] int outdated_purge(const char *dir, const uint8_t uuid[16]);

void outdated_end(void); /* no session and no work is left */

#endif
