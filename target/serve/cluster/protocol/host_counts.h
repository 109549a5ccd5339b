/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How many hosts of a LUN, or of the LUNs of a group, reach each gateway. Pure.
 *
 * The counts order the candidates for a LUN that moves anyway, or delay a planned move. If those of
 * two gateways differ, a failover waits at most RANK_MS for each candidate, and compare-and-swap
 * decides. They start a move only for a stranded host (lun_demand.h, group_move_for_hosts()).
 */
#ifndef TARGET_CLUSTER_PROTOCOL_HOST_COUNTS_H
#define TARGET_CLUSTER_PROTOCOL_HOST_COUNTS_H

#include "target/serve/cluster/protocol/table.h"

/* Zeroed at first; the caller sets `id` and `unknown`. A gateway that is not listed has no host. */
struct host_counts {
	struct {
		uint64_t id;
		unsigned hosts;
		unsigned common;   /* those that also reach this gateway */
		unsigned stranded; /* those that are stranded, or will be */
	} at[GATEWAYS_MAX];
	uint32_t unknown;	 /* bit i: at[i] does not report its sessions */
	unsigned here;		 /* hosts that reach this gateway */
	unsigned stranded;	 /* hosts that are stranded, or will be */
	uint64_t stranded_at;	 /* from when the first host is stranded; 0: none will be */
	uint64_t stranded_names; /* a bit for each of those hosts, by the hash of its name */
	unsigned visitors;	 /* of the stranded hosts */
	uint32_t urgent;	 /* bit i: a move to at[i] is urgent (lun_demand.h) */
	uint32_t locked_out;	 /* bit i: a host that is locked out here can write at at[i] */
};

/* Adds a host that reaches at[i] if bit i of `sessions` is set. self: this gateway. */
void host_counts_add(struct host_counts *c, uint64_t self, uint32_t sessions);
/* Notes that such a host is stranded from the time `at` of the table clock on. */
void host_counts_strand(struct host_counts *c, uint32_t sessions, uint64_t at, uint32_t name);

/*
 * c may be NULL below. The hosts that reach a gateway. 0 for all while one is unknown: an older
 * version ranks without hosts, and gateways that rank differently wait for each other.
 */
unsigned hosts_reaching(const struct host_counts *c, uint64_t id);

enum { HOSTS_KEPT, HOSTS_UNKNOWN, HOSTS_LOST };
/* What a move from here to a gateway does to hosts. Each further lost host adds 1 to HOSTS_LOST. */
unsigned hosts_risk(const struct host_counts *c, uint64_t id);

/*
 * How many stranded hosts a move to a gateway would help. While a host is here, the result is 0
 * unless all hosts that are here are known to reach that gateway. So must all stranded hosts,
 * unless the move is urgent.
 */
unsigned hosts_helped(const struct host_counts *c, uint64_t id);
bool hosts_are_locked_out(const struct host_counts *c, uint64_t id);
/* Whether a host is stranded. now: the table clock. */
bool hosts_need_move(const struct host_counts *c, uint64_t now);

#endif
