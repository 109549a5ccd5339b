/* SPDX-License-Identifier: Apache-2.0 */
#include "backends/tcmu/tcmu_plugin.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

/* Debian has them in a directory of the architecture, others in lib or lib64. */
bool tcmu_plugin_find(const char *name, char *path, size_t size)
{
	const char *dir = getenv("HOLDFAST_TCMU_PLUGINS");
	glob_t found;
	bool is;

	if (dir)
		snprintf(path, size, "%s/handler_%s.so", dir, name);
	else
		snprintf(path, size, "/usr/lib{/*,,64}/tcmu-runner/handler_%s.so", name);
	is = !glob(path, GLOB_BRACE, NULL, &found);
	if (is)
		snprintf(path, size, "%s", found.gl_pathv[0]);
	globfree(&found);
	return is;
}
