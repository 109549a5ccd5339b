/* SPDX-License-Identifier: Apache-2.0 */
/* Part of mirror_parts.h: the thread that copies. Holes and zeroes take no space in the copy. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/completion.h"
#include "target/runtime/base/deadline.h"
#include "target/runtime/base/job.h"
#include "target/runtime/base/min.h"
#include "target/serve/manage/mirror_parts.h"

enum {
	FILE_BLOCK = 4096, /* these two: the least amount of zeroes that becomes a hole */
	DEVICE_BLOCK = 64 << 10,
	FILE_HOLE_MAX = 1 << 30, /* these two: in one step */
	DEVICE_HOLE_MAX = 16 << 20,
	DIRTY_MAX = 32 << 20, /* more is flushed after a step */
	WRITE_BEHIND_MAX = 4 << 20,
	BUFFER_ALIGN = 65536,
	IDLE_MS = 100,
	WAIT_SLICE_MS = 1000,
};

/* ---- the LU's disk --------------------------------------------------------------------------- */

struct disk_request {
	struct io_req io;
	struct backend *disk;
	struct msg msg;
	struct completion done;
};

static void request_ended(struct io_req *io)
{
	completion_signal(&caa_container_of(io, struct disk_request, io)->done);
}

static void request_here(struct msg *msg)
{
	struct disk_request *r = caa_container_of(msg, struct disk_request, msg);

	backend_submit(r->disk, &r->io);
}

static void disk_failed(struct mirror *m, const struct io_req *io)
{
	mirror_fail(m, ERROR_BACKEND, "cannot %s the old storage: %s",
		    io->op == IO_FLUSH ? "flush" : "read", strerror(-io->result));
}

bool mirror_ask_disk(struct mirror *m, struct io_req *io)
{
	struct disk_request r = { .io = *io, .msg.fn = request_here };

	pthread_mutex_lock(&m->lu_lock);
	r.disk = m->lu ? m->lu->be : NULL;
	if (r.disk && io->op == IO_EXTENT && !r.disk->caps.extents) {
		r.io.answer.extent.mapped = true;
	} else if (r.disk) {
		r.io.done = request_ended;
		completion_init(&r.done);
		reactor_send(reactor_at(0), &r.msg);
		while (!completion_wait(&r.done, WAIT_SLICE_MS))
			;
	}
	pthread_mutex_unlock(&m->lu_lock);
	if (r.io.result)
		disk_failed(m, &r.io);
	io->answer = r.io.answer;
	return r.disk && !r.io.result;
}

void mirror_check_size(struct mirror *m)
{
	pthread_mutex_lock(&m->lu_lock);
	if (m->lu && __atomic_load_n(&backend_caps(m->lu->be)->size, __ATOMIC_ACQUIRE) != m->size)
		mirror_fail(m, ERROR_FAILED, "the LUN has grown meanwhile");
	pthread_mutex_unlock(&m->lu_lock);
}

/* ---- writing to the copy --------------------------------------------------------------------- */

/* Until the next call with false, a wait is the copy's fault. */
static void uses_copy(struct mirror *m, bool does)
{
	m->copy_io_ms = does ? monotonic_ms() : 0;
}

/* Hosts get the whole device, and must not see its former data behind the disk. */
static void zero_tail(struct mirror *m)
{
	const uint64_t off = m->size + m->zeroed;
	const uint64_t len = min_u64(m->to.size - off, DEVICE_HOLE_MAX - off % DEVICE_HOLE_MAX);

	mirror_write(m, NULL, off, len);
	m->zeroed += len;
}

static void put_zeroes(struct mirror *m, uint64_t off, uint64_t len)
{
	if (m->to.device)
		mirror_write(m, NULL, off, len);
}

static bool is_zero(const uint8_t *data, uint64_t len)
{
	return !data[0] && !memcmp(data, data + 1, len - 1);
}

static void put_data(struct mirror *m, const uint8_t *data, uint64_t off, uint64_t len)
{
	const uint64_t block = m->to.device ? DEVICE_BLOCK : FILE_BLOCK;

	for (uint64_t start = 0, at = 0; start < len; start = at) {
		bool zero = false;

		while (at < len) {
			const uint64_t n = min_u64(block - (off + at) % block, len - at);
			const bool next_is_zero = is_zero(data + at, n);

			if (at > start && next_is_zero != zero)
				break;
			zero = next_is_zero;
			at += n;
		}
		if (zero)
			put_zeroes(m, off + start, at - start);
		else
			mirror_write(m, data + start, off + start, at - start);
	}
}

