/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends one notification: through the `notify` command, or with curl(1) as the section
 * `notifications` says. curl reads its options from standard input, so that no secret is in an
 * argument list, in the environment or in a file. Any thread that may block.
 */
#ifndef TARGET_HEALTH_NOTIFY_SEND_H
#define TARGET_HEALTH_NOTIFY_SEND_H

#include <stdatomic.h>

struct config;
struct error;

enum notify_channel { NOTIFY_COMMAND, NOTIFY_MAIL, NOTIFY_WEBHOOK, NOTIFY_CHANNELS };
extern const char *const notify_channel_names[NOTIFY_CHANNELS];

struct notification {
	const char *host, *state;
	const char *summary; /* one line of ASCII, for programs */
	const char *subject; /* the same for people */
	const char *body;    /* lines of UTF-8 */
};

/* Does not block. */
bool notify_is_configured(const struct config *cfg, enum notify_channel channel);
/* Takes at most 30 s. Returns 0, or -errno with *e set. */
int notify_send(const struct config *cfg, enum notify_channel channel, const struct notification *n,
		const atomic_bool *cancel, struct error *e);
/* The same for a GET request to the heartbeat URL. */
int notify_send_heartbeat(const struct config *cfg, const atomic_bool *cancel, struct error *e);

#endif
