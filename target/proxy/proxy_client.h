/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A LU that another gateway serves: what hosts ask of it over our ports is passed on to that
 * gateway (proxy_session.h), which answers. If it dies, the question waits until it is decided who
 * serves the LU now. All functions: at home.
 */
#ifndef TARGET_PROXY_PROXY_CLIENT_H
#define TARGET_PROXY_PROXY_CLIENT_H

#include "target/lu/lu.h"

extern const struct lu_proxy proxy_client_ops;

/* The session that has passed on commands as this guest has ended. Any reactor. */
void proxy_client_bye(struct lu *lu, const struct nexus *n, uint64_t guest, bool logged_out);
/* The LU has no session left and will be freed: ends its forwarded commands and its timers. */
void proxy_client_end(struct lu *lu);
/* Whether something was passed on and is not decided. */
bool proxy_client_busy(struct lu *lu);

#endif
