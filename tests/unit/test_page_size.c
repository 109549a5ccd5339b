/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The backends on kernels with pages of 4, 16 and 64 KiB, as arm64 and ppc64 have them. The linker
 * (--wrap) redirects the calls that depend on the page size to a model of such a kernel.
 */
#include <fcntl.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include "backends/file/file.h"
#include "backends/image.h"
#include "tests/unit/backend_suite.h"

enum { KIB = 1024, STORE = 256 * KIB + 512, FILE_SIZE = 80 << 20, CACHESTAT = 451 };

static const uint64_t page_sizes[] = { 4 * KIB, 16 * KIB, 64 * KIB };

/* ---- the kernel ------------------------------------------------------------------------------ */

static _Atomic uint64_t page;	  /* bytes; 0: the real size */
static char *store;		  /* the mapping of the memory backend */
static int file = -1;		  /* a sparse file whose page cache is modelled */
static uint64_t missing;	  /* a byte of the only page of that file that is not cached */
static uint64_t mapped_off;	  /* of its latest mapping */
static bool has_cachestat = true; /* false: as before Linux 6.5 */
static unsigned dropped_pages;	  /* by POSIX_FADV_DONTNEED */

long __real_sysconf(int name);
long __real_syscall(long number, ...);
void *__real_mmap(void *at, size_t len, int prot, int flags, int fd, off_t off);
int __real_madvise(void *at, size_t len, int advice);
typeof(sysconf) __wrap_sysconf;
typeof(syscall) __wrap_syscall;
typeof(mmap) __wrap_mmap;
typeof(madvise) __wrap_madvise;
typeof(mincore) __wrap_mincore;
typeof(posix_fadvise) __wrap_posix_fadvise;
typeof(preadv2) __wrap_preadv2;

static uint64_t pages_for(uint64_t bytes)
{
	return (bytes + page - 1) / page;
}

static int fail(int error)
{
	errno = error;
	return -1;
}

long __wrap_sysconf(int name)
{
	return name == _SC_PAGESIZE && page ? (long)page : __real_sysconf(name);
}

static long cachestat_model(const uint64_t range[2], uint64_t *cached)
{
	uint64_t first = range[0] / page, end = pages_for(range[0] + range[1]);

	if (!has_cachestat)
		return fail(ENOSYS);
	*cached = end - first - (missing / page >= first && missing / page < end);
	return 0;
}

/* Like syscall() itself, it takes six arguments however many were passed. */
__attribute__((no_sanitize("address"))) long __wrap_syscall(long number, ...)
{
	void *arg[6];
	va_list ap;

	va_start(ap, number);
	for (unsigned i = 0; i < 6; i++)
		arg[i] = va_arg(ap, void *);
	va_end(ap);
	if (number == CACHESTAT)
		return cachestat_model(arg[1], arg[2]);
	return __real_syscall(number, arg[0], arg[1], arg[2], arg[3], arg[4], arg[5]);
}

void *__wrap_mmap(void *at, size_t len, int prot, int flags, int fd, off_t off)
{
	if (fd >= 0 && fd == file) {
		if (off % page) {
			errno = EINVAL;
			return MAP_FAILED;
		}
		mapped_off = off;
	}
	at = __real_mmap(at, len, prot, flags, fd, off);
	if (fd < 0 && len == STORE)
		store = at;
	return at;
}

int __wrap_mincore(void *at, size_t len, unsigned char *cached)
{
	for (uint64_t i = 0; i < pages_for(len); i++)
		cached[i] = mapped_off / page + i != missing / page;
	return 0;
}

/* The start must be that of a page, and the length is rounded up. */
int __wrap_madvise(void *at, size_t len, int advice)
{
	uint64_t off = (uintptr_t)at - (uintptr_t)store;

	if (advice != MADV_DONTNEED || off >= STORE)
		return __real_madvise(at, len, advice);
	if (off % page)
		return fail(EINVAL);
	len = pages_for(len) * page;
	memset(at, 0, len < STORE - off ? len : STORE - off);
	return 0;
}

