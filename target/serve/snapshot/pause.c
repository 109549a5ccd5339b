/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/snapshot/pause.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "target/runtime/base/completion.h"
#include "target/runtime/base/deadline.h"
#include "target/runtime/base/min.h"
#include "target/runtime/loop/rcall.h"
#include "target/serve/lu/lu_cmd.h"
#include "target/serve/lu/quiesce.h"
#include "target/serve/snapshot/snapshot.h"

/* Waits are counted in slices, so a stall of the whole process is not taken for a hung drive. */
enum { SLICE_MS = 50 };

/* The commands that a quiesce of one LU has to wait for. */
struct running_writes {
	struct lu *lu;
	/* By reactor_index(): later requests do not count. NULL: all count. */
	uint64_t *last_seq;
	uint64_t sum;	   /* of their order.seq: 0 if there is none, and changes when one ends */
	unsigned still_ms; /* since the sum has changed */
};

static struct lu_view *view_here(struct lu *lu)
{
	return &lu->views[reactor_index(reactor_self())];
}

static void sum_here(void *arg)
{
	struct running_writes *w = arg;
	const uint64_t last = w->last_seq ? w->last_seq[reactor_index(reactor_self())] : UINT64_MAX;
	const struct lu_view *view = view_here(w->lu);
	struct lu_cmd *c;

	lu_view_for_each_active(c, view) {
		if (c->order.access == ORDER_READ || c->order.seq > last)
			continue;
		w->sum += c->order.seq;
		if (lu_cmd_writing(c))
			backend_hurry(view->be, &c->io);
	}
}

/* Call it after each slice. */
static void sample(struct running_writes *w)
{
	const uint64_t before = w->sum;

	w->sum = 0;
	rcall_each(sum_here, w);
	w->still_ms = w->sum == before ? w->still_ms + SLICE_MS : 0;
}

/* ---- with the hold --------------------------------------------------------------------------- */

/* After the quiesce has reported. */
static int check_drained(struct pause *p)
{
	for (p->culprit = 0; p->culprit < p->count; p->culprit++)
		if (!quiesce_drained(p->quiesce, p->culprit))
			return -EAGAIN;
	return 0;
}

/* Returns -EAGAIN and sets the culprit if no write of a LU has ended for patience_ms. */
static int await_drain(struct pause *p, unsigned patience_ms)
{
	struct running_writes writes[SNAPSHOT_LUNS_MAX] = { 0 };

	while (!quiesce_wait(p->quiesce, SLICE_MS)) {
		if (*p->cancel)
			return -ECANCELED;
		for (unsigned i = 0; i < p->count; i++) {
			if (!quiesce_awaits(p->quiesce, i))
				continue;
			writes[i].lu = p->lus[i];
			sample(&writes[i]);
			p->culprit = i;
			if (writes[i].still_ms >= patience_ms)
				return -EAGAIN;
		}
	}
	return check_drained(p);
}

/* Returns as await_drain(). After an error nothing is held. */
static int attempt(struct pause *p, unsigned patience_ms)
{
	int err;

	p->quiesce = quiesce_new(QUIESCE_WRITES, p->count);
	for (unsigned i = 0; i < p->count; i++)
		quiesce_add(p->quiesce, p->lus[i]);
	quiesce_spare(p->quiesce, PAUSE_SPARE_MS);
	p->began_ns = clock_get_ns(CLOCK_MONOTONIC);
	quiesce_start(p->quiesce, 0, NULL, NULL);
	err = await_drain(p, patience_ms);
	if (err)
		pause_end(p);
	return err;
}

/* ---- without it ------------------------------------------------------------------------------ */

static void note_last_here(void *arg)
{
	const struct running_writes *w = arg;

	w->last_seq[reactor_index(reactor_self())] = view_here(w->lu)->order.seq;
}

/*
 * Waits until the culprit's present writes have ended. *still_ms is for how long none has ended so
 * far, and grows to the longest such time.
 */
static int await_culprit(const struct pause *p, unsigned *still_ms)
{
	struct running_writes w = { .lu = p->lus[p->culprit] };
	struct completion never;
	int err = 0;

	w.last_seq = calloc(reactor_count(), sizeof(*w.last_seq));
	if (!w.last_seq)
		return -ENOMEM;
	completion_init(&never);
	rcall_each(note_last_here, &w);
	sample(&w);
	w.still_ms = *still_ms;
	while (w.sum && !err) {
		completion_wait(&never, SLICE_MS);
		sample(&w);
		*still_ms = (unsigned)max_u64(*still_ms, w.still_ms);
		if (*p->cancel)
			err = -ECANCELED;
		else if (w.still_ms >= PAUSE_HUNG_MS)
			err = -ETIMEDOUT;
	}
	free(w.last_seq);
	return err;
}

int pause_begin(struct pause *p)
{
	unsigned patience_ms = PAUSE_PATIENCE_MS;

	assert(p->count <= SNAPSHOT_LUNS_MAX && !p->quiesce);
	for (;;) {
		int err = attempt(p, patience_ms);

		if (err != -EAGAIN)
			return err;
		if (patience_ms == PAUSE_HUNG_MS)
			return -ETIMEDOUT;
		err = await_culprit(p, &patience_ms);
		if (err)
			return err;
		patience_ms = (unsigned)min_u64(UINT64_C(2) * patience_ms, PAUSE_HUNG_MS);
	}
}

uint64_t pause_end(struct pause *p)
{
	quiesce_release_wait(p->quiesce);
	p->quiesce = NULL;
	return (clock_get_ns(CLOCK_MONOTONIC) - p->began_ns) / 1000;
}
