/* SPDX-License-Identifier: Apache-2.0 */
/* The read cache of a LU on a slow disk (lu/read_cache.h). */
#include <errno.h>
#include <string.h>

#include "backends/impl.h"
#include "backends/trouble.h"
#include "target/serve/lu/io_errors.h"
#include "target/serve/lu/quiesce.h"
#include "target/serve/lu/read_cache_parts.h"
#include "target/serve/manage/daemon_state.h"
#include "tests/sim/caches.h"
#include "tests/sim/cases.h"
#include "tests/sim/drives.h"

#define LATENCY (10 * MS)

enum { READS = 1U << IO_READ };
enum { BLOCKS = 16, APART = 512, DISK_BLOCKS = 65536, SCATTERED = 40 };
enum { HOT = DISK_BLOCKS - APART, STREAM = SCATTERED * APART }; /* LBAs that start() has not read */

static struct client *host;

static uint64_t cached_bytes(void)
{
	return read_cache_bytes(served()->lus[0]);
}

static bool reaches_disk(struct request *r)
{
	disk_stall(0, sim_now + LATENCY);
	request_wait(r);
	sim_run_on(LATENCY + JITTER);
	return r->done_at - r->sent_at >= LATENCY;
}

static bool is_hit(uint32_t lba)
{
	struct request *r = send_read(host, 0, lba, BLOCKS);
	const bool hit = !reaches_disk(r);

	EXPECT(r->status == SAM_GOOD);
	for (unsigned i = 0; i < BLOCKS; i++)
		EXPECT(!memcmp(r->data + (size_t)i * DISK_BLOCK, disk_block(0, lba + i),
			       DISK_BLOCK));
	return hit;
}

static void log_in(const char *lun_keys)
{
	caches_set_pool(64 << 20);
	server_start((struct setup){ .lun = { lun_keys }, .blocks = DISK_BLOCKS });
	host = client_login("a", 1, LUNS);
}

static void read_slowly(void)
{
	for (unsigned i = 0; i < SCATTERED; i++)
		EXPECT(!is_hit(i * APART));
}

/* The cache is on, and has HOT. */
static void start(void)
{
	log_in(NULL);
	read_slowly();
	expect_good(send_write(host, 0, HOT, BLOCKS, 7));
	EXPECT(is_hit(HOT));
}

CASE(fast_disk_gets_no_cache)
{
	log_in(NULL);
	for (unsigned i = 0; i < 1000; i++) {
		if (i % 10 == 0)
			disk_stall(0, sim_now + LATENCY);
		expect_good(send_read(host, 0, i % SCATTERED * APART, BLOCKS));
	}
	EXPECT(!served()->lus[0]->cache);
}

CASE(read_only_lun_gets_no_cache)
{
	log_in("readonly: on");
	read_slowly();
	read_slowly();
}

CASE(cache_follows_all_changes)
{
	start();
	expect_good(send_write(host, 0, HOT + 3, 2, 8));
	EXPECT(is_hit(HOT));
	expect_good(send_write_same(host, 0, HOT + 5, 4, 0));
	EXPECT(!is_hit(HOT) && is_hit(HOT));
	expect_good(send_unmap(host, 0, HOT, 1));
	EXPECT(!is_hit(HOT));
}

/* It may reach the medium long before it ends. */
CASE(write_from_before_the_cache_keeps_its_blocks_out)
{
	struct request *w;

	log_in(NULL);
	disk_hold(0, 1U << IO_WRITE);
	w = send_write(host, 0, HOT, BLOCKS, 8);
	read_slowly();
	EXPECT(cached_bytes() && !is_hit(HOT) && !is_hit(HOT));
	disk_hold(0, 0);
	expect_good(w);
	EXPECT(!is_hit(HOT) && is_hit(HOT));
}

