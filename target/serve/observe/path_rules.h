/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares the paths that a host has with those that it should have.
 *
 * A path leads from one address of the host through one portal to one target, and so to all LUNs
 * that the host sees there. The configuration does not say which networks a host is in, so a host
 * is expected to have:
 *
 * - each path that it has ever had;
 * - to each target that it uses, the portals over which it multipaths to another target;
 * - on each gateway, as many portals as it uses on any other.
 *
 * The sessions on one path fail together, so they count as one path. The configuration says how
 * many there should be.
 *
 * Pure: no I/O, no lock, no clock. Times are microseconds since 1970, because they are stored and
 * compared between servers.
 */
#ifndef TARGET_OBSERVE_PATH_RULES_H
#define TARGET_OBSERVE_PATH_RULES_H

#include <stdint.h>

enum {
	PATH_LOSS_US = 10000000, /* for a host to reconnect, or to log out of its other paths */
	PATH_BOOT_US = 60000000, /* for all logins after a start of the host or of the daemon */
	PATH_SERVERS_MAX = 63,
	PATH_DOWN_MAX = 4,
};

/* Begins the `why` of a refusal of another initiator at the host's address. Its name follows. */
#define PATH_RENAMED "it uses the unknown initiator name "

enum path_state {
	PATH_UP,
	PATH_CLOSED,  /* the host logged out or closed the connection */
	PATH_LOST,    /* the host fell silent or returned without it, or the daemon ended it */
	PATH_REFUSED, /* no path, but the last refused login at this portal */
	PATH_UNUSED,  /* expected, but never seen; only in results */
};

struct host_path {
	const char *initiator, *target; /* target "": a refusal of discovery */
	const char *portal, *address;	/* the portal's name and the host's address; "": unknown */
	const char *why;		/* it was refused; otherwise "" */
	unsigned server;		/* index in path_input.servers */
	enum path_state state;
	unsigned sessions;
	unsigned stale; /* sessions whose CHAP credentials are no longer accepted */
	/* Sessions to this target that broke while their path stayed up, and when the last did. */
	unsigned broken;
	uint64_t broken_us;
	uint64_t up_us, down_us; /* when it last came up, and went down or was refused; 0: never */
	uint64_t seen_us;	 /* when the host was last known to be alive on it */
};

struct path_server {
	const char *name; /* of a gateway, or NULL */
	bool alive;	  /* otherwise none of its paths may be PATH_UP */
};

/* A host's paths to one target. */
struct target_paths {
	const char *target;
	unsigned have, expected;
	unsigned overdue;	  /* missing for too long, on servers that are alive */
	struct host_path missing; /* the one of these that went down last */
	/* Bits by server: all paths to it are overdue, but the host has a session elsewhere. */
	uint64_t cut_off;
	uint64_t reached; /* likewise: a path is up, or may still come up */
	/* The first portals of live servers that lack a path, whether or not it is overdue. */
	struct path_portal {
		const char *name;
		unsigned server;
	} down[PATH_DOWN_MAX];
	unsigned ndown;
	unsigned per_path; /* sessions that each path should have */
	/* Of the paths that are up with fewer, one with the fewest; its `sessions` is 0 if none. */
	struct host_path incomplete;
};

struct path_input {
	const struct host_path *paths; /* of one initiator; those of a target are adjacent */
	unsigned npaths;
	bool may_be_lost; /* otherwise a host without a path counts as off */
	const struct path_server *servers;
	unsigned nservers;
	uint64_t now_us, loss_us, boot_us;
	/* How many portals of a server offer the target to this host. portal: its name, or NULL. */
	unsigned (*offers)(void *arg, unsigned server, const char *target, const char *portal);
	bool (*has_disks)(void *arg, const char *target);	      /* for this host */
	unsigned (*sessions_per_path)(void *arg, const char *target); /* likewise; at least 1 */
	/* Get each expected path, and then its target, for the time of the call. May be NULL. */
	void (*each_path)(void *arg, const struct host_path *p);
	void (*each_target)(void *arg, const struct target_paths *t);
	void *arg;
};

enum host_state {
	HOST_NEW, /* it has never logged in */
	HOST_OFF,
	HOST_CONNECTING, /* paths or sessions are missing, but not for long */
	HOST_OK,
	HOST_DEGRADED,
	HOST_LOST, /* it has no path, and did not end the last one itself */
	HOST_REFUSED,
};

/* Pointers lead into the input, or are NULL. */
struct host_verdict {
	enum host_state state;
	struct target_paths worst;
	const struct host_path *last_lost, *last_refusal;
	const struct host_path *refusal;    /* the last one that still keeps the host out */
	const struct host_path *stale;	    /* a path on which it could not log in again */
	struct target_paths lacks_sessions; /* a target with an incomplete path, or all 0 */
};

/* Paths that are no longer offered must be left out of the input; refusals need not. */
struct host_verdict paths_judge(const struct path_input *in);

/* The name after PATH_RENAMED, or NULL. */
const char *path_new_name(const struct host_path *p);
const char *path_state_name(enum path_state state);
const char *host_state_name(enum host_state state);

#endif
