/* SPDX-License-Identifier: Apache-2.0 */
/* iSCSI names (RFC 7143 4.2.7), and the patterns for them. Pure. */
#ifndef TARGET_ISCSI_NAME_H
#define TARGET_ISCSI_NAME_H

#include <stdbool.h>
#include <stddef.h>

#include "target/iscsi/login.h"

/*
 * Checks an iqn., eui. or naa. name and writes it to out in lower case. Returns false, with out
 * unchanged, if it is invalid. It does not check the date of an iqn. name and allows '_', because
 * existing names break both rules. It refuses characters that could confuse a log line or a
 * TransportID.
 */
bool name_normalize(const char *in, char out[ISCSI_NAME_MAX + 1]);

/*
 * The same for TargetName, which may also be a legacy name: any text of the characters of an iqn.
 * name. tgt serves such names, and hosts that have moved from it still use them.
 */
bool name_normalize_target(const char *in, char out[ISCSI_NAME_MAX + 1]);

enum { NAME_PATTERN_MAX = 255 };

/*
 * Matches a shell pattern: *, ?, [a-z], [!a-z], \x. ASCII letters match in either case. Takes at
 * most |pattern| x |name| steps.
 */
bool name_match(const char *pattern, const char *name);

/*
 * Returns whether the pattern matches any name at all that name_normalize() takes.
 * Longer ones than NAME_PATTERN_MAX bytes always may.
 */
bool name_possible(const char *pattern);

/*
 * Writes a name that represents all names that the pattern matches: wildcards become rare letters.
 * A plain name represents itself. The result need not be a valid iSCSI name.
 */
void name_sample(const char *pattern, char name[ISCSI_NAME_MAX + 1]);

/* For a pair of positions in two patterns: the start of the shortest name matching both rests. */
struct name_step {
	size_t len; /* of that name, plus 1; 0: there is none */
	size_t next;
	char letter; /* 0: a '*' ends */
};

/*
 * Writes the shortest name that both patterns match, and returns whether there is one of at most
 * ISCSI_NAME_MAX bytes. steps: zeroed scratch space of (|a| + 1) x (|b| + 1) elements.
 */
bool name_common(const char *a, const char *b, struct name_step *steps,
		 char name[ISCSI_NAME_MAX + 1]);

/* Returns the index of the target with that name in env, or -1. */
int name_find_target(const struct login_env *env, const char *name);

#endif
