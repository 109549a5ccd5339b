/* SPDX-License-Identifier: Apache-2.0 */
/* Rate limits of LUNs and hosts: RATE LIMITS in holdfast.yaml(5). */
#include "target/serve/manage/daemon_state.h"
#include "tests/sim/cases.h"

#define HOST_A(limits) "hosts: [{name: a, initiators: [" IQN "a, " IQN "a2], " limits "}]"
#define WITNESS	       "type: witness"
/* With iops: 10, the time between two commands. */
#define SLOT	       (100 * MS)
/* After a pause, a limit without a burst allows at once what it allows in this time. */
#define SLACK	       (50 * MS)
/* Waiting commands notice a change of their limit or their reservation within this time. */
#define POLL	       (100 * MS)

enum { KEY_A = 0xa, KEY_B = 0xb };

/* ---- rates ---- */

/* Runs the loads until the start has no effect any more, and then for the time that counts. */
static void measure(struct load *l, unsigned n, uint64_t ns)
{
	for (unsigned i = 0; i < n; i++)
		load_start(&l[i]);
	loads_run(l, n, 500 * MS);
	loads_run(l, n, ns);
	for (unsigned i = 0; i < n; i++)
		expect_count("commands that failed", l[i].bad, 0, 0);
}

static void expect_rate(struct setup s, bool write, uint16_t blocks, uint64_t per_second)
{
	static struct load l;

	server_start(s);
	l = (struct load){ client_login("a", 1, LUNS), .depth = 16, blocks, write };
	measure(&l, 1, 2 * SEC);
	expect_count("commands in 2 s", l.good, 2 * per_second - 1, 2 * per_second + 1);
}

CASE(lun_iops_read)
{
	expect_rate((struct setup){ .lun = { "iops: 500" } }, false, 8, 500);
}

CASE(lun_iops_write)
{
	expect_rate((struct setup){ .lun = { "iops: 1000, bandwidth: 1G" } }, true, 8, 1000);
}

CASE(lun_bandwidth_read)
{
	expect_rate((struct setup){ .lun = { "bandwidth: 8M" } }, false, 64, 256);
}

CASE(lun_bandwidth_write)
{
	expect_rate((struct setup){ .lun = { "iops: 10000, bandwidth: 8M" } }, true, 64, 256);
}

CASE(host_iops_read)
{
	expect_rate((struct setup){ .top = HOST_A("iops: 500") }, false, 8, 500);
}

CASE(host_iops_write)
{
	expect_rate((struct setup){ HOST_A("iops: 300"), { "iops: 400" } }, true, 8, 300);
}

CASE(host_bandwidth_read)
{
	expect_rate((struct setup){ .top = HOST_A("bandwidth: 4M") }, false, 64, 128);
}

CASE(host_bandwidth_write)
{
	expect_rate((struct setup){ .top = HOST_A("bandwidth: 4M") }, true, 64, 128);
}

CASE(lun_limit_below_host_limit)
{
	expect_rate((struct setup){ HOST_A("iops: 400"), { "iops: 300" } }, false, 8, 300);
}

/* A pause saves up to `burst` seconds of the limit. */
CASE(burst)
{
	static struct load l = { .depth = 4, .blocks = 1 };

	server_start((struct setup){ .lun = { "iops: 100, burst: 3" } });
	l.client = client_login("a", 1, 1);
	sim_run_on(10 * SEC);
	load_start(&l);
	loads_run(&l, 1, SEC);
	expect_count("commands in the first second", l.good, 400, 401);
	loads_run(&l, 1, SEC);
	expect_count("commands in the next second", l.good, 99, 101);
}

/* ---- fairness ---- */

