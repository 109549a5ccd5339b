/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Announcements: short texts that a gateway publishes about itself in the table (table.h), one of
 * each kind. The heartbeat thread writes one when it differs from the table, so it should change
 * rarely. It is valid while the gateway's `gw.` line has the same ID, and is removed with it.
 */
#ifndef TARGET_CLUSTER_ANNOUNCE_H
#define TARGET_CLUSTER_ANNOUNCE_H

#include "target/cluster/protocol/table.h"

enum announce_kind {
	ANNOUNCE_PORTALS,    /* net.NAME: portals.h */
	ANNOUNCE_TAKEOVER,   /* chk.NAME: the result of the takeover check */
	ANNOUNCE_GROUPS,     /* grp.NAME: lun_groups.h */
	ANNOUNCE_GENERATION, /* gen.NAME: shared_config.h */
	ANNOUNCE_DIGEST,     /* sum.NAME: differences.h */
	ANNOUNCE_LOCAL,	     /* loc.NAME: likewise */
	ANNOUNCE_KINDS,
};

/*
 * Publishes text, which is copied and cut to ANNOUNCE_MAX; "" withdraws it. Does not wait for Ceph.
 * Any thread, without cluster_state.lock.
 */
void cluster_announce(enum announce_kind kind, const char *text);
/* Copies the text of the last cluster_announce(), whether or not it is in the table yet. */
void cluster_announcing(enum announce_kind kind, char out[ANNOUNCE_MAX]);
/*
 * Copies the announcement of gateway g (alive or dead; this one too) from the table as it was read
 * last. Returns false, with "" in out, if it has none: Holdfast 0.2.0 never has. Does not wait for
 * Ceph. Any thread, without cluster_state.lock.
 */
bool cluster_announced(enum announce_kind kind, const struct gateway *g, char out[ANNOUNCE_MAX]);

/* Writes the announcements that differ. Returns 0 or -errno. The heartbeat thread only. */
int announce_run(void);
/*
 * Removes a gateway's `gw.` line, if its text is still `was`, and its announcements in one step.
 * Blocks; returns as client_remove().
 */
int announce_remove_gateway(const char *name, const char *was);

#endif
