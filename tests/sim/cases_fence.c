/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fence while the disk has a write of the fenced host: how long it takes, when it shows, and what
 * each other user of the store sees of that write. Host a is fenced by b, and a third host watches.
 */
#include "scsi/io.h"
#include "target/serve/lu/drain.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/daemon_state.h"
#include "tests/sim/cases.h"
#include "tests/sim/copies.h"
#include "tests/sim/snapshots.h"

#define LIMIT (DRAIN_LIMIT_MS * MS)
#define LONG  (10 * SEC)

enum { KEY_A = 0xa, KEY_B = 0xb, KEY_C = 0xc };
enum {
	BLOCK = 64,
	OTHER_BLOCK = 4096,
	LATE = 0x66
}; /* the write in the disk fills BLOCK with LATE */

static struct client *a, *b, *third;

/* All three hosts are registered with LUN 0, and b holds the reservation. */
static void start(struct setup s)
{
	server_start(s);
	a = client_login("a", 1, LUNS);
	b = client_login("b", 1, LUNS);
	third = client_login("third", 1, LUNS);
	expect_good(send_pr_out(a, 0, REGISTER, 0, KEY_A));
	expect_good(send_pr_out(b, 0, REGISTER, 0, KEY_B));
	expect_good(send_pr_out(third, 0, REGISTER, 0, KEY_C));
	expect_good(send_pr_out(b, 0, RESERVE, KEY_B, 0));
}

/* The disk keeps this write until disk_release_oldest(), and executes all later requests. */
static struct request *hang_write(struct client *host, uint32_t lba)
{
	struct request *write;

	disk_hold(0, 1U << IO_WRITE);
	write = send_write(host, 0, lba, 1, LATE);
	sim_run_on(JITTER);
	disk_hold_no_more(0);
	return write;
}

static struct request *fence_hung_write(enum pr_action action)
{
	struct request *write = hang_write(a, BLOCK);

	expect_answer("the fence", send_pr_out(b, 0, action, KEY_B, KEY_A), SAM_GOOD, LIMIT);
	EXPECT(disk_block(0, BLOCK)[0] != LATE);
	return write;
}

/* r must wait until the hung write has ended. */
static void expect_to_wait(const char *what, struct request *r)
{
	sim_run_on(LONG);
	if (r->done_at)
		fail("%s does not wait for the fenced write", what);
	disk_release_oldest(0);
	expect_good(r);
}

static struct request *send_read_keys(struct client *host)
{
	struct request *r = request_new(host, 0, 0x5e, false, 64);

	r->cdb[8] = 64;
	return request_send(r);
}

static unsigned keys_seen_by(struct client *host)
{
	struct request *r = send_read_keys(host);

	expect_answer("READ KEYS", r, SAM_GOOD, 0);
	return get_be32(r->data + 4) / 8;
}

/* ---- the fence itself ---- */

CASE(fence_shows_after_slow_write)
{
	struct request *fence, *first, *second;

	start((struct setup){ 0 });
	first = hang_write(a, BLOCK);
	fence = send_pr_out(b, 0, PREEMPT, KEY_B, KEY_A);
	sim_run_on(100 * MS);
	second = send_write(a, 0, OTHER_BLOCK, 1, LATE);
	expect_count("keys while the write runs", keys_seen_by(third), 3, 3);
	expect_answer("a third host's write", send_write(third, 0, 0, 1, 1), SAM_GOOD, 0);
	sim_run_on(fence->sent_at + 700 * MS - sim_now);
	EXPECT(!second->done_at);
	disk_release_oldest(0);
	expect_answer("the fence", fence, SAM_GOOD, 700 * MS);
	expect_count("keys afterwards", keys_seen_by(third), 2, 2);
	expect_good(first);
	EXPECT(request_wait(second) == SAM_RESERVATION_CONFLICT);
	EXPECT(disk_block(0, BLOCK)[0] == LATE && !disk_block(0, OTHER_BLOCK)[0]);
}

