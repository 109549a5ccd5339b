/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hosts that have one path left. A host with two paths goes on when it loses one, and nobody
 * notices until it loses the other. So here is how many sessions each host has with each target,
 * and how many have ended without a logout and not come back.
 *
 * Any thread. Reactors take the mutex at login and logout only.
 */
#ifndef TARGET_OBSERVE_PATHS_H
#define TARGET_OBSERVE_PATHS_H

#include <stdbool.h>
#include <stdint.h>

#include "scsi/nexus.h"

void path_begins(const char *target, const char *initiator);
/* logged_out: the host did so. Then it does not miss the path. */
void path_ends(const char *target, const char *initiator, bool logged_out);

/* The paths that a host misses. A handover passes them on with each of its sessions. */
struct paths_lost {
	unsigned count;
	uint64_t since_ms; /* reactor_now_ms() when it lost the last of them */
	bool logged;
};
struct paths_lost paths_lost(const char *target, const char *initiator);
/* Instead of path_begins(), for a session that the previous program has handed over. */
void path_resumes(const char *target, const char *initiator, struct paths_lost lost);

struct path_left {
	char target[ISCSI_NAME_MAX + 1], initiator[ISCSI_NAME_MAX + 1];
	unsigned had;	   /* paths */
	uint64_t since_ms; /* reactor_now_ms() when it lost the last of them */
};
/*
 * The hosts that have had only one path for PATHS_MS: an array of *n, to be freed. NULL: there are
 * none, or no memory. now_ms: reactor_now_ms().
 */
enum { PATHS_MS = 10000 };
struct path_left *paths_left(uint64_t now_ms, unsigned *n);
/* Logs which hosts are new among them. To be called now and then. */
void paths_log(void);
/* At the end, when nobody is logged in. */
void paths_forget(void);

#endif
