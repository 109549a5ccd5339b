/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hosts that reach a LU of ours through another gateway are guests: that gateway passes on their
 * commands (proxy.h), but for reads and writes. A guest has a gate like any session, at the
 * LU's home, so unit attentions and reservations are the same for it.
 *
 * A message that is older than a host's timeout is refused: the host may already have checked over
 * another path that nothing was done.
 *
 * A message may come twice. What changes something is carried out once: its answer is kept until
 * the other gateway has it, and a refusal holds for all copies (duplicates.h).
 */
#ifndef TARGET_PROXY_PROXY_SESSION_H
#define TARGET_PROXY_PROXY_SESSION_H

#include "target/cluster/message.h"
#include "target/proxy/proxy.h"
#include "target/proxy/relay_wire.h"

struct lu;

/* A message of another gateway. Any thread, while the LU is served. */
void guests_take(struct lu *lu, const struct message_in *l, const struct relay_request *rq);
/* Refuses a message for a LU that is not served here. rq NULL: it is malformed. Any thread. */
void guests_refuse(const struct message_in *l, const struct relay_request *rq);
void guests_free(struct lu *lu); /* when no reactor uses the LU any more */

#endif
