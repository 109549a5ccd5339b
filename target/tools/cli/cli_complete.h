/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `holdfast complete WORD...`, which the scripts in conf/completion/ call. The placeholders in a
 * command's synopsis decide what is offered. One thread.
 */
#ifndef TARGET_CLI_COMPLETE_H
#define TARGET_CLI_COMPLETE_H

#include "target/tools/cli/cli_cmd.h"

cli_main_fn cli_complete;

#endif