/* Two sessions use at most two of the three reactors, so the third view subscribes late. */
CASE(new_session_during_fence)
{
	enum { SESSIONS = 8 };
	struct request *fence;

	server_start((struct setup){ 0 });
	b = client_login("b", 1, 1);
	expect_good(send_pr_out(b, 0, REGISTER, 0, KEY_B));
	a = client_login("a", 0, 1);
	hang_write(a, BLOCK);
	fence = send_pr_out(b, 0, RESERVE, KEY_B, 0);
	sim_run_on(JITTER);
	for (unsigned isid = 1; isid <= SESSIONS; isid++)
		send_write(client_login("a", (uint8_t)isid, 1), 0, OTHER_BLOCK, 1, LATE);
	expect_answer("the fence", fence, SAM_GOOD, LIMIT);
	if (disk_block(0, OTHER_BLOCK)[0])
		fail("a write of the fenced host has begun while the fence drained");
	disk_release_oldest(0);
	sim_run_on(JITTER);
}

static void only_its_blocks_wait(enum pr_action action)
{
	struct request *write, *read;

	start((struct setup){ 0 });
	write = fence_hung_write(action);
	expect_count("keys", keys_seen_by(third), 2, 2);
	if (action == PREEMPT_AND_ABORT)
		EXPECT(write->done_at && write->status == SAM_TASK_ABORTED);
	expect_answer("a read of other blocks", send_read(third, 0, BLOCK + 1, 1), SAM_GOOD, 0);
	expect_answer("a write of other blocks", send_write(b, 0, BLOCK - 1, 1, 1), SAM_GOOD, 0);
	read = send_read(third, 0, BLOCK, 1);
	expect_to_wait("a read", read);
	EXPECT(read->data[0] == LATE);
}

CASE(preempt_of_hung_write)
{
	only_its_blocks_wait(PREEMPT);
}

CASE(preempt_and_abort_of_hung_write)
{
	only_its_blocks_wait(PREEMPT_AND_ABORT);
}

/* The ranges of one UNMAP may be at both ends of the disk. */
CASE(preempt_of_hung_unmap)
{
	start((struct setup){ 0 });
	disk_hold(0, 1U << IO_DISCARD);
	send_unmap(a, 0, BLOCK, 2);
	sim_run_on(JITTER);
	disk_hold_no_more(0);
	expect_answer("the fence", send_pr_out(b, 0, PREEMPT, KEY_B, KEY_A), SAM_GOOD, LIMIT);
	expect_answer("a read between the ranges", send_read(third, 0, BLOCK + 8, 8), SAM_GOOD, 0);
	expect_answer("a write there", send_write(b, 0, BLOCK + 8, 8, 1), SAM_GOOD, 0);
	expect_to_wait("a read", send_read(third, 0, BLOCK, 1));
}

CASE(write_after_fence_lands_last)
{
	start((struct setup){ 0 });
	fence_hung_write(PREEMPT);
	expect_to_wait("a write", send_write(b, 0, BLOCK, 1, 1));
	EXPECT(disk_block(0, BLOCK)[0] == 1);
}

/* Both RESERVE commands fence the other hosts. */
CASE(reserve_with_hung_write)
{
	struct request *reserve6;

	server_start((struct setup){ 0 });
	a = client_login("a", 1, 1);
	b = client_login("b", 1, 1);
	hang_write(a, BLOCK);
	reserve6 = request_send(request_new(b, 0, 0x16, false, 0));
	expect_answer("RESERVE(6)", reserve6, SAM_GOOD, LIMIT);
	expect_to_wait("a read", send_read(b, 0, BLOCK, 1));
	expect_good(request_send(request_new(b, 0, 0x17, false, 0)));
	expect_good(send_pr_out(b, 0, REGISTER, 0, KEY_B));
	hang_write(a, BLOCK);
	expect_answer("RESERVE", send_pr_out(b, 0, RESERVE, KEY_B, 0), SAM_GOOD, LIMIT);
	expect_to_wait("a read", send_read(b, 0, BLOCK, 1));
}

