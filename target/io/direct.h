/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Submits direct reads and writes. If a device supports RWF_NOWAIT, the reactor submits the
 * requests itself, as many as the device accepts at a time (fileio_queue.h). In other cases the
 * submitting thread may block: for files, because file systems ignore the flag; for devices without
 * the flag; and for requests that must be split. Then a separate thread submits them, several at a
 * time. It does not wait for their end.
 *
 * Use it on the reactor of the requests.
 */
#ifndef TARGET_DIRECT_H
#define TARGET_DIRECT_H

#include <stdint.h>

#include "target/loop/reactor.h"

void direct_submit(struct fileio *r);
/* Call this when a system call for r has ended with res: bytes or -errno. */
void direct_completed(struct fileio *r, int64_t res);
void direct_free(void); /* main thread, after reactors and workers have ended */

#endif