CASE(read_from_before_a_drop_does_not_fill)
{
	struct request *r;

	start();
	disk_hold(0, READS);
	r = send_read(host, 0, STREAM, BLOCKS);
	sim_run_on(JITTER);
	backend_renew_cache_epoch(served()->lus[0]->be, true);
	expect_good(send_write(host, 0, HOT, BLOCKS, 8));
	disk_hold(0, 0);
	expect_good(r);
	EXPECT(!is_hit(STREAM));
}

/* As with `on_full: pause`. That is no failure of the drive, so the cache stays on. */
CASE(write_that_gets_busy_does_not_fill)
{
	start();
	disk_fail_writes(0, -EAGAIN);
	EXPECT(request_wait(send_write(host, 0, HOT, BLOCKS, 8)) == SAM_BUSY);
	disk_fail_writes(0, 0);
	EXPECT(!is_hit(HOT) && is_hit(HOT));
}

CASE(pages_that_the_kernel_takes_are_read_again)
{
	start();
	caches_reclaim(1000);
	EXPECT(!is_hit(HOT) && is_hit(HOT));
}

static struct request *send_to_hot(uint8_t opcode, uint8_t flags, uint32_t len)
{
	struct request *r = request_new(host, 0, opcode, false, len);

	r->cdb[1] = flags;
	r->cdb[4] = HOT >> 8;
	r->cdb[8] = BLOCKS;
	return request_send(r);
}

CASE(checks_of_the_medium_bypass_the_cache)
{
	enum { READ_10 = 0x28, VERIFY_10 = 0x2f, COMPARE_AND_WRITE = 0x89, FUA = 8 };
	struct request *compare, *durable;

	start();
	EXPECT(!reaches_disk(send_to_hot(READ_10, 0, BLOCKS * DISK_BLOCK)));
	disk_hold(0, READS); /* a stall would also delay its flush */
	durable = send_to_hot(READ_10, FUA, BLOCKS * DISK_BLOCK);
	sim_run_on(LATENCY);
	EXPECT(!durable->done_at);
	disk_hold(0, 0);
	expect_good(durable);
	EXPECT(reaches_disk(send_to_hot(VERIFY_10, 0, 0)));
	compare = request_new(host, 0, COMPARE_AND_WRITE, true, 2 * DISK_BLOCK);
	memset(compare->data, 0x55, compare->len); /* no match, so it only reads */
	compare->cdb[8] = HOT >> 8;
	compare->cdb[13] = 1;
	EXPECT(reaches_disk(request_send(compare)) && compare->sense >> 16 == SK_MISCOMPARE);
}

CASE(heartbeats_bypass_the_cache)
{
	start();
	for (unsigned beat = 0; beat < 4; beat++) {
		expect_good(send_write(host, 0, HOT, 1, (uint8_t)beat));
		EXPECT(reaches_disk(send_read(host, 0, HOT, 1)));
	}
}

CASE(hits_do_not_hide_a_hung_disk)
{
	const uint64_t hung_ns = READ_CACHE_HUNG_MS * MS;
	struct request *r;
	uint64_t began;

	start();
	disk_hold(0, READS);
	began = sim_now;
	do {
		r = send_read(host, 0, HOT, BLOCKS);
		sim_run_on(100 * MS);
	} while (r->done_at && sim_now < began + 2 * hung_ns);
	expect_time("hits", sim_now - began, hung_ns - 200 * MS, hung_ns + 200 * MS);
	sim_run_on(hung_ns);
	send_read(host, 0, HOT, BLOCKS);
	sim_run_on(JITTER);
	disk_hold(0, 0);
	sim_run_on(SEC);
	EXPECT(!is_hit(HOT) && !is_hit(HOT) && !cached_bytes());
	sim_run_on(READ_CACHE_SUSPENSION_MS * MS);
	EXPECT(!is_hit(HOT) && is_hit(HOT));
}

