/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes that are to be durable when they end (IO_F_DURABLE), on a file whose writes and syncs this
 * program counts, holds up and makes fail: its pwrite(), pwritev2(), fdatasync() and io_submit()
 * are those that the file backend calls.
 */
#include <fcntl.h>
#include <libaio.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "backends/blockdev_fua.h"
#include "backends/filter/filter.h"
#include "backends/file/file.h"
#include "target/runtime/io/drbd_flush.h"
#include "tests/unit/backend_suite.h"

enum { BLOCK = 4096, MANY = 64, SIZE = 1 << 20 };

static struct {
	atomic_uint syncs;	 /* fdatasync(), and writes with RWF_DSYNC */
	atomic_bool held;	 /* they wait */
	atomic_int sync_err;	 /* of fdatasync() */
	atomic_int one_step_err; /* of pwritev2() and io_submit() with RWF_DSYNC */
	atomic_uint steps;	 /* io_submit() with RWF_DSYNC */
	atomic_int again_err;	 /* of io_submit() without it */
	atomic_llong bad;	 /* a write there fails by itself; -1: none */
	atomic_bool keep;	 /* io_submit() keeps the next write with RWF_DSYNC: */
	struct iocb kept;
	io_context_t kept_by;
} disk;
static char path[64];

static int sync_begins(int err)
{
	atomic_fetch_add(&disk.syncs, 1);
	while (atomic_load(&disk.held))
		usleep(1000);
	errno = err;
	return err ? -1 : 0;
}

int fdatasync(int fd)
{
	return sync_begins(atomic_load(&disk.sync_err)) ? -1 : (int)syscall(SYS_fdatasync, fd);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t off)
{
	if (off == atomic_load(&disk.bad)) {
		errno = EIO;
		return -1;
	}
	return syscall(SYS_pwrite64, fd, buf, n, off);
}

ssize_t pwritev2(int fd, const struct iovec *v, int n, off_t off, int flags)
{
	CU_ASSERT_EQUAL(n, 1);
	if (flags & RWF_DSYNC && sync_begins(atomic_load(&disk.one_step_err)))
		return -1;
	return pwrite(fd, v->iov_base, v->iov_len, off);
}

int io_submit(io_context_t ctx, long n, struct iocb **cbs)
{
	for (long i = 0; i < n; i++) {
		if (!(cbs[i]->aio_rw_flags & RWF_DSYNC)) {
			if (cbs[i]->aio_lio_opcode != IO_CMD_PWRITE ||
			    !atomic_load(&disk.again_err))
				continue;
			if (!i)
				return -atomic_load(&disk.again_err);
			n = i;
			break;
		}
		if (atomic_exchange(&disk.keep, false)) {
			assert(n == 1);
			disk.kept = *cbs[0];
			disk.kept_by = ctx;
			atomic_fetch_add(&disk.steps, 1);
			return 1;
		}
		atomic_fetch_add(&disk.steps, 1);
		if (!atomic_load(&disk.one_step_err))
			continue;
		if (!i)
			return -atomic_load(&disk.one_step_err);
		n = i;
	}
	n = syscall(SYS_io_submit, ctx, n, cbs);
	return n < 0 ? -errno : (int)n;
}

/* Field by field: the thread sanitizer does not know that the threads of the last file are done. */
static void disk_reset(void)
{
	atomic_store(&disk.syncs, 0);
	atomic_store(&disk.held, false);
	atomic_store(&disk.sync_err, 0);
	atomic_store(&disk.one_step_err, 0);
	atomic_store(&disk.steps, 0);
	atomic_store(&disk.again_err, 0);
	atomic_store(&disk.bad, -1);
	atomic_store(&disk.keep, false);
}

static struct backend *file_open_new(bool direct, const char *filters)
{
	struct backend_options o = {
		.type = "file",
		.path = path,
		.size = SIZE,
		.block_size = 512,
		.direct = direct,
		.filters = filters,
		.name = "d",
	};
	struct backend *be = NULL;
	char err[256];
	int r;

	disk_reset();
	snprintf(path, sizeof(path), "./test_backend_durable.%d", getpid());
	r = backend_open(&o, &be, err, sizeof(err));
	if (r)
		fprintf(stderr, "%s: %s\n", path, err);
	return r ? NULL : be;
}

static void file_end(struct backend *be)
{
	backend_close(be);
	unlink(path);
}

