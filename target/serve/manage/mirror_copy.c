/* SPDX-License-Identifier: Apache-2.0 */
/* Part of mirror_parts.h: the steps of the copy. Holes and zeroes take no space in it. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

#include "backends/drive_id.h"
#include "scsi/limits.h"
#include "target/runtime/base/completion.h"
#include "target/runtime/base/deadline.h"
#include "target/runtime/base/min.h"
#include "target/serve/manage/daemon_state.h"
#include "target/serve/manage/mirror_parts.h"
#include "target/serve/qos/drive_turn.h"
#include "target/state/tie.h"

enum {
	FILE_BLOCK = 4096, /* these two: the least amount of zeroes that becomes a hole */
	DEVICE_BLOCK = 64 << 10,
	FILE_HOLE_MAX = 1 << 30, /* these two: in one step */
	DEVICE_HOLE_MAX = 16 << 20,
	DIRTY_MAX = 32 << 20, /* more is flushed after a step */
	WRITE_BEHIND_MAX = 4 << 20,
	IDLE_MS = 100,
	REST_MAX_MS = 50, /* a longer read has mostly waited for the hosts' commands */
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
		mirror_fail(m, "backend", "cannot %s the old storage: %s",
			    io->op == IO_FLUSH ? "flush" : "read", strerror(-r.io.result));
	io->answer = r.io.answer;
	return r.disk && !r.io.result;
}

void mirror_check_size(struct mirror *m)
{
	pthread_mutex_lock(&m->lu_lock);
	if (m->lu && __atomic_load_n(&backend_caps(m->lu->be)->size, __ATOMIC_ACQUIRE) != m->size)
		mirror_fail(m, "failed", "the LUN has grown meanwhile");
	pthread_mutex_unlock(&m->lu_lock);
}

/* ---- the beginning --------------------------------------------------------------------------- */

/* Returns why the file or device that is open must not be overwritten, or NULL. */
static const char *obstacle_of(const struct mirror *m)
{
	struct disk_mark mark;
	bool copied;
	const int unmarked = mark_get(m->place.path, daemon_state.state_dir, &mark, &copied);

	if (mark_is_unread(unmarked))
		return strerror(-unmarked);
	if (!unmarked && memcmp(mark.uuid, m->mark.uuid, sizeof(mark.uuid)) != 0 &&
	    !tie_is_freed_device(daemon_state.state_dir, &mark))
		return "it is the disk of another LUN";
	if (m->to.size < m->size || (!m->to.device && m->to.size > m->size))
		return "its size is not that of the disk";
	/* As for the disk of a LU. */
	if (flock(m->to.fd, (m->to.device ? LOCK_SH : LOCK_EX) | LOCK_NB))
		return errno == EWOULDBLOCK ? "it is in use" : strerror(errno);
	return NULL;
}

/* A new file has only holes, on which the copy relies. */
static int empty_file(struct mirror *m)
{
	if (ftruncate(m->to.fd, 0) || ftruncate(m->to.fd, (off_t)m->size))
		return -errno;
	m->written++;
	return m->preallocate ? store_fallocate(&m->to, 0, 0, m->size) : 0;
}

static void begin_copy(struct mirror *m)
{
	const int flags = O_RDWR | (m->to_file ? O_NOFOLLOW : O_EXCL);
	int err = store_open(&m->to, m->place, flags, STORE_STRICT);
	const char *obstacle = err ? store_error_text(err) : obstacle_of(m);

	if (!obstacle && m->to.device == m->to_file)
		obstacle = "it is neither a device nor a partial copy";
	err = obstacle || m->to.device ? 0 : empty_file(m);
	if (obstacle || err) {
		mirror_fail(m, "failed", "cannot copy to %s: %s", m->place.path,
			    obstacle ?: strerror(-err));
		return;
	}
	m->to_drive = drive_id_of(m->to.fd);
	pthread_mutex_lock(&m->lu_lock);
	if (m->lu)
		mirror_insert_filter(m);
	pthread_mutex_unlock(&m->lu_lock);
}

/* Hosts get the whole device, and must not see its former data behind the disk. */
static void zero_tail(struct mirror *m)
{
	const uint64_t off = m->size + m->zeroed;
	const uint64_t len = min_u64(m->to.size - off, DEVICE_HOLE_MAX - off % DEVICE_HOLE_MAX);

	mirror_write(m, NULL, off, len);
	m->zeroed += len;
}

/* ---- one step -------------------------------------------------------------------------------- */

static void set_step(struct mirror *m, uint64_t len)
{
	pthread_mutex_lock(&m->lock);
	m->step_end = m->copied + len;
	pthread_mutex_unlock(&m->lock);
}