/* Partial pages stay. */
int __wrap_posix_fadvise(int fd, off_t off, off_t len, int advice)
{
	if (advice == POSIX_FADV_DONTNEED && (off + len) / page > pages_for(off))
		dropped_pages += (off + len) / page - pages_for(off);
	return 0;
}

/* For RWF_NOWAIT: nothing is cached. */
ssize_t __wrap_preadv2(int fd, const struct iovec *iov, int count, off_t off, int flags)
{
	return fail(EAGAIN);
}

/* ---- tests ----------------------------------------------------------------------------------- */

static void check_cached_ranges(void)
{
	struct file f = { .fd = file, .sync.size = FILE_SIZE };

	for (unsigned i = 0; i < 3; i++) {
		page = page_sizes[i];
		/* Beyond what one call of mincore() covers. */
		missing = 1100 * page;
		CU_ASSERT(file_cached_now(&f, 0, missing));
		CU_ASSERT(file_cached_now(&f, missing - 512, 512));
		CU_ASSERT(file_cached_now(&f, missing + page + 4096, 3 * page));
		CU_ASSERT(!file_cached_now(&f, 0, missing + 1));
		CU_ASSERT(!file_cached_now(&f, missing - 512, 1024));
		CU_ASSERT(!file_cached_now(&f, missing + page - 512, 2 * page));
	}
}

static void test_cached_ranges_by_cachestat(void)
{
	check_cached_ranges();
}

static void test_cached_ranges_by_mincore(void)
{
	has_cachestat = false;
	check_cached_ranges();
}

static void test_image_check_leaves_no_page_cached(void)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", file);
	for (unsigned i = 0; i < 3; i++) {
		page = page_sizes[i];
		dropped_pages = 0;
		CU_ASSERT_PTR_NULL(image_look(path));
		CU_ASSERT_EQUAL(dropped_pages, pages_for(8192) + pages_for(512));
	}
}

static void check_discard(struct backend *be, char *buf, uint64_t off, uint64_t end)
{
	suite_fill(buf, 0, STORE, 1);
	CU_ASSERT_EQUAL(suite_io(be, IO_WRITE, 0, STORE, buf), 0);
	CU_ASSERT_EQUAL(suite_io(be, IO_DISCARD, off, end - off, NULL), 0);
	CU_ASSERT_EQUAL(suite_io(be, IO_READ, 0, STORE, buf), 0);
	CU_ASSERT(!off || suite_is(buf, 0, off, 1));
	CU_ASSERT(suite_is_zero(buf + off, end - off));
	CU_ASSERT(end == STORE || suite_is(buf + end, end, STORE - end, 1));
}

static void test_memory_discards_exactly_the_range(void)
{
	static const uint64_t edges[] = { 0, 512, 32 * KIB, 64 * KIB, 160 * KIB, 224 * KIB, STORE };
	const unsigned count = sizeof(edges) / sizeof(edges[0]);
	struct backend_options o = { .type = "memory", .size = STORE, .block_size = 512 };
	char err[256], *buf = suite_buf(2 * STORE);
	struct backend *be;

	if (backend_open(&o, &be, err, sizeof(err)))
		abort();
	for (unsigned i = 0; i < 3; i++) {
		page = page_sizes[i];
		for (unsigned from = 0; from < count; from++)
			for (unsigned to = from + 1; to < count; to++)
				check_discard(be, buf, edges[from], edges[to]);
	}
	backend_close(be);
	free(buf);
}

int main(void)
{
	static const struct unit_test tests[] = {
		UNIT(test_cached_ranges_by_cachestat),
		UNIT(test_cached_ranges_by_mincore),
		UNIT(test_image_check_leaves_no_page_cached),
		UNIT(test_memory_discards_exactly_the_range),
	};

	file = memfd_create("disk", MFD_CLOEXEC);
	if (file < 0 || ftruncate(file, FILE_SIZE))
		abort();
	return suite_run("page_size", tests, sizeof(tests) / sizeof(tests[0]), DRIVER_AUTO);
}
