/* SPDX-License-Identifier: Apache-2.0 */
/* What the read cache (lu/read_cache.h) keeps about the present unit of a command. */
#ifndef TARGET_CACHE_CACHE_UNIT_H
#define TARGET_CACHE_CACHE_UNIT_H

#include <urcu/list.h>

#include "target/runtime/loop/reactor.h"
#include "target/serve/order/span.h"

enum cache_role : uint8_t {
	CACHE_UNTRACKED,
	CACHE_IN_DRIVE, /* the cache knows that the unit is in the backend */
	CACHE_SERVES,	/* the unit is not in the backend */
};

/* Whether a command may be answered from the cache. */
enum cache_right : uint8_t { CACHE_UNDECIDED, CACHE_ALLOWED, CACHE_BYPASSED };

struct cache_unit {
	struct cds_list_head link;    /* among the units in the drive, or among one's waiters */
	struct cds_list_head waiters; /* reads that want its data */
	struct span range;
	uint64_t began_ns;
	bool changes;
	bool fills;	      /* its data enters the cache; an overlapping change clears this */
	uint8_t use;	      /* of a read: enum page_use */
	struct timer timeout; /* of a waiter */
};

#endif
