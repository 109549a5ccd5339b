/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the reserve of free space: below it, or when a host's write has found no space, scheduled
 * snapshots in that directory are deleted (reclaim.h). Also keeps the summaries fresh.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backends/file/file_cowblocks.h"
#include "backends/file/file_reclaim.h"
#include "target/runtime/base/job.h"
#include "target/runtime/base/min.h"
#include "target/runtime/log/log.h"
#include "target/runtime/loop/reactor.h"
#include "target/serve/snapshot/local.h"
#include "target/serve/snapshot/reclaim.h"

enum { REFRESH_MS = 30000 };

/* The sets that have their snapshots in one directory, or in one pool of Ceph. */
struct location {
	unsigned n;
	struct snapshot_set *sets[];
};

/* The directory or pool. *len: how much of the result is its name. */
static const char *location_of(const struct snapshot_set *s, size_t *len)
{
	const struct config_lun *l = s->l;
	const char *name = l->image ? l->pool : l->snapshots.dir;

	if (!name && l->path && strncmp(l->path, "/dev/", strlen("/dev/")) != 0) {
		const char *slash = strrchr(l->path, '/');

		*len = slash ? (size_t)(slash - l->path) + 1 : 0;
		return l->path;
	}
	name = name ? name : s->data_dir;
	*len = strlen(name);
	return name;
}

static int by_location(const void *a, const void *b)
{
	size_t alen, blen;
	const char *x = location_of(*(struct snapshot_set *const *)a, &alen);
	const char *y = location_of(*(struct snapshot_set *const *)b, &blen);

	return alen == blen ? memcmp(x, y, alen) : alen < blen ? -1 : 1;
}

/* How many of the sorted sets have the location of the first. */
static unsigned same_location(struct snapshot_set **sets, unsigned n)
{
	unsigned same = 1;

	while (same < n && !by_location((void *)sets, (void *)&sets[same]))
		same++;
	return same;
}

