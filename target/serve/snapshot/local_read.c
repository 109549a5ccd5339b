/* SPDX-License-Identifier: Apache-2.0 */
/* Readers of the local provider: of a raw file or device, and of a temporary snapshot. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "target/runtime/base/min.h"
#include "target/serve/snapshot/local.h"

enum {
	ALIGN = 4096,	       /* of extents: the largest block size of a LUN */
	AHEAD_BYTES = 8 << 20, /* of changed blocks that are requested before they are read */
};

struct local_reader {
	struct snapshot_reader r;
	struct change_map *changes; /* NULL: all of it is read */
	struct temporary *temporary;
	struct store store; /* without `temporary` */
	long long mtime;    /* that a raw file must have; 0: any */
	/* The last extent found. Finding one takes a walk over all its fragments. */
	uint64_t from, to;
	bool zero;
	uint64_t ahead, ahead_bytes; /* changed blocks up to here are requested; so many unread */
};

void local_describe(const struct catalog *c, const struct entry *n, const struct temporary *t,
		    struct snapshot_info *out)
{
	struct capture_status status = { .state = CAPTURE_BROKEN };
	const struct entry *older = n;
	struct stat st;

	*out = (struct snapshot_info){ .id = n->r.id,
				       .method = n->r.method,
				       .state = SNAPSHOT_COMPLETE,
				       .time = n->r.time,
				       .size = n->r.size,
				       .data_offset = n->r.data_offset };
	memcpy(out->name, n->name, sizeof(out->name));
	while (older > c->entries && !older[-1].name[0])
		older--;
	if (older > c->entries)
		out->chain_break = catalog_changes(c, older - 1, n, NULL);
	if (n->r.method == SNAPSHOT_COMMAND) {
		memcpy(out->path, n->r.text, sizeof(out->path));
	} else if (n->r.method == SNAPSHOT_TEMPORARY) {
		if (t && t->id == n->r.id)
			capture_status(t->capture, &status);
		out->state = status.state == CAPTURE_BROKEN ? SNAPSHOT_BOOKMARK : SNAPSHOT_COMPLETE;
		out->used = status.state == CAPTURE_BROKEN ? 0 : status.stored;
	} else {
		catalog_path(c, n->name, ".img", out->path);
		if (!stat(out->path, &st)) {
			out->used = (uint64_t)st.st_blocks * 512;
		} else if (errno == ENOENT) {
			out->state = SNAPSHOT_BOOKMARK;
			out->path[0] = '\0';
		}
	}
}

static struct local_reader *local(struct snapshot_reader *r)
{
	return caa_container_of(r, struct local_reader, r);
}

static uint64_t file_extent_at(int fd, uint64_t off, uint64_t size, bool *zero)
{
	const off_t data = lseek(fd, (off_t)off, SEEK_DATA);
	uint64_t end = data >= 0 ? (uint64_t)data / ALIGN * ALIGN : errno == ENXIO ? size : off;

	*zero = end > off;
	if (!*zero) {
		const off_t hole = data < 0 ? -1 : lseek(fd, data, SEEK_HOLE);

		end = hole > data ? ((uint64_t)hole + ALIGN - 1) / ALIGN * ALIGN : size;
	}
	return min_u64(end, size) - off;
}

uint64_t local_extent(const struct store *s, uint64_t off, uint64_t size, bool *zero)
{
	return file_extent_at(s->fd, s->offset + off, s->offset + size, zero);
}

static int extent(struct snapshot_reader *r, uint64_t off, uint64_t *len, enum extent_kind *kind)
{
	struct local_reader *l = local(r);

	*len = r->info.size - off;
	if (l->changes && !change_map_extent(l->changes, off, r->info.size, len)) {
		*kind = EXTENT_UNCHANGED;
		return 0;
	}
	if (off < l->from || off >= l->to) {
		uint64_t found = r->info.size - off;
		int err = 0;

		if (l->temporary)
			err = capture_extent(l->temporary->capture, off, &found, &l->zero);
		else
			found = local_extent(&l->store, off, r->info.size, &l->zero);
		l->from = off;
		l->to = err ? off : off + found;
		if (err)
			return err;
	}
	*len = min_u64(*len, l->to - off);
	*kind = l->zero ? EXTENT_ZERO : EXTENT_DATA;
	return 0;
}

/* The kernel's readahead would read unchanged blocks, and without any the disk would idle. */
static void read_ahead(struct local_reader *l, uint64_t off, size_t len)
{
	if (l->ahead < off + len) {
		l->ahead = off;
		l->ahead_bytes = 0;
	}
	while (l->ahead_bytes < AHEAD_BYTES && l->ahead < l->r.info.size) {
		uint64_t run;

		if (change_map_extent(l->changes, l->ahead, l->r.info.size, &run)) {
			/* One request reads no more than the device's readahead window. */
			run = min_u64(run, 2ULL * CHANGE_BLOCK);
			store_advise(&l->store, l->ahead, run, POSIX_FADV_WILLNEED);
			l->ahead_bytes += run;
		}
		l->ahead += run;
	}
	l->ahead_bytes -= min_u64(len, l->ahead_bytes);
}

