/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/qos/drive_turn.h"

#include <assert.h>

#include "target/runtime/loop/reactor.h"

unsigned drive_turn_begin(struct drive_turn *t, uint64_t drive_id, const struct io_piece *pieces,
			  unsigned count)
{
	struct drive *d = drive_id ? drive_find(drive_id) : NULL;
	const uint64_t now = reactor_now();
	unsigned admitted = 0;

	assert(count && count <= IO_PIECES_MAX);
	if (!d || !drive_has_window(d)) {
		drive_put(d);
		t->drive = NULL;
		return count;
	}
	*t = (struct drive_turn){ .drive = d, .count = count };
	for (unsigned i = 0; i < count; i++)
		drive_enter(d, &t->flow, &t->requests[i], pieces[i].len);
	while (admitted < count && drive_admit(d, &t->flow, &t->requests[admitted], now))
		admitted++;
	assert(admitted);
	return admitted;
}

void drive_turn_end(struct drive_turn *t)
{
	const uint64_t now = reactor_now();

	if (!t->drive)
		return;
	for (const struct drive_request *r = t->requests; r < t->requests + t->count; r++) {
		if (r->admitted)
			drive_measure(t->drive, r->cost - WINDOW_COMMAND, now - r->admitted_ns,
				      now);
		drive_leave(t->drive, &t->flow, r, now);
	}
	drive_put(t->drive);
	t->drive = NULL;
}
