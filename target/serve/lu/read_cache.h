/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A write-through cache of clean data with read-ahead, for a LU whose drive has slow reads
 * (cache/drive_speed.h). Each change goes to the backend as without it, so the cache never has the
 * only copy of anything. It stands where lu_view_submit() calls the backend, below gates and
 * order/. To drains and quiesces, a read that it serves and its own read-ahead are units in the
 * backend.
 *
 * Coherence: a change drops its range when it begins. The data of a read or write enters the cache
 * only if no other change has overlapped it in the backend. All changes of a served store
 * must pass here, and backend_cache_epoch() tells whether others may change it.
 *
 * The cache must not hide a failing drive:
 * - An error, a unit that hangs or a trouble of the store drops all data, and suspends the cache.
 * - Hits need a success of the drive within the last seconds. While there are only hits, a small
 *   read probes the drive once a second.
 * - Heartbeats, reads with FUA, and all commands but READ always reach the drive.
 *
 * Without a cache, a unit pays only for the inline checks here. Functions run on the view's
 * reactor, unless they say otherwise.
 */
#ifndef TARGET_LU_READ_CACHE_H
#define TARGET_LU_READ_CACHE_H

#include "target/serve/lu/lu_cmd.h"

enum {
	READ_CACHE_PROBE_MS = 1000,
	READ_CACHE_HUNG_MS = 5000, /* also how long a success counts */
	READ_CACHE_SUSPENSION_MS = 30000,
	READ_CACHE_WAIT_MS = 1000, /* so long a read waits for another one's data */
};

static inline bool read_cache_is_on(const struct lu_view *p)
{
	return __atomic_load_n(&p->caches, __ATOMIC_ACQUIRE);
}

/* A unit of c has taken over SEEK_NS. This may turn the cache on. */
void read_cache_note_latency(const struct lu_cmd *c, uint64_t latency_ns);
/* Any reactor. Without memory it stays off. */
void read_cache_switch(struct lu *lu, bool on);
/* Whether c, which reads this range, is not going to need the drive. The cache is on. */
bool read_cache_covers(struct lu_cmd *c, struct span range);
/* In place of backend_submit() for c->io, with the same result. The cache is on. */
bool read_cache_submit(struct lu_cmd *c);

void read_cache_end_unit(struct lu_cmd *c);
/* Before anybody else learns that c->io has ended. */
static inline void read_cache_unit_ended(struct lu_cmd *c)
{
	if (c->cache_role || read_cache_is_on(c->gate->view))
		read_cache_end_unit(c);
}

uint64_t read_cache_bytes(const struct lu *lu); /* any thread */
void read_cache_free(struct lu *lu);		/* when no reactor uses the LU any more */

#endif
