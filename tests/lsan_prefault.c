/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Linked into the programs that the tests start most often. At each exit LeakSanitizer reads their
 * whole .bss, of which the sanitizer's own tables take 9 MiB. One system call maps those pages in a
 * fraction of the time that their faults take.
 */
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

/* LeakSanitizer calls this before it scans. */
int __lsan_is_turned_off(void);
int __lsan_is_turned_off(void)
{
	extern char edata[], end[];
	char *first = edata - (uintptr_t)edata % (uintptr_t)getpagesize();

	(void)madvise(first, (uintptr_t)end - (uintptr_t)first, MADV_POPULATE_READ);
	return 0;
}
