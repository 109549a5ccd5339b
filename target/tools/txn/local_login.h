/* SPDX-License-Identifier: Apache-2.0 */
/* How an initiator on the server itself can reach a LUN, with the access that hosts have. */
#ifndef TARGET_TXN_LOCAL_LOGIN_H
#define TARGET_TXN_LOCAL_LOGIN_H

#include "target/tools/txn/txn_error.h"

/*
 * Asks the daemon, and changes nothing. lun: its name or TARGET/NUMBER. If `initiator` cannot write
 * to it and `borrow` is set, the name of a host that can is used. Any thread that may block.
 *
 * Returns a new object, or NULL with *e set: "target", "initiator", "lun" (the number that this
 * initiator sees), "readonly", "portals" (the addresses of one or two portal groups), and the
 * secrets "auth" and "discovery" as in "host logins" (holdfast-control(7)).
 */
json_t *local_login(const char *socket_path, const char *lun, const char *initiator, bool borrow,
		    struct txn_error *e);

#endif
