/* SPDX-License-Identifier: Apache-2.0 */
/* `holdfast doctor`. It is a separate program, because only it needs libiscsi. One thread. */
#ifndef TARGET_CLI_DOCTOR_H
#define TARGET_CLI_DOCTOR_H

#include "target/tools/cli/cli_cmd.h"

/*
 * Runs holdfast-doctor from the directory of this program or from PATH. That program knows nothing
 * of the daemon, so a LUN's name is turned into a URL, options and secrets here.
 */
cli_main_fn cli_doctor;

#endif
