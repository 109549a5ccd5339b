/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Allocations that end the program when memory is out. They are for the configuration and the
 * tools, never for a size that a host chooses. Any thread.
 */
#ifndef TARGET_BASE_ALLOC_H
#define TARGET_BASE_ALLOC_H

#include <stddef.h>

void *must_alloc(size_t n, size_t size); /* as calloc(3) */
char *must_strdup(const char *s);
/* Appends a string to the *n in *list, which takes it over. */
void must_append(char ***list, unsigned *n, char *s);

#endif
