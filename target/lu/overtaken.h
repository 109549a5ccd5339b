/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes of the medium that wait in the daemon before they go to the disk: behind an ORDERED
 * command, for the view's first value, or for older changes of the same blocks. Meanwhile the host
 * may have given up this path, repeated the write over another one, and written newer data there.
 * The old write must not overwrite that. So each waiting change is in a list of its LU. A newer
 * change of the same blocks marks it as overtaken, and it ends with BUSY: a host that still waits
 * for it sends it again.
 *
 * As long as nothing waits this costs a change one load.
 */
#ifndef TARGET_OVERTAKEN_H
#define TARGET_OVERTAKEN_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <urcu/list.h>

#include "target/order/span.h"

struct lu_cmd;

/* Part of a command. `listed` belongs to its reactor; the LU's lock protects the rest. */
struct waiting_change {
	bool listed;
	bool overtaken;
	struct cds_list_head link;
	struct spans spans;
	const void *gate; /* compared, never followed */
	uint64_t seq;	  /* grows with the time at which it began to wait */
};

/* Part of a LU. */
struct waiting_changes {
	unsigned n;    /* atomic */
	unsigned wide; /* atomic: those that may concern all of the LU */
	pthread_mutex_t lock;
	struct cds_list_head list;
	uint64_t seq;
};
void waiting_changes_init(struct waiting_changes *w);
void waiting_changes_free(struct waiting_changes *w);

/*
 * All functions below: on the command's reactor. c begins to wait; if it changes nothing, nothing
 * happens. s: what it changes, valid as long as it waits; NULL: what its CDB says.
 */
void overtaken_watch(struct lu_cmd *c, const struct spans *s);
/*
 * c may change the medium now: no other change of the same blocks is in the backend. True: a newer
 * one was made while c waited, so c must not be made any more.
 */
bool overtaken_enter(struct lu_cmd *c);
/* c does not wait any more. */
void overtaken_forget(struct lu_cmd *c);

static inline bool overtaken_any(const struct waiting_changes *w)
{
	return __atomic_load_n(&w->n, __ATOMIC_RELAXED);
}

#endif
