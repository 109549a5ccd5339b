/* SPDX-License-Identifier: Apache-2.0 */
/* The commands for API tokens (api/token.h). They may change the working directory. One thread. */
#ifndef TARGET_CLI_TOKEN_H
#define TARGET_CLI_TOKEN_H

#include "target/tools/cli/commands/cli_change.h"

cli_change_fn cli_token_create, cli_token_list, cli_token_revoke;

#endif
