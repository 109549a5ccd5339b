/* SPDX-License-Identifier: Apache-2.0 */
/* Part of incomplete_parts.h. Static functions need the lock, unless they are callbacks. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "backends/incomplete_parts.h"
#include "target/runtime/base/deadline.h"

enum {
	CHECK_MS = 400, /* also the least wait: Windows repeats a command only 55 times */
	FILLS_IDLE = 8, /* writes of fetched data at a time, before a yield ends */
	FILLS_BESIDE_HOSTS = 2,
	FILLS_MAX = 32,
	HOSTS_IDLE_MS = 1000,
	YIELD_MS = 50,
	SCAN_BLOCKS = 1 << 20, /* under the lock at a time */
};

/* ---- blocks ---------------------------------------------------------------------------------- */

static bool overlap(struct block_range a, struct block_range b)
{
	return MAX(a.first, b.first) < MIN(a.end, b.end);
}

static bool contains(struct block_range r, uint64_t block)
{
	return r.first <= block && block < r.end;
}

/* Returns r.end if there is none. */
static uint64_t find_bit(const uint8_t *bitmap, struct block_range r, bool set)
{
	uint64_t block = r.first;

	while (block < r.end && bitmap_has(bitmap, block) != set)
		block += block % 8 || bitmap[block / 8] != (set ? 0 : UINT8_MAX) ? 1 : 8;
	return MIN(block, r.end);
}

/* A complete disk has no bitmaps. */
static bool has_all(const uint8_t *bitmap, struct block_range r)
{
	return !bitmap || find_bit(bitmap, r, false) == r.end;
}

static void set_present(struct incomplete *disk, struct block_range r)
{
	if (!disk->present)
		return;
	for (uint64_t block = r.first; block < r.end; block++) {
		if (bitmap_has(disk->present, block))
			continue;
		disk->present[block / 8] |= (uint8_t)(1U << block % 8);
		disk->dirty[block / BITMAP_PAGE_BLOCKS] = true;
		disk->missing--;
	}
	if (!disk->missing)
		pthread_cond_signal(&disk->commit_due);
}

/* The first range of a running request that overlaps r; or an empty one at r.end. */
static struct block_range first_claim(const struct incomplete *disk, struct block_range r)
{
	struct block_range found = { r.end, r.end };
	const struct incomplete_request *rq;

	cds_list_for_each_entry(rq, &disk->running, link)
		if (overlap(rq->whole, r) && rq->whole.first < found.first)
			found = rq->whole;
	return found;
}

/* The first blocks of r that are missing, and that no request writes; or none at r.end. */
static struct block_range first_unclaimed(const struct incomplete *disk, struct block_range r)
{
	while (disk->present && (r.first = find_bit(disk->present, r, false)) < r.end) {
		const struct block_range claim = first_claim(disk, r);

		if (claim.first > r.first) {
			r.end = claim.first;
			return (struct block_range){ r.first, find_bit(disk->present, r, true) };
		}
		r.first = MIN(claim.end, r.end);
	}
	return (struct block_range){ r.end, r.end };
}

/* The blocks that a request reads or changes in part are on two sides of its whole ones. */
static struct block_range edge_of(const struct incomplete_request *rq, unsigned side)
{
	return side ? (struct block_range){ rq->whole.end, rq->range.end }
		    : (struct block_range){ rq->range.first, rq->whole.first };
}

static bool needs_any(const struct incomplete_request *rq, struct block_range r)
{
	for (unsigned side = 0; side < 2; side++) {
		const struct block_range edge = edge_of(rq, side);
		const struct block_range both = { MAX(edge.first, r.first), MIN(edge.end, r.end) };

		if (overlap(edge, r) && !has_all(rq->disk->present, both))
			return true;
	}
	return false;
}

/* ---- requests -------------------------------------------------------------------------------- */

static void finish(struct incomplete_request *rq, int result)
{
	backend_complete(rq->up, result);
	free(rq);
}

static void submit_here(struct msg *m)
{
	struct incomplete_request *rq = container(m, struct incomplete_request, msg);

	timer_cancel(&rq->timer);
	if (rq->error)
		finish(rq, rq->error);
	else
		backend_submit(rq->disk->be, &rq->io);
}