/* One such write. Its result; *durable: whether it is. */
static int write_one(struct backend *be, unsigned gen, bool *durable)
{
	char *buf = suite_buf(BLOCK);
	union io_answer answer = { .durable = true };
	int r;

	suite_fill(buf, BLOCK, BLOCK, gen);
	r = suite_io_answer(be, IO_WRITE, IO_F_DURABLE, BLOCK, BLOCK, buf, &answer);
	*durable = answer.durable;
	memset(buf, 0, BLOCK);
	CU_ASSERT_EQUAL(suite_io(be, IO_READ, BLOCK, BLOCK, buf), 0);
	if (!r)
		CU_ASSERT_TRUE(suite_is(buf, BLOCK, BLOCK, gen));
	free(buf);
	return r;
}

/* Whether the file's thread waits for something to do. */
static bool thread_idle(struct backend *be)
{
	struct file_sync *s = &((struct file *)be->priv)->sync;
	bool idle;

	pthread_mutex_lock(&s->lock);
	idle = s->idle && !s->forget;
	pthread_mutex_unlock(&s->lock);
	return idle;
}

/* After a flush by itself the file's thread is there, and soon waits for something to do. */
static void thread_ready(struct backend *be)
{
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	CU_ASSERT(UNIT_AWAIT(thread_idle(be)));
	atomic_store(&disk.syncs, 0);
}

/* It does not end before its sync has. Beside it others are ordinary writes, and flushes wait. */
static void alone(struct backend *be)
{
	static struct suite_io s[MANY], flush;
	char *buf = suite_buf(MANY * BLOCK);

	suite_fill(buf, 0, MANY * BLOCK, 7);
	thread_ready(be);
	atomic_store(&disk.held, true);
	for (unsigned i = 0; i < MANY; i++) {
		suite_start(&s[i], i, be, IO_WRITE, IO_F_DURABLE, i * BLOCK, BLOCK,
			    buf + i * BLOCK);
		while (!atomic_load(&disk.syncs))
			usleep(1000);
	}
	suite_start(&flush, 0, be, IO_FLUSH, 0, 0, 0, NULL);
	for (unsigned i = 1; i < MANY; i++) {
		CU_ASSERT_TRUE_FATAL(suite_wait(&s[i], 60000));
		CU_ASSERT_EQUAL(s[i].io.result, 0);
		CU_ASSERT_FALSE(s[i].io.answer.durable);
	}
	CU_ASSERT_FALSE(suite_wait(&s[0], 20));
	CU_ASSERT_FALSE(suite_wait(&flush, 0));
	CU_ASSERT_EQUAL(atomic_load(&disk.syncs), 1);
	atomic_store(&disk.held, false);
	CU_ASSERT_TRUE_FATAL(suite_wait(&s[0], 60000));
	CU_ASSERT_EQUAL(s[0].io.result, 0);
	CU_ASSERT_TRUE(s[0].io.answer.durable);
	CU_ASSERT_TRUE_FATAL(suite_wait(&flush, 60000));
	CU_ASSERT_EQUAL(flush.io.result, 0);
	CU_ASSERT_EQUAL(atomic_load(&disk.syncs), 2);
	memset(buf, 0, MANY * BLOCK);
	CU_ASSERT_EQUAL(suite_io(be, IO_READ, 0, MANY * BLOCK, buf), 0);
	CU_ASSERT_TRUE(suite_is(buf, 0, MANY * BLOCK, 7));
	free(buf);
}

static void test_buffered(void)
{
	struct backend *be = file_open_new(false, NULL);

	CU_ASSERT_PTR_NOT_NULL_FATAL(be);
	alone(be);
	file_end(be);
}

/* The same with O_DIRECT. NULL: the file system here does not write and sync in one step. */
static struct backend *direct_new(void)
{
	struct backend *be = file_open_new(true, NULL);
	int fd = open(path, O_RDONLY);
	bool one_step = file_durable_one_step(fd);

	close(fd);
	if (be && !one_step) {
		file_end(be);
		be = NULL;
	}
	if (be)
		file_durable_choose(be->priv, FUA_CACHE | FUA_EMULATED);
	return be;
}

/*
 * With O_DIRECT the kernel writes and syncs in one step, without a thread of the file. While a
 * flush is under way writes are ordinary: the next flush is for all of them.
 */