/* The owner defends its reservation behind two fences, and again while the writes still hang. */
CASE(waits_of_fences_do_not_add_up)
{
	struct client *challenger;
	struct request *first, *second, *challenge;

	start((struct setup){ 0 });
	challenger = client_login("d", 1, 1);
	hang_write(a, BLOCK);
	hang_write(third, OTHER_BLOCK);
	first = send_pr_out(b, 0, PREEMPT, KEY_B, KEY_A);
	second = send_pr_out(b, 0, PREEMPT_AND_ABORT, KEY_B, KEY_C);
	sim_run_on(JITTER);
	challenge = send_pr_out(challenger, 0, REGISTER, 0, 0xd);
	expect_answer("the first fence", first, SAM_GOOD, LIMIT);
	expect_answer("the second fence", second, SAM_GOOD, LIMIT);
	expect_answer("the challenge", challenge, SAM_GOOD, LIMIT - JITTER);
	expect_answer("the defence", send_pr_out(b, 0, PREEMPT, KEY_B, 0xd), SAM_GOOD, 0);
	disk_hold(0, 0);
	sim_run_on(JITTER);
}

CASE(abort_of_fenced_write)
{
	struct request *write;

	start((struct setup){ 0 });
	write = fence_hung_write(PREEMPT);
	expect_answer("the abort", client_tmf(a, TMF_ABORT_TASK, 0, write), TMF_RSP_COMPLETE,
		      LIMIT);
	expect_to_wait("a read", send_read(third, 0, BLOCK, 1));
}

/* ---- where a barrier is not enough ---- */

CASE(fence_waits_for_store_with_commands)
{
	struct request *fence;

	world.store_commands = true;
	start((struct setup){ 0 });
	hang_write(a, BLOCK);
	fence = send_pr_out(b, 0, PREEMPT, KEY_B, KEY_A);
	sim_run_on(LONG);
	expect_count("keys while the write hangs", keys_seen_by(third), 3, 3);
	expect_to_wait("the fence", fence);
}

CASE(barrier_of_abort_does_not_serve_store_with_commands)
{
	struct request *write;

	world.store_commands = true;
	start((struct setup){ 0 });
	write = hang_write(a, BLOCK);
	expect_answer("the abort", client_tmf(a, TMF_ABORT_TASK, 0, write), TMF_RSP_COMPLETE,
		      LIMIT);
	expect_to_wait("the fence", send_pr_out(b, 0, PREEMPT, KEY_B, KEY_A));
}

static bool is_not_ready;

static void not_ready_done(struct lu_change *c)
{
	is_not_ready = true;
}

/* The next LU on this disk has none of its barriers. */
CASE(lun_that_is_not_ready_waits_for_fenced_write)
{
	static struct lu_change change = { .done = not_ready_done };
	struct request *write, *abort;

	start((struct setup){ 0 });
	write = fence_hung_write(PREEMPT);
	change.lu = served()->lus[0];
	reactor_enter(change.lu->home);
	lu_change_caps(&change);
	change.rq.not_ready = true;
	lu_change_submit(change.lu, &change);
	reactor_leave();
	sim_run_on(JITTER);
	abort = client_tmf(a, TMF_ABORT_TASK, 0, write);
	sim_run_on(LONG);
	EXPECT(!is_not_ready);
	EXPECT(!abort->done_at);
	disk_release_oldest(0);
	sim_run_on(JITTER);
	EXPECT(is_not_ready && abort->done_at);
}

CASE(write_protection_waits_for_fenced_write)
{
	enum { HEADER = 4, CONTROL_PAGE = 12, SWP = 0x08 };
	struct request *sense, *select;

	start((struct setup){ 0 });
	fence_hung_write(PREEMPT);
	sense = request_new(b, 0, 0x1a, false, HEADER + CONTROL_PAGE);
	memcpy(sense->cdb + 1, (uint8_t[]){ 0x08, 0x0a, 0, HEADER + CONTROL_PAGE }, 4);
	expect_good(request_send(sense));
	select = request_new(b, 0, 0x15, true, HEADER + CONTROL_PAGE);
	memcpy(select->cdb + 1, (uint8_t[]){ 0x10, 0, 0, HEADER + CONTROL_PAGE }, 4);
	memcpy(select->data + HEADER, sense->data + HEADER, CONTROL_PAGE);
	select->data[HEADER] = 0x0a;
	select->data[HEADER + 4] |= SWP;
	expect_to_wait("MODE SELECT", request_send(select));
}

