/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the next start would serve what is served now. A thread compares the configuration file
 * and its secret files with the configuration in force every two seconds; it has a thread of its
 * own because their file system may hang. Without --failover it also stores the applied text
 * (config/applied.h), so that a state_dir that hangs cannot block a reload. Each round also calls
 * reopen_retry().
 */
#ifndef TARGET_LIVE_CONFIG_WATCH_H
#define TARGET_LIVE_CONFIG_WATCH_H

#include <jansson.h>

/* Main thread, once each. After the end the thread no longer uses what the daemon serves. */
void config_watch_start(void);
void config_watch_end(void);
/* Has the file compared now, and waits up to a second for that, unless the thread hangs. */
void config_watch_refresh(void);
/*
 * The member "config_file" of the status as holdfast-control(7) describes it, as a new reference;
 * JSON null if all is well. Any thread but a reactor's, within a visit. Does not block.
 */
json_t *config_watch_json(void);

#endif
