/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes of a disk in a file or block device. On a labelled device (label.h) they begin at an
 * offset, and code that forgets it shifts data silently. So all code that reads, writes or measures
 * a LUN's path or a snapshot gets its descriptor, offset and size from here.
 *
 * Offsets and sizes are bytes. Functions return 0 or -errno. Any thread that may block.
 */
#ifndef BACKENDS_STORE_H
#define BACKENDS_STORE_H

#include <stdint.h>
#include <sys/types.h>
#include <unistd.h>

#include "target/runtime/base/write_all.h"

/* For a file with the key data_offset. Without that key, an image would be served shifted. */
#define STORE_IMAGE_ADVICE "Remove the key only if the file is no image of the whole labelled drive"

enum store_check {
	STORE_STRICT,	 /* the label must agree with the offset, and a file must be complete */
	STORE_SALVAGE,	 /* the same, unless it is missing or unreadable */
	STORE_UNCHECKED, /* no data is read: only the size matters, or all is overwritten */
};

/* Where a disk is. config_place() returns that of a LUN. */
struct store_place {
	const char *path;
	uint64_t offset; /* 0: it is bare, without a label */
	bool raw;	 /* if it is bare: a label at its start is part of the disk */
};

struct store {
	int fd; /* the owner closes it */
	bool device;
	bool incomplete;       /* it lacks blocks (incomplete_file.h) */
	uint64_t offset, size; /* of the disk in fd */
};

/*
 * flags: of open(2). After an error, s->fd is -1. Besides the errors of system calls:
 *  -ENODATA	 the label is missing;
 *  -EMEDIUMTYPE the label has another offset, or a bare device has one;
 *  -EPROTO	 the label, or the trailer of an incomplete file, has a later format;
 *  -ERANGE	 the device is smaller than its label says;
 *  -EINPROGRESS the file is incomplete. store_attach() has set *s all the same.
 */
int store_open(struct store *s, struct store_place place, int flags, enum store_check check);
/* The same for a descriptor that is open already, and stays so. */
int store_attach(struct store *s, int fd, struct store_place place, enum store_check check);
/* The size of the disk, or -errno. It reads no data. */
off_t store_size(struct store_place place);
/* As strerror(-err), with the meanings above. */
const char *store_error_text(int err);

/* As pread(2). */
static inline ssize_t store_read(const struct store *s, void *buf, size_t len, uint64_t off)
{
	return pread(s->fd, buf, len, (off_t)(s->offset + off));
}

static inline int store_write(const struct store *s, const void *buf, size_t len, uint64_t off)
{
	return write_all(s->fd, buf, len, s->offset + off);
}

/* These are fallocate(2), posix_fadvise(2), and sync_file_range(2) without a wait. */
int store_fallocate(const struct store *s, int mode, uint64_t off, uint64_t len);
void store_advise(const struct store *s, uint64_t off, uint64_t len, int advice);
void store_write_behind(const struct store *s, uint64_t off, uint64_t len);

#endif
