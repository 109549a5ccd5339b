/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TARGET_NET_HOST_PING_H
#define TARGET_NET_HOST_PING_H

struct host_entry;

/* Pings all sessions of a host on a target. Any reactor. */
void host_ping(const struct host_entry *host);

#endif
