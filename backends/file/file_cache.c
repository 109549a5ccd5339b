/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out which parts of a buffered file are in the page cache. A reactor reads only those, and
 * never makes the kernel read from the disk. If the disk hangs and its queue is full, such a read
 * would block even with RWF_NOWAIT. cachestat(2) and mincore(2) access neither the data nor the
 * disk, on the stores for which file_mode.c allows them.
 *
 * A system call for each read would be too expensive. So each reactor remembers for some seconds
 * which chunks were completely in the cache. If the kernel has dropped a page meanwhile, the read
 * only starts some I/O and then goes to a worker. That is harmless while the disk has room for it.
 * While the disk does not answer our requests, the reactor ignores what it remembers and asks the
 * kernel for each read.
 *
 * Even a read of a cached page can make the kernel read from the disk, if it marked that page for
 * reading ahead. Our own descriptors do not cause such marks (POSIX_FADV_RANDOM; file_ahead.c reads
 * ahead instead), but other processes do, for example a backup. So a reactor reads cached data only
 * if the data after it is cached, too, as far as the kernel reads ahead, or if the disk is calm: it
 * has few of our requests and has just completed one.
 */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "backends/file/file.h"

#ifndef SYS_cachestat
#define SYS_cachestat 451 /* the same on all architectures; since Linux 6.5 */
#endif

enum {
	SEEN = 1 << FILE_SEEN_LOG,
	ASKED_ENOUGH = 16, /* after so many reads of a chunk, check the whole chunk */
	TRUST_S = 1,	   /* how long to remember a chunk; each time twice as long */
	TRUST_S_MAX = 8,
	STILL_MS = 20,	     /* if no request has ended for so long, the disk may hang */
	CALM_OUT = 32,	     /* requests; a disk's queue has at least 64 places */
	CALM_MS = 100,	     /* since the last completed one */
	READ_MOST = 1 << 20, /* bytes of one read */
	AHEAD_MIN = 1 << 20, /* bytes */
	AHEAD_MAX = 16 << 20,
	KERNEL_AHEAD = 4 << 20, /* of file systems without one device; btrfs has this much */
};

static struct file_seen *seen_by[REACTORS_MAX];
__thread struct file_seen *file_seen_local;

/* ---- the disk -------------------------------------------------------------------------------- */

static struct file_disk *disks;
static pthread_mutex_t disks_lock = PTHREAD_MUTEX_INITIALIZER;

/*
 * Sets how much is read ahead. A file keeps the kernel's value of the time when it was opened, so
 * the largest one counts. Readers need twice as much from us, to have that much ahead of them.
 */
static void disk_set_ahead(struct file_disk *d, uint64_t kernel)
{
	uint64_t ahead;

	if (kernel < atomic_load(&d->kernel_ahead))
		return;
	atomic_store(&d->kernel_ahead, kernel);
	ahead = 2 * kernel < AHEAD_MIN ? AHEAD_MIN : 2 * kernel;
	atomic_store(&d->ahead, ahead < AHEAD_MAX ? ahead : AHEAD_MAX);
}

struct file_disk *file_disk_find(int fd)
{
	struct file_disk *d;
	struct stat st;
	uint64_t kib;
	dev_t dev;

	if (fstat(fd, &st) < 0)
		return NULL;
	dev = S_ISBLK(st.st_mode) ? st.st_rdev : st.st_dev;
	/* Not under the lock: sysfs may wait for the queue of a disk that hangs. */
	if (!blockdev_queue(dev, "read_ahead_kb", &kib))
		kib = KERNEL_AHEAD >> 10;
	pthread_mutex_lock(&disks_lock);
	for (d = disks; d && d->dev != dev; d = d->next)
		;
	if (!d && (d = calloc(1, sizeof(*d)))) {
		d->dev = dev;
		d->next = disks;
		disks = d;
	}
	if (d)
		disk_set_ahead(d, kib << 10);
	pthread_mutex_unlock(&disks_lock);
	return d;
}

void file_disk_begin(struct file_disk *d, unsigned ms)
{
	uint64_t due = reactor_now() + ms * 1000000ull;

	if (!atomic_fetch_add(&d->out, 1) || (ms && due > atomic_load(&d->moved)))
		atomic_store(&d->moved, due);
}

void file_disk_end(struct file_disk *d)
{
	uint64_t now = reactor_now();

	atomic_store(&d->ended, now);
	atomic_store(&d->moved, now);
	atomic_fetch_sub(&d->out, 1);
}

void file_disk_end_unused(struct file_disk *d)
{
	atomic_fetch_sub(&d->out, 1);
}

int64_t file_disk_still_ms(const struct file_disk *d)
{
	if (!atomic_load_explicit(&d->out, memory_order_relaxed))
		return 0;
	return (int64_t)(reactor_now() - atomic_load_explicit(&d->moved, memory_order_relaxed)) /
	       1000000;
}

bool file_disk_stands(const struct file_disk *d)
{
	return file_disk_still_ms(d) > STILL_MS;
}

/* Whether the disk surely has room for a few more requests. */
static bool disk_calm(const struct file_disk *d)
{
	/* Another thread may have set it after this turn began. */
	int64_t ago =
		(int64_t)(reactor_now() - atomic_load_explicit(&d->ended, memory_order_relaxed));

	return atomic_load_explicit(&d->out, memory_order_relaxed) < CALM_OUT &&
	       ago < CALM_MS * 1000000ll;
}

