/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps fenced clients of gateways on Ceph's blocklist. A frozen or cut-off gateway may have writes
 * inside librbd, which only the blocklist stops, but entries expire and administrators remove them.
 * So each fence has a line in the table (table.h) while its client may exist, and all gateways put
 * a missing entry back.
 */
#ifndef TARGET_CLUSTER_FENCES_H
#define TARGET_CLUSTER_FENCES_H

/*
 * The thread that does this, once a second until cluster_state.stop. It waits for monitors and for
 * the table, which neither the heartbeat nor the watcher of the lease may do.
 */
void *fences_main(void *arg);

#endif
