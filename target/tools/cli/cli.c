/* SPDX-License-Identifier: Apache-2.0 */
/*
 * holdfast: the command line. It sends one command to the control socket and shows the answer. Some
 * commands do without the daemon.
 */
#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "target/base/utf8.h"
#include "target/tools/cli/query/cli_ask.h"
#include "target/tools/cli/commands/cli_change.h"
#include "target/tools/cli/query/cli_check.h"
#include "target/tools/cli/cli_cmd.h"
#include "target/tools/cli/terminal/cli_document.h"
#include "target/tools/cli/terminal/cli_error.h"
#include "target/tools/cli/cli_help.h"
#include "target/tools/cli/query/cli_pair.h"
#include "target/tools/cli/query/cli_show.h"
#include "target/tools/cli/terminal/cli_table.h"
#include "target/tools/cli/query/cli_top.h"
#include "target/tools/cli/query/cli_witness.h"
#include "target/config/config_text.h"

enum { EXIT_REFUSED = 1, EXIT_USAGE = 2, EXIT_UNKNOWN = 3, EXIT_INCOMPLETE = 4 };

struct cli {
	const char *socket;
	bool json, wide;
	unsigned given; /* enum cli_opt_bit: the options on the command line */
	const struct cli_cmd *cmd;
	const char *since; /* a time or a snapshot, depending on the command */
	const char *file;  /* of a command that imports one */
	char **args;	   /* of a command that has names for them */
	int nargs;
	json_t *rq;		      /* the request */
	char size[1 + TEXT_SIZE_MAX]; /* replaces the argument SIZE or +SIZE */
	char flaw[CLI_FLAW_MAX];      /* of an argument: shown if the command fails */
};

/* ---- command line ---------------------------------------------------------------------------- */

static int take_lun(struct cli *cli, const char *text)
{
	json_t *lun = json_string(text);

	if (!lun) {
		cli_fail(TXN_BAD_ARGUMENT,
			 "the argument is not valid UTF-8 (expected TARGET/LUN, or the name "
			 "of a LUN)");
		return EXIT_USAGE;
	}
	json_object_set_new(cli->rq, "lun", lun);
	return -1;
}

/* Reports options that the command does not support, and a missing --force. */
static int check_options(const struct cli *cli)
{
	for (unsigned i = 0; cli_opts[i].name; i++) {
		if (cli->given & cli_opts[i].bit && !(cli->cmd->opts & cli_opts[i].bit)) {
			cli_fail(TXN_BAD_ARGUMENT, "'%s' has no option --%s", cli->cmd->name,
				 cli_opts[i].name);
			return EXIT_USAGE;
		}
	}
	if (cli->cmd->import && cli->json) {
		cli_fail(TXN_BAD_ARGUMENT, "'%s' has no option --json", cli->cmd->name);
		return EXIT_USAGE;
	}
	if (cli->cmd->force && !(cli->given & (OPT_FORCE | OPT_DRY_RUN))) {
		cli_fail(TXN_BAD_ARGUMENT, "'%s' takes something away: confirm it with --force%s",
			 cli->cmd->name,
			 cli->cmd->opts & OPT_DRY_RUN ? ", or use --dry-run to see the result"
						      : "");
		return EXIT_USAGE;
	}
	return -1;
}

/* Gives a size its canonical spelling. The command itself refuses what is no size at all. */
static bool take_size(struct cli *cli, char **arg)
{
	const bool relative = **arg == '+';
	char why[TEXT_WHY_MAX];

	cli->size[0] = '+';
	if (text_size_typed(*arg + relative, cli->size + 1, why) == cli->size + 1)
		*arg = cli->size + !relative;
	if (*why)
		cli_fail(TXN_BAD_ARGUMENT, "found size \"%s\": %s", *arg + relative, why);
	return !*why;
}

