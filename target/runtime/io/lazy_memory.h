/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Memory that the kernel may take back when it needs some, without swapping (MADV_FREE). A page
 * that it has taken reads as zeroes. The memory is in no core dump and no child process. Any
 * thread.
 */
#ifndef TARGET_IO_LAZY_MEMORY_H
#define TARGET_IO_LAZY_MEMORY_H

#include <stddef.h>

/* Reserves addresses, which read as zeroes. NULL: that has failed. */
[[nodiscard]] void *lazy_map(size_t bytes);
void lazy_unmap(void *p, size_t bytes);
/* The kernel may take each page that this range touches, until that page is written again. */
void lazy_offer(void *p, size_t bytes);
/* It takes all of a mapping now. */
void lazy_discard(void *p, size_t bytes);

#endif
