/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The daemon's list of problems: those of problem_list.h, with the time at which each was first
 * seen, and whether it is acknowledged. An acknowledgement ends when its problem is absent, or has
 * another kind, or a higher level or degree. After a start, LUNs and hosts arrive gradually, so a
 * stored one waits PROBLEMS_SETTLE_S for its problem.
 *
 * acknowledged.json in state_dir, version 1: {"version": 1, "problems": {ID: {"level": 1 or 2,
 * "degree": N, "since": SECONDS_SINCE_1970}, ...}}. ID and N are from problem_stage_of(). An
 * unreadable file counts as empty.
 *
 * Any thread but a reactor. Only problems_save() waits for a disk without a limit.
 */
#ifndef TARGET_HEALTH_PROBLEMS_H
#define TARGET_HEALTH_PROBLEMS_H

#include <jansson.h>
#include <stdint.h>

struct problem_list;

enum { PROBLEMS_SETTLE_S = 600 };

/* Forgets everything, and reads the file in the background. now_ns: monotonic. */
void problems_start(const char *state_dir, uint64_t now_ns);
/*
 * Adds "metrics", "problems" and "health" to a status whose collection began at begun_ns
 * (monotonic). found: by the checks of that status. Returns false if memory is out.
 */
bool problems_publish(json_t *status, struct problem_list *found, uint64_t begun_ns);
/* Changes a published problem, and its record unless it has ended. problems_save() must follow. */
void problems_acknowledge(json_t *problem, bool on);
int problems_save(void); /* 0 or -errno */

/* A new object like "problems" in the file, for the present problems of the cluster. */
json_t *problems_shared_acknowledgements(void);
/*
 * Copies those of another gateway, which this one may have missed while it was off. Only the first
 * ones within PROBLEMS_SETTLE_S count, and none after problems_acknowledge().
 */
void problems_inherit(json_t *records);

/* Why the HTTP server does not listen; NULL: it does. It becomes "metrics" in the status. */
void problems_set_metrics(const char *address, const char *why);

#endif
