/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The paths that hosts have or had on this server, and their refused logins: the input of
 * path_rules.h. A worker writes the table to the file host-paths in state_dir (path_json.h) after
 * each change; nothing waits for that. The file also carries it over a handover.
 *
 * Functions that change the table run on a reactor, which takes the mutex only at the login, the
 * first command and the end of a session.
 */
#ifndef TARGET_OBSERVE_PATHS_H
#define TARGET_OBSERVE_PATHS_H

#include <stdint.h>

#include "scsi/nexus.h"

/* So many pairs of host and target without a session are kept; the longest inactive ones go. */
enum { PATHS_IDLE_MAX = 16384 };

struct path_key {
	const char *target, *initiator, *portal;
	const char *peer; /* "ADDRESS:PORT" */
	bool configured;  /* otherwise the host is remembered only if it has had several paths */
	/* Whether a target shows the host a witness LUN. path_begins() holds the mutex. */
	bool (*has_witness)(const char *initiator, const char *target);
};

/* struct host_path.broken of a host and a target. A handover passes it on with each session. */
struct paths_lost {
	unsigned count;
	uint64_t since_ms; /* reactor_now_ms() when it lost the last of them */
	bool logged;	   /* paths_mark_logged() */
};

/* A session's path, valid until path_ends(). NULL, for lack of memory, may be passed on. */
struct path_entry;
struct path_entry *path_begins(const struct path_key *key);
/* The same for a session that the previous program has handed over. */
struct path_entry *path_resumes(const struct path_key *key, struct paths_lost lost);
struct paths_lost paths_lost(const struct path_entry *e);
/*
 * The session's first SCSI command. scans: it looks for LUNs. A host that returns with that has
 * rebooted; one that goes on using its disks had an outage.
 */
void path_first_command(struct path_entry *e, bool scans);
/* One more, or one less, of its sessions could not log in again. */
void path_count_stale(struct path_entry *e, bool stale);

enum path_end { PATH_END_LOGOUT, PATH_END_HANGUP, PATH_END_LOST, PATH_END_SHUTDOWN };
/* silent_us: for how long the host has not answered. */
void path_ends(struct path_entry *e, enum path_end how, uint64_t silent_us);

/* Records a refused login, if the host is configured or in the table. */
void path_refused(const struct path_key *key, const char *why);
/*
 * An unknown initiator was refused. If that repeats at an address which only one host has used, and
 * this host is away, it was probably reinstalled: records a refusal of it, with PATH_RENAMED.
 */
void path_refused_stranger(const struct path_key *key);
/* The last such initiators, whatever their address. They are not stored. */
enum { PATH_STRANGERS = 8, PATH_ADDRESS_MAX = 48 /* bytes */ };
struct path_stranger {
	char initiator[ISCSI_NAME_MAX + 1], address[PATH_ADDRESS_MAX];
};
/* Copies them, newest first; unused entries have empty names. Any thread. */
void paths_strangers(struct path_stranger out[PATH_STRANGERS]);
/* Drops the refusals of an initiator, and its paths that are down. */
void paths_forget_missing(const char *initiator);

/* Returns false if it is marked already. Its next login logs path_back. Any thread. */
bool paths_mark_logged(const char *target, const char *initiator);
/* *n paths with their strings, in one block for free(). NULL: out of memory. Any thread. */
struct host_path *paths_copy(unsigned *n);
/* Rises with each change. Any thread. */
uint64_t paths_version(void);
/* Raises it, because another configuration may offer other paths. Any thread. */
void paths_reconfigured(void);

/* Reads the file; until then nothing is written. Once, on a thread that may block. */
void paths_load(const char *dir);
/* Frees the hosts without a session, and ends the writing. Any thread. */
void paths_forget(void);

#endif