/* error: it is to end with that instead. */
static void start(struct incomplete_request *rq, int error)
{
	rq->waiting = false;
	rq->error = error;
	rq->resets = rq->disk->resets;
	cds_list_del_init(&rq->link);
	if (!error && !has_all(rq->disk->present, rq->whole))
		cds_list_add(&rq->link, &rq->disk->running);
	rq->msg.fn = submit_here;
	reactor_send(rq->up ? rq->up->from : reactor_at(0), &rq->msg);
}

static bool can_start(const struct incomplete_request *rq)
{
	const struct incomplete *disk = rq->disk;

	return !needs_any(rq, rq->range) && (has_all(disk->present, rq->whole) ||
					     first_claim(disk, rq->whole).first == rq->whole.end);
}

void incomplete_advance(struct incomplete *disk)
{
	struct incomplete_request *rq, *next;

	cds_list_for_each_entry_safe(rq, next, &disk->waiting, link)
		if (can_start(rq))
			start(rq, 0);
	if (!cds_list_empty(&disk->waiting))
		pthread_cond_broadcast(&disk->needed);
	pthread_cond_broadcast(&disk->changed);
}

static void fail_waiting(struct incomplete *disk, struct block_range r, int error)
{
	const bool lacks_space = error == -ENOSPC || error == -EDQUOT;
	struct incomplete_request *rq, *next;

	cds_list_for_each_entry_safe(rq, next, &disk->waiting, link)
		if (needs_any(rq, r) && !(lacks_space && rq->io.op == IO_READ))
			start(rq, error);
}

static void check_wait(struct timer *t)
{
	struct incomplete_request *rq = container(t, struct incomplete_request, timer);
	struct incomplete *disk = rq->disk;

	pthread_mutex_lock(&disk->lock);
	if (rq->waiting &&
	    (disk->unsupplied || reactor_now_ms() >= rq->since_ms + INCOMPLETE_WAIT_MS))
		start(rq, -EBUSY);
	else
		timer_arm(t, CHECK_MS);
	pthread_mutex_unlock(&disk->lock);
}

static void request_done(struct io_req *io)
{
	struct incomplete_request *rq = container(io, struct incomplete_request, io);
	struct incomplete *disk = rq->disk;
	const bool for_host = rq->up;
	void *fetched = for_host ? NULL : io->buf;
	bool uncommitted;
	int result = io->result;

	if (for_host)
		rq->up->answer = io->answer;
	pthread_mutex_lock(&disk->lock);
	if (!result && rq->resets != disk->resets)
		result = -EIO;
	cds_list_del_init(&rq->link);
	if (!result)
		set_present(disk, rq->whole);
	if (!for_host) {
		disk->fills--;
		disk->write_error = result;
	}
	if (!for_host && result)
		fail_waiting(disk, rq->range, result);
	uncommitted =
		for_host && !result && io->op != IO_READ && !has_all(disk->durable, rq->range);
	if (uncommitted) {
		cds_list_add_tail(&rq->link, &disk->uncommitted);
		pthread_cond_signal(&disk->commit_due);
	}
	if (rq->whole.first < rq->whole.end)
		incomplete_advance(disk);
	pthread_mutex_unlock(&disk->lock);
	free(fetched);
	if (!for_host)
		free(rq);
	else if (!uncommitted)
		finish(rq, result);
}

/* ---- the hosts' I/O -------------------------------------------------------------------------- */

static struct block_range touched_by(const struct io_req *io)
{
	return (struct block_range){ io->off / INCOMPLETE_BLOCK,
				     (io->off + io->len - 1) / INCOMPLETE_BLOCK + 1 };
}

static struct block_range overwritten_by(const struct incomplete *disk, const struct io_req *io)
{
	const uint64_t end = io->off + io->len;
	const struct block_range whole = {
		(io->off + INCOMPLETE_BLOCK - 1) / INCOMPLETE_BLOCK,
		end == disk->header.size ? disk->blocks : end / INCOMPLETE_BLOCK,
	};

	if (io->op == IO_READ || whole.first >= whole.end)
		return (struct block_range){ touched_by(io).end, touched_by(io).end };
	return whole;
}

