/* SPDX-License-Identifier: Apache-2.0 */
/* Private to read_cache.h: what read_cache.c and read_ahead.c share. */
#ifndef TARGET_LU_READ_CACHE_PARTS_H
#define TARGET_LU_READ_CACHE_PARTS_H

#include "target/serve/cache/page_pool.h"
#include "target/serve/lu/read_cache.h"
#include "target/serve/cache/streams.h"
#include "target/serve/qos/drive.h"

struct read_cache {
	struct lu *lu;
	pthread_mutex_t lock; /* for the rest, and for the units in its lists */
	bool on;
	struct page_owner *pages; /* NULL: it is off or suspended */
	uint32_t epoch;		  /* backend_cache_epoch() of those pages */
	uint64_t success_ns, suspended_until_ns;
	struct cds_list_head units; /* struct cache_unit in the backend, oldest first */
	struct drive_watch watch;
	struct streams reads, writes;
	unsigned views_asked; /* that have not yet told which changes they have in the backend */
	struct cache_view {
		struct drive_flow flow; /* of the read-ahead; no lock */
		struct msg msg;
		struct read_cache *cache; /* while msg is on its way; otherwise NULL */
	} views[];			  /* by reactor_index() */
};

/* ---- read_cache.c ---------------------------------------------------------------------------- */

/* With the lock. Whether a change in the backend overlaps the range. */
bool cache_is_changing(const struct read_cache *rc, struct span range);
/* With the lock. c->io is about to go to the backend. */
void cache_track(struct read_cache *rc, struct lu_cmd *c, bool fills);
/* With the lock. A unit in the backend whose data is going to enter the cache at off; or NULL. */
struct cache_unit *cache_find_read(const struct read_cache *rc, uint64_t off);
/* Without the lock. The tracked c->io has ended. */
void cache_untrack(struct read_cache *rc, struct lu_cmd *c);

/* ---- read_ahead.c ---------------------------------------------------------------------------- */

struct read_ahead;

/* These two with the lock. They return a request that read_ahead_submit() must get, or NULL. */
struct read_ahead *read_ahead_of(struct read_cache *rc, struct lu_view *p, struct stream *s);
struct read_ahead *read_ahead_probe(struct read_cache *rc, struct lu_view *p, uint64_t off);
void read_ahead_submit(struct read_ahead *a); /* without the lock */

#endif
