/* SPDX-License-Identifier: Apache-2.0 */
/* The commands and options of `holdfast`: a row for each. One thread. */
#ifndef TARGET_CLI_CMD_H
#define TARGET_CLI_CMD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/import/import.h"

struct schema;
struct schema_key;

/*
 * An option. Commands may share its name if they agree on `c` and on whether it has a value. Lists
 * of options end with one without a name.
 */
struct cli_opt {
	const char *name; /* --name; in a request with '_' for '-' */
	int c; /* a letter is the short option; values from 256 on are for a cli_main_fn */
	const char *arg; /* what its value is called, or NULL if it has none */
	/* Returns a new reference, or NULL if the text is not `expected`. Default: any UTF-8. */
	json_t *(*value)(const char *text);
	const char *expected, *help;
	bool local; /* is not sent to the daemon */
};

/* argv[0] is the command's name. Returns the exit status. */
typedef int cli_main_fn(int argc, char **argv);

struct cli_cmd {
	const char *name;
	/*
	 * The synopsis, such as "LUN [SIZE] [KEY=VALUE...]", or NULL. It gives the number of
	 * arguments, their completion, and in lower case their members in the request.
	 */
	const char *args;
	int min;		    /* if a short form has fewer arguments than the synopsis */
	const struct cli_opt *opts; /* or NULL */
	/* What KEY may be: the keys of a section of the configuration, and others. Or NULL. */
	const struct schema *(*keys)(void);
	const struct cli_opt *own_keys;
	const char *common; /* of many keys, those that the help shows first, such as "size path" */
	const struct cli_opt *defaults; /* help: that of a key, if it is not the file's; or NULL */
	bool restores;			/* keys come from a backup */
	const char
		*except; /* those of the section that the command refuses, such as "size online" */
	bool clones;	 /* it also refuses those that follow from the origin */
	bool force;	 /* needs --force or --dry-run */
	bool checks_force; /* its function checks that, with cli_is_confirmed() */
	bool file;	   /* sends the JSON document in FILE, or from standard input */
	const char *help;
	void (*show)(FILE *out, json_t *result);
	/* Reads a file that must be given, and asks no daemon. */
	enum import_result (*import)(const char *file, FILE *out, FILE *errors);
	/* For arguments that are not sent as strings. Returns whether they are valid. */
	bool (*request)(json_t *rq, char **v, int n);
	cli_change_fn *change; /* runs the whole command, in place of one request and show() */
	bool top;	       /* asks again and again: cli_top() */
	bool unsought;	       /* never proposed in place of a mistyped one: hosts may lose data */
	/* A typical use, as it follows "holdfast " in a shell. */
	const char *example;
	/* Runs a command that parses its own options, and so must be the first argument. */
	cli_main_fn *main;
};

/* It ends with a row without a name, which the maximum counts, too. */
enum { CLI_CMDS_MAX = 256 };
extern const struct cli_cmd cli_cmds[];

/* ---- what follows from the rows (cli_syntax.c) ----------------------------------------------- */

/*
 * Returns how many words of the command's name the arguments begin with. *words gets their total.
 * A synonym, such as "ls" for "list", counts as the word.
 */
unsigned cli_words_typed(const struct cli_cmd *c, int argc, char **argv, unsigned *words);
/* Returns the command that the arguments begin with, or NULL. */
const struct cli_cmd *cli_find(int argc, char **argv);

enum { CLI_WORD_MAX = 64 };
int cli_min_arguments(const struct cli_cmd *c);
/* Writes the name of argument i of n, without brackets and dots. False: it is one too many. */
bool cli_argument(const struct cli_cmd *c, int i, int n, char name[CLI_WORD_MAX]);

/* These return NULL if there is no such option. c NULL: of all commands without a `main`. */
const struct cli_opt *cli_option(const struct cli_cmd *c, unsigned i);
const struct cli_opt *cli_option_named(const struct cli_cmd *c, const char *name);
/*
 * getopt_long(3) for these options, with the abbreviations of all releases. Returns -1, or '?'
 * after a message; or else sets *found and returns its `c`.
 */
int cli_getopt(const struct cli_cmd *c, int argc, char **argv, const struct cli_opt **found);

/* Calls back for each of c->keys that the command accepts. name: KEY or SECTION.KEY. */
typedef void cli_key_fn(void *arg, const char *name, const struct schema_key *k);
void cli_each_key(const struct cli_cmd *c, cli_key_fn *fn, void *arg);

#endif
