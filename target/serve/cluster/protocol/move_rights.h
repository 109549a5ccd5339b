/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a LUN with a persistent reservation may move for a stranded host (host_reach.h). Pure. Sets
 * of gateways are bit masks, and `self` is the owner's bit.
 *
 * A reservation admits sessions, not hosts. The rule is that no host that can write at the owner
 * is unable to after the move. That includes a host whose sessions at the owner are silent.
 */
#ifndef TARGET_CLUSTER_PROTOCOL_MOVE_RIGHTS_H
#define TARGET_CLUSTER_PROTOCOL_MOVE_RIGHTS_H

#include <stdint.h>

/* What the reservation lets one host write through. */
struct host_rights {
	bool any;      /* some I_T nexus, even one without a session */
	uint32_t some; /* one of its sessions at that gateway */
	uint32_t all;  /* each of its sessions there, of which it has at least one */
};

/* The sum of a LUN's hosts. Zeroed at first. */
struct move_rights {
	bool has_writers;   /* among the hosts that do not reach the owner */
	uint32_t writable;  /* one of those can write there */
	uint32_t locks_out; /* a host that can write at the owner cannot there */
};

/* reach: the host's host_reach(). */
void move_rights_add(struct move_rights *m, const struct host_rights *host, uint32_t reach,
		     uint32_t self);
/*
 * The gateways to which the LUN may move. That excludes those at which none of the writers that
 * lack the owner is admitted: their writes would fail there, whereas without a path they only wait.
 */
uint32_t move_rights_permit(const struct move_rights *m);

#endif
