/* SPDX-License-Identifier: Apache-2.0 */
/* The last flush of a LU, before its store is closed. */
#ifndef TARGET_LU_LAST_FLUSH_H
#define TARGET_LU_LAST_FLUSH_H

#include "target/lu/lu.h"

struct last_flush {
	struct lu *lu; /* set by the caller; all else is 0 */
	bool whole;    /* set by the caller: no I/O was left when it began */
	/* The home's. */
	struct io_req io;
	bool started, ended;
	uint64_t since; /* ms: the first step */
	int not_begun;	/* -errno of a try that did not begin, for want of a thread or of memory */
};

/* Begins it, if this is the LU's home. Returns whether it has to be waited for. On a reactor. */
bool last_flush_step(struct last_flush *f);

/*
 * After the last step: logs a failure, and has the LU keep what the next daemon must know. *told is
 * set if that is a change, which has to be waited for (lu->changing). Returns whether the flush
 * failed. Any thread but a reactor's.
 */
bool last_flush_over(struct last_flush *f, bool *told);

#endif
