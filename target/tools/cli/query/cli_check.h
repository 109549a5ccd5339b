/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast status --check`: a check for Nagios, Icinga and the like. */
#ifndef TARGET_CLI_CHECK_H
#define TARGET_CLI_CHECK_H

#include <jansson.h>
#include <stdio.h>

/*
 * Prints one line that says how it is, with figures behind '|', and then a line for each problem.
 * out: NULL prints nothing. status: the daemon's answer to "status"; NULL: it does not answer.
 * Returns the exit status: 0 all is well, 1 warning, 2 critical.
 */
int cli_check(FILE *out, json_t *status);
/* `status --counts`: lines "NAME VALUE" for shell scripts, such as the resource agent. */
void cli_show_counts(FILE *out, json_t *status);

#endif
