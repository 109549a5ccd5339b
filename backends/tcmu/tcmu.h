/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts and ends holdfast-tcmu, the process that runs a plugin of tcmu-runner for one LUN. tcmu.c
 * decides when. The process belongs to one thread at a time.
 */
#ifndef BACKENDS_TCMU_H
#define BACKENDS_TCMU_H

#include <stddef.h>
#include <sys/types.h>

#include "backends/backend.h"
#include "backends/backing.h"
#include "backends/tcmu/tcmu_wire.h"

struct tcmu_helper {
	int sock;   /* -1: it does not run */
	int memory; /* shared with it; stays the same when it is started again */
	pid_t pid;
};

/* Returns the request that opens the disk with these options. */
struct tcmu_open tcmu_request_open(const struct backend_options *o);
/* Returns a descriptor for tcmu_helper.memory, or -1 with errno. */
int tcmu_memory_new(void);

/*
 * Starts the process and has it open the disk. Waits for as long as that takes. name: of the LUN,
 * for the log. Returns 0; -EWOULDBLOCK if another process uses the disk; or another -errno. Then
 * err has a sentence for the administrator, and no process runs.
 */
int tcmu_helper_start(struct tcmu_helper *h, const char *name, const struct tcmu_open *o,
		      struct tcmu_opened *opened, struct backing_chain *chain, char *err,
		      size_t errlen);
/*
 * Has a process of its own run the checks of tcmu_helper_start(), without changing or locking the
 * disk, which may be served meanwhile. Returns 0 or -errno with a sentence in err; -ETIMEDOUT if
 * the process makes no progress for 10 s. Any thread that may block.
 */
int tcmu_helper_check(const struct backend_options *o, struct tcmu_opened *opened,
		      struct backing_chain *chain, char *err, size_t errlen);
/*
 * Waits until the process has ended; `now` kills it. Afterwards nothing of it reaches the disk. why
 * gets what ended it, such as "signal 11 (Segmentation fault)".
 */
void tcmu_helper_end(struct tcmu_helper *h, bool now, char *why, size_t size);

/* Reads the chain with which the shared memory begins. False: it is not valid. */
bool tcmu_chain_read(const struct tcmu_helper *h, struct backing_chain *chain);

/* Logs what a plugin has to say. */
void tcmu_helper_text(const char *name, const struct tcmu_reply *r);

#endif
