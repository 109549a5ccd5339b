/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A library to preload into a target. It counts the bytes that memcpy and memmove copy in calls of
 * 256 bytes or more; shorter copies are often not data and are inlined by the compiler. The count
 * is in the first eight bytes of the file that HF_COPIES names. It shows when a data path begins to
 * copy. The next eight bytes count io_submit() and getrusage(). strace cannot, because it makes
 * each submission slow, so that a worker takes over.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <libaio.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

typedef void *copy_fn(void *to, const void *from, size_t n);

enum { LEAST = 256 };

copy_fn memcpy, memmove;
void *__memcpy_chk(void *to, const void *from, size_t n, size_t room);
void *__memmove_chk(void *to, const void *from, size_t n, size_t room);

static uint64_t *copied;
static copy_fn *next_copy, *next_move;

__attribute__((constructor)) static void copies_begin(void)
{
	const char *path = getenv("HF_COPIES");
	int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
	void *p = fd < 0 ? MAP_FAILED : mmap(NULL, 16, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (fd >= 0)
		close(fd);
	next_copy = (copy_fn *)dlsym(RTLD_NEXT, "memcpy");
	next_move = (copy_fn *)dlsym(RTLD_NEXT, "memmove");
	if (p != MAP_FAILED)
		copied = p;
}

static void count(size_t n)
{
	if (n >= LEAST && copied)
		__atomic_fetch_add(copied, n, __ATOMIC_RELAXED);
}

static void count_call(void)
{
	if (copied)
		__atomic_fetch_add(copied + 1, 1, __ATOMIC_RELAXED);
}

int io_submit(io_context_t ctx, long nr, struct iocb **ios)
{
	const int took = (int)syscall(SYS_io_submit, ctx, nr, ios);

	count_call();
	return took < 0 ? -errno : took;
}

int getrusage(__rusage_who_t who, struct rusage *usage)
{
	count_call();
	return (int)syscall(SYS_getrusage, who, usage);
}

/* Called before the constructor has run. */
static void *slow_move(void *to, const void *from, size_t n)
{
	volatile uint8_t *d = to;
	const volatile uint8_t *s = from;

	if ((uintptr_t)to <= (uintptr_t)from)
		for (size_t i = 0; i < n; i++)
			d[i] = s[i];
	else
		while (n--)
			d[n] = s[n];
	return to;
}

void *memcpy(void *to, const void *from, size_t n)
{
	count(n);
	return next_copy ? next_copy(to, from, n) : slow_move(to, from, n);
}

void *memmove(void *to, const void *from, size_t n)
{
	count(n);
	return next_move ? next_move(to, from, n) : slow_move(to, from, n);
}

void *__memcpy_chk(void *to, const void *from, size_t n, size_t room)
{
	if (n > room)
		abort();
	return memcpy(to, from, n);
}

void *__memmove_chk(void *to, const void *from, size_t n, size_t room)
{
	if (n > room)
		abort();
	return memmove(to, from, n);
}
