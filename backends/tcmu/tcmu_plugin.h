/* SPDX-License-Identifier: Apache-2.0 */
/* Where tcmu-runner's plugins are. The daemon's --check and holdfast-tcmu look for them. */
#ifndef BACKENDS_TCMU_PLUGIN_H
#define BACKENDS_TCMU_PLUGIN_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Finds handler_NAME.so. HOLDFAST_TCMU_PLUGINS names its directory, for tests. Returns false if it
 * is not there. Any thread.
 */
bool tcmu_plugin_find(const char *name, char *path, size_t size);

/* What to say then. */
#define TCMU_PLUGIN_MISSING "handler_%s.so is not installed: install the package tcmu-runner"

#endif
