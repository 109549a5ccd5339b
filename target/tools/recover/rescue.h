/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies all that can be read from a file or device whose drive may fail or hang. The source is
 * only ever opened for reading.
 *
 * A child process does the reading, so that a read that hangs cannot keep the program from ending.
 * It reads through the page cache, which may have data that the drive has refused. After an error
 * it reads blocks of RESCUE_BLOCK, and tries each a second time with direct I/O. Once
 * RESCUE_SKIP_FROM bytes in a row have failed, it probes ahead by an eighth of that run, so a
 * readable island that is smaller can be missed.
 *
 * Offsets and lengths are bytes. Functions return 0 or -errno. Main thread; blocks; aborts without
 * memory.
 */
#ifndef TARGET_RECOVER_RESCUE_H
#define TARGET_RECOVER_RESCUE_H

#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "backends/store.h"

enum {
	RESCUE_BLOCK = 4096,
	RESCUE_CHUNK = 1 << 20, /* of one read */
	RESCUE_SKIP_FROM = 1 << 20,
	RESCUE_RANGES_MAX = 10000,
};

/* ---- rescue_source.c ------------------------------------------------------------------------- */

/* The caller sets the first two members, and the rest to zero. rescue_close() is due. */
struct rescue_source {
	/* Called ten times a second while a call has not ended. Returns 0 to keep waiting. */
	int (*wait)(void *arg, unsigned waited_ms);
	void *arg;

	struct stat st; /* at the open, or at the last rescue_refresh() */
	uint64_t size;
	uint8_t *data; /* of the last read */
	int broken;    /* an error of wait() or of the child, which each later call returns too */
	/* Private. */
	pid_t pid;
	int socket;
};

/* user: whose rights apply if we are root, because that user can replace the path; or NULL. */
int rescue_open(struct rescue_source *s, struct store_place place, const char *user);
int rescue_refresh(struct rescue_source *s);
void rescue_close(struct rescue_source *s);
/* The hole or data at off < s->size. Whatever is not known to be a hole is data. */
int rescue_extent(struct rescue_source *s, uint64_t off, uint64_t *len, bool *hole);
/* len: at most RESCUE_CHUNK. With `direct`, off is a multiple of RESCUE_BLOCK. */
int rescue_read(struct rescue_source *s, uint64_t off, uint64_t len, bool direct);
/* Drops the range from the page cache. */
int rescue_forget(struct rescue_source *s, uint64_t off, uint64_t len);

/* ---- rescue_copy.c --------------------------------------------------------------------------- */

/* Ascending, and with gaps between them. All zeroes is an empty list; the owner frees v. */
struct rescue_ranges {
	struct rescue_range {
		uint64_t off, len;
	} *v;
	unsigned n;
};

/* Appends a range behind all others. -E2BIG: there are RESCUE_RANGES_MAX already. */
int rescue_ranges_add(struct rescue_ranges *list, uint64_t off, uint64_t len);
uint64_t rescue_ranges_bytes(const struct rescue_ranges *list);

struct rescue_copy {
	struct rescue_source *source;
	const struct store *to;
	bool blank; /* that has only holes where it is to be written */
	struct rescue_ranges *unreadable;
	/* All before `end` is written or in `unreadable`. An error ends the copy. */
	int (*advance)(void *arg, uint64_t end);
	void *arg;
};

/* Copies from off, a multiple of RESCUE_BLOCK, to end. Holes and zeroes take no space. */
int rescue_copy(const struct rescue_copy *c, uint64_t off, uint64_t end);
/* Makes the range of c->to read as zeroes. It needs no source. */
int rescue_zero(const struct rescue_copy *c, uint64_t off, uint64_t end);

#endif