/* A wait takes the error that the next flush would have reported. */
static void sync_range(struct mirror *m, uint64_t off, uint64_t len, unsigned flags)
{
	if (sync_file_range(m->to.fd, (off_t)(m->to.offset + off), (off_t)len, flags))
		mirror_fail(m, ERROR_FAILED, "cannot write %s: %s", m->place.path, strerror(errno));
}

/*
 * Without this, the copy's drive would idle until the next flush. Its other LUNs, such as a
 * witness, wait behind what the copy has queued. If hosts saturate that drive, that is one request
 * at a time.
 */
static void write_back(struct mirror *m, uint64_t off, uint64_t len)
{
	struct drive_turn turn;

	if (!m->to_drive || !drive_state_of(m->to_drive, reactor_now()).window) {
		store_write_behind(&m->to, off, len);
		if (off + len > WRITE_BEHIND_MAX)
			sync_range(m, 0, off + len - WRITE_BEHIND_MAX, SYNC_FILE_RANGE_WAIT_BEFORE);
		return;
	}
	drive_turn_begin(&turn, m->to_drive, &(struct io_piece){ .len = len }, 1);
	sync_range(m, off, len, SYNC_FILE_RANGE_WRITE_AND_WAIT);
	drive_turn_end(&turn);
}

/* ---- pieces ---------------------------------------------------------------------------------- */

static void set_state(struct mirror *m, struct mirror_piece *p, enum mirror_piece_state state)
{
	pthread_mutex_lock(&m->lock);
	p->state = state;
	pthread_cond_broadcast(&m->changed);
	pthread_mutex_unlock(&m->lock);
}

/* With the lock. */
static unsigned count_pieces(const struct mirror *m, enum mirror_piece_state state)
{
	unsigned n = 0;

	for (const struct mirror_piece *p = m->pieces; p < m->pieces + MIRROR_PIECES; p++)
		n += p->state == state;
	return n;
}

/* With the lock. The one with the lowest offset, or NULL. */
static struct mirror_piece *first_piece(struct mirror *m, enum mirror_piece_state state)
{
	struct mirror_piece *first = NULL;

	for (struct mirror_piece *p = m->pieces; p < m->pieces + MIRROR_PIECES; p++)
		if (p->state == state && (!first || p->off < first->off))
			first = p;
	return first;
}

/* From now on the filter repeats the changes of the piece's range. */
static void begin_piece(struct mirror *m, struct mirror_piece *p, uint64_t len,
			enum mirror_piece_state state)
{
	p->off = m->reached;
	p->len = len;
	p->state = state;
	m->probed = m->reached += len;
}

/* Returns whether there is a hole at the front, which it has copied then. */
static bool copy_hole(struct mirror *m, struct mirror_piece *p)
{
	const uint64_t most = m->to.device ? DEVICE_HOLE_MAX : FILE_HOLE_MAX;
	struct io_req io = { .op = IO_EXTENT,
			     .flags = IO_F_HOLE,
			     .off = m->reached,
			     .len = min_u64(m->size - m->reached, most) };
	uint64_t len = 0;

	pthread_mutex_lock(&m->lock);
	m->probed = io.off + io.len;
	pthread_mutex_unlock(&m->lock);
	if (mirror_ask_disk(m, &io) && !io.answer.extent.mapped)
		len = io.answer.extent.len;
	pthread_mutex_lock(&m->lock);
	len = min_u64(len, m->probed - io.off);
	len -= len % FILE_BLOCK;
	begin_piece(m, p, len, len ? PIECE_WRITING : PIECE_FREE);
	pthread_mutex_unlock(&m->lock);
	if (!len)
		return false;
	uses_copy(m, true);
	put_zeroes(m, io.off, len);
	uses_copy(m, false);
	set_state(m, p, PIECE_FREE);
	return true;
}