static void hold(struct incomplete *disk, struct io_req *up)
{
	struct incomplete_request *rq = malloc(sizeof(*rq));

	if (!rq) {
		backend_complete_later(up, -ENOMEM);
		return;
	}
	*rq = (struct incomplete_request){ .io = { .op = up->op,
						   .flags = up->flags,
						   .off = up->off,
						   .len = up->len,
						   .buf = up->buf,
						   .done = request_done },
					   .disk = disk,
					   .up = up,
					   .range = touched_by(up),
					   .whole = overwritten_by(disk, up),
					   .waiting = true,
					   .since_ms = disk->host_ms,
					   .timer.fn = check_wait };
	cds_list_add_tail(&rq->link, &disk->waiting);
	timer_arm(&rq->timer, CHECK_MS);
	if (can_start(rq))
		start(rq, 0);
	else
		pthread_cond_broadcast(&disk->needed);
}

bool incomplete_takes(struct backend *be, struct io_req *io)
{
	struct incomplete *disk = be->incomplete;
	bool waits;

	assert(io->op != IO_CLONE); /* backend_clone_align() */
	if (io->op == IO_EXTENT) {
		io->answer.extent.len = io->len;
		io->answer.extent.mapped = true;
		backend_complete_later(io, 0);
		return true;
	}
	if (io->done == request_done || (io->op != IO_READ && !io_changes_medium(io->op)))
		return false;
	pthread_mutex_lock(&disk->lock);
	disk->host_ms = reactor_now_ms();
	waits = !has_all(io->op == IO_READ ? disk->present : disk->durable, touched_by(io));
	if (waits)
		hold(disk, io);
	pthread_mutex_unlock(&disk->lock);
	return waits;
}

/* ---- the supplier ---------------------------------------------------------------------------- */

void incomplete_wait(struct incomplete *disk, pthread_cond_t *cond, unsigned ms)
{
	const struct timespec until = deadline_in(CLOCK_MONOTONIC, ms);

	pthread_cond_clockwait(cond, &disk->lock, CLOCK_MONOTONIC, &until);
}

void incomplete_set_supplied(struct incomplete *disk, bool supplied)
{
	pthread_mutex_lock(&disk->lock);
	disk->unsupplied = !supplied;
	memset(disk->fetching, 0, sizeof(disk->fetching));
	pthread_mutex_unlock(&disk->lock);
}

void incomplete_await_writes(struct incomplete *disk)
{
	pthread_mutex_lock(&disk->lock);
	while (disk->fills)
		pthread_cond_wait(&disk->changed, &disk->lock);
	pthread_mutex_unlock(&disk->lock);
}

static bool is_fetched(const struct incomplete *disk, uint64_t block)
{
	for (unsigned i = 0; i < INCOMPLETE_FETCHERS; i++)
		if (contains(disk->fetching[i], block))
			return true;
	return false;
}

static struct block_range first_unfetched(const struct incomplete *disk, struct block_range r)
{
	struct block_range run;

	while ((run = first_unclaimed(disk, r)).first < r.end && is_fetched(disk, run.first))
		r.first = run.first + 1;
	run.end = MIN(run.end, run.first + INCOMPLETE_RUN_MAX);
	return run;
}

static struct block_range first_needed(const struct incomplete *disk)
{
	const struct incomplete_request *rq;

	cds_list_for_each_entry(rq, &disk->waiting, link)
		for (unsigned side = 0; side < 2; side++) {
			const struct block_range run = first_unfetched(disk, edge_of(rq, side));

			if (run.first < run.end)
				return run;
		}
	return (struct block_range){};
}

struct block_range incomplete_next_needed(struct incomplete *disk, unsigned fetcher,
					  unsigned wait_ms)
{
	struct block_range run;

	pthread_mutex_lock(&disk->lock);
	disk->fetching[fetcher] = (struct block_range){};
	run = first_needed(disk);
	if (run.first == run.end) {
		incomplete_wait(disk, &disk->needed, wait_ms);
		run = first_needed(disk);
	}
	disk->fetching[fetcher] = run;
	pthread_mutex_unlock(&disk->lock);
	return run;
}

void incomplete_give_back(struct incomplete *disk, unsigned fetcher)
{
	pthread_mutex_lock(&disk->lock);
	disk->fetching[fetcher] = (struct block_range){};
	pthread_cond_broadcast(&disk->needed);
	pthread_mutex_unlock(&disk->lock);
}

