/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Words a problem from its row in problem_kinds.h, and prints it. holdfast-control(7) describes the
 * members. If memory is out, members are missing, and an object may be NULL. Any thread.
 */
#ifndef TARGET_HEALTH_PROBLEM_TEXT_H
#define TARGET_HEALTH_PROBLEM_TEXT_H

#include <jansson.h>
#include <stdio.h>

#include "target/admin/health/problem_kinds.h"

/*
 * Puts "title", "effect", "action", "commands", "advice" and "repair" into o, and returns o. The
 * title names `subject`; the commands name `argument`, or if NULL `subject`.
 */
json_t *problem_describe(json_t *o, enum problem_kind kind, const char *subject,
			 const char *argument);
/* Appends a command that has other values than the subject. Takes over the string `line`. */
void problem_add_command(json_t *o, const char *purpose, json_t *line);
/* Replaces the action and the commands by advice from elsewhere, unless that is NULL or empty. */
void problem_replace_advice(json_t *o, const char *advice);
/* Makes those six members and "detail" the same as in `from`. The objects share nothing. */
void problem_copy_words(json_t *to, const json_t *from);
/* A new string, with `word` quoted for a shell in place of each %s. template NULL: null. */
json_t *problem_command_line(const char *template, const char *word);
/*
 * A new object for the member "group" of a problem, by which an alert combines the problems with
 * one cause. The text follows their number, and names the failed component: "hosts have lost their
 * paths to portal a". name: of this host or LUN. advice: for the whole group; with NULL, the alert
 * shows the first problem as an example.
 */
json_t *problem_group(const char *name, const char *advice, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

struct problem_output {
	FILE *file;
	int indent;	  /* of a problem's first line */
	unsigned columns; /* at which sentences are wrapped; 0: they are not */
};

/* Prints the advice, the commands and the repair. */
void problem_print_advice(struct problem_output out, const json_t *problem);
/* Prints "LABEL: TITLE. EFFECT" and the detail before those; without a title, "LABEL: TEXT". */
void problem_print(struct problem_output out, const char *label, const json_t *problem);

#endif
