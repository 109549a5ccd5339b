/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The HTTPS server, in the unprivileged process. libmicrohttpd gives each connection a thread,
 * which applies the limits, sends the request through a channel (channel.h), and awaits the reply.
 */
#ifndef TARGET_API_HTTP_H
#define TARGET_API_HTTP_H

#include "target/tools/api/certificate.h"
#include "target/tools/api/channel.h"

struct http_options {
	int listener;		/* a listening socket */
	int channels[CHANNELS]; /* those for reads first */
	unsigned rate;		/* requests per second and client address */
	struct certificate certificate;
};

/* Returns whether it serves. Once in a process; o must stay valid. */
bool http_start(const struct http_options *o);
/* Closes the connections of clients that are too slow. Call it every second, from any thread. */
void http_expire(void);

#endif
