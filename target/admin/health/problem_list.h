/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The problems that the checks find while a status is collected. A check calls problem_raise(). The
 * member "problems" of the status, and the "warnings" of its parts (holdfast-control(7)), are made
 * from the list. One thread for each list.
 *
 * A problem's key is "LEVEL/PART/SUBJECT/NAME". NAME is that of its first stage, less the prefix
 * of its part. Keys are stored and sent to other gateways, so they never change.
 */
#ifndef TARGET_HEALTH_PROBLEM_LIST_H
#define TARGET_HEALTH_PROBLEM_LIST_H

#include <jansson.h>
#include <stdint.h>

#include "target/admin/health/problem_kinds.h"

enum { PROBLEM_TEXT_MAX = 900 }; /* a line of a mail has at most 998 bytes (RFC 5322 2.1.1) */

/* Only `kind` is required. */
struct problem {
	enum problem_kind kind;
	const char *subject; /* the LUN, host, job or server that has it */
	bool critical;
	uint64_t degree;   /* rises when it gets worse, which ends an acknowledgement */
	bool shows_degree; /* its warning has "degree" even if that is 0 */

	const char *instance; /* ends the key, if a subject can have several of this kind */
	const char *path;     /* of state_dir or the configuration file */
	const char *lun;      /* of a host or a backup job */
	int64_t since;	      /* the last backup of that LUN, in seconds since 1970 */

	const char *argument;		  /* of its commands, in place of the subject */
	const char *cause;		  /* its "detail", if the title says the rest of the text */
	const char *advice;		  /* replaces the action and the commands of its kind */
	struct problem_command command;	  /* a further one, with its line complete */
	const char *repair;		  /* replaces that of its kind; "": it has none */
	bool repair_is_useless;		  /* at present, so "problems" does not offer it */
	const char *group, *group_advice; /* the text and advice for problem_group() */

	unsigned grace_s; /* replaces that of its kind */
	bool no_grace;
	bool covered; /* by another problem, so it is only a warning of its part */
	/* For a kind that the table lacks. `kind` then gives only the words, and is optional. */
	struct {
		const char *name;
		enum problem_part part;
	} unlisted;

	const char *text; /* set by problem_raise() */
};

/* All zeros is an empty list. */
struct problem_list {
	struct problem *items;
	unsigned count, capacity;
	json_t *strings; /* owns those of the items */
	bool incomplete; /* memory was out */
};

/* Appends a copy of the problem and its strings, with one line of text. Write full IQNs. */
void problem_raise(struct problem_list *list, const struct problem *problem, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* The first with this subject and any case of this kind, valid until the next raise; or NULL. */
struct problem *problem_list_find(const struct problem_list *list, enum problem_kind kind,
				  const char *subject);
void problem_list_free(struct problem_list *list);

/* These three return a new reference, or NULL if memory is out. */

/* "problems", for problems_publish(). One with "grace_s" is normal for so many seconds. */
json_t *problem_list_json(const struct problem_list *list);
/* "warnings": those raised since the list's count was `first`, in the form of their part. */
json_t *problem_warnings_json(const struct problem_list *list, unsigned first);
/* The same for a part that is a single warning, or null. */
json_t *problem_warning_json(const struct problem_list *list, unsigned first);

/*
 * Some kinds are stages of one problem, such as lun_nearly_full and lun_full. They have the same
 * key after the level, and a worse stage has a higher degree. For an item of "problems", this
 * returns an ID that differs for each stage, and the degree within that stage.
 */
struct problem_stage {
	char id[2048];
	uint64_t degree;
};
struct problem_stage problem_stage_of(const json_t *problem);
/* The kind in a key without its level. PROBLEM_NONE: unknown, or it ends with a name or a text. */
enum problem_kind problem_kind_of_id(const char *id);

#endif
