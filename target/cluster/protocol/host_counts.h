/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How many hosts of a LUN, or of the LUNs of a group, have a session at each gateway. Pure.
 *
 * The counts only order the candidates for a LUN that moves anyway, or delay a planned move. They
 * never start a move, so unstable sessions cannot make a LUN flap. If the counts of two gateways
 * differ, a failover waits at most RANK_MS for each candidate, and compare-and-swap decides.
 */
#ifndef TARGET_CLUSTER_PROTOCOL_HOST_COUNTS_H
#define TARGET_CLUSTER_PROTOCOL_HOST_COUNTS_H

#include "target/cluster/protocol/table.h"

/* Zeroed at first; the caller sets `id` and `unknown`. A gateway that is not listed has no host. */
struct host_counts {
	struct {
		uint64_t id;
		unsigned hosts;
		unsigned common; /* those that also have a session at this gateway */
	} at[GATEWAYS_MAX];
	uint32_t unknown; /* bit i: at[i] does not report its sessions */
	unsigned here;	  /* hosts with a session at this gateway */
};

/* Adds a host that has a session at at[i] if bit i of `sessions` is set. self: this gateway. */
void host_counts_add(struct host_counts *c, uint64_t self, uint32_t sessions);

/*
 * c may be NULL below. The hosts that reach a gateway. 0 for all while one is unknown: an older
 * version ranks without hosts, and gateways that rank differently wait for each other.
 */
unsigned hosts_reaching(const struct host_counts *c, uint64_t id);

enum { HOSTS_KEPT, HOSTS_UNKNOWN, HOSTS_LOST };
/* What a move from here to a gateway does to hosts. Each further lost host adds 1 to HOSTS_LOST. */
unsigned hosts_risk(const struct host_counts *c, uint64_t id);

#endif
