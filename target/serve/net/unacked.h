/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The responses of a session that report something only once (scsi_cmd.told: unit attentions, lost
 * writes), until the initiator acknowledges them: the ExpStatSN of a later PDU has passed their
 * StatSN (RFC 7143 4.2.2.2). The outcome goes to lu/ua.h and lu/unflushed.h.
 *
 * An initiator acknowledges with each command, so the list is nearly always empty. Beyond
 * UNACKED_MAX responses the oldest counts as acknowledged, and without memory the new one does.
 *
 * All functions run on the session's reactor.
 */
#ifndef TARGET_NET_UNACKED_H
#define TARGET_NET_UNACKED_H

#include <stdint.h>

struct lu_cmd;
struct lun_gate;

enum { UNACKED_MAX = 1024 };

struct unacked_response {
	struct unacked_response *next;
	struct lun_gate *gate; /* the session holds the reference */
	uint32_t told;	       /* as in struct scsi_cmd */
	uint32_t itt, statsn;
	bool sent; /* statsn is valid */
};

/* All zeroes: empty. */
struct unacked {
	struct unacked_response *first; /* the oldest */
	unsigned n;
};

/*
 * c, whose scsi.told is not 0, is answered with len bytes of sense or parameter data. True: call
 * unacked_sent() when the response gets its StatSN. False: it is not listed; if the response does
 * not carry what c took, that has been requeued.
 */
bool unacked_add(struct unacked *list, const struct lu_cmd *c, uint32_t itt, uint32_t len);
void unacked_sent(struct unacked *list, uint32_t itt, uint32_t statsn);
/* Lists a response that the previous program has sent. */
void unacked_restore(struct unacked *list, struct lun_gate *g, uint32_t told, uint32_t statsn);
/* A PDU has arrived. next: the StatSN that the connection assigns next. */
void unacked_expstatsn(struct unacked *list, uint32_t expstatsn, uint32_t next);
/* Requeues what the responses through a gate reported. Call it before the gate is orphaned. */
void unacked_requeue(struct unacked *list, const struct lun_gate *g);

#endif
