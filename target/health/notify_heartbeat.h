/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests the URL `notifications.heartbeat` every minute, whatever the health state, so that a
 * monitoring service notices a daemon that has died or hangs.
 */
#ifndef TARGET_HEALTH_NOTIFY_HEARTBEAT_H
#define TARGET_HEALTH_NOTIFY_HEARTBEAT_H

#include <jansson.h>
#include <stdint.h>

struct config;
struct snapshot_error;

/* cfg may be NULL. now: monotonic seconds. Control thread; does not block. */
void notify_heartbeat_poll(const struct config *cfg, int64_t now);
/* Kills a running request, and starts no more. Control thread. */
void notify_heartbeat_stop(unsigned wait_ms);
/* As notifier_json(), after three failures in a row. Any thread; does not block. */
json_t *notify_heartbeat_json(void);
/*
 * If there is a URL, requests it and appends "heartbeat" to `sent`. Calls alive() every second.
 * Sets *e only on failure. Any thread that may block.
 */
void notify_heartbeat_test(const struct config *cfg, void (*alive)(void), json_t *sent,
			   struct snapshot_error *e);

#endif
