/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The input of a connection during a handover (handover.h). MaxCmdSN cannot be taken back, and the
 * data that running writes wait for may stand behind new commands. So the connection goes on
 * reading for as long as it needs such data. It takes that Data-Out as usual, and keeps every other
 * PDU as it came, with padding and digests. What it does not need to read stays in the socket.
 *
 * While requests wait for an earlier CmdSN nothing is kept, because that one has to be executed.
 *
 * A connection keeps at most a command window of first bursts, and all together at most
 * limits.buffers. Beyond that it has failed. All functions: on the connection's reactor.
 */
#ifndef TARGET_NET_HOLD_H
#define TARGET_NET_HOLD_H

#include <stddef.h>
#include <stdint.h>

struct conn;

struct hold {
	uint8_t *data; /* whole PDUs, except for the last */
	size_t len, room;
	const char *failed; /* why bytes are missing, so that it must be closed; or NULL */
};

/* Sets c->hold. A request that has come in part is kept, too. False: out of memory. */
bool hold_begin(struct conn *c);
/* The same in the next program, with what was kept. */
bool hold_restore(struct conn *c, const uint8_t *data, size_t len);
/* The connection is at rest and reads no more: adds the part of a header that has come. */
void hold_finish(struct conn *c);
void hold_free(struct hold *h); /* also NULL */

/* Whether the session needs more input before it can come to rest. */
bool hold_awaits_input(const struct conn *c);
/* A header is complete. True: the PDU is kept, and hold_input() gets what follows in RX_HELD. */
bool hold_takes(struct conn *c);
/* Returns how many of the n bytes belong to that PDU. */
uint32_t hold_input(struct conn *c, const uint8_t *p, size_t n);

#endif
