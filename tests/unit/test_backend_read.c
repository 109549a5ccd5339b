/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads of buffered files: what is in the page cache a reactor takes from there itself; what is
 * not it does not even begin to read, neither by itself nor through io_uring nor ahead, because who
 * does waits for a disk that hangs. The kernel counts for each thread what it made a disk read.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <liburing.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "backends/file/file.h"
#include "tests/unit/backend_media.h"
#include "tests/unit/backend_suite.h"

enum { MIB = 1 << 20, SIZE = 48 * MIB, DEPTH = 16 };

static _Atomic unsigned worker_reads, reactor_reads;
static struct suite_io s[DEPTH];
static char *buf[DEPTH];

/* The C library's; workers read with it. */
ssize_t pread(int fd, void *to, size_t n, off_t off)
{
	atomic_fetch_add(&worker_reads, 1);
	return syscall(SYS_pread64, fd, to, n, off);
}

/* A reactor's first read of a store uses this. */
ssize_t preadv2(int fd, const struct iovec *v, int count, off_t off, int flags)
{
	atomic_fetch_add(&reactor_reads, reactor_self() != NULL);
	return syscall(SYS_preadv2, fd, v, count, off, 0L, flags);
}

/* liburing's; or with it. What is short is a doorbell. */
int io_uring_submit_and_wait(struct io_uring *ring, unsigned n)
{
	static __thread __typeof__(io_uring_submit_and_wait) *next;

	if (!next)
		next = (__typeof__(next))dlsym(RTLD_NEXT, "io_uring_submit_and_wait");
	for (unsigned i = ring->sq.sqe_head; !reactor_self() && i != ring->sq.sqe_tail; i++) {
		const struct io_uring_sqe *sqe = ring->sq.sqes + (i & *ring->sq.kring_mask);

		if (sqe->opcode == IORING_OP_READ && sqe->len >= 512)
			atomic_fetch_add(&worker_reads, 1);
	}
	return next(ring, n);
}

/* ---- who made the disk read ------------------------------------------------------------------ */

struct asked {
	struct msg msg;
	_Atomic pid_t tid;
};

static void tid_tell(struct msg *m)
{
	atomic_store(&container(m, struct asked, msg)->tid, gettid());
}

static uint64_t read_bytes(const char *path)
{
	unsigned long long n = 0;
	char line[80];
	FILE *in = fopen(path, "r");

	while (in && fgets(line, sizeof(line), in))
		if (sscanf(line, "read_bytes: %llu", &n) == 1)
			break;
	if (in)
		fclose(in);
	return n;
}

static uint64_t read_by_reactors(void)
{
	uint64_t sum = 0;

	for (unsigned i = 0; i < reactor_count(); i++) {
		struct asked a = { .msg.fn = tid_tell };
		char path[64];

		reactor_send(reactor_at(i), &a.msg);
		while (!atomic_load(&a.tid))
			usleep(100);
		snprintf(path, sizeof(path), "/proc/self/task/%d/io", atomic_load(&a.tid));
		sum += read_bytes(path);
	}
	return sum;
}

/* ---- reading --------------------------------------------------------------------------------- */

/* Both ends of it: to look at all takes long where a sanitizer watches. */
static bool right(const struct io_req *io)
{
	const char *data = io->buf;

	return suite_is(data, io->off, 512, 1) &&
	       suite_is(data + io->len - 512, io->off + io->len - 512, 512, 1);
}

/* n reads, DEPTH at a time, of len bytes each; one after the other from `off`, or anywhere. */
static void read_many(struct backend *be, unsigned n, uint64_t off, uint64_t len, bool anywhere)
{
	for (unsigned i = 0; i < n + DEPTH; i++) {
		struct suite_io *w = &s[i % DEPTH];

		if (i >= DEPTH) {
			CU_ASSERT(suite_wait(w, 60000) && !w->io.result);
			CU_ASSERT(right(&w->io));
		}
		if (i >= n)
			continue;
		suite_start(w, i / 64, be, IO_READ, 0,
			    anywhere ? unit_draw() % (SIZE / len) * len : off + i * len, len,
			    buf[i % DEPTH]);
	}
}