/* Takes all arguments of a command that has names for them. */
static int take_args(struct cli *cli, int argc, char **argv)
{
	if (argc < cli->cmd->min || argc > cli->cmd->max) {
		cli_fail(TXN_BAD_ARGUMENT, "'%s' %s (expected: holdfast %s%s%s)", cli->cmd->name,
			 argc < cli->cmd->min ? "needs more arguments" : "takes fewer arguments",
			 cli->cmd->name, *cli->cmd->args ? " " : "", cli->cmd->args);
		return EXIT_USAGE;
	}
	cli->args = argv;
	cli->nargs = argc;
	if (cli->cmd->sized && argc == cli->cmd->max && !take_size(cli, &argv[argc - 1]))
		return EXIT_USAGE;
	if (!cli->cmd->request || cli->cmd->request(cli->rq, argv, argc))
		return check_options(cli);
	for (int i = 0; i < argc; i++) {
		json_t *text = json_string(argv[i]);

		json_decref(text);
		if (text)
			continue;
		cli_fail(TXN_BAD_ARGUMENT, "an argument is not valid UTF-8");
		return EXIT_USAGE;
	}
	cli_fail(TXN_BAD_ARGUMENT, "'%s' does not take that (expected: holdfast %s %s)",
		 cli->cmd->name, cli->cmd->name, cli->cmd->args);
	return EXIT_USAGE;
}

/* Fills in the request. Returns -1 on success, else the exit status. */
static int parse_command(struct cli *cli, int argc, char **argv)
{
	const char *file = NULL;
	unsigned words = 0;
	int rc;

	if (!argc) {
		cli_usage(stderr);
		return EXIT_USAGE;
	}
	cli->cmd = cli_find(argc, argv);
	if (!cli->cmd || cli->cmd->main) {
		cli_unknown(argc, argv);
		return EXIT_USAGE;
	}
	cli_words_typed(cli->cmd, argc, argv, &words);
	argc -= (int)words;
	argv += words;
	cli_find_flaw(cli->cmd, argc, argv, cli->flaw);
	if (cli->cmd->args)
		return take_args(cli, argc, argv);
	if (cli->cmd->lun == LUN_NEEDED && !argc) {
		cli_fail(TXN_BAD_ARGUMENT,
			 "'%s' needs a LUN (expected: holdfast %s TARGET/LUN; 'holdfast "
			 "lun list' shows them)",
			 cli->cmd->name, cli->cmd->name);
		return EXIT_USAGE;
	}
	if (cli->cmd->lun != LUN_NONE && argc) {
		rc = take_lun(cli, argv[0]);
		if (rc >= 0)
			return rc;
		argc--;
		argv++;
	}
	if (cli->cmd->import && !argc) {
		cli_fail(TXN_BAD_ARGUMENT, "'%s' needs a file (expected: holdfast %s FILE)",
			 cli->cmd->name, cli->cmd->name);
		return EXIT_USAGE;
	}
	if ((cli->cmd->file || cli->cmd->import) && argc) {
		file = cli->file = argv[0];
		argc--;
		argv++;
	}
	if (argc) {
		cli_fail(TXN_BAD_ARGUMENT, "unexpected argument '%s' after '%s'", argv[0],
			 cli->cmd->name);
		return EXIT_USAGE;
	}
	rc = check_options(cli);
	if (rc < 0 && cli->cmd->file) {
		json_t *doc = cli_document(file);

		if (!doc)
			return EXIT_REFUSED;
		json_object_set_new(cli->rq, "document", doc);
	}
	return rc;
}

/* Adds an option of a command to the request. Returns -1 on success, else the exit status. */
static int take_value(struct cli *cli, const struct cli_opt *o, const char *text)
{
	json_t *v = o->value(text);

	if (!v) {
		cli_fail(TXN_BAD_ARGUMENT, "--%s: '%s' is not valid (expected %s)", o->name, text,
			 o->expected);
		return EXIT_USAGE;
	}
	json_object_set_new(cli->rq, o->member, v);
	return -1;
}

static int take_option(struct cli *cli, int c)
{
	const struct cli_opt *o = cli_opts;
	json_t *utf8;

	while (o->c != c)
		o++;
	cli->given |= o->bit;
	if (o->bit != OPT_SINCE)
		return take_value(cli, o, optarg);
	cli->since = optarg;
	utf8 = json_string(optarg);
	json_decref(utf8);
	if (utf8)
		return -1;
	cli_fail(TXN_BAD_ARGUMENT, "--since is not valid UTF-8 (expected a time or a snapshot)");
	return EXIT_USAGE;
}

/* For a command that sends --since to the daemon as a time. */
static int take_since(struct cli *cli)
{
	const struct cli_opt *o = cli_opts;

	while (o->bit != OPT_SINCE)
		o++;
	return take_value(cli, o, cli->since);
}

/*
 * Web pages and word processors change the dashes in front of an option. Skips them and returns
 * what they are called, or NULL.
 */
