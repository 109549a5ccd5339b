/* SPDX-License-Identifier: Apache-2.0 */
/* The control socket of the daemon under test (wire.h). Single-threaded. */
#ifndef TESTS_DAEMON_CONTROL_H
#define TESTS_DAEMON_CONTROL_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* A request under way. */
struct ask {
	int fd;
	char *text;
	size_t len;
};

/* Sends a request: an object of JSON in a line. It asserts that the daemon takes it. */
void ask_begin(struct ask *a, const char *request);
/* Does not wait. True: *answer is the answer, which the caller frees; the connection is closed. */
bool ask_ended(struct ask *a, json_t **answer);
/* Waits for the answer. The caller frees it. */
json_t *ask(const char *request);
/* The member "code" of an answer, or "ok". Valid as long as the answer. */
const char *ask_code(const json_t *answer);
/* Replaces the first `from` in the configuration file by `to`. Asserts that it is there. */
void daemon_edit(const char *from, const char *to);
/* Reloads the configuration with force, and asserts success. */
void daemon_reload(void);
/*
 * Hands over to the same program with force, and asserts success. Returns the result
 * (holdfast-control(7)), which is valid until the next call. wire_daemon.pid follows a new process.
 */
const json_t *daemon_upgrade(void);
/*
 * Returns when the reactors have handled the messages that are on their way between them, and two
 * generations of messages that these cause. It does not wait for disks or timers. To cover a PDU,
 * call wire_alive() on its connection first.
 */
void daemon_sync(void);

#endif
