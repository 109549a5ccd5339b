/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which hosts may log in to a recovered server. `holdfast recover` writes this record before the
 * daemon's first start; the daemon enforces and updates it (manage/admission.h).
 *
 * It is the file admission in state_dir. Format 1, JSON:
 *
 *	{"admission": 1, "recovery": ID, "since": TIME,
 *	 "hosts": {INITIATOR: {"state": STATE, "since": TIME, "scanned": {TARGET: true}}}}
 *
 * INITIATOR is a name or a pattern, and TIME is in seconds since 1970. Any thread; the functions
 * with a `dir` may block, and return 0 or -errno.
 */
#ifndef TARGET_CONFIG_ADMISSION_RECORD_H
#define TARGET_CONFIG_ADMISSION_RECORD_H

#include <jansson.h>

#define ADMISSION_FILE "admission"

struct config;

/* The order is that of rising rights. */
enum admission_state {
	ADMISSION_WAITING,   /* nobody has stated that the host was restarted */
	ADMISSION_PREEMPTED, /* the same, and it was fenced */
	ADMISSION_BLOCKED,   /* it was admitted, but continued with its old devices */
	ADMISSION_ADMITTED,  /* it has to scan each target before it uses it */
	ADMISSION_FORCED,    /* admitted without that check */
	ADMISSION_STATES
};

struct admission_plan {
	const char *recovery;	  /* identifies this recovery; the same in a repeat of it */
	const struct config *cfg; /* the recovered one, with all hosts and targets */
	bool restarted;		  /* admits all hosts but the preempted ones */
	const json_t *preempted;  /* an array of initiator names; or NULL */
};

/*
 * Writes the record durably, unless this recovery has written it already. A record of another
 * recovery is replaced, which needs a stopped daemon; its preempted hosts stay so. The caller gives
 * the file to the daemon's user.
 */
int admission_record_create(const char *dir, const struct admission_plan *plan);
/* *out gets a new reference, or NULL. -ENOENT: there is none; others: state_json_problem(). */
int admission_record_load(const char *dir, json_t **out);
int admission_record_store(const char *dir, const json_t *record);
/* Appends the initiators that are still ADMISSION_PREEMPTED to an array. No record is no error. */
int admission_record_preempted(const char *dir, json_t *names);

/* Adds or replaces a member of "hosts", and returns it borrowed. NULL: out of memory. */
json_t *admission_record_put(json_t *record, const char *initiator, enum admission_state state,
			     json_int_t since);
/* The state of such a member; ADMISSION_STATES if it has none. */
enum admission_state admission_state_of(const json_t *host);

#endif
