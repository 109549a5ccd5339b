/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast top`: what disks and hosts do now. */
#ifndef TARGET_CLI_TOP_H
#define TARGET_CLI_TOP_H

#include <jansson.h>
#include <stdbool.h>

/*
 * Shows it anew each second until somebody types q or Ctrl-C. Once, if so asked, if stdout is no
 * terminal, or with json. Returns the exit status.
 */
int cli_top(const char *socket_path, json_t *rq, bool json, bool once);

#endif