CASE(probes_keep_hits_going)
{
	start();
	for (unsigned i = 0; i < 40; i++) {
		sim_run_on(500 * MS);
		EXPECT(is_hit(HOT));
	}
	sim_run_on(READ_CACHE_HUNG_MS * MS);
	EXPECT(!is_hit(HOT) && is_hit(HOT));
}

CASE(error_drops_the_cache)
{
	start();
	expect_good(send_write(host, 0, 0, BLOCKS, 1));
	disk_fail_flushes(0, -EIO);
	request_wait(send_flush(host, 0));
	EXPECT(!cached_bytes());
}

CASE(hit_does_not_wait_for_the_window)
{
	drives_set_window(2);
	start();
	disk_hold(0, READS);
	for (unsigned i = 0; i < 8; i++)
		send_read(host, 0, STREAM + i * APART, BLOCKS);
	expect_answer("a hit", send_read(host, 0, HOT, BLOCKS), SAM_GOOD, 0);
	disk_hold(0, 0);
}

static unsigned hits_of_stream(uint32_t lba, unsigned reads)
{
	unsigned hits = 0;

	for (unsigned i = 0; i < reads; i++)
		hits += is_hit(lba + i * BLOCKS);
	return hits;
}

CASE(stream_is_read_ahead)
{
	start();
	expect_count("hits", hits_of_stream(STREAM, 200), 197, 199);
}

CASE(unused_read_ahead_stops)
{
	enum { RUN = 4, RUNS = 80 };
	uint64_t before = 0;

	start();
	for (unsigned i = 0; i < 2 * RUNS; i++) {
		before = cached_bytes();
		hits_of_stream(STREAM + i * (APART / 2 + BLOCKS), RUN);
	}
	expect_count("bytes read for a run", cached_bytes() - before, RUN * BLOCKS * DISK_BLOCK,
		     2 * RUN * BLOCKS * DISK_BLOCK);
}

/* Returns the LBA from which a read-ahead hangs in the disk. Nothing else does. */
static uint32_t hang_read_ahead(void)
{
	expect_good(send_write(host, 0, STREAM, 2 * BLOCKS, 1));
	disk_hold(0, READS);
	expect_count("hits", hits_of_stream(STREAM, 2), 2, 2);
	disk_hold_no_more(0);
	return STREAM + 2 * BLOCKS;
}

CASE(hung_read_ahead_delays_a_host_only_briefly)
{
	start();
	expect_answer("a read", send_read(host, 0, hang_read_ahead(), BLOCKS), SAM_GOOD,
		      READ_CACHE_WAIT_MS * MS);
	disk_release_oldest(0);
}

CASE(quiesce_waits_for_read_ahead)
{
	struct quiesce *q;

	start();
	hang_read_ahead();
	q = quiesce_new(QUIESCE_ALL, 1);
	quiesce_add(q, served()->lus[0]);
	quiesce_start(q, 0, NULL, NULL);
	sim_run_on(SEC);
	EXPECT(!quiesce_drained(q, 0));
	disk_release_oldest(0);
	sim_run_on(JITTER);
	EXPECT(quiesce_drained(q, 0));
	quiesce_release(q);
}

static unsigned units_in_disk(void)
{
	const struct read_cache *rc = served()->lus[0]->cache;
	unsigned n = 0;

	for (const struct cds_list_head *at = rc->units.next; at != &rc->units; at = at->next)
		n++;
	return n;
}

CASE(aborted_read_does_not_go_on_to_the_disk)
{
	enum { ABORT_TASK = 1 };
	struct request *r;

	start();
	r = send_read(host, 0, hang_read_ahead(), BLOCKS);
	sim_run_on(JITTER);
	disk_hold(0, READS);
	client_tmf(host, ABORT_TASK, 0, r);
	sim_run_on(2 * READ_CACHE_WAIT_MS * MS);
	EXPECT(units_in_disk() == 1);
	disk_hold(0, 0);
}

