/* SPDX-License-Identifier: Apache-2.0 */
/* Commands that wait for the window of their drive (lu/drive_queue.h). */
#include <string.h>

#include "scsi/io.h"
#include "target/serve/lu/drive_queue.h"
#include "tests/sim/cases.h"
#include "tests/sim/drives.h"

enum { WINDOW = 2, DEPTH = 8, BLOCKS = 8, WRITES = 1U << IO_WRITE, LAST = DEPTH - 1 };
enum { TMF_FUNCTION_ABORT_TASK = 1 };

static struct request *writes[DEPTH];

static uint8_t data_of(unsigned write)
{
	return disk_block(0, (uint64_t)write * BLOCKS)[0];
}

/* Returns host a, whose key is 1. The disk holds writes from now on. */
static struct client *start_holding(struct client **other)
{
	struct client *c;

	drives_set_window(WINDOW);
	server_start((struct setup){ 0 });
	c = client_login("a", 1, LUNS);
	*other = client_login("b", 1, LUNS);
	expect_good(send_pr_out(c, 0, REGISTER, 0, 1));
	expect_good(send_pr_out(*other, 0, REGISTER, 0, 2));
	expect_good(send_pr_out(*other, 0, RESERVE, 2, 0));
	expect_good(send_write(c, 0, DEPTH * BLOCKS, BLOCKS, 1)); /* the first one has a flush */
	disk_hold(0, WRITES);
	return c;
}

static void send_writes(struct client *c)
{
	for (unsigned i = 0; i < DEPTH; i++)
		writes[i] = send_write(c, 0, i * BLOCKS, BLOCKS, 7);
	sim_run_on(JITTER);
}

/* Of a's writes, WINDOW are held in the disk, and the others wait. */
static struct client *start_waiting(struct client **other)
{
	struct client *c = start_holding(other);

	send_writes(c);
	return c;
}

static void expect_writes(unsigned n)
{
	disk_hold(0, 0);
	for (unsigned i = 0; i < n; i++)
		expect_good(writes[i]);
}

/* The newest write in the disk is released. If all were there, that would be the last. */
CASE(drive_gets_only_its_window)
{
	struct client *other;

	start_waiting(&other);
	disk_release_newest(0);
	sim_run_on(JITTER);
	EXPECT(writes[0]->done_at || writes[1]->done_at);
	expect_writes(DEPTH);
	EXPECT(data_of(LAST) == 7);
}

CASE(quiet_hosts_and_heartbeats_pass_the_drive_queue)
{
	struct client *other, *c = start_waiting(&other);
	struct request *heartbeat, *quiet;

	expect_answer("a read of the busy host", send_read(c, 0, 1000, BLOCKS), SAM_GOOD, 0);
	expect_answer("another LUN", send_write(c, 1, 0, BLOCKS, 1), SAM_GOOD, 0);
	heartbeat = send_write(c, 0, 1000, 1, 1);
	sim_run_on(JITTER);
	disk_release_newest(0);
	expect_good(heartbeat);
	quiet = send_write(other, 0, 2000, BLOCKS, 1);
	sim_run_on(JITTER);
	disk_release_newest(0);
	expect_good(quiet);
	EXPECT(!writes[0]->done_at && !writes[1]->done_at);
	expect_writes(DEPTH);
}

/* With sectors of 4 KiB, sanlock's commands are as long as those of the VMs on its host. */
CASE(lease_renewal_passes_its_hosts_drive_queue)
{
	enum { LEASE = 4096, LONG = 256, FAR = 24576 };
	struct request *renewal, *reads[DEPTH];
	struct client *c;

	drives_set_window(WINDOW);
	server_start((struct setup){ .blocks = FAR + LONG });
	c = client_login("a", 1, 1);
	for (unsigned i = 0; i < 2; i++)
		expect_good(send_write(c, 0, LEASE, BLOCKS, 1));
	disk_hold(0, WRITES | 1U << IO_READ);
	send_writes(c);
	for (unsigned i = 0; i < DEPTH; i++)
		reads[i] = send_read(c, 0, FAR, LONG);
	sim_run_on(4 * JITTER);
	for (unsigned writing = 0; writing < 2; writing++) {
		renewal =
			writing ? send_write(c, 0, LEASE, BLOCKS, 2) : send_read(c, 0, LEASE, LONG);
		sim_run_on(JITTER);
		disk_release_newest(0);
		sim_run_on(4 * JITTER);
		EXPECT(renewal->done_at && renewal->status == SAM_GOOD);
	}
	expect_writes(DEPTH);
	expect_good(reads[LAST]);
}

