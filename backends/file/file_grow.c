/* SPDX-License-Identifier: Apache-2.0 */
/* A file or device gets larger while it is served. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "backends/file/file.h"

typedef unsigned long long ull;

static int size_of(const struct file *f, uint64_t *size)
{
	struct store store;
	const int r = store_attach(&store, f->fd, file_place(f), STORE_UNCHECKED);

	*size = store.size;
	return r;
}

/* The new part is all zeroes. Nobody writes there yet. */
static int extend(const struct file *f, uint64_t from, uint64_t to)
{
	int r = f->preallocate ? fallocate(f->fd, 0, (off_t)from, (off_t)(to - from))
			       : ftruncate(f->fd, (off_t)to);

	if (!r)
		r = fsync(f->fd);
	if (!r)
		return 0;
	r = -errno;
	/* Part of it may be there. It does no harm if that cannot be given back. */
	(void)!ftruncate(f->fd, (off_t)from);
	return r;
}

/* What keeps a store that has `has` bytes from becoming one of `want` bytes. */
static int grow_check(struct backend *be, const struct file *f, uint64_t has, uint64_t want)
{
	if (want < be->caps.size)
		return backend_fail(
			be, -EINVAL,
			"%s has %llu bytes now, and hosts were told of %llu; a disk that "
			"is served does not get smaller",
			f->path, (ull)want, (ull)be->caps.size);
	if (want > be->caps.size && backend_is_incomplete(be))
		return backend_fail(be, -EINVAL, "%s cannot grow until its restore is complete",
				    f->path);
	if (want % f->block_size)
		return backend_fail(be, -EINVAL, "%llu bytes are no whole number of %u-byte blocks",
				    (ull)want, f->block_size);
	if (has > want)
		return backend_fail(be, -EINVAL,
				    "%s has %llu bytes, more than its size of %llu; leave out size "
				    "to serve all of it",
				    f->path, (ull)has, (ull)want);
	if (has < want && f->device)
		return backend_fail(be, -EINVAL,
				    "%s has %llu bytes, fewer than its size of %llu; enlarge the "
				    "device first",
				    f->path, (ull)has, (ull)want);
	return 0;
}

int file_grow(struct backend *be, uint64_t size)
{
	struct file *f = be->priv;
	uint64_t has, want;
	int r = size_of(f, &has);

	if (r)
		return backend_fail(be, r, "cannot read the size of %s: %s", f->path, strerror(-r));
	/* With an unchanged `size`, a restart would serve all of a larger store, too. */
	want = !size || (size == f->want_size && has > size) ? has : size;
	be->errbuf[0] = '\0';
	r = grow_check(be, f, has, want);
	if (!r && f->data_offset && !be->caps.readonly && want > be->caps.size)
		r = label_extend(f->fd);
	if (!r && has < want)
		r = extend(f, has, want);
	if (r)
		return be->errbuf[0] ? r
				     : backend_fail(be, r, "%s cannot get %llu bytes: %s", f->path,
						    (ull)want, store_error_text(r));
	f->want_size = size;
	file_dirty_grow(&f->sync.dirty, file_whole_size(f, want));
	f->sync.size = file_whole_size(f, want);
	__atomic_store_n(&be->caps.size, want, __ATOMIC_RELEASE);
	return 0;
}
