/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/snapshot/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backends/file/file_cow.h"
#include "backends/file/file_cowblocks.h"
#include "backends/file/file_thin.h"
#include "target/runtime/base/min.h"
#include "target/runtime/base/prefetch.h"

enum {
	BLOCK = 64 << 10,      /* compared at a time */
	SHARE_MAX = 64 << 20,  /* in one reflink, so that a cancel is noticed */
	SETTLE_MAX = 16 << 20, /* in the page cache */
};

struct run {
	struct restore *t;
	struct error *e;
	bool compared;		       /* all data from the reader differs */
	bool reported;		       /* e is filled in */
	uint64_t cached;	       /* bytes since the last settle() */
	uint64_t ahead_end, ahead_len; /* the last prefetch */
	uint8_t old[BLOCK];
};

static const uint8_t zeroes[BLOCK];

static int check_space(const struct restore *t, struct error *e)
{
	struct config_lun *l = snapshot_set_config(t->job->rq.sets[0]);
	struct statvfs fs;
	const bool low = !file_fstatvfs(t->to.fd, &fs) &&
			 (uint64_t)fs.f_bavail * fs.f_frsize <
				 snapshot_reserve(l, (uint64_t)fs.f_blocks * fs.f_frsize);

	snapshot_config_free(l);
	if (!low)
		return 0;
	return error_set(e, -ENOSPC, ERROR_REFUSED, "free some space, or lower snapshots.reserve",
			 "%s would leave less than the reserve of free space", t->name);
}

int snapshot_restore_may_go_on(const struct restore *t, struct error *e)
{
	if (t->job->cancel)
		return snapshot_cancelled(e);
	return t->fresh && !t->job->rq.use_reserve ? check_space(t, e) : 0;
}

static int write_error(struct run *run, int err)
{
	run->reported = true;
	return error_set_io(run->e, err, "write", run->t->name);
}

static int settle(struct run *run)
{
	if (fdatasync(run->t->to.fd))
		return write_error(run, -errno);
	posix_fadvise(run->t->to.fd, 0, 0, POSIX_FADV_DONTNEED);
	run->cached = 0;
	return 0;
}

/* Everything before `end` is written. */
static int advance(struct run *run, uint64_t end)
{
	struct restore *t = run->t;
	int err = run->cached >= SETTLE_MAX ? settle(run) : 0;

	snapshot_job_advance(t->job, t->done + end, t->total);
	err = err ?: snapshot_restore_may_go_on(t, run->e);
	run->reported |= err != 0;
	return err;
}

/* Without writing. False: fd cannot do that. */
static bool deallocate(const struct restore *t, uint64_t off, uint64_t len)
{
	const int mode = t->preallocate ? FALLOC_FL_ZERO_RANGE : FALLOC_FL_PUNCH_HOLE;

	return !store_fallocate(&t->to, mode | FALLOC_FL_KEEP_SIZE, off, len);
}

/*
 * Call it before the old data at off is read. The length doubles while the data is dense, but stays
 * within what is read before settle() drops the cache.
 */
static void prefetch_old(struct run *run, uint64_t off)
{
	const bool dense = off < run->ahead_end + SNAPSHOT_READ_MAX;

	if (off < run->ahead_end)
		return;
	run->ahead_len = min_u64(max_u64(dense ? 2 * run->ahead_len : 0, BLOCK), SETTLE_MAX);
	run->ahead_end =
		off + min_u64(run->ahead_len, SETTLE_MAX - min_u64(run->cached, SETTLE_MAX));
	prefetch_file(run->t->to.fd, run->t->to.offset + off, run->ahead_end - off);
}

/*
 * Writes only the blocks that differ. Most do not, and a write would cost new space wherever the
 * destination shares them with a snapshot, as volumes of LVM and ZFS do.
 */
static int update(struct run *run, uint64_t off, const uint8_t *data, uint64_t len)
{
	const struct store *to = &run->t->to;
	int err = 0;

	for (uint64_t at = 0, n; at < len && !err; at += n) {
		const uint8_t *want = data ? data + at : zeroes;

		n = len - at < BLOCK ? len - at : BLOCK;
		prefetch_old(run, off + at);
		if ((store_read(to, run->old, n, off + at) != (ssize_t)n ||
		     memcmp(run->old, want, n) != 0) &&
		    (data || !deallocate(run->t, off + at, n)))
			err = store_write(to, want, n, off + at);
		run->cached += n;
		err = err ? write_error(run, err) : advance(run, off + at + n);
	}
	return err;
}

