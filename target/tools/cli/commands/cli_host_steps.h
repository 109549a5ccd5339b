/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps on hosts when a LUN goes away, returns, or gets other data or another size.
 * dm-multipath takes an offline or removed LUN for a loss of all paths and queues its I/O, so each
 * program that scans disks hangs. One thread.
 */
#ifndef TARGET_CLI_HOST_STEPS_H
#define TARGET_CLI_HOST_STEPS_H

#include "target/tools/cli/terminal/cli_table.h"

enum host_steps { HOST_STEPS_OFFLINE, HOST_STEPS_ONLINE, HOST_STEPS_REMOVE, HOST_STEPS_REPLACE };

/*
 * Prints the steps as a notice, if a connected host other than Windows has several paths to the
 * LUN's target; for HOST_STEPS_REPLACE, one path is enough. Call it before the change. An unknown
 * LUN is left for the change to report. Returns false, after a message, if the daemon does not
 * answer.
 */
bool cli_host_steps(const char *socket_path, const char *lun, enum host_steps steps);

/* A LUN, and the kinds of hosts that are connected to its target. */
struct lun_hosts {
	char name[CLI_CELL_MAX], naa[CLI_CELL_MAX];
	bool windows, other;
	bool multipath; /* a host other than Windows has several paths */
};

/* Returns false, after a message, if the daemon does not answer. An unknown LUN has no hosts. */
bool cli_find_hosts(const char *socket_path, const char *lun, struct lun_hosts *h);
/* Prints the steps after a resize as a notice, for the kinds of hosts that there are. */
void cli_host_resize_steps(const struct lun_hosts *h);

#endif
