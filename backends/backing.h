/* SPDX-License-Identifier: Apache-2.0 */
/* The backing chain of a qcow2 image. holdfast-tcmu resolves it; `lun list` and --check show it. */
#ifndef BACKENDS_BACKING_H
#define BACKENDS_BACKING_H

#include <stdint.h>

enum { BACKING_MAX = 16 }; /* backing files under one image */

struct backing_file {
	uint64_t device, inode;
	bool qcow2;	 /* otherwise raw */
	bool locked;	 /* --check only: another process has it open for writing */
	char path[4096]; /* absolute, without symbolic links */
};

struct backing_chain {
	unsigned n;
	struct backing_file files[BACKING_MAX]; /* the image's own backing file first */
};

struct backend;

static inline const char *backing_format(const struct backing_file *f)
{
	return f->qcow2 ? "qcow2" : "raw";
}

/* Whether both chains consist of the same files in the same formats, under whatever paths. */
bool backing_same(const struct backing_chain *a, const struct backing_chain *b);
/*
 * Makes chain visible to backing_each(). It stays the caller's, and must not change until a call
 * with NULL has returned. Any thread but a reactor.
 */
void backing_publish(struct backend *be, const struct backing_chain *chain);
/*
 * Calls fn, which must not block, for each backing file of be or of the backend under its filters.
 * A backend that is not open has none. Any thread but a reactor.
 */
void backing_each(const struct backend *be, void (*fn)(void *arg, const struct backing_file *f),
		  void *arg);

#endif
