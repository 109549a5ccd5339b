/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reports events for the daemon's history (health/timeline.h) from any folder. Without a sink they
 * are dropped. Any thread; no I/O.
 */
#ifndef TARGET_BASE_EVENT_H
#define TARGET_BASE_EVENT_H

#include <stdint.h>

enum { EVENT_TEXT_MAX = 800 }; /* bytes; a longer text is cut */

/* The strings are borrowed for the call. */
struct event_report {
	const char *event; /* as in holdfast-control(7); an "incident" causes an alert */
	const char *kind, *subject;
	const char *advice;		  /* or NULL */
	const char *level;		  /* "warning" for a job that has failed; or NULL */
	int64_t started;		  /* of a job, in seconds since 1970; or 0 */
	const char *group, *group_advice; /* of an incident, as for problem_group(); or NULL */
};
#define EVENT(...) (&(const struct event_report){ __VA_ARGS__ })

void event_report(const struct event_report *e, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

typedef void event_sink_fn(const struct event_report *e, const char *text);
void event_set_sink(event_sink_fn *fn);

#endif
