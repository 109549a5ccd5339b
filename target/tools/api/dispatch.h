/* SPDX-License-Identifier: Apache-2.0 */
/* The privileged side of a channel (channel.h): authentication, the order of changes, the log. */
#ifndef TARGET_API_DISPATCH_H
#define TARGET_API_DISPATCH_H

#include "target/tools/api/api.h"

/*
 * Starts a thread that serves a channel until the other end is closed. It takes over fd, also on
 * failure. d must outlive the thread. Returns 0 or an errno.
 */
int dispatch_start(const struct api_daemon *d, int fd);
/* Waits for the running changes, and lets no other one begin. Main thread, before it exits. */
void dispatch_stop(void);

#endif