CASE(reader_that_skips_gets_no_read_ahead)
{
	enum { READS_MADE = 50 };
	uint64_t before;

	start();
	before = cached_bytes();
	for (unsigned i = 0; i < READS_MADE; i++)
		EXPECT(!is_hit(STREAM + 3 * i * BLOCKS));
	EXPECT(cached_bytes() - before == (uint64_t)READS_MADE * BLOCKS * DISK_BLOCK);
}

CASE(read_during_a_change_is_not_kept)
{
	struct request *w;

	start();
	disk_hold(0, 1U << IO_WRITE);
	w = send_write_same(host, 0, HOT, BLOCKS, 9);
	sim_run_on(JITTER);
	expect_good(send_read(host, 0, HOT, BLOCKS));
	disk_hold(0, 0);
	expect_good(w);
	EXPECT(!is_hit(HOT));
}

CASE(change_that_is_older_than_the_cache_drops_its_range)
{
	struct request *w;

	log_in(NULL);
	disk_hold(0, 1U << IO_WRITE);
	w = send_write(host, 0, HOT, BLOCKS, 9);
	read_slowly();
	EXPECT(!is_hit(HOT));
	disk_hold(0, 0);
	expect_good(w);
	EXPECT(!is_hit(HOT));
}

CASE(trouble_suspends_the_cache)
{
	start();
	trouble_set(served()->lus[0]->be, TROUBLE_FILE_SYSTEM, true);
	EXPECT(!is_hit(HOT) && !is_hit(HOT));
}

CASE(remaining_error_suspends_the_cache)
{
	start();
	io_errors_restore(served()->lus[0], &(struct io_errors_handover){ { EIO, 0 } });
	EXPECT(!is_hit(HOT) && !is_hit(HOT));
}

CASE(new_epoch_drops_the_cache)
{
	start();
	backend_renew_cache_epoch(served()->lus[0]->be, true);
	EXPECT(!is_hit(HOT) && is_hit(HOT));
}

CASE(witness_gets_no_cache)
{
	log_in("type: witness");
	read_slowly();
	read_slowly();
}

CASE(read_ahead_keeps_to_the_window)
{
	drives_set_window(2);
	start();
	for (unsigned i = 0; i < 8; i++)
		expect_good(send_write(host, 0, STREAM + i * 4 * APART, 2 * BLOCKS, 1));
	disk_hold(0, READS);
	for (unsigned i = 0; i < 8; i++)
		hits_of_stream(STREAM + i * 4 * APART, 2);
	expect_count("read-aheads", units_in_disk(), 1, 2);
	disk_hold(0, 0);
}

CASE(hit_is_no_latency_of_the_drive)
{
	enum { LONG = (6 << 20) / DISK_BLOCK }; /* its last units do not end at once */
	struct drive *d;

	drives_set_window(2);
	drives_set_iops(100);
	start();
	expect_good(send_read(host, 0, DISK_BLOCKS - LONG, LONG));
	sim_run_on(100 * MS);
	d = drive_find(drives_id(0));
	d->window.steady.rate = 0; /* the simulation sets it at each measurement */
	expect_good(send_read(host, 0, DISK_BLOCKS - LONG, LONG));
	EXPECT(!(d->window.steady.rate > 0));
	drive_put(d);
}

CASE(hang_that_has_ended_drops_the_cache)
{
	start();
	hang_read_ahead();
	sim_run_on(20 * SEC);
	EXPECT(units_in_disk() == 1);
	disk_release_oldest(0);
	sim_run_on(JITTER);
	EXPECT(!cached_bytes());
}

CASE(reads_behind_read_ahead_keep_to_the_window)
{
	uint32_t lba;

	drives_set_window(2);
	start();
	lba = hang_read_ahead();
	disk_hold(0, READS);
	for (unsigned i = 0; i < 30; i++)
		send_read(host, 0, lba + i % 8 * BLOCKS, BLOCKS);
	sim_run_on(1100 * MS);
	expect_count("units", units_in_disk(), 1, 12);
	disk_hold(0, 0);
}
