/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/io/lazy_memory.h"

#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "target/runtime/base/min.h"

void *lazy_map(size_t bytes)
{
	void *p = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
		       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

	if (p == MAP_FAILED)
		return NULL;
	(void)madvise(p, bytes, MADV_NOHUGEPAGE); /* fails in a kernel without huge pages */
	if (!madvise(p, bytes, MADV_DONTDUMP) && !madvise(p, bytes, MADV_DONTFORK) &&
	    !madvise(p, 1, MADV_FREE))
		return p;
	munmap(p, bytes);
	return NULL;
}

void lazy_unmap(void *p, size_t bytes)
{
	munmap(p, bytes);
}

void lazy_offer(void *p, size_t bytes)
{
	const size_t skew = (uintptr_t)p % (size_t)getpagesize();

	(void)madvise((char *)p - skew, bytes + skew, MADV_FREE);
}

/* In slices, because no other thread can map memory during the call. */
void lazy_discard(void *p, size_t bytes)
{
	enum : size_t { SLICE = 8 << 20 };

	for (size_t at = 0; at < bytes; at += SLICE)
		(void)madvise((char *)p + at, min_u64(SLICE, bytes - at), MADV_DONTNEED);
}