static void test_direct(void)
{
	struct backend *be = direct_new();
	struct suite_io flush;
	bool durable;

	if (!be)
		SUITE_SKIP("the file system here does not write and sync in one step");
	CU_ASSERT_EQUAL(write_one(be, 1, &durable), 0);
	CU_ASSERT_TRUE(durable);
	CU_ASSERT_TRUE(atomic_load(&disk.steps));
	CU_ASSERT_EQUAL(atomic_load(&disk.syncs), 0);
	atomic_store(&disk.held, true);
	suite_start(&flush, 0, be, IO_FLUSH, 0, 0, 0, NULL);
	while (!atomic_load(&disk.syncs))
		usleep(1000);
	CU_ASSERT_EQUAL(write_one(be, 2, &durable), 0);
	CU_ASSERT_FALSE(durable);
	atomic_store(&disk.held, false);
	CU_ASSERT_TRUE_FATAL(suite_wait(&flush, 60000));
	CU_ASSERT_EQUAL(flush.io.result, 0);
	file_end(be);
}

static void test_steps_are_noted(void)
{
	struct backend *be = direct_new();
	struct sync_notes notes = { 0 };
	struct file *f;
	uint32_t epoch;

	if (!be)
		SUITE_SKIP("the file system here does not write and sync in one step");
	f = be->priv;
	__atomic_store_n(&be->sync_notes, &notes, __ATOMIC_RELEASE);
	CU_ASSERT_FATAL(file_sync_step_begin(&f->sync, true, &epoch));
	CU_ASSERT(notes.steps_ms);
	CU_ASSERT(file_sync_step_end(&f->sync, epoch, false, 0));
	CU_ASSERT(!notes.steps_ms);
	file_end(be);
}

static struct suite_io burst[MANY];

static void burst_submit(struct msg *m)
{
	for (unsigned i = 0; i < MANY; i++)
		suite_submit(&burst[i].msg);
}

/* Submits MANY writes in one turn. Returns how many of them need no flush. */
static unsigned burst_durable(struct backend *be)
{
	struct msg m = { .fn = burst_submit };
	void *buf = memset(suite_buf(BLOCK), 7, BLOCK);
	unsigned durable = 0;

	for (uint64_t i = 0; i < MANY; i++) {
		suite_prepare(&burst[i], be, IO_WRITE, i * BLOCK, BLOCK, buf);
		burst[i].io.flags = IO_F_DURABLE;
	}
	reactor_send(reactor_at(0), &m);
	for (unsigned i = 0; i < MANY; i++) {
		CU_ASSERT_FATAL(suite_wait(&burst[i], UNIT_HANG_MS) && !burst[i].io.result);
		durable += burst[i].io.answer.durable;
	}
	free(buf);
	return durable;
}

/* On a disk with FUA, neither their number nor a flush makes writes fall back to flushes. */
static void test_disk_with_fua(void)
{
	struct backend *be = direct_new();
	struct suite_io flush;

	if (!be)
		SUITE_SKIP("the file system here does not write and sync in one step");
	CU_ASSERT_EQUAL(burst_durable(be), 32);
	file_durable_choose(be->priv, FUA_CACHE);
	atomic_store(&disk.held, true);
	suite_start(&flush, 0, be, IO_FLUSH, 0, 0, 0, NULL);
	CU_ASSERT(UNIT_AWAIT(atomic_load(&disk.syncs)));
	CU_ASSERT_EQUAL(burst_durable(be), MANY);
	atomic_store(&disk.held, false);
	CU_ASSERT_FATAL(suite_wait(&flush, UNIT_HANG_MS) && !flush.io.result);
	file_end(be);
}

/* Whether a file on DRBD waits for the peer, if the pair's monitor has written this report. */
static bool waits_for_peer(unsigned local, const char *report)
{
	char name[] = "/tmp/holdfast-pair-XXXXXX";
	const int fd = mkstemp(name);
	struct file f = { .engine = FILEIO_AIO, .sync.one_step = true };

	CU_ASSERT(fd >= 0 && dprintf(fd, "%s", report) >= 0 && !close(fd));
	setenv("HOLDFAST_PAIR_WARNINGS", name, 1);
	file_durable_choose(&f, FUA_CACHE | FUA_REPLICATED | local);
	file_durable_follow_peer(&f, drbd_peer_is_safe);
	unlink(name);
	return f.steps == STEPS_NONE;
}

static void test_the_peer_is_awaited_unless_both_disks_are_safe(void)
{
#define VALID "{\"valid_until_s\": 4000000000"
	CU_ASSERT_FALSE(waits_for_peer(0, VALID ", \"peer_has_volatile_cache\": false}"));
	CU_ASSERT(waits_for_peer(FUA_NATIVE, VALID ", \"peer_has_volatile_cache\": false}"));
	CU_ASSERT(waits_for_peer(0, VALID ", \"peer_has_volatile_cache\": true}"));
	CU_ASSERT(waits_for_peer(0, VALID "}"));
	CU_ASSERT(waits_for_peer(0, "{\"valid_until_s\": 0, \"peer_has_volatile_cache\": false}"));
	CU_ASSERT(waits_for_peer(0, ""));
}

