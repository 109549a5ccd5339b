/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Allocations that fail. The daemon maps this structure from the file $MOCK_ALLOC; without that
 * variable none fails. A site is a call of an allocation function, together with the call of
 * the function that contains it.
 */
#ifndef TESTS_MOCK_ALLOC_H
#define TESTS_MOCK_ALLOC_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

enum {
	ALLOC_SITES = 1024,
	ALLOC_EXIT = 99, /* the exit status instead of an abort() for lack of memory */
};

struct alloc_faults {
	/* The next allocation at a site that has not failed yet fails, and clears this. */
	atomic_bool armed;
	atomic_uint nfailed;
	struct alloc_site {
		uintptr_t call, outer; /* return addresses, counted from the start of the program */
	} failed[ALLOC_SITES];
};

/* The Makefile renames calls in the daemon's object files to these. */
void *mock_malloc(size_t size);
void *mock_calloc(size_t n, size_t size);
void *mock_realloc(void *old, size_t size);
void *mock_reallocarray(void *old, size_t n, size_t size);
void *mock_aligned_alloc(size_t align, size_t size);
char *mock_strdup(const char *text);
char *mock_strndup(const char *text, size_t n);
void mock_abort(void);

#endif