static void piece_arrived(struct io_req *io)
{
	struct mirror_piece *p = caa_container_of(io, struct mirror_piece, io);

	drive_turn_end(&p->turn);
	p->took_ns = reactor_now() - p->began_ns;
	set_state(p->mirror, p, PIECE_READ);
}

static void read_here(struct msg *msg)
{
	struct mirror_piece *p = caa_container_of(msg, struct mirror_piece, msg);
	struct backend *disk = p->mirror->filter.next;

	p->began_ns = reactor_now();
	drive_turn_begin(&p->turn, backend_drive(disk), &(struct io_piece){ .len = p->len }, 1);
	backend_submit(disk, &p->io);
}

static void start_read(struct mirror *m, struct mirror_piece *p)
{
	const uint64_t len = min_u64(m->size - m->reached, IO_UNIT_MAX);

	p->data = p->data ?: aligned_alloc(BUFFER_ALIGN, IO_UNIT_MAX);
	if (!p->data) {
		mirror_fail(m, ERROR_INTERNAL, "out of memory");
		return;
	}
	p->mirror = m;
	p->msg.fn = read_here;
	p->io = (struct io_req){
		.op = IO_READ, .off = m->reached, .len = len, .buf = p->data, .done = piece_arrived
	};
	pthread_mutex_lock(&m->lock);
	if (m->state == MIRROR_COPYING) { /* so the LU is not closed before the read has ended */
		begin_piece(m, p, len, PIECE_READING);
		move_pace_began(&m->pace, len);
		reactor_send(reactor_at(0), &p->msg);
	}
	pthread_mutex_unlock(&m->lock);
}

static void write_piece(struct mirror *m, struct mirror_piece *p)
{
	pthread_mutex_lock(&m->lock);
	mirror_piece_merge(p);
	p->state = PIECE_WRITING;
	pthread_mutex_unlock(&m->lock);
	if (p->io.result)
		disk_failed(m, &p->io);
	uses_copy(m, true);
	if (!m->failed)
		put_data(m, p->data, p->off, p->len);
	set_state(m, p, PIECE_FREE);
	if (!m->failed)
		write_back(m, p->off, p->len);
	uses_copy(m, false);
}

void mirror_await_reads(struct mirror *m)
{
	pthread_mutex_lock(&m->lock);
	while (count_pieces(m, PIECE_READING))
		pthread_cond_wait(&m->changed, &m->lock);
	pthread_mutex_unlock(&m->lock);
}

/* ---- the thread ------------------------------------------------------------------------------ */

/* With the lock. */
static void wait_for_change(struct mirror *m, unsigned ms)
{
	const struct timespec until = deadline_in(CLOCK_MONOTONIC, ms);

	pthread_cond_timedwait(&m->changed, &m->lock, &until);
}

static struct move_sample sample_load(const struct mirror *m)
{
	struct move_sample sample = {
		.now_ms = monotonic_ms(),
		.completed = drive_state_of(m->filter.drive, reactor_now()).completed,
	};

	for (unsigned index = 0; index < reactor_count(); index++) {
		struct reactor_stats stats;

		reactor_stats(reactor_at(index), &stats);
		sample.transfers += stats.rios;
	}
	return sample;
}

/* Begins or ends one piece, or waits for that. Returns false if no piece is left to end. */
static bool advance(struct mirror *m, bool may_begin)
{
	struct mirror_piece *read, *unused = NULL;
	unsigned reading, wait_ms = IDLE_MS;

	pthread_mutex_lock(&m->lock);
	reading = count_pieces(m, PIECE_READING);
	read = first_piece(m, PIECE_READ);
	may_begin &= m->reached < m->size;
	if (may_begin && !read && move_pace_allows(&m->pace, sample_load(m), reading, &wait_ms))
		unused = first_piece(m, PIECE_FREE);
	if (!read && !unused && (reading || may_begin))
		wait_for_change(m, wait_ms);
	pthread_mutex_unlock(&m->lock);
	if (read) {
		move_pace_ended(&m->pace, monotonic_ms(), read->took_ns / 1000000);
		write_piece(m, read);
	} else if (unused && !copy_hole(m, unused)) {
		start_read(m, unused);
	}
	return read || reading || may_begin;
}

static void sync_copy(struct mirror *m)
{
	uses_copy(m, true);
	mirror_sync(m);
	uses_copy(m, false);
}