static void end_step(struct mirror *m, uint64_t len)
{
	pthread_mutex_lock(&m->lock);
	assert(m->copied + len <= m->step_end);
	m->copied += len;
	m->step_end = m->copied;
	m->steps++;
	pthread_cond_broadcast(&m->changed);
	pthread_mutex_unlock(&m->lock);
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

static void put_data(struct mirror *m, uint64_t off, uint64_t len)
{
	const uint64_t block = m->to.device ? DEVICE_BLOCK : FILE_BLOCK;

	for (uint64_t start = 0, at = 0; start < len; start = at) {
		bool zero = false;

		while (at < len) {
			const uint64_t n = min_u64(block - (off + at) % block, len - at);
			const bool next_is_zero = is_zero(m->buffer + at, n);

			if (at > start && next_is_zero != zero)
				break;
			zero = next_is_zero;
			at += n;
		}
		if (zero)
			put_zeroes(m, off + start, at - start);
		else
			mirror_write(m, m->buffer + start, off + start, at - start);
	}
}

/* Returns the bytes of a hole at the start of the step that it has copied, or 0. */
static uint64_t copy_hole(struct mirror *m)
{
	const uint64_t most = m->to.device ? DEVICE_HOLE_MAX : FILE_HOLE_MAX;
	struct io_req io = { .op = IO_EXTENT,
			     .flags = IO_F_HOLE,
			     .off = m->copied,
			     .len = min_u64(m->size - m->copied, most) };
	uint64_t len;

	set_step(m, io.len);
	if (!mirror_ask_disk(m, &io) || io.answer.extent.mapped)
		return 0;
	len = io.answer.extent.len - io.answer.extent.len % FILE_BLOCK;
	if (len)
		put_zeroes(m, io.off, len);
	return len;
}

/* The daemon's reads and writes of all files and devices. */
static uint64_t count_transfers(void)
{
	uint64_t count = 0;

	for (unsigned index = 0; index < reactor_count(); index++) {
		struct reactor_stats stats;

		reactor_stats(reactor_at(index), &stats);
		count += stats.rios;
	}
	return count;
}

/* A read can occupy the whole drive. If others are at work, they get it for just as long. */
static bool read_step(struct mirror *m, struct io_req *io, unsigned *rest_ms)
{
	const uint64_t transfers = count_transfers(), began_ms = reactor_now_ms();
	const bool read = mirror_ask_disk(m, io);

	if (count_transfers() - transfers > 1)
		*rest_ms = (unsigned)min_u64(reactor_now_ms() - began_ms, REST_MAX_MS);
	return read;
}

static uint64_t copy_data(struct mirror *m, unsigned *rest_ms)
{
	struct io_req io = { .op = IO_READ,
			     .off = m->copied,
			     .len = min_u64(m->size - m->copied, IO_UNIT_MAX),
			     .buf = m->buffer };
	struct drive_turn turn;
	bool read;

	set_step(m, io.len);
	drive_turn_begin(&turn, m->filter.drive, &(struct io_piece){ .len = io.len }, 1);
	read = !m->failed && read_step(m, &io, rest_ms);
	drive_turn_end(&turn);
	if (!read)
		return 0;
	put_data(m, io.off, io.len);
	return io.len;
}

/* A wait takes the error that the next flush would have reported. */
static void sync_range(struct mirror *m, uint64_t off, uint64_t len, unsigned flags)
{
	if (sync_file_range(m->to.fd, (off_t)(m->to.offset + off), (off_t)len, flags))
		mirror_fail(m, "failed", "cannot write %s: %s", m->place.path, strerror(errno));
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

static void rest(struct mirror *m, unsigned ms)
{
	const struct timespec until = deadline_in(CLOCK_MONOTONIC, ms);

	pthread_mutex_lock(&m->lock);
	if (m->state < MIRROR_HANDED_OVER)
		pthread_cond_timedwait(&m->changed, &m->lock, &until);
	pthread_mutex_unlock(&m->lock);
}

static void copy_next(struct mirror *m)
{
	unsigned rest_ms = 0;
	const uint64_t off = m->copied;
	const uint64_t hole = copy_hole(m);
	const uint64_t len = hole ?: copy_data(m, &rest_ms);

	end_step(m, len);
	if (!hole && len)
		write_back(m, off, len);
	if (rest_ms)
		rest(m, rest_ms);
}

/* ---- after the last step --------------------------------------------------------------------- */

static void keep_current(struct mirror *m)
{
	bool completes;

	if (!m->durable)
		mirror_sync(m);
	pthread_mutex_lock(&m->lock);
	completes = m->state == MIRROR_COPYING;
	if (completes)
		m->state = MIRROR_CURRENT;
	pthread_mutex_unlock(&m->lock);
	if (!completes)
		rest(m, IDLE_MS);
}

void mirror_step(struct mirror *m)
{
	mirror_check_size(m);
	if (m->copied == m->size) {
		keep_current(m);
		return;
	}
	if (m->to.fd < 0)
		begin_copy(m);
	else if (m->size + m->zeroed < m->to.size)
		zero_tail(m);
	else
		copy_next(m);
	if (m->written - m->synced >= DIRTY_MAX)
		mirror_sync(m);
}