/* Zeroes that update() writes would take new chunks of a thin pool. */
static int zero_device(struct run *run, uint64_t off, uint64_t len)
{
	int err = 0;

	for (uint64_t n; len && !err; off += n, len -= n) {
		n = len < SETTLE_MAX ? len : SETTLE_MAX;
		err = file_thin_zero(run->t->to.fd, run->t->to.offset + off, n);
		if (err == -EOPNOTSUPP)
			return update(run, off, NULL, len);
		err = err ? write_error(run, err) : advance(run, off + n);
	}
	return err;
}

static int put_range(void *arg, uint64_t off, const void *data, uint64_t len)
{
	struct run *run = arg;
	const struct restore *t = run->t;

	if ((t->fresh || run->compared) && data) {
		const int err = store_write(&t->to, data, len, off);

		if (err)
			return write_error(run, err);
		run->cached += len;
		store_write_behind(&t->to, off, len);
	} else if (t->to.device && !data) {
		return zero_device(run, off, len);
	} else if (!t->fresh && (data || !deallocate(t, off, len))) {
		return update(run, off, data, len);
	}
	return advance(run, off + len);
}

/* Shares the blocks of the snapshot's file from *off on, as far as that works. */
static int share(struct run *run, struct snapshot_reader *r, int from, uint64_t *off)
{
	enum extent_kind kind = EXTENT_ZERO;
	uint64_t left = 0; /* of the extent at *off */
	int err = 0;

	while (!err && *off < r->info.size) {
		uint64_t n;

		err = left ? 0 : r->ops->extent(r, *off, &left, &kind);
		n = kind == EXTENT_DATA && left > SHARE_MAX ? SHARE_MAX : left;
		if (err ||
		    (kind == EXTENT_DATA && file_reflink(from, *off, run->t->to.fd, *off, n)))
			break;
		run->t->reflink |= kind == EXTENT_DATA;
		err = kind == EXTENT_DATA ? advance(run, *off + n) : put_range(run, *off, NULL, n);
		*off += n;
		left -= n;
	}
	return err;
}

/*
 * A large extent size hint (file_cowblocks.h) can be replaced only in an empty file. That is done
 * if the data comes back by reflink, and if a repeat after a crash would restore the size.
 */
static int replace_large_hint(struct run *run, const struct snapshot_reader *r, int from)
{
	const struct restore *t = run->t;

	if (t->fresh || t->to.size != r->info.size || !file_has_large_hint(t->to.fd) ||
	    file_reflink(from, 0, t->to.fd, 0, BLOCK) || ftruncate(t->to.fd, 0))
		return 0;
	if (!file_set_extent_size(t->to.fd, 0))
		file_hint_extent_size(t->to.fd);
	return ftruncate(t->to.fd, (off_t)t->to.size) ? write_error(run, -errno) : 0;
}

int snapshot_restore(struct snapshot_reader *r, struct restore *t, struct error *e)
{
	const bool may_share =
		r->info.method != SNAPSHOT_COMMAND && !t->to.device && !t->preallocate;
	struct run *run = calloc(1, sizeof(*run));
	uint64_t off = 0;
	int err, from;

	if (!run)
		return snapshot_no_memory(e);
	run->t = t;
	run->e = e;
	run->compared = r->compared;
	/*
	 * After a failed write-back the cache has data that the disk lacks: do not compare with it.
	 */
	err = settle(run);
	from = !err && may_share ? open(r->info.path, O_RDONLY | O_CLOEXEC) : -1;
	if (from >= 0) {
		err = replace_large_hint(run, r, from) ?: share(run, r, from, &off);
		close(from);
	}
	err = err ?: snapshot_walk(r, off, r->info.size, put_range, run);
	if (!err && t->to.size > r->info.size)
		err = put_range(run, r->info.size, NULL, t->to.size - r->info.size);
	err = err ?: settle(run);
	if (err && !run->reported)
		error_set_io(e, err, "read", *r->info.path ? r->info.path : r->info.name);
	free(run);
	return err;
}
