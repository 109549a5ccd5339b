/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reading ahead for sequential readers. The kernel would do this in the thread that reads a page
 * with a certain mark, and that may be a reactor, which must not wait for the disk. So we switch
 * the kernel's reading ahead off (file_cache.c), and workers do it here. The first window of a
 * reader is small, and later ones grow. The next window is requested when the reader reaches the
 * end of the last one.
 *
 * Each reactor tracks its own readers. A file may have several.
 */
#include <fcntl.h>
#include <stdlib.h>

#include "backends/file/file.h"

enum {
	STREAMS =
		64, /* readers that a reactor tracks; a new one replaces the least recently used */
	FIRST = 64 << 10, /* smallest window, bytes */
	NEAR = 64 << 10,  /* commands of a reader may be out of order by so many bytes */
};

struct stream {
	struct fileio fileio; /* the request for a window */
	bool out;	      /* a worker has that request */
	uint32_t serial;      /* of the file; 0: not in use */
	uint32_t used;	      /* streams.count at its last read */
	uint64_t next;	      /* where the reader continues */
	uint64_t to;	      /* end of the last window */
	uint64_t window;      /* bytes of the last window; 0: none yet */
};

struct streams {
	uint32_t count; /* reads so far */
	struct stream all[STREAMS];
};

static struct streams *streams_by[REACTORS_MAX];

static bool stream_goes_on(const struct stream *s, const struct file *f, uint64_t off, uint64_t len)
{
	uint64_t near = NEAR + len, last = s->next + near > s->to ? s->next + near : s->to;

	return s->serial == f->sync.serial && off + near >= s->next && off <= last;
}

/* Returns the reader that this read continues, or NULL. */
static struct stream *stream_find(struct streams *t, const struct file *f, uint64_t off,
				  uint64_t len)
{
	for (struct stream *s = t->all; s < t->all + STREAMS; s++)
		if (stream_goes_on(s, f, off, len))
			return s;
	return NULL;
}

/* Starts tracking a new reader. Returns NULL if requests for all others are under way. */
static struct stream *stream_begin(struct streams *t, const struct file *f, uint64_t end)
{
	struct stream *oldest = NULL;

	for (struct stream *s = t->all; s < t->all + STREAMS; s++)
		if (!s->out && (!oldest || t->count - s->used > t->count - oldest->used))
			oldest = s;
	if (oldest) {
		oldest->serial = f->sync.serial;
		oldest->used = t->count;
		oldest->next = oldest->to = end;
		oldest->window = 0;
	}
	return oldest;
}

static void stream_grow(struct stream *s, uint64_t len, uint64_t most)
{
	s->window = !s->window ? 4 * len : s->window < most / 16 ? 4 * s->window : 2 * s->window;
	if (s->window < FIRST)
		s->window = FIRST;
	if (s->window > most)
		s->window = most;
}

static void window_ended(struct fileio *r)
{
	container(r, struct stream, fileio)->out = false;
}

/* Requests len bytes from s->to on, or less at the end of the file. */
static void window_request(struct stream *s, struct file *f, uint64_t len)
{
	uint64_t from = s->to, size = f->sync.size;

	s->to = size - from < len ? size : from + len;
	if (file_cached_now(f, from, s->to - from))
		return;
	s->out = true;
	s->fileio = (struct fileio){
		.op = FILEIO_FADVISE,
		.mode = POSIX_FADV_WILLNEED,
		.off = from,
		.len = s->to - from,
		.done = window_ended,
	};
	file_fileio(f, &s->fileio);
	s->fileio.engine = FILEIO_WORKERS;
	fileio_submit(&s->fileio);
}

/* Returns this reactor's readers, or NULL without memory. */
static struct streams *streams_here(void)
{
	struct streams **t = &streams_by[reactor_index(reactor_self())];

	if (!*t)
		*t = calloc(1, sizeof(**t));
	return *t;
}

void file_ahead_once(struct file *f, uint64_t off, uint64_t len)
{
	uint64_t reach = file_disk_reach(f->sync.disk, len);
	struct streams *t = streams_here();
	struct stream *s;

	if (!t || !reach || off + len >= f->sync.size)
		return;
	t->count++;
	s = stream_find(t, f, off, len);
	if (!s)
		s = stream_begin(t, f, off + len);
	if (!s || s->out)
		return;
	s->used = t->count;
	s->to = off + len;
	window_request(s, f, reach);
}

void file_ahead(struct file *f, uint64_t off, uint64_t len, bool missed)
{
	struct streams *t = streams_here();
	struct stream *s;

	if (!t)
		return;
	t->count++;
	s = stream_find(t, f, off, len);
	if (!s) {
		if (missed)
			stream_begin(t, f, off + len);
		return;
	}
	s->used = t->count;
	if (off + len > s->next)
		s->next = off + len;
	if (s->out)
		return;
	/* If requested data is not in the cache, the kernel has dropped it: begin again there. */
	if (missed || s->to < s->next)
		s->to = s->next;
	if (s->to >= f->sync.size || (s->window && s->to - s->next >= s->window))
		return;
	stream_grow(s, len, f->sync.disk->ahead);
	window_request(s, f, s->window);
}
