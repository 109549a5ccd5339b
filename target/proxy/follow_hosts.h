/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gateway may be alive for the others, and its hosts may not reach it: they read and write over
 * another one, where our LU is in standby state. If no host has a living session for it here, that
 * gateway shall have it. At home.
 */
#ifndef TARGET_PROXY_FOLLOW_HOSTS_H
#define TARGET_PROXY_FOLLOW_HOSTS_H

#include <stdint.h>

struct lu;
struct follow_hosts;

/* A host wants to read or write over the gateway with this id. */
void follow_hosts_ask(struct lu *lu, uint64_t gateway);
/* The LU is closed: nothing is asked any more. Also NULL. */
void follow_hosts_end(struct follow_hosts *y);
/* The LU is closed, and its reactors have nothing to do any more. Also NULL. */
void follow_hosts_free(struct follow_hosts *y);

#endif
