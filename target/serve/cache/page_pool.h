/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The memory of the read caches of all LUs (lu/read_cache.h): pages of 4 KiB, each valid by sectors
 * of 512 bytes. Any page may vanish at any time, because a newer one replaces it (CLOCK), or
 * because the kernel takes it (runtime/io/lazy_memory.h). The pool knows nothing about coherence.
 *
 * Ranges are bytes, and whole sectors. Any thread; one at a time for each owner.
 */
#ifndef TARGET_CACHE_PAGE_POOL_H
#define TARGET_CACHE_PAGE_POOL_H

#include <stdint.h>

#include "target/serve/order/span.h"

#define PAGE_POOL_MAX (UINT64_C(64) << 30)
enum {
	READ_CACHE_SHARE = 4, /* the pool gets this part of the memory */
	/*
	 * With less, the default budget for buffers may not fit (holdfast.yaml(5)), and the kernel
	 * cannot take those. With a cache, the hosts of a slow drive use far more of them.
	 */
	READ_CACHE_LEAST_MEMORY = 1536 << 20,
};

/* The data of one store. */
struct page_owner;

/* The size for a daemon with so much memory; 0: no cache. Pure. */
uint64_t page_pool_size_for(uint64_t memory);
/* The size, up to PAGE_POOL_MAX. It is fixed when the first owner is made. */
void page_pool_set_size(uint64_t bytes);
uint64_t page_pool_size(void);
/* Returns all memory to the kernel, and keeps nothing new until the resumption. May block. */
void page_pool_suspend(void);
void page_pool_resume(void);
void page_pool_end(void); /* when nothing uses it any more */

/* NULL: there is no memory for it, or for the pool. */
[[nodiscard]] struct page_owner *page_owner_new(void);
void page_owner_put(struct page_owner *o); /* its pages are replaced first; also NULL */
/* This includes pages that the kernel has taken, until they are looked at. */
uint64_t page_owner_bytes(const struct page_owner *o);

enum page_use {
	PAGE_REUSED,  /* the pages stay for longer */
	PAGE_PASSED,  /* as if they had not been read */
	PAGE_USED_UP, /* they are freed, unless they were reused before */
};

/* Returns where the cached beginning of the range ends. */
uint64_t page_pool_find(const struct page_owner *o, struct span range);
/* False: a part is missing, and data is undefined. */
[[nodiscard]] bool page_pool_read(struct page_owner *o, struct span range, void *data,
				  enum page_use use);
void page_pool_write(struct page_owner *o, struct span range, const void *data);
/* It takes a lookup for each page of the range. */
void page_pool_drop(struct page_owner *o, struct span range);

#endif
