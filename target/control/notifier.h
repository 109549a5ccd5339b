/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the `notify` command when the health state changes (alerts.h). The control thread polls the
 * status. The command and the file below have separate jobs, so a hung state_dir delays no message.
 *
 * notified.json in state_dir has the delivered problems, so that the next daemon does not repeat
 * them, and reports their end. Version 1: {"version": 1, "problems": {KEY: {"level": 1 or 2,
 * "text": TEXT}, ...}}. An unreadable file counts as empty.
 */
#ifndef TARGET_CONTROL_NOTIFIER_H
#define TARGET_CONTROL_NOTIFIER_H

#include <jansson.h>
#include <stdint.h>

struct snapshot_error;

/*
 * status: query_status_json(), which is only called if there is a command. Returns the milliseconds
 * until the next poll. Control thread.
 */
unsigned notifier_poll(json_t *(*status)(uint64_t uptime_ms));
/* Kills the running commands; the next daemon sends the message again. Control thread. */
void notifier_stop(void);
/* The member "notify" of the status: null, or the last failure. Any thread; does not block. */
json_t *notifier_json(void);
/* Runs the command with a test message, and calls alive() every second. Returns 0 or -errno. */
int notifier_test(const char *command, void (*alive)(void), struct snapshot_error *e);

#endif