/* With one common queue the three would get 950, 12 and 240 commands. */
CASE(hosts_share_equally)
{
	static struct load l[] = { { .depth = 80, .blocks = 8, .write = true },
				   { .depth = 1, .blocks = 8 },
				   { .depth = 20, .blocks = 8 } };

	server_start((struct setup){ .lun = { "iops: 600" } });
	l[0].client = client_login("a", 1, LUNS);
	l[1].client = client_login("b", 1, LUNS);
	l[2].client = client_login("c", 1, LUNS);
	measure(l, 3, 2 * SEC);
	for (unsigned i = 0; i < 3; i++)
		expect_count("commands of one host in 2 s", l[i].good, 396, 404);
	expect_time("latency with one command in flight", l[1].slowest, 0, 10 * MS + JITTER);
}

CASE(sessions_of_a_host_have_one_share)
{
	static struct load l[] = { { .depth = 8, .blocks = 8 },
				   { .depth = 8, .blocks = 8 },
				   { .depth = 8, .blocks = 8 } };

	server_start((struct setup){ .lun = { "iops: 600" } });
	l[0].client = client_login("a", 1, LUNS);
	l[1].client = client_login("a", 2, LUNS);
	l[2].client = client_login("b", 1, LUNS);
	measure(l, 3, 2 * SEC);
	expect_count("commands of the first session in 2 s", l[0].good, 296, 304);
	expect_count("commands of the second session in 2 s", l[1].good, 296, 304);
	expect_count("commands of the other host in 2 s", l[2].good, 596, 604);
}

CASE(unused_share_goes_to_others)
{
	static struct load l[] = { { .depth = 32, .blocks = 8 },
				   { .depth = 1, .blocks = 8, .pause = 20 * MS } };

	server_start((struct setup){ .lun = { "iops: 600" } });
	l[0].client = client_login("a", 1, LUNS);
	l[1].client = client_login("b", 1, LUNS);
	measure(l, 2, 2 * SEC);
	expect_count("commands of both hosts in 2 s", l[0].good + l[1].good, 1198, 1202);
	expect_time("latency of the host that asks for little", l[1].slowest, 0, JITTER);
}

/* It covers all of its initiators and LUNs, but neither another host nor the witness. */
CASE(host_limit_scope)
{
	static struct load l[] = { { .lun = 0, .depth = 20, .blocks = 8 },
				   { .lun = 2, .depth = 20, .blocks = 8, .write = true },
				   { .lun = 2, .depth = 1, .blocks = 8, .pause = MS },
				   { .lun = 1, .depth = 1, .blocks = 8, .pause = MS } };

	server_start((struct setup){ HOST_A("iops: 600"), { "iops: 100000", WITNESS } });
	l[0].client = client_login("a", 1, LUNS);
	l[1].client = client_login("a2", 1, LUNS);
	l[2].client = client_login("b", 1, LUNS);
	l[3].client = client_login("a", 2, LUNS);
	measure(l, 4, 2 * SEC);
	expect_count("commands of the host in 2 s", l[0].good + l[1].good, 1198, 1202);
	expect_count("those to LUN 0", l[0].good, 596, 604);
	expect_time("latency of another host", l[2].slowest, 1, JITTER);
	expect_time("latency of the witness", l[3].slowest, 1, JITTER);
}

/* ---- what a command costs ---- */

/* The next command must wait until the limit has had `ns` for `first`. */
static void expect_cost(const char *what, struct request *first, uint64_t ns)
{
	struct request *next;

	expect_good(first);
	next = send_read(first->client, 0, 0, 1);
	expect_good(next);
	ns = ns > SLACK ? ns - SLACK : 0;
	expect_time(what, next->done_at - first->sent_at, ns, ns + JITTER);
	sim_run_on(SEC);
}

/* A unit is one range of UNMAP, or 16 MiB of WRITE SAME with zeroes. */
CASE(each_unit_counts)
{
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" }, .blocks = 65536 });
	a = client_login("a", 1, 1);
	expect_cost("delay after a WRITE of 256 KiB", send_write(a, 0, 0, 512, 1), SLOT);
	expect_cost("delay after UNMAP of one range", send_unmap(a, 0, 0, 1), SLOT);
	expect_cost("delay after UNMAP of 20 ranges", send_unmap(a, 0, 0, 20), 20 * SLOT);
	expect_cost("delay after WRITE SAME of 20 MiB", send_write_same(a, 0, 0, 40960, 0),
		    2 * SLOT);
}

