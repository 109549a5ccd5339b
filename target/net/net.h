/* SPDX-License-Identifier: Apache-2.0 */
/* Portals: listening sockets. */
#ifndef TARGET_NET_H
#define TARGET_NET_H

#include <stddef.h>

#include "target/config/config.h"

/* Binds the portals, and logs why one cannot be bound. Main thread, before net_listen(). */
void net_bind(const struct config *cfg);
/*
 * For --check: writes a line for each portal that could not listen now, in the form of
 * config_load(). Returns how many. A port that the daemon with this control socket uses does not
 * count. A port that another program uses and an address that is absent are warnings.
 */
unsigned net_look(const struct config *cfg, FILE *errors);
/*
 * Returns a socket that is bound to a portal of another service (not listening yet), or -errno with
 * the reason for people. Any thread.
 */
int net_bind_other(const struct config_portal *p, char *why, size_t size);
/* Tries again to bind the others, if it is time. True: all are bound. Main thread. */
bool net_retry(void);
/*
 * Starts to accept connections, on reactor 0, which gives them to all reactors in turn. Main
 * thread.
 */
void net_listen(void);
/* Whether a portal of the configuration is bound; if not, why. Any thread but a reactor's. */
bool net_listening(const struct config_portal *portal, char *why, size_t size);

/*
 * Another configuration: closes and opens portals. Connections stay for now. Any thread but a
 * reactor's, one at a time; so is net_forget().
 */
void net_renew(const struct config *cfg);
/* Whether the portal of a connection was closed. On a reactor, within net_renew() and the next. */
bool net_gone(const struct config_portal *portal);
/* No connection has come through closed portals any more: frees them. */
void net_forget(void);
/* Stops accepting: sends a message to reactor 0. rcall_flush() waits for it. */
void net_stop(void);

#endif
