/* SPDX-License-Identifier: Apache-2.0 */
/* Prints targets, hosts, portals and the settings of a LUN as text. They add members to result. */
#ifndef TARGET_CLI_CONFIG_H
#define TARGET_CLI_CONFIG_H

#include <jansson.h>
#include <stdio.h>

void cli_show_targets(FILE *out, json_t *result);
void cli_show_target(FILE *out, json_t *result);
void cli_show_hosts(FILE *out, json_t *result);
void cli_show_host(FILE *out, json_t *result);
void cli_show_paths(FILE *out, json_t *result);
void cli_show_forgotten_paths(FILE *out, json_t *result);
void cli_show_admitted(FILE *out, json_t *result);
void cli_show_config(FILE *out, json_t *result);
void cli_show_portals(FILE *out, json_t *result);
void cli_show_lun(FILE *out, json_t *result);

#endif
