/* SPDX-License-Identifier: Apache-2.0 */
#include "target/runtime/base/path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/alloc.h"

char *path_join(const char *dir, const char *path)
{
	size_t size = strlen(dir) + strlen(path) + 3, n = 0;
	char *joined = must_alloc(size, 1), *out = must_alloc(size, 1);

	(void)snprintf(joined, size, "%s%s%s", *path == '/' ? "" : dir, *path == '/' ? "" : "/",
		       path);
	if (*joined == '/')
		out[n++] = '/';
	for (const char *p = joined; *p;) {
		size_t len = strcspn(p, "/");

		if (len && !(len == 1 && *p == '.')) {
			if (n && out[n - 1] != '/')
				out[n++] = '/';
			memcpy(out + n, p, len);
			n += len;
		}
		p += len;
		p += *p == '/';
	}
	if (!n)
		out[n++] = '.';
	free(joined);
	return out;
}

char *path_dir(const char *path)
{
	const char *slash = strrchr(path, '/');
	char *dir = must_strdup(slash ? path : ".");

	if (slash)
		dir[slash - path + (slash == path)] = '\0';
	return dir;
}
