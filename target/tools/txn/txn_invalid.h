/* SPDX-License-Identifier: Apache-2.0 */
/* Inside the library: the errors of an edited configuration, in the terms of the command. */
#ifndef TARGET_TXN_INVALID_H
#define TARGET_TXN_INVALID_H

#include "target/tools/txn/txn.h"

/*
 * Sets e to TXN_INVALID. errors: what config_parse() says of the text in t->edit, here or in the
 * daemon. Nobody has seen that text, so "FILE:7: targets[0].luns[1].size: found ..." becomes
 * "size: found ...". Errors of a text without edits keep their lines.
 */
void txn_fail_invalid(const struct txn *t, struct txn_error *e, const char *errors);

#endif