uint64_t file_disk_reach(const struct file_disk *d, uint64_t len)
{
	uint64_t ahead = atomic_load_explicit(&d->kernel_ahead, memory_order_relaxed);

	return !ahead || ahead > len ? ahead : len;
}

/* ---- asking the kernel ----------------------------------------------------------------------- */

/* Checks up to eight of the n remaining results of mincore(). */
static inline bool all_there(const unsigned char *pages, uint64_t n)
{
	const uint64_t each = 0x0101010101010101u;
	uint64_t v = each;

	if (n >= sizeof(v))
		memcpy(&v, pages, sizeof(v));
	else
		memcpy(&v, pages, n);
	return (v & each) == each;
}

/* The same for kernels without cachestat(). */
static bool range_mapped(int fd, uint64_t off, uint64_t end, uint64_t page)
{
	enum { AT_ONCE = 1024 }; /* pages */
	unsigned char pages[AT_ONCE];
	bool all = true;

	for (uint64_t len; all && off < end; off += len) {
		void *at;

		len = end - off < AT_ONCE * page ? end - off : AT_ONCE * page;
		at = mmap(NULL, len, PROT_READ, MAP_SHARED, fd, (off_t)off);
		if (at == MAP_FAILED)
			return false;
		all = !mincore(at, len, pages);
		for (uint64_t i = 0; all && i < (len + page - 1) / page; i += 8)
			all = all_there(pages + i, (len + page - 1) / page - i);
		munmap(at, len);
	}
	return all;
}

static bool range_cached(int fd, uint64_t off, uint64_t end)
{
	static atomic_bool no_cachestat;
	uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE);
	struct {
		uint64_t off, len;
	} range;
	struct {
		uint64_t cached, dirty, writeback, evicted, lately;
	} pages;

	range.off = off -= off % page;
	range.len = end - off;
	if (!atomic_load_explicit(&no_cachestat, memory_order_relaxed)) {
		if (!syscall(SYS_cachestat, fd, &range, &pages, 0))
			return pages.cached >= (end - off + page - 1) / page;
		atomic_store(&no_cachestat, true);
	}
	return range_mapped(fd, off, end, page);
}

bool file_cached_now(struct file *f, uint64_t off, uint64_t len)
{
	uint64_t end = off + len, size = f->sync.size;

	if (atomic_load_explicit(&f->cannot, memory_order_relaxed) & FILE_NO_READ_NOW)
		return false;
	return off >= size || range_cached(f->fd, off, end < size ? end : size);
}

/* ---- what is remembered ---------------------------------------------------------------------- */

uint32_t file_cache_serial(void)
{
	static _Atomic uint32_t last;

	return atomic_fetch_add(&last, 1) + 1;
}

/* Returns this reactor's table, or NULL without memory. */
static struct file_seen *seen_table(void)
{
	struct file_seen **table = &seen_by[reactor_index(reactor_self())];

	if (!*table)
		*table = calloc(SEEN, sizeof(**table));
	return file_seen_here = *table;
}

/*
 * Whether the range is in the cache and the kernel has nothing to read ahead after it. most: bytes
 * of the longest read there.
 */
static bool cached_with_ahead(struct file *f, uint64_t off, uint64_t len, uint64_t most)
{
	return file_cached_now(f, off, len + file_disk_reach(f->sync.disk, most));
}

/*
 * Checks a whole chunk and the data after it. Does so only after several reads of the chunk.
 * Returns whether all of it is in the cache, and remembers that.
 */
static bool seen_learn(struct file_seen *s, uint64_t key, struct file *f, uint64_t chunk)
{
	uint64_t off = chunk << FILE_CHUNK_LOG, len = 1 << FILE_CHUNK_LOG;
	uint32_t trust = 2 * s->trust;

	if (s->key != key)
		*s = (struct file_seen){ .key = key };
	if (!s->trust && ++s->asked < ASKED_ENOUGH)
		return false;
	s->until = s->trust = s->asked = 0;
	if (!cached_with_ahead(f, off, len, READ_MOST))
		return false;
	s->trust = trust < TRUST_S ? TRUST_S : trust > TRUST_S_MAX ? TRUST_S_MAX : trust;
	s->until = reactor_now() + s->trust * 1000000000ull;
	return true;
}

enum file_cached file_cached(struct file *f, uint64_t off, uint64_t len)
{
	struct file_seen *table = seen_table();
	uint64_t last = (off + len - 1) >> FILE_CHUNK_LOG;

	if (file_disk_stands(f->sync.disk))
		return cached_with_ahead(f, off, len, len) ? CACHED : NOT_CACHED;
	for (uint64_t chunk = off >> FILE_CHUNK_LOG; table && chunk <= last; chunk++) {
		uint64_t key = file_seen_key(f, chunk);
		struct file_seen *s = file_seen_at(table, key);

		if ((s->key != key || reactor_now() >= s->until) && !seen_learn(s, key, f, chunk))
			table = NULL;
	}
	if (table)
		return CACHED;
	if (disk_calm(f->sync.disk))
		return file_cached_now(f, off, len) ? CACHED_PARTLY : NOT_CACHED;
	if (cached_with_ahead(f, off, len, len))
		return CACHED_PARTLY;
	return file_cached_now(f, off, len) ? CACHED_ALONE : NOT_CACHED;
}

void file_not_cached(const struct file *f, uint64_t off)
{
	uint64_t key = file_seen_key(f, off >> FILE_CHUNK_LOG);
	struct file_seen *s = file_seen_here ? file_seen_at(file_seen_here, key) : NULL;

	if (s && s->key == key)
		s->until = s->trust = s->asked = 0;
}
