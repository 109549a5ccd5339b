/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The web page for administrators, and the data that its script asks for. The functions are for
 * struct web_route (routes.h): each returns a new text and its length, or NULL: out of memory. Only
 * the server's thread calls them.
 *
 * The data is for the page alone and may change with it; holdfast-control(7) describes what others
 * can read.
 */
#ifndef TARGET_WEB_PAGE_H
#define TARGET_WEB_PAGE_H

#include <jansson.h>
#include <stddef.h>

/* The page, made of the files in page/. page_policy is its Content-Security-Policy from then on. */
char *page_html(size_t *len);
extern char page_policy[];

/*
 * What the page asks for every second: the members of `holdfast status`, with at most
 * PAGE_TROUBLES LUNs of each state in "troubles", and
 *	host		the name of this server
 *	time		UTC
 *	problems	as many of each "group"; "problem_groups" has the numbers of all
 *	snapshots	as many "warnings" of each kind; "kinds" has the numbers of all
 *	witness		luns: as `holdfast witness show`, with the "story" of `witness explain`; a
 *			node has "lost", the number of lost paths, instead of "paths"; "change"
 *			is the last change of ownership with its cause (witness/story.h)
 */
enum { PAGE_TROUBLES = 5 };
char *page_now(size_t *len);

/* The load of the last hour (health/load_json.h), and "time_ms" (since 1970). */
char *page_load(size_t *len);

/*
 * Tables that may have thousands of rows:
 *	at_ms		when the counters were read, on a monotonic clock
 *	columns		the names of the values in each row
 *	rows		arrays
 *	names		strings that rows share; some columns have their numbers
 */
char *page_luns(size_t *len);
char *page_reservations(size_t *len); /* LUNs with a reservation or a registered host */
char *page_sessions(size_t *len);

/*
 * The answer of the control socket to `witness log`: without what happens all the time, or in full.
 * It comes from files, so it may take a while; until it is there, "ok" is false.
 */
char *page_log(size_t *len);
char *page_log_full(size_t *len);

/* Takes over o, which may be NULL. */
char *page_text(json_t *o, size_t *len);

#endif