static struct request *send_write_with_fua(struct client *c, uint8_t lba)
{
	const uint8_t write_10[] = { 0x2a, 0x08, [5] = lba, [8] = BLOCKS };
	struct request *r = request_new(c, 0, write_10[0], true, BLOCKS * DISK_BLOCK);

	memcpy(r->cdb, write_10, sizeof(write_10));
	memset(r->data, 7, r->len);
	return request_send(r);
}

CASE(write_that_waits_for_a_flush_leaves_the_window)
{
	struct client *other, *c = start_holding(&other);

	disk_hold(0, 1U << IO_FLUSH);
	for (unsigned i = 0; i < DEPTH; i++)
		writes[i] = send_write_with_fua(c, (uint8_t)(i * BLOCKS));
	sim_run_on(DEPTH * JITTER);
	EXPECT(data_of(LAST) == 7 && !(writes[0]->done_at && writes[1]->done_at));
	expect_writes(DEPTH);
}

CASE(short_write_does_not_overtake_in_the_drive_queue)
{
	struct client *other, *c = start_waiting(&other);
	struct request *newer = send_write(c, 0, LAST * BLOCKS, 1, 9);

	sim_run_on(JITTER);
	expect_writes(DEPTH);
	expect_good(newer);
	expect_count("data in the block", data_of(LAST), 9, 9);
}

CASE(abort_ends_a_write_in_the_drive_queue)
{
	struct client *other, *c = start_waiting(&other);

	expect_answer("the abort", client_tmf(c, TMF_FUNCTION_ABORT_TASK, 0, writes[LAST]), 0, 0);
	expect_writes(LAST);
	sim_run_on(SEC);
	EXPECT(data_of(LAST) == 0);
}

/* The writes in the window wait for the other host's write, so the fence has nothing to drain. */
CASE(fence_empties_the_drive_queue)
{
	struct client *other, *c = start_holding(&other);
	struct request *ahead = send_write(other, 0, 0, WINDOW * BLOCKS, 9);

	sim_run_on(JITTER);
	send_writes(c);
	expect_good(send_pr_out(other, 0, PREEMPT, 2, 1));
	request_wait(send_test_unit_ready(c, 0)); /* its unit attention */
	expect_good(send_pr_out(c, 0, REGISTER, 0, 1));
	disk_hold(0, 0);
	expect_good(ahead);
	for (unsigned i = WINDOW; i < DEPTH; i++) {
		expect_count("status of a write from before the fence", request_wait(writes[i]),
			     SAM_RESERVATION_CONFLICT, SAM_RESERVATION_CONFLICT);
		EXPECT(data_of(i) == 0);
	}
}

/* Writes leave the window while the fence waits for them. Their successors must not follow. */
CASE(fence_waits_only_for_the_window)
{
	struct client *other;
	struct request *preempt;

	start_waiting(&other);
	preempt = send_pr_out(other, 0, PREEMPT, 2, 1);
	sim_run_on(JITTER);
	disk_hold(0, 0);
	expect_good(preempt);
	for (unsigned i = WINDOW; i < DEPTH; i++)
		EXPECT(request_wait(writes[i]) == SAM_RESERVATION_CONFLICT && data_of(i) == 0);
}

/* The fence leaves the writes in the window. Those behind them never reach the drive. */
CASE(fence_on_hung_drive_empties_its_queue)
{
	struct client *other;

	start_waiting(&other);
	expect_answer("the fence", send_pr_out(other, 0, PREEMPT, 2, 1), SAM_GOOD, SEC);
	for (unsigned i = WINDOW; i < DEPTH; i++)
		EXPECT(request_wait(writes[i]) == SAM_RESERVATION_CONFLICT);
	disk_hold(0, 0);
	sim_run_on(SEC);
	for (unsigned i = 0; i < DEPTH; i++)
		EXPECT((data_of(i) != 0) == (i < WINDOW));
}

