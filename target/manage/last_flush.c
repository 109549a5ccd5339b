/* SPDX-License-Identifier: Apache-2.0 */
#include "target/manage/last_flush.h"

#include <string.h>

#include "backends/trouble.h"
#include "scsi/failure.h"
#include "target/base/mutate.h"
#include "target/log/log.h"
#include "target/lu/unflushed.h"

enum { AWAY_MS = 5000 }; /* so long it waits for a plugin that does not run */

/* On the LU's home, as last_flush_step(): a flush that did not begin is tried again there. */
static void flushed(struct io_req *io)
{
	struct last_flush *f = caa_container_of(io, struct last_flush, io);

	if (io->result && !failure_sticks(io->result)) {
		f->not_begun = io->result;
		f->started = false;
		return;
	}
	f->not_begun = 0;
	f->ended = true;
}

/*
 * A plugin may never run again, for instance if its file is gone. The kernel has what was answered,
 * and writes it by itself.
 */
static bool is_away(const struct last_flush *f)
{
	const uint32_t troubles = trouble_of(f->lu->be);

	if (!f->not_begun || f->started)
		return false;
	/* With another file under its name, only the administrator can bring it back. */
	return troubles & 1u << TROUBLE_EXCHANGED ||
	       (troubles & 1u << TROUBLE_CRASHED && reactor_now_ms() >= f->since + AWAY_MS);
}

bool last_flush_step(struct last_flush *f)
{
	if (f->lu->home != reactor_self() || is_away(f))
		return false;
	if (!f->since)
		f->since = reactor_now_ms();
	if (!f->started && !f->lu->be->busy) {
		f->started = true;
		f->io.op = IO_FLUSH;
		f->io.done = flushed;
		backend_submit(f->lu->be, &f->io);
	}
	return !f->ended && (f->started || f->not_begun);
}

bool last_flush_over(struct last_flush *f, bool *told)
{
	const bool failed = f->started && f->ended && f->io.result;
	bool bad = failed || (f->started && !f->ended);

	unflushed_stop(f->lu, f->whole && f->started && f->ended && !f->io.result);
	if (bad) {
		log_error("event=stop lun=%s msg=\"%s\"", f->lu->id.name,
			  f->ended ? strerror(-f->io.result) : "the last flush did not end");
	} else if (f->not_begun) {
		log_error("event=stop lun=%s msg=\"the last flush could not begin: %s\"",
			  f->lu->id.name, strerror(-f->not_begun));
		bad = true;
	}
	/* The kernel has told it, and tells no one again: the store keeps it. */
	if (failed) {
		lu_tell_failed(f->lu);
		*told = true;
	}
	if (!MUTATION(MUT_CLOSE_OWED))
		*told |= lu_keep_owed(f->lu);
	return bad;
}
