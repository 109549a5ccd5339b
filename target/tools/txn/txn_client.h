/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client side of the control socket (holdfast-control(7)). Any thread. The functions block for
 * at most 10 s to send and 60 s to receive, and set *e when they fail.
 */
#ifndef TARGET_TXN_CLIENT_H
#define TARGET_TXN_CLIENT_H

#include "target/tools/txn/txn_error.h"

/*
 * Sends the borrowed request on a new connection. Returns the answer as a new reference, or NULL.
 * The history attributes a change of the configuration to the login behind this process.
 */
json_t *txn_client_ask(const char *socket_path, json_t *rq, struct txn_error *e);
/* The same on behalf of `author`, unless that is NULL. */
json_t *txn_client_ask_as(const char *socket_path, json_t *rq, const char *author,
			  struct txn_error *e);

/* The steps of txn_client_ask(). These two return the connection, or -1. */
int txn_client_connect(const char *socket_path, struct txn_error *e);
int txn_client_send(const char *socket_path, json_t *rq, struct txn_error *e);
/* Reads nothing beyond the answer's line. */
json_t *txn_client_receive(const char *socket_path, int fd, struct txn_error *e);

/* The result in an answer, borrowed; or NULL if the answer is an error. */
json_t *txn_client_result(json_t *answer, struct txn_error *e);

#endif
