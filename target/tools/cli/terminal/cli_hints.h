/* SPDX-License-Identifier: Apache-2.0 */
/*
 * JSON output for a front end whose users have no command line: HOLDFAST_HINTS in holdfast(8).
 *
 * A hint is a quoted 'holdfast ...', or an --option or key=PLACEHOLDER that cli_hints.c lists.
 * Messages come from the daemon, from backup destinations and from stored records, also of other
 * versions, so hints are removed here and not where they are written. Advice keeps its meaning in
 * the forms "do this with HINT" and "do this (HINT)". The advice of a problem is not edited: its
 * "action" has none of its commands (health/problem_text.h). One thread.
 */
#ifndef TARGET_CLI_HINTS_H
#define TARGET_CLI_HINTS_H

#include <jansson.h>

/*
 * Removes each hint with its clause, in place. is_fact: the first clause says what has happened,
 * and stays even with a hint.
 */
void cli_hints_strip(char *text, bool is_fact);
/* Edits the messages in an object that is about to be printed, if the environment asks for it. */
void cli_hints_apply(json_t *output);

#endif
