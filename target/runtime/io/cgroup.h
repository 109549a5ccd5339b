/* SPDX-License-Identifier: Apache-2.0 */
/* The control groups of this process, version 1 or 2. Any thread that may block. */
#ifndef TARGET_IO_CGROUP_H
#define TARGET_IO_CGROUP_H

#include <stdint.h>

struct cgroup {
	const char *root; /* where its hierarchy is mounted */
	const char *path; /* below that; "" for the root, which in a container has the limits */
};

/*
 * Calls visit() for each group that can limit the process with this controller, from its own group
 * up to the root. Stops and returns true as soon as visit() does.
 */
bool cgroup_walk(const char *controller, bool (*visit)(const struct cgroup *g, void *arg),
		 void *arg);
/* Reads one of the group's files. False: it is unreadable or has no number, for example "max". */
bool cgroup_number(const struct cgroup *g, const char *name, uint64_t *out);

#endif
