/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/alloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void *must_alloc(size_t n, size_t size)
{
	void *p = calloc(n ? n : 1, size ? size : 1);

	if (!p) {
		(void)fputs("out of memory\n", stderr);
		abort();
	}
	return p;
}

char *must_strdup(const char *s)
{
	size_t len = strlen(s);
	char *copy = must_alloc(len + 1, 1);

	memcpy(copy, s, len + 1);
	return copy;
}

void must_append(char ***list, unsigned *n, char *s)
{
	char **v = (char **)must_alloc(*n + 1, sizeof(*v));

	if (*n)
		memcpy((void *)v, (const void *)*list, *n * sizeof(*v));
	v[(*n)++] = s;
	free((void *)*list);
	*list = v;
}
