/* SPDX-License-Identifier: Apache-2.0 */
/* What `holdfast` says about its commands: all of them, or the one that was meant. One thread. */
#ifndef TARGET_CLI_HELP_H
#define TARGET_CLI_HELP_H

#include <stdio.h>

#include "target/tools/cli/cli_cmd.h"

void cli_usage(FILE *out);

/*
 * These print the help of a command, of a group of commands such as "lun", or of all; and return
 * the exit status. cli_help_words() takes the words of a name, and cli_help_option() the whole
 * command line that has --help.
 */
cli_change_fn cli_help;
int cli_help_words(int argc, char **argv);
int cli_help_option(int argc, char **argv);

/* Reports an unknown, incomplete or misplaced command on stderr. argc: 1 or more. */
void cli_unknown(int argc, char **argv);

enum { CLI_FLAW_MAX = 256 };
/*
 * Describes the first argument that is empty, too long or not UTF-8, by its name in the synopsis.
 * Writes "" if there is none. argv: what follows the command's name.
 */
void cli_find_flaw(const struct cli_cmd *c, int argc, char **argv, char flaw[CLI_FLAW_MAX]);

#endif
