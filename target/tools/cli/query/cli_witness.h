/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the answers of the `holdfast witness` commands as text. */
#ifndef TARGET_CLI_WITNESS_H
#define TARGET_CLI_WITNESS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/*
 * `witness log --follow`: asks for new entries every half second and prints them, with json as one
 * object a line. Returns 1 when a request fails, after a message. Changes the request rq.
 */
int cli_witness_follow(const char *socket_path, json_t *rq, bool json);

void cli_show_witness(FILE *out, json_t *result);
void cli_show_witness_log(FILE *out, json_t *result);
void cli_show_witness_story(FILE *out, json_t *result);
/* Prints the lines of `status` about witness LUNs. w is the member "witness" of the answer. */
void cli_show_witness_status(FILE *out, json_t *w);

#endif
