/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a LU's backing store fails the commands of hosts, for the state that administrators see.
 * Reads and writes are judged separately, because a full thin pool fails only writes. A direction
 * is failing from its first error until a later request has succeeded and no error has occurred for
 * IO_ERRORS_QUIET_MS. Silence alone is no recovery, since hosts stop using a dead disk.
 *
 * Successful I/O runs no code for this: success is derived from the counters of the views.
 */
#ifndef TARGET_LU_IO_ERRORS_H
#define TARGET_LU_IO_ERRORS_H

#include <stddef.h>
#include <stdint.h>

#include "backends/trouble.h"

enum { IO_ERRORS_QUIET_MS = 30000 };
enum io_errors_dir { IO_ERRORS_READ, IO_ERRORS_WRITE, IO_ERRORS_DIRS };

struct lu;
struct lu_view;

/* A view's position at the last error of one direction. */
struct io_errors_mark {
	uint64_t error; /* the value of lu.io_errors for which it was taken */
	uint64_t good;	/* requests that had been submitted and had not failed */
};

/* The evidence of all views. Zero it before the first io_errors_collect(). */
struct io_errors_evidence {
	uint64_t outlived[IO_ERRORS_DIRS]; /* the error after which a request succeeded, or 0 */
};

/* Records a request that failed, after lu_view.rare has counted it. On the view's reactor. */
void io_errors_note(struct lu_view *view, const struct io_req *io, uint64_t now_ms);
/* Adds the evidence of a view. On its reactor. */
void io_errors_collect(struct lu_view *view, struct io_errors_evidence *e);
/*
 * Ends the errors from which the store has recovered. Returns TROUBLE_NO_SPACE or TROUBLE_IO_ERRORS
 * if one remains, else TROUBLES. Any thread.
 */
enum trouble io_errors_judge(struct lu *lu, const struct io_errors_evidence *e, uint64_t now_ms);
/* Whether an error remains. Any thread. */
bool io_errors_any(const struct lu *lu);
/* Describes the last error for people. False: none remains. Any thread. */
bool io_errors_why(const struct lu *lu, char *text, size_t size);
/* The errors for a handover, and from one. Any thread. */
struct io_errors_handover {
	uint64_t last_errors[IO_ERRORS_DIRS];
};
struct io_errors_handover io_errors_save(const struct lu *lu);
void io_errors_restore(struct lu *lu, const struct io_errors_handover *h);
/* Ends all errors, at the administrator's request. Any thread. */
void io_errors_clear(struct lu *lu);

#endif
