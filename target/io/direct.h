/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Direct reads and writes. A worker submits them with libaio, several at a time, and their
 * completions go straight to the reactor.
 *
 * A reactor submits none, because a submission can wait for the disk even with RWF_NOWAIT. md
 * accepts the flag, but waits for its members' superblocks and bitmaps, also below a logical
 * volume. File systems wait for their metadata, for the disk's queue, and while they are frozen.
 */
#ifndef TARGET_IO_DIRECT_H
#define TARGET_IO_DIRECT_H

#include "target/io/fileio.h"

/* Takes r, whose engine is FILEIO_URING or FILEIO_AIO, and finishes it later. On a reactor. */
void direct_submit(struct fileio *r);

#endif
