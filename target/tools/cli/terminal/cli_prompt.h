/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a secret that nobody should see: from a file, standard input or a terminal. One thread. */
#ifndef TARGET_CLI_PROMPT_H
#define TARGET_CLI_PROMPT_H

#include <stdbool.h>

/*
 * Returns one line without its end, as UTF-8. file: NULL or "-": standard input, and if that is a
 * terminal, it asks twice and does not show what is typed. what: what it asks for. NULL after a
 * message. The caller overwrites and frees it.
 */
char *cli_prompt_secret(const char *file, const char *what);

struct txn_key;
/*
 * The same for the values of n keys, one line of standard input each. They are valid until the next
 * call. Returns false after a message.
 */
bool cli_prompt_values(struct txn_key *const *keys, unsigned n);

#endif
