/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the hosts of one LUN mean for its owner: the one rule for automatic moves. Pure; times are
 * those of the table clock. Sets of gateways are bit masks in the order of host_counts.at.
 *
 * A LUN moves for a stranded host (host_reach.h), if that takes it from nobody (host_counts.h,
 * move_rights.h). These hosts count as stranded, too:
 *
 * - A host that is *locked out*: the reservation admits its sessions only at other gateways.
 * - A visitor that reaches a former owner. An earlier move has left it behind.
 * - Any visitor, if this gateway has no host.
 *
 * No visitor counts while a host is absent, because that one may return only here.
 *
 * A move to a gateway where one of the first two can write is *urgent*: it ignores the hosts that a
 * reservation only lets read. One for a host that is locked out also ignores the back-off.
 */
#ifndef TARGET_CLUSTER_PROTOCOL_LUN_DEMAND_H
#define TARGET_CLUSTER_PROTOCOL_LUN_DEMAND_H

#include "target/serve/cluster/protocol/host_counts.h"
#include "target/serve/cluster/protocol/move_rights.h"

enum { LOCKED_OUT_MS = 10000 }; /* hosts register their paths one by one */

struct lun_host {
	uint32_t name;		   /* a hash of its initiator name */
	uint32_t reach;		   /* host_reach() */
	uint64_t stranded_at;	   /* host_watch_step() */
	bool is_visitor;	   /* its watch is HOST_VISITOR */
	struct host_rights rights; /* if the LUN is reserved */
};

/* The sum for a group, or a single LUN. The caller begins all three counts as empty ones. */
struct group_demand {
	struct host_counts all, writers, visitors;
	bool has_absent_host; /* the caller sets it before it adds a host */
};

/* The caller sets the first five members, and zeroes the rest. */
struct lun_demand {
	struct group_demand *group;
	uint32_t self, former_owners;
	bool reserved;
	uint64_t locked_out_at; /* from when a host that is locked out counts as stranded */
	bool has_host_here, has_locked_out_host;
	struct move_rights rights;
};

/* self_id: the id of this gateway. */
void lun_demand_add(struct lun_demand *d, const struct lun_host *host, uint64_t self_id);
/* After all hosts of all its LUNs were added: the counts for group_rules.h. */
struct host_counts group_demand_counts(const struct group_demand *g);

#endif
