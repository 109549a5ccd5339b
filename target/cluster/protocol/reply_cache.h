/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Answers that one gateway gave others to what they passed on, kept until the others have them: a
 * message may come twice, and a change must be made once. Pure but for memory; one thread.
 *
 * The second copy may come so late that the answer is forgotten. So it is kept from which number on
 * each gateway awaits answers: nothing below that is carried out any more.
 */
#ifndef TARGET_CLUSTER_PROTOCOL_REPLY_CACHE_H
#define TARGET_CLUSTER_PROTOCOL_REPLY_CACHE_H

#include <stdint.h>

#include "scsi/sense.h"

enum {
	ONCE_MAX = 1024,  /* answers; gateways await fewer */
	ONCE_ASKERS = 64, /* gateways that asked last; one that starts again counts anew */
};

struct once_answer {
	uint64_t from, number; /* the gateway that asked, and the number of its message */
	uint8_t status;
	struct sense sense;
	uint32_t told; /* this and the next as in struct scsi_cmd */
	uint64_t want;
};

struct once {
	struct once_answer *v; /* oldest first */
	unsigned n, room;
	struct once_asker {
		uint64_t from, lowest;
	} askers[ONCE_ASKERS]; /* the last one first */
	unsigned naskers;
};

void once_keep(struct once *o, const struct once_answer *a);
/*
 * The answer to this message, or NULL: it is new. BUSY, if nobody awaits an answer any more. Valid
 * until the next call of another function.
 */
const struct once_answer *once_find(const struct once *o, uint64_t from, uint64_t number);
/* The gateway awaits no answer to messages below this number. */
void once_forget(struct once *o, uint64_t from, uint64_t lowest);
void once_free(struct once *o);

#endif
