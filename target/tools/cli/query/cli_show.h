/* SPDX-License-Identifier: Apache-2.0 */
/* Print the daemon's answers as text. */
#ifndef TARGET_CLI_SHOW_H
#define TARGET_CLI_SHOW_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

void cli_show_status(FILE *out, json_t *result);
void cli_show_notified(FILE *out, json_t *result);
void cli_show_sessions(FILE *out, json_t *result);
void cli_show_luns(FILE *out, json_t *result);
void cli_show_recovered(FILE *out, json_t *result);
void cli_show_pr(FILE *out, json_t *result);
void cli_show_history(FILE *out, json_t *result);
void cli_show_pruned(FILE *out, json_t *result);
/* What a reload changes or changed, what waits for a restart, and warnings. */
void cli_show_reload(FILE *out, json_t *result);
void cli_show_forgotten(FILE *out, json_t *r);
void cli_show_closed(FILE *out, json_t *result);
void cli_show_cluster(FILE *out, json_t *result);
void cli_show_json(FILE *out, json_t *result);
/* Prints what an applied reload has left unfinished on stderr. Returns whether there is any. */
bool cli_show_unfinished(json_t *r);

#endif