/* Drops the file from the cache. The descriptor that it returns does not read ahead. */
static int open_uncached(const char *path)
{
	int fd = open(path, O_RDONLY);

	if (fd < 0 || fdatasync(fd) || posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) ||
	    posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM))
		abort();
	return fd;
}

/* Nothing of it is in the cache but for some parts of all sizes. */
static void cache_partly(const char *path)
{
	int fd = open_uncached(path);

	for (unsigned i = 0; i < 60; i++) {
		size_t len = 4096u << unit_draw() % 9;

		if (syscall(SYS_pread64, fd, buf[0], len, unit_draw() % (SIZE / len) * len) < 0)
			abort();
	}
	close(fd);
}

/* Bytes of the file that are in the cache. */
static int64_t cache_bytes(const char *path, size_t size)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	unsigned char *there = suite_buf(size / page);
	void *map = medium_map(path, size);
	size_t n = 0;

	if (mincore(map, size, there))
		abort();
	for (size_t i = 0; i < size / page; i++)
		n += there[i] & 1;
	munmap(map, size);
	free(there);
	return (int64_t)(n * page);
}

static void read_from_store(struct backend *be, const char *path)
{
	const size_t size = backend_caps(be)->size; /* a device has more than SIZE to read ahead */
	uint64_t reactors, all;
	int64_t cached, dropped;
	void *locked;

	cache_partly(path);
	all = read_bytes("/proc/self/io");
	cached = cache_bytes(path, size);
	reactors = read_by_reactors();
	read_many(be, 1000, 0, 4096, true);
	read_many(be, 200, 0, 65536, false);
	read_many(be, 100, 13 * MIB, 4096, false);
	read_many(be, 40, 0, MIB, true);
	read_many(be, 1000, 0, 4096, true);
	reactors = read_by_reactors() - reactors;
	cached = cache_bytes(path, size) - cached;
	all = read_bytes("/proc/self/io") - all;
	CU_ASSERT(all >= SIZE / 2);
	/*
	 * The kernel may drop a page after a reactor has found it in the cache. Only then may the
	 * reactor cause a read (file_cache.c). What was read but is not cached was dropped.
	 */
	dropped = (int64_t)all - cached;
	CU_ASSERT(!reactors || (int64_t)reactors <= dropped);
	/* All there. */
	read_many(be, SIZE / MIB, 0, MIB, false);
	locked = medium_lock(path, size);
	atomic_store(&worker_reads, 0);
	read_many(be, 1000, 0, 4096, true);
	read_many(be, SIZE / MIB, 0, MIB, false);
	CU_ASSERT_EQUAL(atomic_load(&worker_reads), 0);
	munmap(locked, size);
}

static void fill_store(struct backend *be)
{
	for (uint64_t off = 0; off < SIZE; off += MIB) {
		suite_fill(buf[0], off, MIB, 1);
		CU_ASSERT_EQUAL(suite_io(be, IO_WRITE, off, MIB, buf[0]), 0);
	}
	CU_ASSERT_EQUAL(suite_io(be, IO_FLUSH, 0, 0, NULL), 0);
}

static void medium_run(const struct medium *m)
{
	char path[200], err[256];
	struct backend_options o = { .type = "file", .path = path, .block_size = 512, .name = "a" };
	struct backend *be;

	snprintf(path, sizeof(path), "%s%s", m->path, m->device ? "" : "/lun.img");
	o.size = m->device ? 0 : SIZE;
	if (backend_open(&o, &be, err, sizeof(err)))
		abort();
	fill_store(be);
	read_from_store(be, path);
	backend_close(be);
	if (!m->device)
		unlink(path);
}

