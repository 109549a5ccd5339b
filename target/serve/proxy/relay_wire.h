/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What gateways send each other about a LU that one of them serves: commands that hosts sent to
 * another one, and answers. Pure.
 *
 * Version 1, big endian, sizes in bytes. A request:
 *
 *	magic "HFR1" | kind (1) | flags (1) | UUID of the LU (16) | epoch of its seat (8) |
 *	id of the sending gateway (8) | its beat (8) | number (8) |
 *	lowest number without an answer (8) | id of the session (8) | portal group (2) |
 *	ISID (6) | name's length (1) | name | EDTL (4) | CDB's length (1) | CDB | data-out
 *
 * An answer:
 *
 *	magic "HFA1" | done (1) | status (1) | sense key, ASC, ASCQ, flags, SKS (7) |
 *	INFORMATION (8) | told (4) | want (8) | data-in
 *
 * Gateways of different versions talk to each other while they are upgraded. `told` has a bit for
 * each enum ua (scsi/gate.h): who changes that list needs another version of the answer.
 */
#ifndef TARGET_PROXY_RELAY_WIRE_H
#define TARGET_PROXY_RELAY_WIRE_H

#include <stddef.h>
#include <stdint.h>

#include "scsi/nexus.h"
#include "scsi/sense.h"

enum relay_kind {
	RELAY_COMMAND,
	RELAY_RESET, /* LOGICAL UNIT RESET */
	RELAY_TARGET_RESET,
	RELAY_BYE, /* the session has ended; no answer is awaited */
	RELAY_KINDS
};

struct relay_request {
	enum relay_kind kind;
	bool dir_in, dir_out, readonly;
	bool fresh;	 /* the first command of this session to the LU */
	bool logged_out; /* RELAY_BYE */
	uint8_t uuid[16];
	uint64_t epoch;
	uint64_t from;	   /* the gateway: struct gateway.id */
	uint64_t beat;	   /* cluster_beat() when it was sent */
	uint64_t number;   /* of the request; a repeated one has the same */
	uint64_t lowest;   /* the gateway awaits no answer to those below */
	uint64_t proxy_id; /* the session: another one has another number */
	struct nexus nexus;
	uint32_t edtl;
	uint8_t cdb_len;
	uint8_t cdb[SCSI_CDB_MAX];
	const uint8_t *out;
	uint32_t out_len;
};

struct relay_answer {
	bool done; /* false: not here, or not now; nothing has happened */
	uint8_t status;
	struct sense sense;
	uint32_t told;
	uint64_t want;
	const uint8_t *in;
	uint32_t in_len;
};

enum {
	RELAY_REQUEST_MAX = 128 + ISCSI_NAME_MAX + SCSI_CDB_MAX, /* without data-out */
	RELAY_ANSWER_MAX = 64,					 /* without data-in */
};

/* Write a message to out, which has room for it. Return its length. */
size_t relay_request_put(const struct relay_request *r, uint8_t *out);
size_t relay_answer_put(const struct relay_answer *a, uint8_t *out);
/* Return false if it is no such message. The data stays in the message. */
bool relay_request_get(const void *msg, size_t len, struct relay_request *r);
bool relay_answer_get(const void *msg, size_t len, struct relay_answer *a);

#endif
