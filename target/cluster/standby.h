/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The standby thread keeps this gateway able to take over: it replaces clients of Ceph when the
 * key has changed, and repeats the takeover check (takeover_check.h). It may wait for Ceph for
 * seconds, and no other thread waits for it.
 */
#ifndef TARGET_CLUSTER_STANDBY_H
#define TARGET_CLUSTER_STANDBY_H

#include <stdbool.h>

struct config;

/* Returns 0 or -errno. Main thread, from cluster_start(). */
int standby_start(const struct config *cfg);
/* The configuration was reloaded: the check is repeated now. Any thread; does not wait. */
void standby_reloaded(const struct config *cfg);
/*
 * Ends the thread, if there is one. Returns false if it still waits for Ceph after a moment: then
 * the process must end without running the destructors of Ceph's libraries. Main thread.
 */
bool standby_stop(void);

#endif