CASE(zeroes_cost_no_bandwidth)
{
	struct client *a;

	server_start((struct setup){ .lun = { "bandwidth: 1M" } });
	a = client_login("a", 1, 1);
	expect_cost("delay after WRITE SAME of 2 MiB", send_write_same(a, 0, 0, 4096, 1), 2 * SEC);
	expect_cost("delay after the same with zeroes", send_write_same(a, 0, 0, 4096, 0), 0);
	expect_cost("delay after UNMAP of 80 KiB", send_unmap(a, 0, 0, 20), 0);
}

/* ---- commands that wait ---- */

static struct request *queued[250];

/*
 * Sends n writes to a LUN 0 that has had a pause, and lets the daemon receive them. With iops: 10,
 * write i has its turn after turn(i).
 */
static void queue_writes(struct client *c, unsigned n)
{
	for (unsigned i = 0; i < n; i++)
		queued[i] = send_write(c, 0, 8 * i, 8, 0x11);
	sim_run_on(2 * JITTER);
}

static uint64_t turn(unsigned i)
{
	return i ? i * SLOT - SLACK : 0;
}

static bool is_written(unsigned i)
{
	return disk_block(0, 8ULL * i)[0] == 0x11;
}

static uint64_t counted_full(enum full_reason reason)
{
	uint64_t n = 0;

	for (unsigned i = 0; i < reactor_count(); i++)
		n += served()->lus[0]->views[i].rare[LU_RARE_FULL + reason];
	return n;
}

/* Of n writes the first `accepted` end in their turns; the others get TASK SET FULL at once. */
static void expect_accepted(const char *what, struct client *c, unsigned n, unsigned accepted)
{
	unsigned full = 0;

	queue_writes(c, n);
	for (unsigned i = 0; i < n; i++)
		full += queued[i]->done_at && queued[i]->status == SAM_TASK_SET_FULL;
	expect_count(what, n - full, accepted, accepted);
	EXPECT(counted_full(FULL_RATE_LIMIT) == full && !counted_full(FULL_BUFFERS));
	for (unsigned i = 0; i < accepted; i++)
		expect_answer("an accepted write", queued[i], SAM_GOOD, turn(i));
}

/* One write begins at once, and one is accepted when exactly 15 s of work wait. */
CASE(task_set_full_after_15_s)
{
	server_start((struct setup){ "limits: {commands: 256}", { "iops: 10" } });
	expect_accepted("writes accepted", client_login("a", 1, LUNS), 180, 1 + 150 + 1);
}

/* Commands that wait for limits leave a quarter of the command window to other LUNs. */
CASE(task_set_full_at_three_quarters_of_the_window)
{
	unsigned waiting = 0;
	struct client *a;

	server_start((struct setup){ "limits: {commands: 40}", { "iops: 10", "iops: 10" } });
	a = client_login("a", 1, LUNS);
	for (unsigned i = 0; i < 36; i++) {
		queued[i] = send_read(a, i % 2, 0, 1);
		sim_run_on(MS);
	}
	for (unsigned i = 0; i < 36; i++)
		waiting += !queued[i]->done_at;
	expect_count("commands that wait", waiting, 30, 30);
	expect_answer("the last read", queued[35], SAM_TASK_SET_FULL, 0);
	expect_answer("a read from another LUN", send_read(a, 2, 0, 1), SAM_GOOD, 0);
}

/* An UNMAP gives up after 500 ms, but the time in the queue does not count for that. */
CASE(delay_is_not_disk_latency)
{
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 10);
	expect_good(send_unmap(a, 0, 0, 5));
	for (unsigned i = 0; i < 10; i++)
		EXPECT(is_written(i) == i % 2);
}

