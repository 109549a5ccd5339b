/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The read cache (target/serve/lu/read_cache.h) in the simulation. Worlds are too short for a drive
 * to be found slow, so the worlds with caches switch them on and off at random. Their pool is tiny,
 * and the kernel takes its pages at random. Cases ask for it, and get the daemon's own behaviour.
 */
#ifndef TESTS_SIM_CACHES_H
#define TESTS_SIM_CACHES_H

#include <stdint.h>

struct lu;

/* For a case, before server_start(): its disks may be cached, in a pool of so many bytes. */
void caches_set_pool(uint64_t bytes);
/* The kernel takes so many thousandths of the pages that it may take. */
void caches_reclaim(unsigned per_mille);

bool caches_allowed(void);	  /* for backend_renew_cache_epoch() */
void caches_daemon_started(void); /* before its first command */
void caches_stir(struct lu *lu);  /* in a world, when a unit goes to the backend */

#endif
