/* SPDX-License-Identifier: Apache-2.0 */
/*
 * News that an initiator gets once: unit attentions, and that writes were lost with the server's
 * power. They count as told when the initiator acknowledges the status that carried them: ExpStatSN
 * of a later PDU has passed its StatSN (RFC 7143 4.2.2.2). What a session leaves unacknowledged
 * goes back, and the next session of the same initiator port is told.
 *
 * A session's list is empty nearly always. All functions: the session's reactor.
 */
#ifndef TARGET_NET_UNACKED_H
#define TARGET_NET_UNACKED_H

#include "target/net/session.h"

/* What waits for its acknowledgement; private to unacked.c. */
struct unheard;

/*
 * t is answered with a status and so many bytes of sense or parameter data; t->cmd.told is not 0.
 * True: unheard_sent() has to follow when the status gets its number. False: the answer says
 * nothing of it, and the next command is told.
 */
bool unheard_add(struct task *t, uint32_t len);
/* The status of this task has this StatSN. */
void unheard_sent(struct session *s, uint32_t itt, uint32_t statsn);
/* What came with an ExpStatSN; next: the StatSN that the connection gives next. */
void unheard_acked(struct session *s, uint32_t expstatsn, uint32_t next);
/* The session ends. Its gates are still there. */
void unheard_end(struct session *s);
/* The session does not use that LU any more. */
void unheard_leave(struct session *s, const struct lun_gate *g);

#endif
