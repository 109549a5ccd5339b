/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the daemon's list of problems (base/health.h). One thread. */
#ifndef TARGET_CLI_PROBLEMS_H
#define TARGET_CLI_PROBLEMS_H

#include <jansson.h>
#include <stdio.h>

/* A new reference to the "problems" of a status. Without them, it has daemon_down. */
json_t *cli_problems_of(const json_t *status);
/* All of a result's "problems". */
void cli_show_problems(FILE *out, json_t *result);
/* The result of `history`. */
void cli_show_events(FILE *out, json_t *result);
/* The section of `status`: the verdict, and the first problems of each kind. */
void cli_show_health(FILE *out, json_t *status);
/* The word that begins a problem's line: by its "level", or the "severity" of its source. */
const char *cli_problem_label(const json_t *problem);
/* One problem with its advice (health/problem_text.h), wrapped if the output is a terminal. */
void cli_show_warning(FILE *out, int indent, json_t *problem);

#endif