/* ---- other readers of the store ---- */

static bool is_mapped(uint32_t lba)
{
	struct request *r = request_new(third, 0, 0x9e, false, 24);

	r->cdb[1] = 0x12;
	put_be64(r->cdb + 2, lba);
	put_be32(r->cdb + 10, 24);
	expect_answer("GET LBA STATUS", request_send(r), SAM_GOOD, 0);
	return !(r->data[20] & 0x0f);
}

CASE(fenced_write_into_hole)
{
	world.extents = true;
	start((struct setup){ 0 });
	EXPECT(!is_mapped(BLOCK));
	fence_hung_write(PREEMPT);
	if (!is_mapped(BLOCK))
		fail("a hole is reported where the fenced write will land");
	EXPECT(!is_mapped(OTHER_BLOCK));
	expect_to_wait("a read", send_read(third, 0, BLOCK, 1));
}

/* A READ with FUA takes the same kind of lock as a barrier. */
CASE(locked_hole_stays_a_hole)
{
	struct request *read;

	world.extents = true;
	start((struct setup){ 0 });
	disk_hold(0, 1U << IO_READ);
	read = request_new(b, 0, 0x28, false, DISK_BLOCK);
	read->cdb[1] = 0x08;
	put_be32(read->cdb + 2, BLOCK);
	put_be16(read->cdb + 7, 1);
	request_send(read);
	sim_run_on(JITTER);
	EXPECT(!is_mapped(BLOCK));
	disk_release_oldest(0);
	expect_good(read);
}

/* The source is a hole and could be cloned, and neither would have to wait for a write. */
CASE(copy_waits_for_fenced_write)
{
	struct request *copy;

	world.extents = world.clones = true;
	start((struct setup){ 0 });
	fence_hung_write(PREEMPT);
	copy = request_new(third, 1, 0, true, XCOPY_LIST_LEN);
	xcopy_build(copy->cdb, copy->data, 0, 1, (struct rod_range){ 0, 2 * BLOCK }, 0);
	request_send(copy);
	sim_run_on(SEC);
	EXPECT(!copy->done_at);
	disk_release_oldest(0);
	expect_good(copy);
	EXPECT(disk_block(1, BLOCK)[0] == LATE);
}

/* The write in the disk is a piece of a's copy, which was sent to the other LUN. */
CASE(fence_of_hung_copy)
{
	struct request *copy, *read;

	start((struct setup){ 0 });
	expect_good(send_write(a, 1, BLOCK, 1, LATE));
	disk_hold(0, 1U << IO_WRITE);
	copy = request_new(a, 1, 0, true, XCOPY_LIST_LEN);
	xcopy_build(copy->cdb, copy->data, 1, 0, (struct rod_range){ BLOCK, 1 }, BLOCK);
	request_send(copy);
	sim_run_on(JITTER);
	expect_answer("the fence", send_pr_out(b, 0, PREEMPT_AND_ABORT, KEY_B, KEY_A), SAM_GOOD,
		      LIMIT);
	read = send_read(third, 0, BLOCK, 1);
	expect_to_wait("a read", read);
	EXPECT(read->data[0] == LATE && request_wait(copy) != SAM_GOOD);
}

CASE(snapshot_waits_for_fenced_write)
{
	struct shot *s;

	start((struct setup){ .snapshots = true });
	fence_hung_write(PREEMPT_AND_ABORT);
	s = shot_begin(1U << 0, false);
	sim_run_on(LIMIT / 2);
	EXPECT(!s->instant_at);
	disk_release_oldest(0);
	EXPECT(shot_wait(s) && snapshots_audit());
	EXPECT(shot_read(s, 0, NULL, 0).data > 0);
}
