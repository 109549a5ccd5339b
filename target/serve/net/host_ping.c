/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/net/host_ping.h"

#include <stdlib.h>

#include "target/serve/net/conn.h"
#include "target/serve/net/session.h"

struct ping_request {
	struct msg msg;
	const struct host_entry *host; /* only compared */
};

static void ping_path(struct conn *c, void *request)
{
	const struct ping_request *rq = request;

	if (c->state == CONN_FULL && !c->hold && !c->close_after_tx && c->session->host == rq->host)
		conn_ping(c);
}

static void ping_paths_here(struct msg *m)
{
	conn_each(ping_path, m);
	free(m);
}

void host_ping(const struct host_entry *host)
{
	for (unsigned i = 0; i < reactor_count(); i++) {
		struct ping_request *rq = malloc(sizeof(*rq));

		if (!rq)
			return;
		*rq = (struct ping_request){ .msg.fn = ping_paths_here, .host = host };
		reactor_send(reactor_at(i), &rq->msg);
	}
}
