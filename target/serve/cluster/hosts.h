/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hosts' sessions at all gateways. Each gateway publishes its own (host_reports.h), and knows
 * those of the others about a second later. They decide where a LUN should go, never who may write.
 *
 * Any thread; nothing waits for Ceph. On a server that is no gateway the functions do nothing.
 */
#ifndef TARGET_CLUSTER_HOSTS_H
#define TARGET_CLUSTER_HOSTS_H

#include <jansson.h>

#include "target/serve/cluster/cluster.h"

struct nexus;
/* A normal session begins or ends. Also for reactors. */
void cluster_session(const char *target, const struct nexus *n, bool begins);
/* The idle time after which a session is pinged. A gateway pings more often than other servers. */
unsigned cluster_ping_s(unsigned nop_interval);
enum { CLUSTER_SILENT_MS = 1000 }; /* from an unanswered ping until its session is silent */
/* A session has fallen silent; or it answers again, or is about to end. */
void cluster_session_silent(const char *target, const struct nexus *n, bool silent);
/*
 * Publishes what else the others should know about hosts, such as refused logins. Takes the
 * reference to an object that nobody changes any more. An equal one causes no write. Notes that
 * would make the report longer than 1 MiB are left out.
 */
void cluster_hosts_note(json_t *notes);
/* Likewise an array with the names of the LUNs that are served here, but in a critical state. */
void cluster_failing_luns(json_t *names);
/* Likewise the note of health/cluster_alerts.h. */
void cluster_alerts_note(json_t *note);

const char *cluster_name(void); /* of this gateway */

enum member_state { MEMBER_ALIVE, MEMBER_MAINTENANCE, MEMBER_DEAD, MEMBER_STOPPED };
enum { MEMBERS_MAX = 2 * GATEWAYS_MAX };

struct cluster_member {
	struct gateway g; /* portals_of() in admin.h gives its portals, in any state */
	enum member_state state;
	bool self;
	/*
	 * {TARGET: {INITIATOR: [GROUP, ...]}}, with the portal group of each session. Empty if it
	 * is dead or stopped. NULL: unknown. Read-only, like the notes.
	 */
	json_t *sessions;
	json_t *silent;			  /* those of `sessions` that are silent; NULL: unknown */
	unsigned lag_ms;		  /* its host_lag_ms() */
	json_t *nexuses;		  /* for cluster_member_has(); NULL: unknown */
	json_t *notes, *failing, *alerts; /* or NULL */
};
/* Copies the gateways, this one too once it has joined, and returns how many. */
unsigned cluster_members(struct cluster_member out[MEMBERS_MAX]);
void cluster_members_free(struct cluster_member *members, unsigned n);
/* Whether the gateway is known to have a session with exactly this I_T nexus. */
bool cluster_member_has(const struct cluster_member *m, const char *target, const struct nexus *n);
/* Whether that gateway would get the LUN if this one stopped. Not on a reactor. */
bool share_would_go_to(const struct share *s, const char *gateway);

/*
 * The hosts that have a session to a LUN's owner, and would have none to its next owner. With lun
 * ("TARGET/NAME"): if it and its group moved to `gateway`. With both NULL: if this gateway gave all
 * its LUNs away. Returns a new array of {"host", "initiator", "luns": [TARGET/NAME, ...],
 * "gateway"}, one for each initiator and next owner. "host" is the initiator if no host has it, and
 * "gateway" is null if no other can take the LUNs. Unknown sessions count as present. Not on a
 * reactor.
 */
json_t *cluster_hosts_cut_off(const char *lun, const char *gateway);

struct host_luns;
/*
 * Calls fn for each host that a gateway had recorded when it last ran (lun_records.h). Unlike the
 * others it waits for Ceph. Returns 0, also if there is no record, or -errno.
 */
int cluster_host_luns(const char *gateway, void (*fn)(void *arg, const struct host_luns *h),
		      void *arg);

#endif
