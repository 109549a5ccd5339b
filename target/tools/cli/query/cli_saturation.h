/* SPDX-License-Identifier: Apache-2.0 */
/* The lines about saturated drives in `status` and `top`. */
#ifndef TARGET_CLI_SATURATION_H
#define TARGET_CLI_SATURATION_H

#include <jansson.h>
#include <stdio.h>

enum { CLI_SATURATION_LINES = 2 }; /* for each drive */

/* drives: the array "saturated_drives", or NULL. */
void cli_show_saturation(FILE *out, json_t *drives);

#endif
