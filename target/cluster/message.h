/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Messages from gateway to gateway, through Ceph: no other network connects them. A message may
 * arrive twice, or late, or not at all: who sends it repeats it, and who gets it must know it.
 */
#ifndef TARGET_CLUSTER_MESSAGE_H
#define TARGET_CLUSTER_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- sending --------------------------------------------------------------------------------- */

struct message_out {
	/*
	 * On a thread of librados; must not block. answer: NULL if there was none in
	 * MESSAGE_TIMEOUT_MS, which says nothing; freed when done() returns. done NULL: the sender
	 * awaits no answer, and p, which is from malloc(), is freed instead.
	 */
	void (*done)(struct message_out *p, const void *answer, size_t len);
	/* Private. */
	struct connection *connection;
	char *reply;
	size_t reply_len;
};
enum { MESSAGE_TIMEOUT_MS = 3000 };

/*
 * Sends a message and waits for an answer. id: struct gateway.id. data: only for the duration of
 * the call. p belongs to the caller again when done() is called. Returns 0 or -errno; then done()
 * is not called. Any thread; does not block.
 */
int message_send(const char *gateway, uint64_t id, struct message_out *p, const void *data,
		 size_t len);
/* Asks a gateway to look at the table now. Any thread; does not block. */
void message_wake(const char *gateway, uint64_t id);

/*
 * From now on no message arrives, and each post is freed instead of calling its done(). The daemon
 * ends. Any thread but one of librados.
 */
void message_end(void);
/*
 * Waits until no post is in flight: rados_shutdown() neither completes nor frees them. That takes
 * at most MESSAGE_TIMEOUT_MS while Ceph answers.
 */
void message_drain(void);

/* ---- getting --------------------------------------------------------------------------------- */

struct message_in {
	uint64_t notify, cookie; /* to answer it */
	const void *data;	 /* only for the duration of the call */
	size_t len;
};

/*
 * Called for each message, on a thread of librados; must not block. It takes the letter without its
 * data, and calls message_answer() later. Set once, before the gateway gets messages.
 */
extern void (*message_handler)(const struct message_in *l);
void message_arrived(const struct message_in *l);
/* Any thread; does not block. */
void message_answer(const struct message_in *l, const void *data, size_t len);

#endif
