/* SPDX-License-Identifier: Apache-2.0 */
/* The host_watch of each initiator at each target. The thread hf-hosts only. */
#ifndef TARGET_CLUSTER_HOST_WATCHES_H
#define TARGET_CLUSTER_HOST_WATCHES_H

#include "target/serve/cluster/protocol/host_reach.h"

/* Finds or adds the watch of a host that has a session. NULL: no memory. */
struct host_watch *host_watches_get(const char *target, const char *initiator);
const struct host_watch *host_watches_find(const char *target, const char *initiator); /* or NULL */
/*
 * The hosts that host_watches_get() was not called for since the last sweep are absent. Frees the
 * watches that are no longer needed, and those of absent hosts beyond a limit. Returns when the
 * first absent host will be forgotten, or UINT64_MAX.
 */
uint64_t host_watches_sweep(uint64_t now);
/* After a sweep: visits the hosts that were here, answer nowhere, and may return. */
void host_watches_each_absent(const char *target, void (*visit)(void *arg, const char *initiator),
			      void *arg);

#endif