/* Aborted commands neither use the limit nor count as waiting. */
CASE(aborted_commands_do_not_count)
{
	struct client *a;

	server_start((struct setup){ "limits: {commands: 256}", { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	for (unsigned i = 0; i < 40; i++)
		send_write(a, 0, CASE_BLOCKS / 2 + 8 * i, 8, 0x11);
	sim_run_on(2 * JITTER);
	expect_answer("ABORT TASK SET", client_tmf(a, TMF_ABORT_TASK_SET, 0, NULL),
		      TMF_RSP_COMPLETE, 0);
	sim_run_on(2 * SLOT);
	expect_accepted("writes accepted after an abort", a, 180, 1 + 150 + 1);
}

CASE(abort_task_does_not_wait)
{
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 20);
	for (unsigned i = 1; i <= 10; i++)
		expect_answer("ABORT TASK", client_tmf(a, TMF_ABORT_TASK, 0, queued[i]),
			      TMF_RSP_COMPLETE, 0);
	for (unsigned i = 11; i < 20; i++)
		expect_answer("a write behind aborted ones", queued[i], SAM_GOOD, turn(i - 10));
	sim_run_on(5 * SEC);
	for (unsigned i = 1; i <= 10; i++)
		EXPECT(!queued[i]->done_at && !is_written(i));
}

CASE(lu_reset_does_not_wait)
{
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 40);
	expect_answer("LOGICAL UNIT RESET", client_tmf(a, TMF_LU_RESET, 0, NULL), TMF_RSP_COMPLETE,
		      0);
	sim_run_on(5 * SEC);
	for (unsigned i = 1; i < 40; i++)
		EXPECT(!queued[i]->done_at && !is_written(i));
}

CASE(other_commands_do_not_wait)
{
	struct request *inquiry;
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10", WITNESS } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 40);
	inquiry = request_new(a, 0, 0x12, false, 36);
	inquiry->cdb[4] = 36;
	expect_answer("INQUIRY", request_send(inquiry), SAM_GOOD, 0);
	expect_answer("READ CAPACITY", request_send(request_new(a, 0, 0x25, false, 8)), SAM_GOOD,
		      0);
	expect_answer("TEST UNIT READY", send_test_unit_ready(a, 0), SAM_GOOD, 0);
	expect_answer("SYNCHRONIZE CACHE", send_flush(a, 0), SAM_GOOD, 0);
	expect_answer("REGISTER", send_pr_out(a, 0, REGISTER, 0, KEY_A), SAM_GOOD, 0);
	expect_answer("a read beyond the end", send_read(a, 0, CASE_BLOCKS, 1), SAM_CHECK_CONDITION,
		      0);
	expect_answer("a write to the witness", send_write(a, 1, 0, 8, 1), SAM_GOOD, 0);
	expect_answer("a write to another LUN", send_write(a, 2, 0, 8, 1), SAM_GOOD, 0);
	expect_answer("the last write", queued[39], SAM_GOOD, turn(39));
}

CASE(head_of_queue_goes_first)
{
	struct request *urgent;
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 20);
	urgent = request_new(a, 0, 0x28, false, DISK_BLOCK);
	urgent->cdb[8] = 1;
	urgent->head_of_queue = true;
	expect_answer("HEAD OF QUEUE", request_send(urgent), SAM_GOOD,
		      queued[0]->sent_at + turn(1) - sim_now);
	expect_answer("the last write", queued[19], SAM_GOOD, turn(20));
}

/* ---- heartbeats ---- */

/* Linux splits sanlock's read of 8 MiB. The sector is that of the last host. */
enum { LEASE_AREA = 16384, LEASE_PART = 1024, LEASE_PARTS = 16, LEASE_SECTOR = LEASE_AREA + 15992 };
enum { LEASE_BLOCK = 4001, VM_AREA = 65536 };

/* Returns how long it took. */
static uint64_t renew_lease(struct client *c)
{
	const uint64_t began = sim_now;
	struct request *parts[LEASE_PARTS];

	for (unsigned i = 0; i < LEASE_PARTS; i++)
		parts[i] = send_read(c, 0, LEASE_AREA + i * LEASE_PART, LEASE_PART);
	for (unsigned i = 0; i < LEASE_PARTS; i++)
		expect_good(parts[i]);
	expect_good(send_write(c, 0, LEASE_SECTOR, 8, 0x33));
	return sim_now - began;
}

