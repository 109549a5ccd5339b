/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/health/problem_text.h"

#include <assert.h>
#include <ctype.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/json.h"
#include "target/runtime/base/utf8.h"

/* In bytes. A line of a mail has at most 998 (RFC 5322 2.1.1). */
enum { MEMBER_MAX = 900, SUBJECT_MAX = 512, LABEL_MAX = 80 };
enum { BODY_INDENT = 2, WRAP_INDENT = 4 };

static void put_quoted(FILE *f, const char *word)
{
	bool plain = *word;

	for (const char *c = word; *c; c++)
		plain &= isalnum((unsigned char)*c) || strchr("_-.:/@", *c);
	if (plain) {
		(void)fputs(word, f);
		return;
	}
	(void)fputc('\'', f);
	for (const char *c = word; *c; c++)
		(void)(*c == '\'' ? fputs("'\\''", f) : fputc(*c, f));
	(void)fputc('\'', f);
}

json_t *problem_command_line(const char *template, const char *word)
{
	char *line = NULL;
	size_t len;
	FILE *f = template ? open_memstream(&line, &len) : NULL;
	json_t *command;

	if (!f)
		return json_null();
	for (const char *at; (at = strstr(template, "%s")); template = at + 2) {
		(void)fprintf(f, "%.*s%s", (int)(at - template), template,
			      *word == '-' ? "-- " : "");
		put_quoted(f, word);
	}
	(void)fputs(template, f);
	command = fclose(f) ? json_null() : json_text(line);
	free(line);
	return command;
}

json_t *problem_group(const char *name, const char *advice, const char *fmt, ...)
{
	char raw[MEMBER_MAX], line[MEMBER_MAX / 2], printable_name[MEMBER_MAX / 3];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(raw, sizeof(raw), fmt, ap);
	va_end(ap);
	utf8_printable(raw, line, sizeof(line));
	utf8_printable(name, printable_name, sizeof(printable_name));
	return json_pack("{s:o, s:o, s:s?}", "text", json_text(line), "name",
			 json_text(printable_name), "advice", advice);
}

static json_t *title_json(const char *template, const char *subject)
{
	const char *at = strstr(template, "%s");
	char name[SUBJECT_MAX];

	if (!at)
		return json_string(template);
	utf8_printable(subject, name, sizeof(name));
	return json_sprintf("%.*s%s%s", (int)(at - template), template, name, at + 2);
}

json_t *problem_describe(json_t *o, enum problem_kind kind, const char *subject,
			 const char *argument)
{
	const struct problem_row *row = &problem_rows[kind];
	const struct problem_row *general = &problem_rows[problem_kind_general(kind)];

	assert(row->name);
	argument = argument ?: subject;
	json_object_set_new(o, "title", title_json(row->title, subject));
	json_put_string(o, "effect", row->effect ?: general->effect);
	json_put_string(o, "action", row->action);
	json_put_string(o, "advice", row->action);
	json_object_set_new(o, "commands", json_array());
	for (unsigned i = 0; i < PROBLEM_COMMANDS_MAX && row->commands[i].line; i++)
		problem_add_command(o, row->commands[i].purpose,
				    problem_command_line(row->commands[i].line, argument));
	json_object_set_new(o, "repair", problem_command_line(row->repair, argument));
	/* An error message about a LUN has only the advice. */
	if (row->part == PART_TROUBLES && row->repair)
		json_object_set_new(o, "advice",
				    json_sprintf("%s The repair is '%s'.",
						 json_get_text(o, "advice"),
						 json_get_text(o, "repair")));
	return o;
}

void problem_add_command(json_t *o, const char *purpose, json_t *line)
{
	if (!json_is_string(line))
		return;
	json_object_set_new(o, "advice",
			    json_sprintf("%s To %s, run '%s'.", json_get_text(o, "advice"), purpose,
					 json_string_value(line)));
	json_array_append_new(json_object_get(o, "commands"),
			      json_pack("{s:s, s:o}", "purpose", purpose, "command", line));
}

void problem_replace_advice(json_t *o, const char *advice)
{
	if (!advice || !*advice)
		return;
	json_object_set_new(o, "advice", json_text(advice));
	json_put_string(o, "action", NULL);
	json_object_set_new(o, "commands", json_array());
}

void problem_copy_words(json_t *to, const json_t *from)
{
	static const char *const members[] = { "title",	   "effect", "detail", "action",
					       "commands", "advice", "repair" };

	for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++)
		if (json_object_set_new(to, members[i],
					json_deep_copy(json_object_get(from, members[i]))))
			json_object_del(to, members[i]);
}

/* Prints nothing for an empty text. A word is never broken. */
static void print_line(struct problem_output out, int indent, const char *label, const char *text)
{
	char line[MEMBER_MAX];
	int column;

	if (!*text)
		return;
	utf8_printable(label, line, LABEL_MAX);
	column = fprintf(out.file, "%*s%s:", out.indent + indent, "", line);
	utf8_printable(text, line, sizeof(line));
	for (char *rest = line, *word; (word = strsep(&rest, " "));) {
		if (out.columns && word != line && (size_t)column + strlen(word) >= out.columns)
			column = fprintf(out.file, "\n%*s%s", out.indent + WRAP_INDENT, "", word) -
				 1;
		else
			column += fprintf(out.file, " %s", word);
	}
	(void)fputc('\n', out.file);
}

void problem_print_advice(struct problem_output out, const json_t *problem)
{
	const char *action = json_get_text(problem, "action");
	const json_t *command;
	char label[LABEL_MAX];
	size_t i;

	print_line(out, BODY_INDENT, "advice", *action ? action : json_get_text(problem, "advice"));
	out.columns = 0; /* so that commands can be copied */
	json_array_foreach(json_object_get(problem, "commands"), i, command) {
		(void)snprintf(label, sizeof(label), "to %s", json_get_text(command, "purpose"));
		print_line(out, BODY_INDENT, label, json_get_text(command, "command"));
	}
	print_line(out, BODY_INDENT, "repair", json_get_text(problem, "repair"));
}

void problem_print(struct problem_output out, const char *label, const json_t *problem)
{
	const char *title = json_get_text(problem, "title"), *text = json_get_text(problem, "text");
	char headline[2 * MEMBER_MAX];

	(void)snprintf(headline, sizeof(headline), "%s. %s", title,
		       json_get_text(problem, "effect"));
	print_line(out, 0, label, *title ? headline : text);
	if (*title)
		print_line(out, BODY_INDENT, "detail",
			   json_string_value(json_object_get(problem, "detail")) ?: text);
	problem_print_advice(out, problem);
}
