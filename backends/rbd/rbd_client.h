/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients of Ceph that several images share: those of a gateway (target/cluster/), whose successor
 * takes over all of them at once. So one fence is enough, where each takes the monitors up to a
 * second, and a hundred images need no fifteen hundred threads.
 */
#ifndef BACKENDS_RBD_CLIENT_H
#define BACKENDS_RBD_CLIENT_H

#include <stdbool.h>

#include "backends/rbd/ceph.h"

struct rbd_client;

/*
 * A client for these images, and its pool, as ceph_connect(). Its operations have no time-out: one
 * that timed out may still be carried out, and others have I/O. On a thread that may block.
 */
int rbd_client_get(const struct ceph *c, const struct ceph_place *at, struct rbd_client **out,
		   rados_ioctx_t *pool, char *why, size_t size);
/* When its image and its pool are closed. May block. Also NULL. */
void rbd_client_put(struct rbd_client *k);
rados_t rbd_client_cluster(const struct rbd_client *k);
/* Ceph refuses this client: images that are opened from now on get another one. Any thread. */
void rbd_client_fenced(struct rbd_client *k);
/*
 * If the keyring of a client has another key now, and Ceph accepts that: rbd_client_key_works().
 * Blocks for up to some seconds.
 */
void rbd_client_renew(void);
/*
 * Ceph accepts this key (ceph_key.h). Clients of that user with another key become outdated, and
 * get no more images. May block.
 */
void rbd_client_key_works(const char *conf, const char *user, uint64_t key);
/* Whether its images have to be reopened with another client. Any thread; does not block. */
bool rbd_client_is_outdated(const struct rbd_client *k);
/* Whether one of the clients is in Ceph's blocklist, as `ceph osd blocklist ls` prints it. */
bool rbd_client_listed(const char *blocklist);

#endif
