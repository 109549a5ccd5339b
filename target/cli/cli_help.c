/* SPDX-License-Identifier: Apache-2.0 */
#include "target/cli/cli_help.h"

#include <string.h>

#include "target/base/nearest.h"
#include "target/cli/cli_cmd.h"

/* Prints a command or an option, and beside it what it does, in 80 columns. */
static void put_help(FILE *out, const char *left, const char *text)
{
	enum { TEXT_AT = 35, WIDTH = 79 };
	size_t at = (size_t)fprintf(out, "  %s", left);

	while (*text) {
		size_t n = strlen(text), room = WIDTH - TEXT_AT;

		if (n > room)
			for (n = room; text[n] != ' ';)
				n--;
		if (at >= TEXT_AT) {
			fputc('\n', out);
			at = 0;
		}
		fprintf(out, "%*s%.*s", (int)(TEXT_AT - at), "", (int)n, text);
		at = WIDTH;
		text += n + (text[n] == ' ');
	}
	fputc('\n', out);
}

void cli_usage(FILE *out)
{
	fputs("usage: holdfast [--socket PATH] [--json] COMMAND\n\n"
	      "commands (LUN is a LUN's name, or TARGET/NUMBER):\n",
	      out);
	for (unsigned i = 0; cli_cmds[i].name; i++) {
		char left[80];

		snprintf(left, sizeof(left), "%s%s%s%s%s%s", cli_cmds[i].name,
			 cli_cmds[i].force ? " --force" : "", cli_cmds[i].args ? " " : "",
			 cli_cmds[i].args ? cli_cmds[i].args : "",
			 cli_cmds[i].lun == LUN_NEEDED	   ? " LUN"
			 : cli_cmds[i].lun == LUN_OPTIONAL ? " [LUN]"
							   : "",
			 cli_cmds[i].file     ? " [FILE]"
			 : cli_cmds[i].import ? " FILE"
					      : "");
		put_help(out, left, cli_cmds[i].help);
	}
	put_help(out, "doctor URL",
		 "test whether a LUN of any iSCSI target is suitable for clusters");
	fputs("\noptions:\n", out);
	put_help(out, "-s, --socket PATH", "the daemon's control socket (default " CLI_CONTROL ")");
	put_help(out, "-j, --json", "print JSON");
	put_help(out, "-w, --wide", "print all table columns, regardless of the terminal width");
	for (unsigned i = 0; cli_opts[i].name; i++) {
		char left[80], letter[8] = "    ";

		if (cli_opts[i].c < 256)
			snprintf(letter, sizeof(letter), "-%c, ", cli_opts[i].c);
		snprintf(left, sizeof(left), "%s--%s%s%s", letter, cli_opts[i].name,
			 cli_opts[i].arg ? " " : "", cli_opts[i].arg ? cli_opts[i].arg : "");
		put_help(out, left, cli_opts[i].help);
	}
	put_help(out, "-V, --version", "print the version");
	put_help(out, "-h, --help", "print this help");
}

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

/* Prints the commands that begin with this word. */
static void print_group(char **word)
{
	const char *before = " (expected";

	for (unsigned i = 0; cli_cmds[i].name; i++) {
		unsigned words;

		if (!cli_words_typed(&cli_cmds[i], 1, word, &words) || cli_cmds[i].unsought)
			continue;
		fprintf(stderr, "%s '%s'", before, cli_cmds[i].name);
		before = " or";
	}
	fputs(")\n", stderr);
}

void cli_unknown(int argc, char **argv)
{
	char typed[128];
	bool group = false;
	int near;

	if (!strcmp(argv[0], "doctor")) {
		fputs("holdfast: 'doctor' must be the first argument, because it does not use the "
		      "daemon ('holdfast doctor --help' shows its options)\n",
		      stderr);
		return;
	}
	for (unsigned i = 0; cli_cmds[i].name; i++) {
		unsigned words;

		group |= cli_words_typed(&cli_cmds[i], 1, argv, &words) > 0;
	}
	if (group && argc == 1) {
		fprintf(stderr, "holdfast: '%s' is an incomplete command", argv[0]);
		print_group(argv);
		return;
	}
	snprintf(typed, sizeof(typed), "%s%s%s", argv[0], argc > 1 ? " " : "",
		 argc > 1 ? argv[1] : "");
	near = group ? meant(argv[0], argv[1]) : meant(NULL, typed);
	if (near < 0 && !group)
		near = meant(NULL, argv[0]);
	fprintf(stderr, "holdfast: unknown command '%s'", typed);
	if (near >= 0 && !cli_cmds[near].unsought)
		fprintf(stderr, "; did you mean '%s'?\n", cli_cmds[near].name);
	else if (near < 0 && group)
		print_group(argv);
	else
		fputs("; 'holdfast --help' shows the commands\n", stderr);
}