static void test_choice(void)
{
	static const struct {
		unsigned fua;
		enum file_steps file, device, device_with_workers;
	} table[] = {
		{ 0, STEPS_ALL, STEPS_ALL, STEPS_ALL },
		{ FUA_CACHE | FUA_NATIVE, STEPS_ALL, STEPS_ALL, STEPS_NONE },
		{ FUA_CACHE | FUA_EMULATED, STEPS_FEW, STEPS_FEW, STEPS_NONE },
		{ FUA_CACHE | FUA_REPLICATED, STEPS_NONE, STEPS_ALL, STEPS_ALL },
		{ FUA_CACHE | FUA_NATIVE | FUA_REPLICATED, STEPS_NONE, STEPS_ALL, STEPS_ALL },
		{ FUA_CACHE | FUA_EMULATED | FUA_REPLICATED, STEPS_NONE, STEPS_ALL, STEPS_ALL },
		{ FUA_CACHE | FUA_UNTESTED | FUA_REPLICATED, STEPS_NONE, STEPS_NONE, STEPS_NONE },
	};

	for (unsigned i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		struct file f = { .engine = FILEIO_AIO };

		file_durable_choose(&f, table[i].fua);
		CU_ASSERT_EQUAL(f.steps, STEPS_NONE);
		f.sync.one_step = true;
		file_durable_choose(&f, table[i].fua);
		CU_ASSERT(f.steps == table[i].file && !f.no_cache);
		CU_ASSERT_EQUAL(f.sync.on_drbd, !!(table[i].fua & FUA_REPLICATED));
		f.sync.one_step = false;
		f.device = true;
		file_durable_choose(&f, table[i].fua);
		CU_ASSERT(f.steps == table[i].device && f.no_cache == !table[i].fua);
		f.engine = FILEIO_WORKERS;
		file_durable_choose(&f, table[i].fua);
		CU_ASSERT_EQUAL(f.steps, table[i].device_with_workers);
	}
}

/* Without a cache nothing else can be lost, so a transient error does not fail the LUN. */
static void test_error_without_cache(void)
{
	struct backend *be = direct_new();
	bool durable;

	if (!be)
		SUITE_SKIP("the file system here does not write and sync in one step");
	((struct file *)be->priv)->no_cache = true;
	atomic_store(&disk.one_step_err, EIO);
	CU_ASSERT_EQUAL(write_one(be, 1, &durable), 0);
	CU_ASSERT_FALSE(durable);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	file_end(be);
}

/* A flush waits for such a write: if its sync fails, the flush must fail, too. */
static void test_flush_waits(void)
{
	struct backend *be = direct_new();
	struct iocb *kept = &disk.kept;
	struct suite_io write, flush;
	void *buf = suite_buf(4096);
	unsigned steps = atomic_load(&disk.steps);

	if (!be)
		SUITE_SKIP("the file system here does not write and sync in one step");
	memset(buf, 7, 4096);
	atomic_store(&disk.syncs, 0);
	atomic_store(&disk.keep, true);
	suite_start(&write, 0, be, IO_WRITE, IO_F_DURABLE, 0, 4096, buf);
	while (atomic_load(&disk.steps) == steps)
		usleep(1000);
	suite_start(&flush, 1, be, IO_FLUSH, 0, 0, 0, NULL);
	CU_ASSERT_FALSE(suite_wait(&flush, 50));
	CU_ASSERT_EQUAL(syscall(SYS_io_submit, disk.kept_by, 1, &kept), 1);
	CU_ASSERT_TRUE_FATAL(suite_wait(&write, 60000));
	CU_ASSERT_TRUE(write.io.answer.durable);
	CU_ASSERT_TRUE_FATAL(suite_wait(&flush, 60000));
	CU_ASSERT_EQUAL(flush.io.result, 0);
	CU_ASSERT_EQUAL(atomic_load(&disk.syncs), 1);
	free(buf);
	file_end(be);
}

