/* SPDX-License-Identifier: Apache-2.0 */
/* The commands and options of `holdfast`: a row for each. One thread. */
#ifndef TARGET_CLI_CMD_H
#define TARGET_CLI_CMD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/import/import.h"

#define CLI_CONTROL "/run/holdfast/control.sock"

/* Options that belong to certain commands. */
enum cli_opt_bit {
	OPT_FORCE = 1 << 0,
	OPT_LAST = 1 << 1,
	OPT_OLDER_THAN = 1 << 2,
	OPT_DRY_RUN = 1 << 3,
	OPT_HOLDER = 1 << 4,
	OPT_SINCE = 1 << 5,
	OPT_FOLLOW = 1 << 6,
	OPT_CHECK = 1 << 7,
	OPT_ONCE = 1 << 8,
	OPT_USER = 1 << 9,
	OPT_MUTUAL = 1 << 10,
	OPT_TEMPORARY = 1 << 11,
	OPT_NO_WAIT = 1 << 12,
	OPT_NO_SNAPSHOT = 1 << 13,
	OPT_TARGET = 1 << 14,
	OPT_READONLY = 1 << 15,
	OPT_GENERATE = 1 << 16,
	OPT_KEEP_PREVIOUS = 1 << 17,
};

struct cli_opt {
	const char *name; /* --name */
	int c;		  /* value for getopt_long(). A letter is also the short option. */
	enum cli_opt_bit bit;
	const char *member;		    /* member of the request, or NULL if it is not sent */
	json_t *(*value)(const char *text); /* as JSON, a new reference; NULL: it is invalid */
	const char *arg, *expected;	    /* NULL if the option has no value */
	const char *help;
	/* A prefix that worked in a release and that a later option made ambiguous, or NULL. */
	const char *abbreviation;
};

/* argv[0] is the command's name. Returns the exit status. */
typedef int cli_main_fn(int argc, char **argv);

struct cli_cmd {
	const char *name;
	enum { LUN_NONE, LUN_OPTIONAL, LUN_NEEDED } lun;
	unsigned opts; /* enum cli_opt_bit: the options it supports */
	bool force;    /* needs --force or --dry-run */
	bool file;     /* reads a JSON document from a file or from standard input */
	const char *help;
	void (*show)(FILE *out, json_t *result);
	/* Reads a file that must be given, and asks no daemon. */
	enum import_result (*import)(const char *file, FILE *out, FILE *errors);
	/* Other arguments: what they are called, and how many there must and may be. */
	const char *args;
	int min, max;
	/* Puts them into the request; or runs the whole command with them. */
	bool (*request)(json_t *rq, char **v, int n);
	cli_change_fn *change;
	bool sized; /* its last possible argument is SIZE or +SIZE, which it gets as text_size() */
	bool top;   /* asks again and again: cli_top() */
	bool unsought; /* never proposed in place of a mistyped one: hosts may lose data */
	/* A typical use, as it follows "holdfast " in a shell. */
	const char *example;
	/* Runs a command that parses its own options, and so must be the first argument. */
	cli_main_fn *main;
	const struct cli_opt *own_opts; /* for help and completion; or NULL */
};

/* Both end with a row without a name, which the maximum counts, too. */
enum { CLI_OPTS_MAX = 32, CLI_CMDS_MAX = 96 };
extern const struct cli_opt cli_opts[];
extern const struct cli_cmd cli_cmds[];

/*
 * Returns how many words of the command's name the arguments begin with. *words gets their total.
 * A synonym, such as "ls" for "list", counts as the word.
 */
unsigned cli_words_typed(const struct cli_cmd *c, int argc, char **argv, unsigned *words);
/* Returns the command that the arguments begin with, or NULL. */
const struct cli_cmd *cli_find(int argc, char **argv);

#endif