/*
 * Before each renewal, the host queues 10 s of other commands, at 10 a second. None of them is
 * refused. Only the very first renewal would have to wait for them.
 */
static void expect_renewals(struct setup s, bool write, uint16_t blocks)
{
	enum { COMMANDS = 100 };
	struct client *a;

	s.blocks = 3 * VM_AREA;
	server_start(s);
	a = client_login("a", 1, LUNS);
	renew_lease(a);
	for (unsigned round = 0; round < 3; round++) {
		for (uint32_t i = 0, lba = VM_AREA + round * 8 * COMMANDS; i < COMMANDS;
		     i++, lba += blocks)
			queued[i] = write ? send_write(a, 0, lba, blocks, 1)
					  : send_read(a, 0, lba, blocks);
		sim_run_on(SLOT);
		expect_time("a renewal", renew_lease(a), 0, (LEASE_PARTS + 2) * SLOT);
		for (unsigned i = 0; i < COMMANDS; i++)
			expect_good(queued[i]);
	}
}

CASE(lease_renewal_passes_writes_of_its_length)
{
	expect_renewals((struct setup){ .lun = { "iops: 10" } }, true, 8);
}

CASE(lease_renewal_passes_reads_of_its_length)
{
	expect_renewals((struct setup){ HOST_A("bandwidth: 5M"), { "bandwidth: 8M" } }, false,
			LEASE_PART);
}

