/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/cli_help.h"

#include <limits.h>
#include <string.h>

#include "target/base/nearest.h"
#include "target/tools/cli/cli_doctor.h"
#include "target/tools/cli/terminal/cli_error.h"

enum { EXIT_USAGE = 2, TEXT_AT = 35, WIDTH = 79 };

/* ---- arguments and options ------------------------------------------------------------------- */

/* Those that cli.c handles for all commands. */
static const struct cli_opt common_opts[] = {
	{ "socket", 's', .arg = "PATH",
	  .help = "the daemon's control socket (default " CLI_CONTROL ")" },
	{ "json", 'j', .help = "print JSON" },
	{ "wide", 'w', .help = "print all table columns, regardless of the terminal width" },
	{ "version", 'V', .help = "print the version" },
	{ "help", 'h', .help = "print this help" },
	{ NULL },
};

static bool has_option(const struct cli_cmd *c, const struct cli_opt *o)
{
	if (!c)
		return true;
	if (o->bit)
		return c->opts & o->bit;
	return o->c != 'V' && (o->c == 'h' || !(c->import || c->change == cli_help));
}

const struct cli_opt *cli_option(const struct cli_cmd *c, unsigned i)
{
	const struct cli_opt *const tables[] = { cli_opts, common_opts };

	if (c && c->main)
		return c->own_opts && c->own_opts[i].name ? &c->own_opts[i] : NULL;
	for (unsigned t = 0; t < sizeof(tables) / sizeof(tables[0]); t++)
		for (const struct cli_opt *o = tables[t]; o->name; o++)
			if (has_option(c, o) && !i--)
				return o;
	return NULL;
}

char *cli_arguments(const struct cli_cmd *c, char buf[CLI_SYNOPSIS_MAX])
{
	static const char *const luns[] = { "", [LUN_OPTIONAL] = "[LUN]", [LUN_NEEDED] = "LUN" };

	snprintf(buf, CLI_SYNOPSIS_MAX, "%s%s%s", c->args ?: luns[c->lun], c->file ? " [FILE]" : "",
		 c->import ? "FILE" : "");
	return buf;
}

/* Returns the length of "pr history, witness log: " at the start of an option's help, or 0. */
static size_t label_length(const char *text)
{
	const char *end = strstr(text, ": ");

	for (const struct cli_cmd *c = cli_cmds; end && c->name; c++)
		if (!strncmp(text, c->name, strlen(c->name)) && strchr(":,", text[strlen(c->name)]))
			return (size_t)(end + 2 - text);
	return 0;
}

/* Writes the part of an option's help that is labelled with the command, or all of it. */
static void option_text(const struct cli_cmd *c, const char *help, char *buf, size_t size)
{
	snprintf(buf, size, "%s", help);
	for (const char *part = help, *end; c && part; part = end ? end + 2 : NULL) {
		const size_t label = label_length(part);

		for (end = strstr(part, "; "); end && !label_length(end + 2);)
			end = strstr(end + 2, "; ");
		if (memmem(part, label, c->name, strlen(c->name)))
			snprintf(buf, size, "%.*s", (int)((end ?: strchr(part, 0)) - part - label),
				 part + label);
	}
}

/* ---- help ------------------------------------------------------------------------------------ */

/* Prints the text from column `indent` on, and ends the line. at: the present column. */
static void put_wrapped(FILE *out, size_t at, size_t indent, const char *text)
{
	while (*text) {
		size_t n = strlen(text), room = WIDTH - indent;

		if (n > room)
			for (n = room; n && text[n] != ' ';)
				n--;
		n = n ?: strcspn(text, " ");
		if (at && at >= indent) {
			fputc('\n', out);
			at = 0;
		}
		fprintf(out, "%*s%.*s", (int)(indent - at), "", (int)n, text);
		at = WIDTH;
		text += n + (text[n] == ' ');
	}
	fputc('\n', out);
}

/* Returns the number of columns. */
static size_t put_synopsis(FILE *out, const char *before, const struct cli_cmd *c)
{
	char args[CLI_SYNOPSIS_MAX];

	cli_arguments(c, args);
	return (size_t)fprintf(out, "%s%s%s%s%s", before, c->name, c->force ? " --force" : "",
			       *args ? " " : "", args);
}

/* group: their first word, or NULL for all. */
static void put_commands(FILE *out, char **group)
{
	unsigned words;

	fputs("commands (LUN is a LUN's name, or TARGET/NUMBER):\n", out);
	for (const struct cli_cmd *c = cli_cmds; c->name; c++)
		if (!group || cli_words_typed(c, 1, group, &words))
			put_wrapped(out, put_synopsis(out, "  ", c), TEXT_AT, c->help);
}

static void put_options(FILE *out, const struct cli_cmd *c)
{
	const struct cli_opt *o;

	for (unsigned i = 0; (o = cli_option(c, i)); i++) {
		char text[512], letter[8] = "    ";
		int at;

		if (!i)
			fputs("\noptions:\n", out);
		if (o->c < 256)
			snprintf(letter, sizeof(letter), "-%c, ", o->c);
		at = fprintf(out, "  %s--%s%s%s", letter, o->name, o->arg ? " " : "", o->arg ?: "");
		option_text(c, o->help, text, sizeof(text));
		put_wrapped(out, (size_t)at, TEXT_AT, text);
	}
}

static const char more[] = "\n'holdfast help COMMAND' shows a command's options and an example.\n"
			   "'ls' stands for 'list'; 'add' and 'create' stand for each other.\n";

void cli_usage(FILE *out)
{
	fputs("usage: holdfast [--socket PATH] [--json] COMMAND\n\n", out);
	put_commands(out, NULL);
	put_options(out, NULL);
	fputs(more, out);
}

