/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends notifications when the health state changes (alerts.h). The control thread polls the
 * status. A message and the file below have separate jobs, so a hung state_dir delays no message.
 * Each channel (notify_send.h) has its own state, so one that fails does not affect the others.
 * Incidents (incidents.h) have their own messages, which do not wait after a start. The heartbeat
 * URL is requested every minute, whatever the health state. Gateways with a shared configuration
 * coordinate their mails and webhooks (cluster_alerts.h).
 *
 * notified.json in state_dir has the delivered problems, so that the next daemon does not repeat
 * them, and reports their end. Version 1: {"version": 1, "problems": {KEY: {"level": 1 or 2,
 * "degree": N, "text": TEXT}, ...}, "unsent": {the same for new or worse ones that are due}}.
 * "degree" and "unsent" may be absent, and a problem may have "advice" and "repair". An unreadable
 * file counts as empty. That file is the command's; notified-mail.json and notified-webhook.json
 * have the same format.
 */
#ifndef TARGET_HEALTH_NOTIFIER_H
#define TARGET_HEALTH_NOTIFIER_H

#include <jansson.h>
#include <stdint.h>

struct config;
struct error;
struct problem_list;

/*
 * status: query_status_json(), which is only called if there is a channel. Returns the milliseconds
 * until the next poll. Control thread.
 */
unsigned notifier_poll(json_t *(*status)(uint64_t uptime_ms));
/* Kills the running commands; the next daemon sends the message again. Control thread. */
void notifier_stop(void);
/* The member "notify" of the status: null, or the last failure. Any thread; does not block. */
json_t *notifier_json(struct problem_list *problems);
/*
 * Sends a test message on each configured channel, and calls alive() every second. Returns their
 * names as a new list; or NULL, with a failure in *e, whose text is empty if memory is out.
 */
json_t *notifier_test(const struct config *cfg, void (*alive)(void), struct error *e);

#endif