/* It needs no history, and is not refused with the others. */
CASE(first_heartbeat_passes_a_full_queue)
{
	struct request *heartbeat;
	struct client *a;

	server_start((struct setup){ "limits: {commands: 256}", { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 160);
	EXPECT(queued[159]->status == SAM_TASK_SET_FULL);
	heartbeat = send_write(a, 0, LEASE_BLOCK, 1, 0x33);
	expect_answer("the heartbeat", heartbeat, SAM_GOOD, queued[0]->sent_at + turn(1) - sim_now);
	expect_answer("the last write that was accepted", queued[151], SAM_GOOD, turn(152));
}

/* The ISID 0 is one of libiscsi, and QEMU would turn TASK SET FULL into an I/O error. */
CASE(libiscsi_waits_for_any_time)
{
	struct request *heartbeat;
	struct client *a;

	server_start((struct setup){ "limits: {commands: 256}", { "iops: 10" } });
	a = client_login("a", 0, 1);
	expect_good(send_write(a, 0, LEASE_BLOCK, 1, 0x33));
	queue_writes(a, 250);
	sim_run_on(18 * SEC);
	heartbeat = send_write(a, 0, LEASE_BLOCK, 1, 0x44);
	expect_good(heartbeat);
	expect_time("the heartbeat", heartbeat->done_at - heartbeat->sent_at, 0, 2 * SLOT);
	for (unsigned i = 0; i < 250; i++)
		expect_good(queued[i]);
}

CASE(known_heartbeat_passes_commands_of_its_length)
{
	struct request *heartbeat, *last = NULL;
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	expect_good(send_write(a, 0, LEASE_BLOCK, 1, 0x33));
	for (unsigned i = 0; i < 40; i++)
		last = send_write(a, 0, i, 1, 0x11);
	heartbeat = send_write(a, 0, LEASE_BLOCK, 1, 0x44);
	expect_good(heartbeat);
	expect_time("the heartbeat", heartbeat->done_at - heartbeat->sent_at, 0, 2 * SLOT);
	expect_good(last);
}

CASE(heartbeat_does_not_pass_a_write_to_its_block)
{
	struct request *small;
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 40);
	small = send_write(a, 0, 8ULL * 20, 1, 0x33);
	expect_answer("the small write", small, SAM_GOOD, queued[0]->sent_at + turn(21) - sim_now);
	expect_good(queued[39]);
	EXPECT(disk_block(0, 8ULL * 20)[0] == 0x33);
}

/* Only reads cover the area of a lease. */
CASE(long_write_near_a_heartbeat_waits_its_turn)
{
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	expect_good(send_write(a, 0, LEASE_BLOCK, 1, 0x33));
	sim_run_on(SEC);
	queue_writes(a, 40);
	expect_good(send_write(a, 0, LEASE_BLOCK + 8, 64, 0x44));
	EXPECT(queued[38]->done_at);
}

/* They would get TASK SET FULL at 20 s. The 105 writes take 10.5 s by themselves. */
CASE(heartbeats_do_not_pass_old_commands)
{
	struct client *a;

	server_start((struct setup){ "limits: {commands: 256}", { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 105);
	while (!queued[104]->done_at) {
		send_read(a, 0, LEASE_BLOCK, 1);
		sim_run_on(2 * SLOT);
	}
	for (unsigned i = 0; i < 105; i++)
		expect_good(queued[i]);
}

/* Eight at a time repeat one block, for as long as the 40 writes wait. */
CASE(false_heartbeats_keep_the_limit_and_starve_nobody)
{
	struct request *reads[8];
	unsigned good = 0;
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	queue_writes(a, 40);
	for (unsigned i = 0; i < 8; i++)
		reads[i] = send_read(a, 0, LEASE_BLOCK, 1);
	while (!queued[39]->done_at) {
		sim_run_on(10 * MS);
		for (unsigned i = 0; i < 8; i++) {
			if (!reads[i]->done_at)
				continue;
			good += reads[i]->status == SAM_GOOD;
			reads[i] = send_read(a, 0, LEASE_BLOCK, 1);
		}
	}
	expect_count("reads that passed", good, 20, 2 * 40);
	expect_answer("the last write", queued[39], SAM_GOOD, turn(39 + good));
}

/* ---- fences and stale writes ---- */

/* The fenced host's writes end within `ns`, without waiting for their turns, and change nothing. */
static void fence_queued_writes(enum pr_action action, uint64_t ns)
{
	struct client *a, *b;
	struct request *fence;

	server_start((struct setup){ .lun = { "iops: 10" } });
	a = client_login("a", 1, LUNS);
	b = client_login("b", 1, LUNS);
	expect_good(send_pr_out(a, 0, REGISTER, 0, KEY_A));
	expect_good(send_pr_out(b, 0, REGISTER, 0, KEY_B));
	expect_good(send_pr_out(a, 0, RESERVE, KEY_A, 0));
	queue_writes(a, 40);
	expect_good(queued[2]);
	fence = send_pr_out(b, 0, action, KEY_B, KEY_A);
	expect_answer("the fence", fence, SAM_GOOD, 0);
	for (unsigned i = 3; i < 40; i++) {
		EXPECT(request_wait(queued[i]) != SAM_GOOD);
		expect_time("end of a fenced write", queued[i]->done_at - fence->sent_at, 0,
			    ns + JITTER);
	}
	sim_run_on(5 * SEC);
	for (unsigned i = 0; i < 40; i++)
		EXPECT(is_written(i) == (i < 3));
}

CASE(preempt_does_not_wait)
{
	fence_queued_writes(PREEMPT, POLL);
}

CASE(preempt_and_abort_does_not_wait)
{
	fence_queued_writes(PREEMPT_AND_ABORT, 0);
}

/* A write that waits must not land on newer data that its host sent over another path. */
CASE(stale_write_gets_busy)
{
	struct client *first, *second;
	struct request *newer;

	server_start((struct setup){ .lun = { "iops: 10" } });
	first = client_login("a", 1, LUNS);
	second = client_login("a", 2, LUNS);
	queue_writes(first, 10);
	newer = send_write(second, 0, 8 * 9, 8, 0x22);
	expect_good(newer);
	EXPECT(!queued[9]->done_at);
	expect_good(queued[8]);
	expect_count("status of the stale write", request_wait(queued[9]), SAM_BUSY, SAM_BUSY);
	EXPECT(disk_block(0, 8ULL * 9)[0] == 0x22);
}

/* The same for WRITE SAME with a length of zero, which writes up to the end of the LUN. */
CASE(stale_write_same_to_the_end_gets_busy)
{
	struct client *first, *second;
	struct request *old;

	server_start((struct setup){ .lun = { "iops: 10" } });
	first = client_login("a", 1, LUNS);
	second = client_login("a", 2, LUNS);
	queue_writes(first, 9);
	old = send_write_same(first, 0, CASE_BLOCKS - 16, 0, 0x11);
	sim_run_on(2 * JITTER);
	expect_good(send_write(second, 0, CASE_BLOCKS - 1, 1, 0x22));
	EXPECT(!old->done_at);
	expect_count("status of the stale WRITE SAME", request_wait(old), SAM_BUSY, SAM_BUSY);
	EXPECT(disk_block(0, CASE_BLOCKS - 1)[0] == 0x22);
}

/* ---- reloads ---- */

/* Commands that wait already when the limit is lowered get TASK SET FULL after 20 s. */
CASE(overdue_after_lowered_limit)
{
	struct request *r[80];
	unsigned good = 0;
	struct client *a;

	server_start((struct setup){ .lun = { "iops: 20" } });
	a = client_login("a", 1, LUNS);
	for (unsigned i = 0; i < 80; i++)
		r[i] = send_read(a, 0, 0, 1024);
	sim_run_on(20 * MS);
	server_reload((struct setup){ .lun = { "bandwidth: 1M" } });
	for (unsigned i = 0; i < 80; i++) {
		if (request_wait(r[i]) == SAM_GOOD) {
			good++;
			continue;
		}
		EXPECT(r[i]->status == SAM_TASK_SET_FULL);
		expect_time("an overdue read", r[i]->done_at - r[i]->sent_at, 20 * SEC,
			    20 * SEC + POLL + JITTER);
	}
	/* Two begin before the reload, and then two a second. */
	expect_count("reads that were carried out", good, 2 + 40, 2 + 41);
}

CASE(removed_limit_frees_the_queue)
{
	struct request *r;
	struct client *a;

	server_start((struct setup){ HOST_A("bandwidth: 1M"), { "bandwidth: 1M" } });
	a = client_login("a", 1, LUNS);
	expect_good(send_write_same(a, 0, 0, CASE_BLOCKS, 1));
	r = send_read(a, 0, 0, 1);
	sim_run_on(SEC);
	EXPECT(!r->done_at);
	server_reload((struct setup){ 0 });
	expect_good(r);
	expect_time("a read that waited", r->done_at - r->sent_at, SEC, SEC + POLL + JITTER);
}

/* The host is not in the first configuration, and its session stays. */
CASE(reload_limits_a_logged_in_host)
{
	static struct load l = { .depth = 8, .blocks = 8 };

	server_start((struct setup){ .lun = { "iops: 800" } });
	l.client = client_login("a", 1, LUNS);
	measure(&l, 1, SEC);
	expect_count("commands a second before", l.good, 799, 801);
	server_reload((struct setup){ HOST_A("iops: 200"), { "iops: 800" } });
	loads_run(&l, 1, 500 * MS);
	loads_run(&l, 1, SEC);
	expect_count("commands a second with the host's limit", l.good, 199, 201);
}

/* ---- attempts to get more than the limit ---- */

#define LIMIT "bandwidth: 2M"

enum { READ_BLOCKS = 1024, READS_A_SECOND = 4 }; /* with LIMIT */

/*
 * For 10 s a host sends one read at a time, waits up to `patience` ns for it, and calls `next`,
 * which returns the session for the next read. The limit must hold all the same.
 */
static void expect_limit_holds(struct setup s, uint64_t patience,
			       struct client *(*next)(struct client *c, unsigned round))
{
	unsigned good = 0, round = 0;
	struct client *c;

	server_start(s);
	c = client_login("a", 1, 1);
	for (uint64_t end = sim_now + 10 * SEC; sim_now < end; c = next(c, ++round)) {
		struct request *r = send_read(c, 0, 0, READ_BLOCKS);

		while (!r->done_at && sim_now < r->sent_at + patience)
			sim_run_on(10 * MS);
		good += r->done_at && r->status == SAM_GOOD;
		expect_count("reads in 10 s", good, 0, 10 * READS_A_SECOND + 2);
	}
	expect_count("reads in 10 s", good, 10 * READS_A_SECOND - 4, 10 * READS_A_SECOND + 2);
}

static struct client *reinstate(struct client *c, unsigned round)
{
	return client_login("a", 1, 1);
}

static struct client *new_isid(struct client *c, unsigned round)
{
	request_wait(client_logout(c));
	return client_login("a", (uint8_t)(round + 1), 1);
}

static struct client *new_name(struct client *c, unsigned round)
{
	char name[16];

	snprintf(name, sizeof(name), "n%u", round);
	request_wait(client_logout(c));
	return client_login(name, 1, 1);
}

static struct client *abort_all(struct client *c, unsigned round)
{
	request_wait(client_tmf(c, TMF_ABORT_TASK_SET, 0, NULL));
	return c;
}

static struct client *reload_lun(struct client *c, unsigned round)
{
	server_reload((struct setup){ .lun = { LIMIT } });
	return c;
}

/* The limit is lower for a moment, and then raised to what it was. */
static struct client *reload_lower(struct client *c, unsigned round)
{
	server_reload((struct setup){ .lun = { "bandwidth: 1M" } });
	return reload_lun(c, round);
}

static struct client *reload_host(struct client *c, unsigned round)
{
	server_reload((struct setup){ .top = HOST_A(LIMIT) });
	return c;
}

static struct client *rename_host(struct client *c, unsigned round)
{
	char top[128];

	snprintf(top, sizeof(top), "hosts: [{name: h%u, initiators: [" IQN "a], " LIMIT "}]",
		 round);
	server_reload((struct setup){ .top = top });
	return c;
}

CASE(reinstatements_keep_lun_limit)
{
	expect_limit_holds((struct setup){ .lun = { LIMIT } }, 100 * MS, reinstate);
}

CASE(new_isids_keep_lun_limit)
{
	expect_limit_holds((struct setup){ .lun = { LIMIT } }, SEC, new_isid);
}

CASE(new_isids_keep_host_limit)
{
	expect_limit_holds((struct setup){ .top = HOST_A(LIMIT) }, SEC, new_isid);
}

CASE(new_names_keep_lun_limit)
{
	expect_limit_holds((struct setup){ .lun = { LIMIT } }, SEC, new_name);
}

/* A command that is aborted while it waits for the LUN has paid the host's limit already. */
CASE(aborts_keep_both_limits)
{
	expect_limit_holds((struct setup){ HOST_A(LIMIT), { LIMIT } }, 100 * MS, abort_all);
}

CASE(reloads_keep_lun_limit)
{
	expect_limit_holds((struct setup){ .lun = { LIMIT } }, SEC, reload_lun);
}

CASE(changed_limits_keep_lun_limit)
{
	expect_limit_holds((struct setup){ .lun = { LIMIT } }, SEC, reload_lower);
}

CASE(reloads_keep_host_limit)
{
	expect_limit_holds((struct setup){ .top = HOST_A(LIMIT) }, SEC, reload_host);
}

CASE(renames_keep_host_limit)
{
	expect_limit_holds((struct setup){ .top = HOST_A(LIMIT) }, SEC, rename_host);
}

/* A host that logs out while its large read is being paid for does not stall the other one. */
CASE(logins_take_no_share_of_others)
{
	static struct load l = { .depth = 1, .blocks = 8 };
	uint64_t began;

	server_start((struct setup){ .lun = { LIMIT } });
	l.client = client_login("b", 1, 1);
	measure(&l, 1, 0);
	began = sim_now;
	do {
		struct client *a = client_login("a", 1, 1);

		expect_good(send_read(a, 0, 0, READ_BLOCKS));
		request_wait(client_logout(a));
	} while (sim_now - began < 5 * SEC);
	expect_count("reads of the host that stays, a second", l.good * SEC / (sim_now - began),
		     240, 272);
	expect_time("its latency", l.slowest, 0, 20 * MS);
}
