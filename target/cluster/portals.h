/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The portals of all gateways, for discovery. Each gateway announces its own (announce.h):
 *
 *	TARGET,TARGET... ADDRESS:PORT,GROUP ADDRESS:PORT,GROUP...
 *
 * TARGET is the CRC-32C, in 8 hex digits, of the name of a target with shared LUNs. If these do not
 * fit beside the portals, "*" stands for any target. The other words are values of TargetAddress
 * (RFC 7143 13.8). A portal on a wildcard address is left out unless it has the key `address`: only
 * a connection to it tells which of the server's addresses hosts can reach.
 */
#ifndef TARGET_CLUSTER_PORTALS_H
#define TARGET_CLUSTER_PORTALS_H

struct config;
struct gateway;

/* Announces the portals of this configuration. Any thread. */
void portals_announce(const struct config *cfg);
/*
 * Calls fn with the TargetAddress of each portal of g, if g has this target (NULL: any). Loopback
 * addresses of another server are left out. Does not wait for Ceph. Any thread, also reactors.
 */
void portals_of(const struct gateway *g, const char *target,
		void (*fn)(void *arg, const char *address), void *arg);
/*
 * The same for all other gateways. Dead ones count: open-iscsi drops a portal that discovery no
 * longer names, and would not use it when the gateway is back.
 */
void portals_of_others(const char *target, void (*fn)(void *arg, const char *address), void *arg);

#endif