static const char *skip_dashes(const char **word)
{
	const char *p = *word, *end = p + strlen(p), *name = NULL;

	while (p < end) {
		const struct utf8_lookalike *l = utf8_lookalike(utf8_next(&p, end));

		if (!l || l->like != LIKE_DASH)
			break;
		name = l->name;
		*word = p;
	}
	return name;
}

static int parse(struct cli *cli, int argc, char **argv)
{
	struct option longs[2 * CLI_OPTS_MAX + 6] = {
		{ "socket", required_argument, NULL, 's' }, { "json", no_argument, NULL, 'j' },
		{ "wide", no_argument, NULL, 'w' },	    { "version", no_argument, NULL, 'V' },
		{ "help", no_argument, NULL, 'h' },
	};
	unsigned n = 5;
	int c, rc;

	for (int i = 1; i < argc; i++) {
		const char *word = argv[i], *dash = skip_dashes(&word);

		if (!dash)
			continue;
		cli_fail(TXN_BAD_ARGUMENT, "'%s' begins with %s (expected --%s)", argv[i], dash,
			 word);
		return EXIT_USAGE;
	}
	for (const struct cli_opt *o = cli_opts; o->name; o++) {
		int arg = o->arg ? required_argument : no_argument;

		longs[n++] = (struct option){ o->name, arg, NULL, o->c };
		if (o->abbreviation)
			longs[n++] = (struct option){ o->abbreviation, arg, NULL, o->c };
	}
	while ((c = getopt_long(argc, argv, "s:jwfnFVh", longs, NULL)) != -1) {
		switch (c) {
		case 's':
			cli->socket = optarg;
			break;
		case 'j':
			cli->json = true;
			break;
		case 'w':
			cli->wide = true;
			break;
		case 'V':
			printf("holdfast %s\n", HOLDFAST_VERSION);
			return 0;
		case 'h':
			return cli_help_option(argc, argv);
		case '?':
			fputs("holdfast: 'holdfast --help' shows the options\n", stderr);
			return EXIT_USAGE;
		default:
			rc = take_option(cli, c);
			if (rc >= 0)
				return rc;
			break;
		}
	}
	rc = parse_command(cli, argc - optind, argv + optind);
	return rc < 0 && cli->since && !cli->cmd->change ? take_since(cli) : rc;
}

/* ---- the answer ------------------------------------------------------------------------------ */

/* Returns the exit status of a command that has printed all it had. */
static int written(void)
{
	if (!fflush(stdout) && !ferror(stdout))
		return 0;
	cli_fail(TXN_FILE, "cannot write the output: %s", strerror(errno));
	return EXIT_REFUSED;
}

/* A dry run that was refused still shows what would change, if --force is all that it needs. */
static void show_forced(const struct cli *cli)
{
	json_t *answer, *result;

	json_object_set_new(cli->rq, "force", json_true());
	answer = cli_ask(cli->socket, cli->rq);
	result = json_is_true(cli_at(answer, "ok")) ? cli_at(answer, "result") : NULL;
	if (result) {
		puts("with --force:");
		cli->cmd->show(stdout, result);
	}
	json_decref(answer);
}

static void attach_unfinished(json_t *result)
{
	json_t *unfinished = cli_at(result, "unfinished");
	struct txn_error e = { .kind = TXN_OK };

	if (!json_array_size(unfinished))
		return;
	txn_fail_details(&e, TXN_UNFINISHED, NULL, json_incref(unfinished));
	cli_error_keep(&e);
	cli_error_attach(result);
	txn_error_free(&e);
}

static int show(const struct cli *cli, json_t *answer)
{
	json_t *result = cli_result(answer);
	const char *code = json_string_value(cli_at(answer, "code")) ?: "";

	if (!result) {
		if (cli->cmd->show == cli_show_reload && !strcmp(code, "refused") && !cli->json &&
		    (cli->given & (OPT_DRY_RUN | OPT_FORCE)) == OPT_DRY_RUN)
			show_forced(cli);
		return EXIT_REFUSED;
	}
	if (!(cli->given & OPT_DRY_RUN))
		attach_unfinished(result);
	if (cli->json)
		cli_show_json(stdout, result);
	else
		cli->cmd->show(stdout, result);
	if (written())
		return EXIT_REFUSED;
	return !(cli->given & OPT_DRY_RUN) && cli_show_unfinished(result) ? EXIT_REFUSED : 0;
}