static int location_open(const struct snapshot_set *s)
{
	char dir[PATH_MAX];
	size_t len;
	const char *name = location_of(s, &len);

	(void)snprintf(dir, sizeof(dir), "%.*s/.", (int)len, name);
	return open(len ? dir : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* btrfs shows freed space only after a commit. */
static void location_sync(const struct snapshot_set *s)
{
	const int fd = location_open(s);

	if (fd < 0)
		return;
	syncfs(fd);
	close(fd);
}

/* Sets r->avail and r->total. False: no set has scheduled snapshots in a known file system. */
static bool find_space(struct reclaim *r)
{
	for (unsigned i = 0; i < r->nsets; i++) {
		struct snapshot_set *s = r->sets[i];
		struct snapshot_summary summary;

		snapshot_set_summary(s, &summary);
		if (summary.scheduled && !s->l->image &&
		    s->provider->space(s, &r->avail, &r->total) && r->total)
			return true;
	}
	return false;
}

static uint64_t highest_reserve(const struct reclaim *r)
{
	uint64_t highest = 0;

	for (unsigned i = 0; i < r->nsets; i++) {
		const uint64_t reserve = reclaim_reserve(r->sets[i], r->total);

		highest = reserve > highest ? reserve : highest;
	}
	return highest;
}

/* ---- room for a scheduled snapshot ----------------------------------------------------------- */

/* The space that the set's next snapshot takes at once, if it has the method of the last. */
static uint64_t next_size(struct snapshot_set *s)
{
	struct snapshot_info *all, last = { 0 };
	struct error e;
	const int n = snapshot_list(s, &all, &e);
	uint64_t bytes = 0;
	struct store store;

	for (int i = 0; i < n; i++)
		if (snapshot_is_scheduled(all[i].name))
			last = all[i];
	free(all);
	if (last.method != SNAPSHOT_COPY)
		return 0;
	if (!s->l->path || s->l->handler ||
	    store_open(&store, config_place(s->l), O_RDONLY | O_NONBLOCK, STORE_UNCHECKED))
		return last.used;
	for (uint64_t off = 0, len; off < store.size; off += len) {
		bool zero;

		len = local_extent(&store, off, store.size, &zero);
		bytes += zero ? 0 : len;
	}
	close(store.fd);
	return bytes;
}

/* Returns whether the location is known to be short of space. */
static bool make_room_at(struct snapshot_set *const *sets, unsigned n, bool *deleted)
{
	struct reclaim r = { .goal = RECLAIM_SNAPSHOT, .sets = sets, .nsets = n };

	if (!find_space(&r))
		return false;
	if (r.avail < highest_reserve(&r))
		return true; /* keep_reserve() deletes, if that helps */
	for (unsigned i = 0; i < n; i++)
		r.room += next_size(sets[i]);
	if (reclaim_run(&r)) {
		location_sync(sets[0]);
		*deleted = true;
	}
	return r.avail < highest_reserve(&r) + r.room;
}

bool reserve_make_room(const struct snapshot_request *rq)
{
	struct snapshot_set *sets[SNAPSHOT_LUNS_MAX];
	bool deleted = false, explained = false;

	memcpy((void *)sets, (const void *)rq->sets, sizeof(sets));
	qsort((void *)sets, rq->nsets, sizeof(struct snapshot_set *), by_location);
	for (unsigned first = 0, n; first < rq->nsets; first += n) {
		n = same_location(sets + first, rq->nsets - first);
		explained |= make_room_at(sets + first, n, &deleted);
	}
	/* A pool or a quota allows no estimate, but the schedule must not stop for ever. */
	for (unsigned i = 0; !explained && i < rq->nsets; i++)
		if (schedule_prune(sets[i], 1, 1)) {
			reclaim_report(sets[i], &(struct reclaim){ .goal = RECLAIM_SNAPSHOT });
			deleted = true;
		}
	return deleted;
}

/* ---- the periodic check ---------------------------------------------------------------------- */

/* 0: not known. */
static dev_t location_device(const struct snapshot_set *s)
{
	const int fd = location_open(s);
	struct stat st;
	const dev_t dev = fd >= 0 && !fstat(fd, &st) ? st.st_dev : 0;

	if (fd >= 0)
		close(fd);
	return dev;
}

void reserve_after_snapshot(struct snapshot_set *s)
{
	struct snapshot_summary summary;
	dev_t dev;

	snapshot_set_summary(s, &summary);
	if (summary.scheduled > 1 || s->l->image)
		return;
	dev = location_device(s);
	if (dev)
		file_reclaim_offer(dev);
}

/*
 * r->avail lacks the cowblocks of files that are closed, as before a rollback, or were just opened.
 * No snapshot is deleted for those.
 */
static void measure_cowblocks(struct reclaim *r)
{
	const dev_t dev = r->dev ?: location_device(r->sets[0]);
	uint64_t bytes = 0;
	struct statvfs fs;
	int fd;

	for (unsigned i = 0; i < r->nsets; i++)
		if (r->sets[i]->l->path)
			bytes += file_cowblocks_measure(r->sets[i]->l->path, dev);
	fd = bytes ? location_open(r->sets[0]) : -1;
	if (fd < 0)
		return;
	if (!fstatvfs(fd, &fs))
		r->avail = max_u64(r->avail, (uint64_t)fs.f_bavail * fs.f_frsize + bytes);
	close(fd);
}

static void keep_reserve(const struct location *at)
{
	struct reclaim r = { .goal = RECLAIM_RESERVE, .sets = at->sets, .nsets = at->n };
	bool stuck = true, due = false, deleted;

	if (!find_space(&r))
		return;
	for (unsigned i = 0; i < at->n; i++) {
		struct snapshot_schedule *schedule = &at->sets[i]->schedule;
		const bool below = r.avail < reclaim_reserve(at->sets[i], r.total);

		/* The estimate reads many extents, and XFS frees blocks in the background. */
		due |= below && !schedule->reserve_tried;
		schedule->reserve_tried = below;
		stuck &= schedule->stuck;
	}
	r.dev = stuck ? 0 : location_device(at->sets[0]);
	/* A write can fail with much space left, for instance because of a quota. */
	if (r.dev && file_reclaim_offer(r.dev))
		r.goal = RECLAIM_WRITE;
	else if (due)
		measure_cowblocks(&r);
	else
		return;
	deleted = reclaim_run(&r);
	for (unsigned i = 0; i < at->n; i++) {
		at->sets[i]->schedule.stuck = !deleted && r.goal == RECLAIM_WRITE;
		at->sets[i]->schedule.refreshed_ms = reactor_now_ms();
		snapshot_set_store_reclaimed(at->sets[i]);
	}
	if (!deleted) {
		log_info("event=snapshot_kept lun=%s free=%llu of=%llu msg=\"space is running out, "
			 "but deleting scheduled snapshots would not help\"",
			 at->sets[0]->l->name, (unsigned long long)r.avail,
			 (unsigned long long)r.total);
		return;
	}
	location_sync(at->sets[0]);
	/* Writes that have failed until now are no reason to delete more. */
	if (r.dev)
		file_reclaim_offer(r.dev);
}

static void location_free(struct location *at)
{
	for (unsigned i = 0; i < at->n; i++) {
		atomic_store(&at->sets[i]->schedule.checking, false);
		snapshot_set_put(at->sets[i]);
	}
	free(at);
}

static void check_location(void *arg)
{
	struct location *at = arg;

	pthread_setname_np(pthread_self(), "hf-snap-space");
	keep_reserve(at);
	for (unsigned i = 0; i < at->n; i++) {
		struct snapshot_schedule *schedule = &at->sets[i]->schedule;

		snapshot_set_store_reclaimed(at->sets[i]);
		if (reactor_now_ms() < schedule->refreshed_ms + REFRESH_MS)
			continue;
		snapshot_set_refresh(at->sets[i]);
		schedule->refreshed_ms = reactor_now_ms();
		schedule->stuck = schedule->reserve_tried = false;
	}
	location_free(at);
}

static void start_check(struct snapshot_set **sets, unsigned n)
{
	struct location *at;

	/* A file system that hangs gets no second thread. */
	for (unsigned i = 0; i < n; i++)
		if (atomic_load(&sets[i]->schedule.checking))
			return;
	at = malloc(sizeof(*at) + n * sizeof(struct snapshot_set *));
	if (!at)
		return;
	for (at->n = 0; at->n < n; at->n++) {
		at->sets[at->n] = snapshot_set_get(sets[at->n]);
		atomic_store(&sets[at->n]->schedule.checking, true);
	}
	if (job_spawn(JOB_SNAPSHOT, check_location, at))
		location_free(at);
}

static bool has_snapshots(struct snapshot_set *s)
{
	bool has;

	pthread_mutex_lock(&s->lock);
	has = s->state == SNAPSHOT_SET_OPEN &&
	      (s->summary.count || s->reclaimed_at || s->latest->snapshots.every);
	pthread_mutex_unlock(&s->lock);
	return has;
}

void reserve_check(struct snapshot_set **sets, unsigned n)
{
	unsigned used = 0;

	for (unsigned i = 0; i < n; i++) {
		struct snapshot_set *s = sets[i];

		if (!has_snapshots(s))
			continue;
		sets[i] = sets[used];
		sets[used++] = s;
	}
	if (used)
		qsort((void *)sets, used, sizeof(struct snapshot_set *), by_location);
	for (unsigned first = 0, same; first < used; first += same) {
		same = same_location(sets + first, used - first);
		start_check(sets + first, same);
	}
}
