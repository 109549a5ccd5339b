/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the reserve of free space: below it, or when a host's write has found no space, the oldest
 * scheduled snapshot in a directory is deleted, one a second. Also keeps the summaries fresh.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backends/file/file_reclaim.h"
#include "target/base/job.h"
#include "target/log/log.h"
#include "target/loop/reactor.h"
#include "target/snapshot/provider.h"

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

/* The time of the oldest scheduled snapshot that takes space in the set's directory; or 0. */
static int64_t oldest_of(struct snapshot_set *s, unsigned *reserve)
{
	int64_t oldest;

	pthread_mutex_lock(&s->lock);
	oldest = s->l->image || s->latest->snapshots.create ? 0 : s->first_scheduled;
	*reserve = s->latest->snapshots.reserve;
	pthread_mutex_unlock(&s->lock);
	return s->schedule.stuck ? 0 : oldest;
}

/* The set with the oldest snapshot, among those whose reserve exceeds free_percent. */
static struct snapshot_set *choose(const struct location *at, int free_percent)
{
	struct snapshot_set *chosen = NULL;
	int64_t first = INT64_MAX;

	for (unsigned i = 0; i < at->n; i++) {
		unsigned reserve;
		const int64_t oldest = oldest_of(at->sets[i], &reserve);

		if (oldest && oldest < first && (int)reserve > free_percent) {
			first = oldest;
			chosen = at->sets[i];
		}
	}
	return chosen;
}

static void reclaim(const struct location *at)
{
	struct snapshot_set *s = choose(at, -1);
	char dir[4096];
	uint64_t avail, total;
	const char *name;
	struct stat st;
	bool requested;
	size_t len;
	int fd;

	if (!s || !s->provider->space(s, &avail, &total) || !total)
		return;
	name = location_of(s, &len);
	(void)snprintf(dir, sizeof(dir), "%.*s/.", (int)len, name);
	fd = open(len ? dir : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	/* A write can fail with much space left, for instance because of a quota. */
	requested = fd >= 0 && !fstat(fd, &st) && file_reclaim_offer(st.st_dev);
	s = requested ? s : choose(at, (int)((unsigned __int128)avail * 100 / total));
	if (s && schedule_prune(s, 0, 1)) {
		log_warn("event=snapshot_reclaimed lun=%s free=%llu of=%llu msg=\"its oldest "
			 "scheduled snapshot was deleted, because space is running out\"",
			 s->l->name, (unsigned long long)avail, (unsigned long long)total);
		/* btrfs shows the space only after a commit; until then we would delete more. */
		if (fd >= 0)
			syncfs(fd);
	} else if (s) {
		s->schedule.stuck = true;
	}
	if (fd >= 0)
		close(fd);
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
	reclaim(at);
	for (unsigned i = 0; i < at->n; i++) {
		struct snapshot_schedule *schedule = &at->sets[i]->schedule;

		if (reactor_now_ms() < schedule->refreshed_ms + REFRESH_MS)
			continue;
		snapshot_set_refresh(at->sets[i]);
		schedule->refreshed_ms = reactor_now_ms();
		schedule->stuck = false;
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
	has = s->state == SNAPSHOT_SET_OPEN && (s->summary.count || s->latest->snapshots.every);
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
	for (unsigned first = 0, end = 1; first < used; first = end++) {
		while (end < used && !by_location((void *)&sets[first], (void *)&sets[end]))
			end++;
		start_check(sets + first, end - first);
	}
}
