/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads that miss the page cache. A worker with its own io_uring does many of them at the same
 * time, with one system call and one wake-up. Submitting a read can block if the disk hangs. So
 * each descriptor has a worker of its own, and reactors do not submit these reads.
 *
 * Only workers.c calls these functions, on a reactor unless a comment says otherwise.
 */
#ifndef TARGET_LOOP_READS_H
#define TARGET_LOOP_READS_H

#include <stdbool.h>

struct fileio;

/*
 * Takes r, a FILEIO_READ or FILEIO_FADVISE of a buffered file. Returns false if that is not
 * possible here; then another worker must do it.
 */
bool reads_take(struct fileio *r);
void reads_flush(void); /* at the end of the turn: wakes workers */
void reads_stop(void);	/* main thread, when all workers and reactors have ended */

#endif