CASE(head_of_queue_passes_the_drive_queue)
{
	struct client *other, *c = start_waiting(&other);
	const uint8_t write_10[] = { 0x2a, [5] = 200, [8] = BLOCKS };
	struct request *r = request_new(c, 0, write_10[0], true, BLOCKS * DISK_BLOCK);

	memcpy(r->cdb, write_10, sizeof(write_10));
	r->head_of_queue = true;
	request_send(r);
	sim_run_on(JITTER);
	disk_release_newest(0);
	sim_run_on(JITTER);
	EXPECT(r->done_at && r->status == SAM_GOOD);
	expect_writes(DEPTH);
}

CASE(exclusive_reservation_ends_reads_in_the_drive_queue)
{
	enum { RESERVE_6 = 0x16 };
	struct request *reads[DEPTH], *reserve;
	struct client *c, *other;

	drives_set_window(WINDOW);
	server_start((struct setup){ 0 });
	c = client_login("a", 1, 1);
	other = client_login("b", 1, 1);
	disk_hold(0, 1U << IO_READ);
	for (unsigned i = 0; i < DEPTH; i++)
		reads[i] = send_read(c, 0, i * BLOCKS, BLOCKS);
	sim_run_on(JITTER);
	reserve = request_send(request_new(other, 0, RESERVE_6, false, 0));
	expect_good(reserve);
	disk_hold(0, 0);
	expect_count("status of a waiting read", request_wait(reads[LAST]), SAM_BUSY, SAM_BUSY);
}

CASE(newer_data_wins_over_the_drive_queue)
{
	struct client *other;
	struct request *newer;

	start_waiting(&other);
	newer = send_write(other, 0, LAST * BLOCKS, BLOCKS, 9);
	sim_run_on(JITTER);
	disk_release_newest(0);
	expect_good(newer);
	expect_writes(LAST);
	expect_count("status of the stale write", request_wait(writes[LAST]), SAM_BUSY, SAM_BUSY);
	EXPECT(data_of(LAST) == 9);
}

/* As in an upgrade, on a drive that needs 100 ms for each write. */
static void shorten_queues(unsigned limit_ms, uint64_t before_ns)
{
	for (unsigned i = 0; i < reactor_count(); i++) {
		struct lu_view *p = &reload_lu(0)->views[i];
		struct lun_gate *g;

		if (!p->drive)
			continue;
		p->drive->window.steady.rate = (double)WINDOW_COMMAND / (100 * MS);
		reactor_enter(reactor_at(i));
		cds_list_for_each_entry(g, &p->gates, link)
			drive_queue_shorten(g, limit_ms, before_ns);
		reactor_leave();
		reactor_poke(reactor_at(i), sim_now);
	}
	sim_run_on(JITTER);
}

/* The upgrade waits for all commands that had arrived, also for one whose data came later. */
CASE(upgrade_refuses_only_old_commands_of_a_long_drive_queue)
{
	struct client *other, *c = start_waiting(&other);
	struct request *late_data, *newer;
	uint64_t began_ns;

	c->withholds_data = true;
	late_data = send_write(c, 0, 1000, BLOCKS, 1);
	sim_run_on(JITTER);
	c->withholds_data = false;
	began_ns = reactor_now();
	sim_run_on(JITTER);
	request_send_data(late_data);
	newer = send_write(c, 0, 2000, BLOCKS, 1);
	sim_run_on(JITTER);
	shorten_queues(1100, began_ns);
	EXPECT(!writes[LAST]->done_at && !late_data->done_at);
	shorten_queues(900, began_ns);
	EXPECT(writes[LAST]->done_at && writes[LAST]->status == SAM_BUSY);
	EXPECT(late_data->done_at && late_data->status == SAM_BUSY);
	expect_writes(WINDOW);
	expect_good(newer);
}

/* As on a bad sector, or on one of Ceph's OSDs. */
CASE(hung_writes_do_not_block_the_drive_queue)
{
	struct client *other;

	start_waiting(&other);
	sim_run_on((DRIVE_OVERDUE_MS + 100) * MS);
	while (!writes[LAST]->done_at) {
		disk_release_newest(0);
		sim_run_on(2 * JITTER);
		EXPECT(!writes[0]->done_at && !writes[1]->done_at);
	}
	expect_writes(DEPTH);
}
