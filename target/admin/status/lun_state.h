/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The states of a LUN as people see them: one table with names and one-line descriptions. Error
 * messages, warnings, tables and JSON use its texts.
 */
#ifndef TARGET_STATUS_LUN_STATE_H
#define TARGET_STATUS_LUN_STATE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "backends/trouble.h"
#include "target/admin/health/problem_kinds.h"

struct io_errors_evidence;
struct lu;
struct lu_value;

struct lun_state {
	const char *name;	   /* "state" in JSON */
	const char *text;	   /* description, as in "LUN csv: ..." */
	enum problem_kind problem; /* PROBLEM_NONE: nothing needs to be done */
	bool unserved;		   /* no host is served */
	bool unknown;		   /* the reservations we have for it may be wrong */
	/* "critical": hosts miss something or will lose data; "warning"; NULL: all is well */
	const char *severity;
};

/*
 * The state of a LU with this value; the worst one if several apply. Call it on a reactor that has
 * v.
 */
const struct lun_state *lun_state_of(const struct lu *lu, const struct lu_value *v);

/* The state of a LU in state s that also has this trouble: the worse one. */
const struct lun_state *lun_state_worse(const struct lu *lu, const struct lun_state *s,
					enum trouble t);

/* The same with the LU's I/O errors, given the evidence of all its views. Any thread. */
const struct lun_state *lun_state_with_errors(const struct lu *lu, const struct lun_state *s,
					      const struct io_errors_evidence *e);

/* Whether all is well, but another gateway serves it. lun_open_why() tells which one. */
bool lun_state_elsewhere(const struct lun_state *s);

/* Whether this daemon has the LUN open and executes its commands. */
bool lun_state_served(const struct lun_state *s);

/* Whether its severity is "critical". */
bool lun_state_critical(const struct lun_state *s);

/* All states, the worst first. NULL: there are no more. */
const struct lun_state *lun_state_at(unsigned i);

/* Puts the words of its problem (health/problem_text.h), or a null "advice", into o. Returns o. */
json_t *lun_state_describe(json_t *o, const struct lu *lu, const struct lun_state *s);
/* The same with "state", "served" and "state_text". */
void lun_state_put(json_t *o, const struct lu *lu, const struct lun_state *s);
/* "TEXT. ADVICE", a new string. */
json_t *lun_state_warning(const struct lu *lu, const struct lun_state *s);

#endif