static void keep_current(struct mirror *m)
{
	if (!m->durable)
		sync_copy(m);
	pthread_mutex_lock(&m->lock);
	if (m->state == MIRROR_COPYING)
		m->state = MIRROR_CURRENT;
	else if (m->state < MIRROR_HANDED_OVER && !m->suspended)
		wait_for_change(m, IDLE_MS);
	pthread_cond_broadcast(&m->changed);
	pthread_mutex_unlock(&m->lock);
}

static void make_step(struct mirror *m)
{
	mirror_check_size(m);
	if (!m->is_open || m->size + m->zeroed < m->to.size) {
		uses_copy(m, true);
		(m->is_open ? zero_tail : mirror_open_copy)(m);
		uses_copy(m, false);
	} else if (!advance(m, true)) {
		keep_current(m);
		return;
	}
	if (m->written - m->synced >= DIRTY_MAX)
		sync_copy(m);
}

/* The file of a later attempt may have the name by now. */
static void discard_copy(struct mirror *m)
{
	uses_copy(m, true);
	if (m->to_file && (m->to.fd < 0 || mirror_is_open_copy(m, m->place.path)))
		unlink(m->place.path);
	uses_copy(m, false);
}

enum next_action { NEXT_STEP, NEXT_DRAIN, NEXT_DISCARD, NEXT_END };

/* The thread ends under the lock, so that mirror_run() knows whether to start another. */
static enum next_action choose_action(struct mirror *m)
{
	enum next_action next = NEXT_END;

	pthread_mutex_lock(&m->lock);
	if (m->state < MIRROR_HANDED_OVER && (!m->suspended || !m->is_open))
		next = NEXT_STEP;
	else if (count_pieces(m, PIECE_FREE) < MIRROR_PIECES)
		next = NEXT_DRAIN;
	else if (m->failed && !m->discarded)
		next = NEXT_DISCARD;
	m->discarded |= next == NEXT_DISCARD;
	m->running = next != NEXT_END;
	pthread_cond_broadcast(&m->changed);
	pthread_mutex_unlock(&m->lock);
	return next;
}

static void run_copy(void *mirror)
{
	struct mirror *m = mirror;

	for (enum next_action next; (next = choose_action(m)) != NEXT_END;) {
		if (next == NEXT_STEP)
			make_step(m);
		else if (next == NEXT_DRAIN)
			advance(m, false);
		else
			discard_copy(m);
	}
	mirror_put(m);
}

void mirror_run(struct mirror *m)
{
	bool starts;
	int err;

	pthread_mutex_lock(&m->lock);
	m->suspended = false;
	starts = !m->running;
	m->running = true;
	pthread_mutex_unlock(&m->lock);
	if (!starts)
		return;
	mirror_get(m);
	err = job_spawn(JOB_SNAPSHOT, run_copy, m);
	if (!err)
		return;
	mirror_fail(m, ERROR_INTERNAL, "no thread for the copy: %s", strerror(-err));
	run_copy(m);
}

void mirror_suspend(struct mirror *m)
{
	pthread_mutex_lock(&m->lock);
	m->suspended = true;
	pthread_cond_broadcast(&m->changed);
	pthread_mutex_unlock(&m->lock);
}

bool mirror_await_end(struct mirror *m, unsigned ms)
{
	const uint64_t until_ms = monotonic_ms() + ms;
	bool has_ended;

	pthread_mutex_lock(&m->lock);
	for (uint64_t now_ms; m->running && (now_ms = monotonic_ms()) < until_ms;)
		wait_for_change(m, (unsigned)(until_ms - now_ms));
	has_ended = !m->running;
	pthread_mutex_unlock(&m->lock);
	return has_ended;
}

uint64_t mirror_stalled_ms(const struct mirror *m)
{
	const uint64_t since_ms = m->copy_io_ms;

	return since_ms ? monotonic_ms() - since_ms : 0;
}

void mirror_check_hang(struct mirror *m)
{
	if (mirror_stalled_ms(m) >= MIRROR_COPY_HUNG_MS)
		mirror_fail(m, ERROR_FAILED, "%s has not responded for %d s", m->place.path,
			    MIRROR_COPY_HUNG_MS / 1000);
}
