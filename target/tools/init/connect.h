/* SPDX-License-Identifier: Apache-2.0 */
/* The script with which a host logs in to the targets of a plan. Any thread. */
#ifndef TARGET_INIT_CONNECT_H
#define TARGET_INIT_CONNECT_H

#include "target/tools/init/plan.h"

/* "sh" or "ps1". */
const char *init_script_extension(const struct init_plan *p);

/*
 * host: one of p->hosts. The script contains its secret. It can also be pasted into a shell,
 * which a failure does not end.
 */
void init_print_script(FILE *out, const struct init_plan *p, const json_t *host);

#endif