/* Takes the lock for a part at a time, because reactors need it. */
static uint64_t scan(struct incomplete *disk, struct block_range r, bool present)
{
	for (uint64_t end = r.first; r.first == end && end < r.end;) {
		end = MIN(r.end, r.first + SCAN_BLOCKS);
		pthread_mutex_lock(&disk->lock);
		if (disk->present)
			r.first = find_bit(disk->present, (struct block_range){ r.first, end },
					   present);
		else if (!present)
			r.first = end;
		pthread_mutex_unlock(&disk->lock);
	}
	return r.first;
}

struct block_range incomplete_next_missing(struct incomplete *disk, uint64_t from, uint64_t most,
					   uint64_t gap)
{
	const uint64_t first = scan(disk, (struct block_range){ from, disk->blocks }, false);
	const uint64_t limit = first + MIN(most, disk->blocks - first);
	uint64_t next = first, end;

	do {
		end = scan(disk, (struct block_range){ next, limit }, true);
		next = scan(disk, (struct block_range){ end, MIN(end + gap, limit) }, false);
	} while (next < MIN(end + gap, limit));
	return (struct block_range){ first, end };
}

void incomplete_yield(struct incomplete *disk)
{
	const uint64_t until_ms = monotonic_ms() + YIELD_MS;

	pthread_mutex_lock(&disk->lock);
	while (!cds_list_empty(&disk->waiting) && monotonic_ms() < until_ms)
		incomplete_wait(disk, &disk->changed, YIELD_MS);
	while (disk->fills >=
	       (reactor_now_ms() < disk->host_ms + HOSTS_IDLE_MS ? FILLS_BESIDE_HOSTS : FILLS_IDLE))
		pthread_cond_wait(&disk->changed, &disk->lock);
	pthread_mutex_unlock(&disk->lock);
}

/* The lock is released meanwhile, so that no reactor waits for the copy. */
static void start_fill(struct incomplete *disk, struct block_range run, const uint8_t *data)
{
	const uint64_t off = run.first * INCOMPLETE_BLOCK;
	const uint64_t bytes = (run.end - run.first) * INCOMPLETE_BLOCK;
	struct incomplete_request *rq = malloc(sizeof(*rq));
	void *buf = rq ? aligned_alloc(INCOMPLETE_BLOCK, bytes) : NULL;

	if (!buf) {
		free(rq);
		disk->write_error = -ENOMEM;
		return;
	}
	*rq = (struct incomplete_request){ .io = { .op = IO_WRITE,
						   .off = off,
						   .len = MIN(bytes, disk->header.size - off),
						   .buf = buf,
						   .done = request_done },
					   .disk = disk,
					   .range = run,
					   .whole = run };
	cds_list_add(&rq->link, &disk->running);
	disk->fills++;
	pthread_mutex_unlock(&disk->lock);
	memcpy(buf, data, bytes);
	pthread_mutex_lock(&disk->lock);
	start(rq, 0);
}

void incomplete_put(struct incomplete *disk, struct block_range blocks, const uint8_t *data)
{
	struct block_range rest = blocks, run;

	assert(blocks.end <= disk->blocks);
	assert(!data || blocks.end - blocks.first <= INCOMPLETE_RUN_MAX);
	pthread_mutex_lock(&disk->lock);
	while (data && disk->fills >= FILLS_MAX)
		pthread_cond_wait(&disk->changed, &disk->lock);
	/* A missing block is a hole, or has a write that was never acknowledged. */
	for (; (run = first_unclaimed(disk, rest)).first < rest.end; rest.first = run.end) {
		if (data)
			start_fill(disk, run, data + (run.first - blocks.first) * INCOMPLETE_BLOCK);
		else
			set_present(disk, run);
	}
	if (!data)
		incomplete_advance(disk);
	pthread_mutex_unlock(&disk->lock);
}

bool incomplete_lost(struct incomplete *disk, struct block_range blocks)
{
	struct block_range rest = blocks, run;
	bool lacks = false;

	pthread_mutex_lock(&disk->lock);
	for (; (run = first_unclaimed(disk, rest)).first < rest.end; rest.first = run.end) {
		fail_waiting(disk, run, -ENOMSG);
		lacks = true;
	}
	pthread_mutex_unlock(&disk->lock);
	return lacks;
}
