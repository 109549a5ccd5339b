/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which gateways the hosts of each LUN reach: share.hosts, and cluster_hosts_cut_off() of hosts.h.
 * A LUN's hosts are the initiators that have a session to its target at a live gateway, and to
 * which this gateway's ACL shows it. The functions are called without cluster_state.lock.
 */
#ifndef TARGET_CLUSTER_LUN_HOSTS_H
#define TARGET_CLUSTER_LUN_HOSTS_H

/*
 * Recomputes share.hosts and share.permitted if sessions, LUNs or reservations have changed. The
 * latter is 0 unless a host will be stranded. For host_reports_run().
 */
void lun_hosts_update(bool sessions_changed, bool interrupted);

#endif
