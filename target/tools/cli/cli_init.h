/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast init`: options, questions and output. One thread. */
#ifndef TARGET_CLI_INIT_H
#define TARGET_CLI_INIT_H

#include "target/tools/cli/cli_cmd.h"

extern const struct cli_opt cli_init_opts[];
cli_main_fn cli_init;

#endif
