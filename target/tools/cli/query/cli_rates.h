/* SPDX-License-Identifier: Apache-2.0 */
/* What disks and hosts do per second, from two answers to the command `top`. */
#ifndef TARGET_CLI_RATES_H
#define TARGET_CLI_RATES_H

#include <jansson.h>

/*
 * Returns a new object with the members that holdfast-control(7) describes under `top`: the busiest
 * LUNs and hosts come first. What began between the answers, or began anew because the daemon was
 * restarted, counts from then on.
 */
json_t *cli_rates(json_t *before, json_t *after);

#endif
