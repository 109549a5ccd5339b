/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Messages between gateways, and what else proxy needs to forward commands. Messages go
 * through Ceph's watch/notify (protocol/object_names.h): no other network connects gateways. One
 * may arrive twice, late or not at all, so the sender repeats it and the receiver detects
 * duplicates. Any thread; nothing blocks but message_drain().
 */
#ifndef TARGET_CLUSTER_MESSAGE_H
#define TARGET_CLUSTER_MESSAGE_H

#include "target/serve/cluster/cluster.h"
#include "target/serve/cluster/protocol/reply_cache.h"

/* ---- sending --------------------------------------------------------------------------------- */

/* From malloc(), at the start of its allocation: after message_end() it is freed without done(). */
struct message_out {
	/*
	 * Called on a thread of librados; must not block. answer is valid during the call. It is
	 * NULL after a time-out, and then the message may or may not have arrived. If done is NULL,
	 * p is freed instead.
	 */
	void (*done)(struct message_out *p, const void *answer, size_t len);
	/* Private. */
	struct connection *connection;
	char *reply;
	size_t reply_len;
};
enum { MESSAGE_TIMEOUT_MS = 3000 };

/*
 * Sends a copy of data, without cluster_state.lock. id: the receiver's struct gateway.id.
 * Returns 0, and then p belongs to this module until done() is called; or -errno.
 */
int message_send(const char *gateway, uint64_t id, struct message_out *p, const void *data,
		 size_t len);
/* Asks a gateway to read the table now. */
void message_wake(const char *gateway, uint64_t id);
/*
 * Waits until no message is in flight: rados_shutdown() neither completes nor frees them. That
 * takes at most MESSAGE_TIMEOUT_MS while Ceph answers.
 */
void message_drain(void);

/* Copies the LUN's ownership record. Returns whether another gateway is the owner. */
bool share_owner(const struct share *s, struct seat *out);
/* This gateway's last heartbeat in the table, which dates a message; 0: it may forward nothing. */
uint64_t cluster_beat(void);

/* ---- receiving ------------------------------------------------------------------------------- */

/* The receiver may copy this structure, and calls message_answer() once, at any time. */
struct message_in {
	uint64_t notify, cookie; /* identify it in the answer */
	const void *data;	 /* valid only during cluster_hooks.message() */
	size_t len;
};
/*
 * Passes a message to cluster_hooks.message() if its sender is a gateway (message_token.h). On a
 * thread of librados.
 */
void message_arrived(const struct message_in *l);
void message_answer(const struct message_in *l, const void *data, size_t len);
/* The same for a thread that may outlive message_end(). Not within a callback of this module. */
void message_answer_unless_ended(const struct message_in *l, const void *data, size_t len);

/* Whether the gateway with this id is alive. */
bool cluster_lives(uint64_t id);
/* Whether a message that it sent with this heartbeat is so recent that its host still waits. */
bool cluster_recent(uint64_t id, uint64_t beat);

/*
 * Looks a message up in the LUN's reply cache. lowest: the sender awaits no reply below this
 * number. Returns false if the message is new, and otherwise copies its reply.
 */
bool share_reply_find(struct share *s, uint64_t from, uint64_t lowest, uint64_t number,
		      struct cached_reply *out);
/* Adds a reply to that cache. */
void share_reply_keep(struct share *s, const struct cached_reply *a);

enum offer {
	OFFER_NONE,
	OFFER_ALL_HOSTS,  /* that gateway can serve all hosts, and this one cannot */
	OFFER_LOCKED_OUT, /* the same, because of a host's key */
	OFFER_VISITOR,	  /* the same, because of a host that has never been here */
	OFFER_DISK,	  /* that gateway reaches the disk, and this one does not */
	/* Only for the history, not for seat_offer(): */
	OFFER_GROUP,	      /* the LUN joins the rest of its group */
	OFFER_UNOPENED,	      /* share_pass() */
	OFFER_UNOPENED_AGAIN, /* the same within the back-off, as when no gateway can open it */
};

#endif
