/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds the writes of a snapshot's LUs, and waits until their earlier writes have ended.
 *
 * The hold lasts as long as those keep ending, because new writes would wait behind them in the
 * drive anyway. If none ends for a second, a single write may hang while the rest of the store
 * works. So the hosts continue, and the next attempt begins when those writes have ended. It is
 * twice as patient as they needed, which covers a drive whose queue is full of other I/O.
 */
#ifndef TARGET_SNAPSHOT_PAUSE_H
#define TARGET_SNAPSHOT_PAUSE_H

#include <stdatomic.h>
#include <stdint.h>

struct lu;
struct quiesce;

enum {
	PAUSE_PATIENCE_MS = 1000, /* of the first attempt */
	PAUSE_HUNG_MS = 20000,	  /* no earlier write ends for so long: the snapshot fails */
	PAUSE_SPARE_MS = 250,	  /* for quiesce_spare() */
};

struct pause {
	/* The caller sets these. The LUs stay open. */
	struct lu *const *lus;
	unsigned count; /* at most SNAPSHOT_LUNS_MAX */
	const atomic_bool *cancel;

	unsigned culprit; /* after -ETIMEDOUT: an index of lus */
	/* Private. */
	struct quiesce *quiesce;
	uint64_t began_ns;
};

/*
 * Returns 0 when the LUs are held and have drained. After -ETIMEDOUT, -ECANCELED or -ENOMEM nothing
 * is held. Not on a reactor.
 */
int pause_begin(struct pause *p);
/* Lets the writes continue. Returns for how many microseconds they were held. */
uint64_t pause_end(struct pause *p);

#endif
