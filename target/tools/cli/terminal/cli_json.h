/* SPDX-License-Identifier: Apache-2.0 */
/* The output format that --json selects; JSON OUTPUT in holdfast(8) is its contract. One thread. */
#ifndef TARGET_CLI_JSON_H
#define TARGET_CLI_JSON_H

#include <jansson.h>

enum cli_json { CLI_JSON_OFF, CLI_JSON_DOCUMENT, CLI_JSON_LINES };

enum cli_json cli_json_mode(void);
/* Takes the value of --json, which may be NULL. Returns whether it is valid. */
bool cli_json_select(const char *value);
/* The same for a word of the command line. Returns whether it is a valid --json or -j. */
bool cli_json_select_word(const char *word);

/* Sends the lines below to stderr, because stdout carries data. */
void cli_json_avoid_stdout(void);
/* Prints the object as one line, and takes it over. */
void cli_json_line(json_t *object);
/* Prints {name: value} only with --json=lines, and then ignores SIGPIPE. Takes over the value. */
void cli_json_event(const char *name, json_t *value);

#endif
