/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TARGET_CLI_LOAD_H
#define TARGET_CLI_LOAD_H

#include <jansson.h>
#include <stdio.h>

/* Prints the result of `history --load`, to whose points it adds members. */
void cli_show_load(FILE *out, json_t *result);

#endif
