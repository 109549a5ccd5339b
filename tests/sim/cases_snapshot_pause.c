/* SPDX-License-Identifier: Apache-2.0 */
/* The pause of a snapshot on a disk that is busy or hangs (target/serve/snapshot/pause.h). */
#include <string.h>

#include "scsi/io.h"
#include "target/serve/lu/quiesce.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/snapshot/pause.h"
#include "target/serve/snapshot/provider.h"
#include "tests/sim/cases.h"
#include "tests/sim/snapshots.h"

#define PATIENCE (PAUSE_PATIENCE_MS * MS)
#define SPARE	 (PAUSE_SPARE_MS * MS)
/* The pause samples the writes in slices, and notices a change only in the next one. */
#define SLICES	 (150 * MS)

enum { WRITES = 1U << IO_WRITE, LUN0 = 1, LUN1 = 2, QUEUED = 60, OTHER_BLOCK = 4096 };

/* LUN 0 has so many writes that stay in its disk until the case releases them. */
static struct client *start_with_writes(unsigned n)
{
	struct client *c;

	server_start((struct setup){ .snapshots = true });
	c = client_login("a", 1, LUNS);
	disk_hold(0, WRITES);
	for (unsigned i = 0; i < n; i++)
		send_write(c, 0, 8 * i, 8, 1);
	sim_run_on(JITTER);
	return c;
}

static void end_writes(unsigned n, uint64_t each)
{
	for (unsigned i = 0; i < n; i++) {
		sim_run_on(each);
		disk_release_oldest(0);
	}
}

static void expect_complete(struct shot *s)
{
	disk_hold(0, 0);
	if (!shot_wait(s))
		fail("snapshot %s fails: %s", s->name, s->progress.error.text);
	EXPECT(snapshots_audit());
}

/* The queue takes 30 s, which is longer than a disk may hang. */
CASE(snapshot_waits_while_writes_end)
{
	struct shot *s;

	start_with_writes(QUEUED);
	s = shot_begin(LUN0, false);
	end_writes(QUEUED, 500 * MS);
	expect_complete(s);
	expect_time("the pause", s->progress.pause_us * US, 30 * SEC - JITTER, 30 * SEC + JITTER);
}

CASE(snapshot_spares_the_quick_luns_of_a_group)
{
	struct client *c = start_with_writes(QUEUED);
	struct shot *s = shot_begin(LUN0 | LUN1, false);

	sim_run_on(JITTER);
	expect_answer("a write to the quick LUN", send_write(c, 1, 0, 8, 2), SAM_GOOD,
		      SPARE - JITTER);
	end_writes(QUEUED - 1, 100 * MS);
	expect_answer("a later one", send_write(c, 1, 8, 8, 3), SAM_GOOD, 0);
	disk_hold(1, WRITES);
	send_write(c, 1, 16, 8, 4);
	end_writes(1, 100 * MS);
	sim_run_on(500 * MS);
	disk_hold(1, 0);
	expect_complete(s);
	expect_time("the pause", s->progress.pause_us * US, 6750 * MS, 6750 * MS + 2 * JITTER);
}

CASE(cancel_ends_the_pause_of_a_snapshot)
{
	struct shot *s;

	start_with_writes(QUEUED);
	s = shot_begin(LUN0, false);
	end_writes(2, 500 * MS);
	snapshot_jobs_cancel_all();
	sim_run_on(SLICES);
	EXPECT(!served()->lus[0]->quiesces && !shot_wait(s));
}

/* A buffered LUN would otherwise hold all hosts until its dirty data is below the limit. */
CASE(snapshot_hurries_the_writes_that_it_waits_for)
{
	struct shot *s;

	start_with_writes(1);
	s = shot_begin(LUN0, false);
	sim_run_on(SLICES);
	EXPECT(disk_hurries(0));
	expect_complete(s);
}

/* Each would wait for the other's hold. */
CASE(spared_lun_goes_to_another_quiesce)
{
	struct quiesce *other = quiesce_new(QUIESCE_ALL, 2);
	struct shot *s;

	start_with_writes(1);
	s = shot_begin(LUN0 | LUN1, false);
	sim_run_on(2 * SPARE);
	quiesce_add(other, served()->lus[0]);
	quiesce_add(other, served()->lus[1]);
	quiesce_start(other, 0, NULL, NULL);
	sim_run_on(JITTER);
	disk_hold(0, 0);
	sim_run_on(JITTER);
	EXPECT(quiesce_drained(other, 0) && quiesce_drained(other, 1));
	quiesce_release(other);
	expect_complete(s);
}

/* Each write of the LUN waits 10 s behind other I/O, and the next one has arrived by then. */
CASE(snapshot_behind_the_queue_of_others)
{
	struct client *c = start_with_writes(1);
	struct shot *s = shot_begin(LUN0, false);

	sim_run_on(9900 * MS);
	send_write(c, 0, OTHER_BLOCK, 8, 2);
	end_writes(1, 100 * MS);
	end_writes(1, 10 * SEC);
	expect_complete(s);
	expect_time("the pause", s->progress.pause_us * US, 10 * SEC - SLICES, 10 * SEC);
}

CASE(hung_write_fails_a_snapshot_and_holds_others_briefly)
{
	struct client *c = start_with_writes(1);
	struct shot *s = shot_begin(LUN0 | LUN1, false);
	struct request *r;

	sim_run_on(JITTER);
	r = send_write(c, 0, OTHER_BLOCK, 8, 2);
	do
		sim_run_on(10 * MS);
	while (served()->lus[0]->quiesces);
	sim_run_on(JITTER);
	disk_release_newest(0);
	expect_good(r);
	expect_time("another write", r->done_at - r->sent_at, PATIENCE, PATIENCE + SLICES);
	while (s->state == SHOT_RUNNING) {
		EXPECT(!served()->lus[0]->quiesces && !served()->lus[1]->quiesces);
		sim_run_on(10 * MS);
	}
	/* The time that a sample takes is not counted. */
	expect_time("the failure", s->ended_at - s->begun_at, PAUSE_HUNG_MS * MS,
		    PAUSE_HUNG_MS * MS * 11 / 10);
	EXPECT(s->state == SHOT_FAILED && s->progress.error.culprit == 1);
	EXPECT(strstr(s->progress.error.text, "did not end within 20 s"));
}