static void put_command(FILE *out, const struct cli_cmd *c)
{
	put_synopsis(out, "usage: holdfast ", c);
	fputs("\n\n", out);
	put_wrapped(out, 0, 2, c->help);
	put_options(out, c);
	if (c->example)
		fprintf(out, "\nexample:\n  holdfast %s\n", c->example);
	fprintf(out, "\n%s\n",
		c->main == cli_doctor ? "'holdfast doctor --help' shows the options."
				      : "holdfast(8) has the details.");
}

/* Whether some command begins with this word. */
static bool is_group(char **word)
{
	unsigned words;

	for (const struct cli_cmd *c = cli_cmds; c->name; c++)
		if (cli_words_typed(c, 1, word, &words))
			return true;
	return false;
}

int cli_help_words(int argc, char **argv)
{
	const struct cli_cmd *c = cli_find(argc, argv);

	if (c) {
		put_command(stdout, c);
	} else if (!argc) {
		cli_usage(stdout);
	} else if (argc == 1 && is_group(argv)) {
		put_commands(stdout, argv);
		fputs(more, stdout);
	} else {
		cli_unknown(argc, argv);
		return EXIT_USAGE;
	}
	return 0;
}

int cli_help(const struct cli_args *args)
{
	return cli_help_words(args->n, args->v);
}

int cli_help_option(int argc, char **argv)
{
	int group = 0;

	/* Words that are no command get the general help, as they always did. */
	for (int i = 1; i < argc; i++) {
		if (cli_find(argc - i, argv + i))
			return cli_help_words(argc - i, argv + i);
		if (is_group(argv + i))
			group = i;
	}
	return cli_help_words(group > 0, argv + group);
}

/* ---- mistakes -------------------------------------------------------------------------------- */

/*
 * Returns the command that was most likely meant by a word in the place of the second one of a
 * group, or by the whole text if there is no such group; or -1.
 */
static int meant(const char *group, const char *typed)
{
	const char *names[CLI_CMDS_MAX];
	size_t len = group ? strlen(group) : 0;
	unsigned n;

	for (n = 0; cli_cmds[n].name; n++) {
		const char *name = cli_cmds[n].name;
		bool in = group && !strncmp(name, group, len) && name[len] == ' ';

		names[n] = in ? name + len + 1 : group ? "" : name;
	}
	return nearest_word(typed, names, sizeof(names[0]), n);
}

/* Writes the commands that begin with this word. Returns buf. */
static const char *expected(char **word, char *buf, size_t size)
{
	size_t len = 0;
	unsigned words;

	*buf = '\0';
	for (const struct cli_cmd *c = cli_cmds; c->name && len < size; c++)
		if (cli_words_typed(c, 1, word, &words) && !c->unsought)
			len += (size_t)snprintf(buf + len, size - len, "%s '%s'",
						len ? " or" : "expected", c->name);
	return buf;
}

void cli_unknown(int argc, char **argv)
{
	const bool group = is_group(argv);
	char typed[128], list[512];
	int near;

	if (cli_find(argc, argv)) {
		cli_fail(TXN_BAD_ARGUMENT,
			 "'%s' must be the first argument, because it does not use the daemon "
			 "('holdfast %s --help' shows its options)",
			 argv[0], argv[0]);
		return;
	}
	if (group && argc == 1) {
		cli_fail(TXN_BAD_ARGUMENT, "'%s' is an incomplete command (%s)", argv[0],
			 expected(argv, list, sizeof(list)));
		return;
	}
	snprintf(typed, sizeof(typed), "%s%s%s", argv[0], argc > 1 ? " " : "",
		 argc > 1 ? argv[1] : "");
	near = group ? meant(argv[0], argv[1]) : meant(NULL, typed);
	if (near < 0 && !group)
		near = meant(NULL, argv[0]);
	if (near >= 0 && !cli_cmds[near].unsought)
		cli_fail(TXN_BAD_ARGUMENT, "unknown command '%s'; did you mean '%s'?", typed,
			 cli_cmds[near].name);
	else if (near < 0 && group)
		cli_fail(TXN_BAD_ARGUMENT, "unknown command '%s' (%s)", typed,
			 expected(argv, list, sizeof(list)));
	else
		cli_fail(TXN_BAD_ARGUMENT,
			 "unknown command '%s'; 'holdfast --help' shows the commands", typed);
}

/* name: a word of a synopsis. */
static void describe_flaw(const char *name, const char *value, char flaw[CLI_FLAW_MAX])
{
	const bool path = strstr(name, "FILE") || strstr(name, "STREAM");
	json_t *utf8 = json_string(value);
	const char *is = NULL;

	if (!*value)
		is = "empty (expected a value; is a shell variable not set?)";
	else if (strlen(value) >= PATH_MAX && !strchr(name, '=')) /* a list may be long */
		is = path ? "too long (expected a path)" : "too long (expected a name or number)";
	else if (!utf8 && !path)
		is = "in another encoding (expected UTF-8)";
	json_decref(utf8);
	name += *name == '[';
	if (is)
		snprintf(flaw, CLI_FLAW_MAX, "the argument %.*s is %s", (int)strcspn(name, "]."),
			 name, is);
}

void cli_find_flaw(const struct cli_cmd *c, int argc, char **argv, char flaw[CLI_FLAW_MAX])
{
	char synopsis[CLI_SYNOPSIS_MAX], *rest;
	const char *name = strtok_r(cli_arguments(c, synopsis), " ", &rest);

	*flaw = '\0';
	for (int i = 0; i < argc && name && !*flaw; i++) {
		describe_flaw(name, argv[i], flaw);
		/* A repeated argument leaves the last one to the word that follows it. */
		if (!strstr(name, "...") || (*rest && i == argc - 2))
			name = strtok_r(NULL, " ", &rest);
	}
}
