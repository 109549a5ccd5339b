/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits how many direct reads and writes of a descriptor the kernel has at the same time. A device
 * accepts only so many. With more, a thread blocks until there is a free place: a thread of the
 * daemon, or of the kernel with io_uring. So further requests wait here, in order.
 *
 * The limit is not known in advance, because a descriptor may be a disk, a part of one, or several
 * disks, and other programs may use them, too. So it is found as TCP finds the capacity of a path.
 * At first there is no limit. When the kernel refuses a request, the limit becomes an eighth less
 * than the number that it has. For each FILEIO_QUEUE_STEP requests that end, the limit grows by
 * one. The eighth leaves room for others on the same device, such as a witness, another reactor or
 * other processes.
 *
 * Use a queue on one reactor. The code is pure.
 */
#ifndef TARGET_FILEIO_QUEUE_H
#define TARGET_FILEIO_QUEUE_H

#include <stdbool.h>

#include "target/io/fileio.h"

enum {
	/* With fewer requests in the kernel a full queue cannot be the reason for a refusal. */
	FILEIO_QUEUE_LEAST = 16,
	FILEIO_QUEUE_STEP = 16,
};

struct fileio_queue {
	struct fileio *first, **last; /* waiting requests; refused ones come first */
	struct fileio **behind;	      /* end of the refused ones */
	unsigned given;		      /* requests that the kernel has */
	unsigned limit;		      /* the limit for given; UINT_MAX: none yet */
	unsigned most;		      /* another limit, set by the owner */
	uint64_t fits;		      /* longest request that was taken without waiting, bytes */
	unsigned ended;		      /* requests that ended since the last change of limit */
};

void fileio_queue_init(struct fileio_queue *q);
/* Adds r at the end. */
void fileio_queue_put(struct fileio_queue *q, struct fileio *r);
/*
 * Returns the next request for the kernel and counts it as given. NULL: none, or the limit is
 * reached.
 */
struct fileio *fileio_queue_take(struct fileio_queue *q);
/* Call this when the kernel no longer has a request. Then try fileio_queue_take() again. */
void fileio_queue_ended(struct fileio_queue *q);
/*
 * Call this when a request of len bytes was taken without waiting. Shorter ones need not be split,
 * either.
 */
static inline void fileio_queue_fits(struct fileio_queue *q, uint64_t len)
{
	if (len > q->fits)
		q->fits = len;
}
/*
 * Call this when the kernel refused r with EAGAIN, for the times-th time in a row. True: the queue
 * was full, so r waits here again, before the others. Then try fileio_queue_take() again. False:
 * there was another reason, or r was refused too often. Then a thread that may block must submit r,
 * which still counts as given.
 */
bool fileio_queue_refused(struct fileio_queue *q, struct fileio *r, uint64_t times);

#endif
