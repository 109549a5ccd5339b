/* SPDX-License-Identifier: Apache-2.0 */
/* A disk gets larger while hosts use it. */
#ifndef TARGET_LU_GROW_H
#define TARGET_LU_GROW_H

#include <stddef.h>
#include <stdint.h>

struct lu;

/*
 * The LU gets `size` bytes, or with 0 as many as its file or device has now: a file is extended if
 * need be. Hosts get a unit attention (2A/09) and use the new size as soon as they have read it.
 * Returns 0, also if it has that size already, or -errno with a sentence. On a thread that may
 * block, one at a time.
 */
int lu_grow(struct lu *lu, uint64_t size, char *err, size_t errlen);

#endif
