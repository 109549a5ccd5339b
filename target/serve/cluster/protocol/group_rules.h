/* SPDX-License-Identifier: Apache-2.0 */
/*
 * LUNs that get their snapshots at one instant form a group, and need one owner. Pure; times are
 * those of the table clock (failover_rules.h).
 *
 * Each member keeps its own seat, so it can move alone when its availability requires that. All
 * gateways derive the same *preferred* gateway of a group from the table. It comes first when a
 * member has no owner, and the owners of a split group hand their members to it.
 *
 * Two back-offs keep LUNs from moving to and fro. A gateway that could not serve a member announces
 * that it avoids it, and is not preferred meanwhile, so the others follow that member. And an owner
 * hands the same LUN over ever more rarely, in case the gateways disagree about the groups, or the
 * same host keeps losing its path while others still reach the owner.
 */
#ifndef TARGET_CLUSTER_PROTOCOL_GROUP_RULES_H
#define TARGET_CLUSTER_PROTOCOL_GROUP_RULES_H

#include "target/serve/cluster/protocol/failover_rules.h"

enum {
	/* So long all members stay where they are before one is handed over. More than DEAD_MS. */
	GROUP_STEADY_MS = 3000,
	/* The first back-off. Each further one is four times as long, up to about four hours. */
	GROUP_BACKOFF_MS = 60000,
	FORMER_OWNER_MS = 3600000, /* so long a former owner is remembered */
};

struct backoff {
	uint64_t until;
	unsigned count;
	uint64_t hosts; /* the host_counts.stranded_names of the moves that have caused it */
};

struct former_owner {
	char name[GATEWAY_NAME_MAX + 1];
	uint64_t until;
};

/* A gateway's record of a LUN. Zeroed at first; the caller maintains the first five fields. */
struct group_member {
	struct group_member *next; /* in its group; NULL: the last one */
	const struct seat *seat;
	const uint8_t *names; /* 16 bytes; those of the first member rank gateways for all */
	const struct host_counts *hosts; /* of the whole group; may be NULL */
	uint32_t unfit; /* bit i: rules.peers[i] avoids it, or could not open it in a check */
	uint64_t epoch; /* of the seat at the last group_observe() */
	uint64_t steady_since; /* served in that epoch, with no move pending; 0: it is not */
	uint64_t split_since;  /* in the first member; 0: the group is not split */
	struct backoff avoid, handover;
	struct former_owner owners[GATEWAYS_MAX];
};

/* Call this after each read of the table. `first`, here and below: the first member of a group. */
void group_observe(const struct rules *r, struct group_member *first);
/* Whether that gateway has owned m lately. */
bool group_was_owned_by(const struct rules *r, const struct group_member *m, const char *gateway);
/* Whether one gateway has all members, and is going to keep them. Needs no `unfit`. */
bool group_is_settled(const struct rules *r, const struct group_member *first);
/*
 * Of the gateways that can have all members, the one that has most of them; or NULL. For a split
 * group, the number of hosts that reach a gateway counts first. The result points into r.
 */
const char *group_preferred(const struct rules *r, const struct group_member *first);
/*
 * Whether this gateway hands m over to `preferred` now, which may be NULL. Notes that it does. It
 * does not while a host would be cut off.
 */
bool group_hands_over(const struct rules *r, const struct group_member *first,
		      struct group_member *m, const char *preferred);
/*
 * Where this gateway moves its group, or single LUN, now because a host is stranded
 * (lun_demand.h): to the gateway with the most hosts_helped(). Notes that it does. NULL: it stays.
 * The caller adds to `unfit` the gateways that a member's reservation rules out (move_rights.h).
 */
const struct gateway *group_move_for_hosts(const struct rules *r, struct group_member *first);

/* This gateway gives m away, because it cannot serve it. */
void group_avoid(const struct rules *r, struct group_member *m);
bool group_avoids(const struct rules *r, const struct group_member *m);

#endif
