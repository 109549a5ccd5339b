/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A crew is a thread pool for jobs that may hang. Each job belongs to a post: the file or medium
 * that it may hang in. A job that hangs delays only its own post, because each post with a job gets
 * a thread at once. Further threads for the same post come from a limited number that all posts
 * share. The more of them are in use, the fewer a single post gets.
 *
 * One thread is always idle. Before it starts a job, the crew makes another one. So there are at
 * most as many threads as posts, plus the shared ones, plus one. Threads that are idle for
 * CREW_REST_S end. If the system allows no more threads, the crew logs this once, continues with
 * those it has, and tries again later.
 *
 * Any thread may call these functions, except crew_new() and crew_free(): they are for the main
 * thread. The lock is never held while a job runs or a thread is made.
 */
#ifndef TARGET_CREW_H
#define TARGET_CREW_H

#include <stdint.h>

#include "target/loop/reactor.h"

enum { CREW_REST_S = 10 };

struct crew;
struct post;

/*
 * Makes a crew with its first thread. shared: how many threads there may be beyond the first of
 * each post. Returns NULL with errno if that fails.
 */
struct crew *crew_new(const char *name, unsigned shared);
/* Waits for the running jobs. Jobs that no thread has started are dropped. c may be NULL. */
void crew_free(struct crew *c);

/*
 * Returns the post with this key. It lives as long as the crew. Without memory it is the post of
 * key 0.
 */
struct post *crew_post(struct crew *c, uintptr_t key);
/* Adds a job: a thread of the crew calls m->fn(m). Until then m must stay valid. Never blocks. */
void crew_put(struct post *p, struct msg *m);
/* Call this about once a second: it tries again to make a thread if that failed before. */
void crew_tick(struct crew *c);

unsigned crew_threads(struct crew *c); /* current number of threads */

#endif