/* The sync in that step fails: the write is repeated, and flushes fail until that is cleared. */
static void test_direct_fails(void)
{
	struct backend *be = direct_new();
	bool durable;

	if (!be)
		SUITE_SKIP("the file system here does not write and sync in one step");
	atomic_store(&disk.one_step_err, EOPNOTSUPP); /* nothing is lost */
	CU_ASSERT_EQUAL(write_one(be, 1, &durable), 0);
	CU_ASSERT_FALSE(durable);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	CU_ASSERT(UNIT_AWAIT(thread_idle(be)));
	atomic_store(&disk.one_step_err, EIO);
	CU_ASSERT_EQUAL(write_one(be, 2, &durable), 0);
	CU_ASSERT_FALSE(durable);
	atomic_store(&disk.one_step_err, 0);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), -EIO);
	CU_ASSERT(UNIT_AWAIT(thread_idle(be)));
	CU_ASSERT_EQUAL(write_one(be, 3, &durable), 0);
	CU_ASSERT_FALSE(durable);
	backend_clear_error(be);
	CU_ASSERT(UNIT_AWAIT(thread_idle(be)));
	CU_ASSERT_EQUAL(write_one(be, 4, &durable), 0);
	CU_ASSERT_TRUE(durable);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	file_end(be);
}

/* The write fails twice, and so does a sync after it: earlier writes may be lost, too. */
static void test_disk_fails(void)
{
	struct backend *be = direct_new();
	bool durable;

	if (!be)
		SUITE_SKIP("the file system here does not write and sync in one step");
	atomic_store(&disk.one_step_err, EIO);
	atomic_store(&disk.again_err, EIO);
	atomic_store(&disk.sync_err, EIO);
	CU_ASSERT_EQUAL(write_one(be, 1, &durable), -EIO);
	atomic_store(&disk.one_step_err, 0);
	atomic_store(&disk.again_err, 0);
	atomic_store(&disk.sync_err, 0);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), -EIO);
	file_end(be);
}

/* A write's own error is its own: the flushes that follow are well. */
static void test_write_fails(void)
{
	struct backend *be = file_open_new(false, NULL);
	bool durable;

	CU_ASSERT_PTR_NOT_NULL_FATAL(be);
	thread_ready(be);
	atomic_store(&disk.bad, BLOCK);
	CU_ASSERT_EQUAL(write_one(be, 1, &durable), -EIO);
	atomic_store(&disk.bad, -1);
	thread_ready(be);
	CU_ASSERT_EQUAL(write_one(be, 2, &durable), 0);
	CU_ASSERT_TRUE(durable);
	file_end(be);
}

/* What kept a write from being durable is everybody's: flushes fail until it is cleared. */
static void test_sync_fails(void)
{
	struct backend *be = file_open_new(false, NULL);
	bool durable;

	CU_ASSERT_PTR_NOT_NULL_FATAL(be);
	thread_ready(be);
	atomic_store(&disk.sync_err, EIO);
	atomic_store(&disk.one_step_err, EIO);
	CU_ASSERT_EQUAL(write_one(be, 1, &durable), 0);
	CU_ASSERT_FALSE(durable);
	atomic_store(&disk.sync_err, 0);
	atomic_store(&disk.one_step_err, 0);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), -EIO);
	CU_ASSERT(UNIT_AWAIT(thread_idle(be)));
	CU_ASSERT_EQUAL(write_one(be, 2, &durable), 0);
	CU_ASSERT_FALSE(durable);
	backend_clear_error(be);
	/* A kernel that cannot do it in one step has lost nothing. */
	thread_ready(be);
	atomic_store(&disk.one_step_err, EOPNOTSUPP);
	CU_ASSERT_EQUAL(write_one(be, 3, &durable), 0);
	CU_ASSERT_TRUE(durable);
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
	file_end(be);
}

/* What a filter does to flushes is done to these writes, too: they need one. */
static void test_filters(void)
{
	static const char *const filters[] = { "log", "delay:ms=1", "fault:op=flush,err=EIO",
					       "volatile" };

	for (unsigned i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
		struct backend *be = file_open_new(false, filters[i]);
		bool durable = true;

		CU_ASSERT_PTR_NOT_NULL_FATAL(be);
		CU_ASSERT_EQUAL(write_one(be, 1, &durable), 0);
		CU_ASSERT_FALSE(durable);
		file_end(be);
	}
}

int main(void)
{
	static const struct unit_test tests[] = {
		UNIT(test_buffered),
		UNIT(test_direct),
		UNIT(test_flush_waits),
		UNIT(test_steps_are_noted),
		UNIT(test_direct_fails),
		UNIT(test_disk_fails),
		UNIT(test_write_fails),
		UNIT(test_sync_fails),
		UNIT(test_filters),
		UNIT(test_disk_with_fua),
		UNIT(test_choice),
		UNIT(test_the_peer_is_awaited_unless_both_disks_are_safe),
		UNIT(test_error_without_cache),
	};

	return suite_run("backend_durable", tests, sizeof(tests) / sizeof(tests[0]), DRIVER_AUTO);
}