/* A monitoring system reads only stdout and the exit status. */
static int check(const struct cli *cli, json_t *answer)
{
	json_t *result = cli_at(answer, "result");

	if (!result && access(cli->socket, W_OK) && errno == EACCES) {
		puts("HOLDFAST UNKNOWN: this user may not ask the daemon");
		return EXIT_UNKNOWN;
	}
	if (!cli->json || !result)
		return cli_check(stdout, result);
	cli_show_json(stdout, result);
	return cli_check(NULL, result);
}

/* Runs a command that makes its own requests. Returns the exit status. */
static int change(const struct cli *cli)
{
	const struct cli_args args = {
		.socket = cli->socket,
		.json = cli->json,
		.dry_run = cli->given & OPT_DRY_RUN,
		.force = cli->given & OPT_FORCE,
		.generate = cli->given & OPT_GENERATE,
		.keep_previous = cli->given & OPT_KEEP_PREVIOUS,
		.mutual = cli->given & OPT_MUTUAL,
		.temporary = cli->given & OPT_TEMPORARY,
		.no_wait = cli->given & OPT_NO_WAIT,
		.no_snapshot = cli->given & OPT_NO_SNAPSHOT,
		.readonly = cli->given & OPT_READONLY,
		.target = json_string_value(json_object_get(cli->rq, "target")),
		.since = cli->since,
		.user = json_string_value(json_object_get(cli->rq, "user")),
		.v = cli->args,
		.n = cli->nargs,
	};
	int rc = cli->cmd->change(&args);

	return rc ? rc : written();
}

/* Converts another target's configuration. Returns the exit status. */
static int import(const struct cli *cli)
{
	enum import_result result;

	setlinebuf(stderr); /* remarks are printed character by character */
	result = cli->cmd->import(cli->file, stdout, stderr);
	if (result == IMPORT_FAILED || written())
		return EXIT_REFUSED;
	return result == IMPORT_INCOMPLETE ? EXIT_INCOMPLETE : 0;
}

/* Whether a failure is reported as JSON. A usage error can stop parse() before it sees --json. */
static bool wants_json_error(const struct cli *cli, int argc, char **argv)
{
	bool json = cli->json;

	for (int i = 1; i < argc && strcmp(argv[i], "--"); i++)
		json |= !strcmp(argv[i], "--json") || !strcmp(argv[i], "-j");
	return json && !(cli->given & OPT_CHECK) && !(cli->cmd && cli->cmd->import);
}

int main(int argc, char **argv)
{
	const struct cli_cmd *first = cli_find(argc - 1, argv + 1);
	struct cli cli = { .socket = CLI_CONTROL };
	unsigned columns, lines;
	json_t *answer;
	int rc;

	if (first && first->main)
		return first->main(argc - 1, argv + 1);
	cli.rq = json_object();
	rc = parse(&cli, argc, argv);
	if (cli.wide)
		cli_table_room(CLI_WIDE);
	else if (cli_terminal(&columns, &lines))
		cli_table_room(columns);

	if (rc < 0 && cli.cmd->change) {
		rc = change(&cli);
	} else if (rc < 0 && cli.cmd->import) {
		rc = import(&cli);
	} else if (rc < 0) {
		json_object_set_new(cli.rq, "cmd", json_string(cli.cmd->name));
		if (cli.given & OPT_FOLLOW) {
			rc = cli_witness_follow(cli.socket, cli.rq, cli.json);
		} else if (cli.cmd->top) {
			rc = cli_top(cli.socket, cli.rq, cli.json, cli.given & OPT_ONCE);
		} else if (cli.given & OPT_CHECK && cli_pair_is_idle(cli.socket)) {
			rc = cli_pair_check(cli.json);
		} else {
			answer = cli_ask(cli.socket, cli.rq);
			rc = cli.given & OPT_CHECK ? check(&cli, answer)
			     : answer		   ? show(&cli, answer)
						   : EXIT_REFUSED;
			json_decref(answer);
		}
	}
	if (rc && *cli.flaw)
		cli_advise(cli.flaw);
	if (rc && wants_json_error(&cli, argc, argv))
		cli_error_print_json(rc == EXIT_USAGE ? TXN_BAD_ARGUMENT : TXN_FAILED);
	json_decref(cli.rq);
	return rc;
}
