/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why the command fails. Messages go to stderr at once, and the first error is kept for --json,
 * which prints it when the program ends. One thread.
 */
#ifndef TARGET_CLI_ERROR_H
#define TARGET_CLI_ERROR_H

#include <stdio.h>

#include "target/tools/txn/txn_error.h"

/* Prints "holdfast: " and the message as a line. */
void cli_fail(enum txn_error_kind kind, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The same for what to do about the error. */
void cli_advise(const char *text);
/* Keeps a copy of an error that the caller prints itself. e may be unset. */
void cli_error_keep(const struct txn_error *e);
/* The command has recovered from the error. */
void cli_error_clear(void);

/* For a failing command that still has a result: the error becomes a member of that. */
void cli_error_attach(json_t *result);
/* Sends the JSON to stderr, because stdout carries data. */
void cli_error_avoid_stdout(void);
/* Prints the error as one line of JSON, unless it was attached. kind: if none was kept. */
void cli_error_print_json(enum txn_error_kind kind);

#endif