static int read_data(struct snapshot_reader *r, uint64_t off, void *buf, size_t len)
{
	struct local_reader *l = local(r);

	if (l->temporary)
		return capture_read(l->temporary->capture, &(struct io_piece){ off, buf, len }, 1);
	if (l->changes)
		read_ahead(l, off, len);
	for (size_t got = 0; got < len;) {
		const ssize_t n = store_read(&l->store, (char *)buf + got, len - got, off + got);

		if (n <= 0)
			return n ? -errno : -EIO;
		got += (size_t)n;
	}
	/* The page cache is better spent on the LUNs. */
	store_advise(&l->store, off, len, POSIX_FADV_DONTNEED);
	return 0;
}

/* A file is read ahead instead. */
static int read_pieces(struct snapshot_reader *r, const struct io_piece *pieces, unsigned n)
{
	int err = 0;

	if (local(r)->temporary)
		return capture_read(local(r)->temporary->capture, pieces, n);
	for (const struct io_piece *p = pieces; !err && p < pieces + n; p++)
		err = read_data(r, p->off, p->buf, p->len);
	return err;
}

static void consumed(struct snapshot_reader *r, uint64_t end)
{
	if (local(r)->temporary)
		capture_consumed(local(r)->temporary->capture, end);
}

static void close_reader(struct snapshot_reader *r)
{
	struct local_reader *l = local(r);

	if (l->store.fd >= 0)
		close(l->store.fd);
	temporary_put(l->temporary);
	change_map_free(l->changes);
	free(l);
}

static int open_file(struct local_reader *l, struct error *e)
{
	const struct snapshot_info *info = &l->r.info;
	const struct store_place place = { .path = info->path,
					   .offset = info->data_offset,
					   .raw = true };
	const int err = store_open(&l->store, place, O_RDONLY | O_NONBLOCK, STORE_STRICT);
	struct stat st;

	if (err)
		return snapshot_store_error(e, err, info->path);
	if (l->store.size < info->size)
		return error_set(e, -EBADMSG, ERROR_FAILED, NULL,
				 "%s has %lld bytes, but the snapshot had %llu", info->path,
				 (long long)l->store.size, (unsigned long long)info->size);
	/* Root can write to it, as by mounting it. No later increment would undo that in a copy. */
	if (l->mtime && !fstat(l->store.fd, &st) && st.st_mtime != l->mtime)
		return error_set(e, -EBADMSG, ERROR_FAILED, NULL,
				 "%s was modified after the snapshot was taken. If its data is "
				 "unchanged, restore its time with 'touch -d @%lld'",
				 info->path, l->mtime);
	posix_fadvise(l->store.fd, 0, 0, l->changes ? POSIX_FADV_RANDOM : POSIX_FADV_SEQUENTIAL);
	return 0;
}

/* With the catalog's lock. */
static int look_up(struct snapshot_set *s, const char *name, const char *since,
		   struct local_reader *l, struct error *e)
{
	const struct catalog *c = catalog_of(s);
	const struct entry *n = catalog_find(c, name),
			   *base = since ? catalog_find(c, since) : NULL;
	struct snapshot_reader *r = &l->r;

	if (!n || (since && !base))
		return snapshot_not_found(s, n ? since : name, e);
	local_describe(c, n, l->temporary, &r->info);
	if (r->info.state == SNAPSHOT_BOOKMARK)
		return error_set(e, -ENODATA, ERROR_REFUSED, NULL,
				 "%s@%s is a bookmark: it has no data, and can only be the base "
				 "of an increment",
				 s->l->name, name);
	if (r->info.method == SNAPSHOT_COMMAND && !r->info.path[0])
		return error_set(e, -ENODATA, ERROR_REFUSED,
				 "let snapshots.create print the snapshot's device last",
				 "it is not known where the data of %s@%s is", s->l->name, name);
	if (r->info.method != SNAPSHOT_COMMAND)
		l->mtime = strtoll(n->r.text, NULL, 10);
	if (!base)
		return 0;
	if (base >= n)
		return error_set(e, -EINVAL, ERROR_BAD_REQUEST, NULL,
				 "the base of an increment must be older: %s is not older than %s",
				 since, name);
	r->full_reason = catalog_changes(c, base, n, &l->changes);
	if (!r->full_reason)
		local_describe(c, base, l->temporary, &r->base);
	return 0;
}

int local_read(struct snapshot_set *s, const char *name, const char *since,
	       struct snapshot_reader **out, struct error *e)
{
	static const struct snapshot_reader_ops ops = { extent, read_data, close_reader,
							.consumed = consumed,
							.read_pieces = read_pieces };
	struct local_reader *l = calloc(1, sizeof(*l));
	int err;

	if (!l)
		return snapshot_no_memory(e);
	l->r.ops = &ops;
	l->store.fd = -1;
	l->temporary = chain_temporary(s);
	err = catalog_lock(s, e);
	if (!err) {
		err = look_up(s, name, since, l, e);
		catalog_unlock(s);
	}
	if (!err && l->r.info.method != SNAPSHOT_TEMPORARY) {
		temporary_put(l->temporary);
		l->temporary = NULL;
		err = open_file(l, e);
	}
	if (err)
		close_reader(&l->r);
	else
		*out = &l->r;
	return err;
}