#define TEST_ON(medium, name, run)                                          \
	static void name(void)                                              \
	{                                                                   \
		if (media_find(#medium)->why[0])                            \
			SUITE_SKIP(media_find(#medium)->why);               \
		if (access("/proc/self/io", R_OK))                          \
			SUITE_SKIP("this kernel does not count who reads"); \
		run(media_find(#medium));                                   \
	}
TEST_ON(ext4, test_ext4, medium_run)
TEST_ON(xfs, test_xfs, medium_run)
TEST_ON(loop512, test_loop512, medium_run)

/* Reads a page of each MiB of an uncached file. Returns what the process had read before. */
static uint64_t read_scattered(struct backend *be, const char *path)
{
	uint64_t before;

	close(open_uncached(path));
	before = read_bytes("/proc/self/io");
	for (uint64_t off = 0; off < SIZE; off += MIB)
		CU_ASSERT_EQUAL(suite_io(be, IO_READ, off, 4096, buf[0]), 0);
	return before;
}

/* Reading ahead after every miss suits a witness, but would multiply a data disk's random reads. */
static void check_read_ahead(const struct medium *m)
{
	enum { WITH_READ_AHEAD = SIZE / MIB * 16384 };
	char path[200], err[256];
	struct backend_options o = {
		.type = "file", .path = path, .block_size = 512, .name = "a", .size = SIZE
	};
	struct backend *be;
	uint64_t before;

	snprintf(path, sizeof(path), "%s/lun.img", m->path);
	CU_ASSERT_EQUAL_FATAL(backend_open(&o, &be, err, sizeof(err)), 0);
	fill_store(be);
	before = read_scattered(be, path);
	backend_close(be);
	CU_ASSERT(read_bytes("/proc/self/io") - before < WITH_READ_AHEAD);

	o.prompt = true;
	CU_ASSERT_EQUAL_FATAL(backend_open(&o, &be, err, sizeof(err)), 0);
	before = read_scattered(be, path);
	CU_ASSERT(UNIT_AWAIT(read_bytes("/proc/self/io") - before >= WITH_READ_AHEAD));
	backend_close(be);
	unlink(path);
}
TEST_ON(ext4, test_only_a_witness_reads_ahead_of_random_reads, check_read_ahead)

/* Checks that reactors leave a cached file to the workers, if this user has opened it. */
static void check_workers_read(const struct medium *m, uid_t user)
{
	char path[200], link[32], err[256];
	struct backend_options o = { .type = "file", .path = link, .block_size = 512, .name = "a" };
	struct backend *be;
	int fd, r;

	snprintf(path, sizeof(path), "%s/lun.img", m->path);
	fd = open(path, O_RDWR | O_CREAT, 0600);
	suite_fill(buf[0], 0, MIB, 1);
	CU_ASSERT_FATAL(write(fd, buf[0], MIB) == MIB && !fchmod(fd, 0666));
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd); /* the directory is private */
	setfsuid(user);
	r = backend_open(&o, &be, err, sizeof(err));
	setfsuid(geteuid());
	CU_ASSERT_EQUAL_FATAL(r, 0);
	reactor_reads = 0;
	read_many(be, 32, 0, 4096, false);
	CU_ASSERT_EQUAL(reactor_reads, 0);
	CU_ASSERT(!file_cached_now(be->priv, 0, 4096));
	backend_close(be);
	close(fd);
	unlink(path);
}

/* tmpfs stands for NFS, where even mmap() waits for the server. */
static void test_other_file_system(void)
{
	check_workers_read(media_find("tmpfs"), geteuid());
}

/* Its reads update the access time. */
static void test_file_of_another_user(void)
{
	if (media_find("ext4")->why[0])
		SUITE_SKIP(media_find("ext4")->why);
	check_workers_read(media_find("ext4"), 65534);
}

/* Kernels before 6.5, and containers that forbid what is new: there is mincore(). The last test. */
static void test_without_cachestat(void)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 451, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog filter = { sizeof(code) / sizeof(code[0]), code };

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ||
	    syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &filter))
		SUITE_SKIP("no seccomp filters here");
	test_ext4();
}

int main(int argc, char **argv)
{
	static const struct unit_test tests[] = {
		UNIT(test_ext4),
		UNIT(test_xfs),
		UNIT(test_loop512),
		UNIT(test_only_a_witness_reads_ahead_of_random_reads),
		UNIT(test_other_file_system),
		UNIT(test_file_of_another_user),
		UNIT(test_without_cachestat),
	};

	media_make();
	for (unsigned i = 0; i < DEPTH; i++)
		buf[i] = suite_buf(MIB);
	return suite_run("backend_read", tests, sizeof(tests) / sizeof(tests[0]),
			 argc > 1 && !strcmp(argv[1], "epoll") ? DRIVER_EPOLL : DRIVER_AUTO);
}
