/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/mock/alloc.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static struct alloc_faults *faults;
static __thread bool failed_here;

__attribute__((constructor)) static void faults_map(void)
{
	const char *path = getenv("MOCK_ALLOC");
	int fd;

	if (!path)
		return;
	fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd < 0)
		abort();
	faults = mmap(NULL, sizeof(*faults), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (faults == MAP_FAILED)
		abort();
	close(fd);
}

/* 0 for addresses in libraries, which differ from run to run. */
static uintptr_t offset_of(const void *address)
{
	extern const char __executable_start[], etext[];
	const uintptr_t offset = (uintptr_t)address - (uintptr_t)__executable_start;

	return offset < (uintptr_t)etext - (uintptr_t)__executable_start ? offset : 0;
}

static struct alloc_site site_of(const void *call)
{
	enum { FRAMES = 8 };
	struct alloc_site site = { .call = offset_of(call) };
	void *frames[FRAMES];
	const int n = backtrace(frames, FRAMES);

	for (int i = 0; i + 1 < n && !site.outer; i++)
		if (frames[i] == call)
			site.outer = offset_of(frames[i + 1]);
	return site;
}

static bool site_fails(const void *call)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	struct alloc_site site;
	bool fails;

	if (!faults || !faults->armed)
		return false;
	site = site_of(call);
	pthread_mutex_lock(&lock);
	fails = faults->armed && faults->nfailed < ALLOC_SITES;
	for (unsigned i = 0; i < faults->nfailed && fails; i++)
		fails = faults->failed[i].call != site.call ||
			faults->failed[i].outer != site.outer;
	if (fails) {
		faults->failed[faults->nfailed] = site;
		faults->nfailed++;
		faults->armed = false;
		failed_here = true;
		errno = ENOMEM;
	}
	pthread_mutex_unlock(&lock);
	return fails;
}

void *mock_malloc(size_t size)
{
	return site_fails(__builtin_return_address(0)) ? NULL : malloc(size);
}

void *mock_calloc(size_t n, size_t size)
{
	return site_fails(__builtin_return_address(0)) ? NULL : calloc(n, size);
}

void *mock_realloc(void *old, size_t size)
{
	return site_fails(__builtin_return_address(0)) ? NULL : realloc(old, size);
}

void *mock_reallocarray(void *old, size_t n, size_t size)
{
	return site_fails(__builtin_return_address(0)) ? NULL : reallocarray(old, n, size);
}

void *mock_aligned_alloc(size_t align, size_t size)
{
	return site_fails(__builtin_return_address(0)) ? NULL : aligned_alloc(align, size);
}

char *mock_strdup(const char *text)
{
	return site_fails(__builtin_return_address(0)) ? NULL : strdup(text);
}

char *mock_strndup(const char *text, size_t n)
{
	return site_fails(__builtin_return_address(0)) ? NULL : strndup(text, n);
}

/* In some places the daemon ends on purpose if it has no memory. Assertions do not come here. */
void mock_abort(void)
{
	if (failed_here)
		_exit(ALLOC_EXIT);
	abort();
}
