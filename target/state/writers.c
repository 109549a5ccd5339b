/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file lu-UUID.writers has two slots that are written alternately, so that a torn write leaves
 * the previous list. It is preallocated, so that a full file system does not matter. A slot, big
 * endian, sizes in bytes:
 *
 *	magic "HFWROTE1" | sequence (8) | length (4) | CRC32C (4) | boot id (36) | entries (4)
 *	entries: flags (1) | portal group tag (2) | ISID (6) | length of the name (1) | name
 *
 * Length 0 means the same initiator name as in the entry before.
 */
#include "target/base/mutate.h"
#include "target/state/writers.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "scsi/cursor.h"
#include "target/state/state_file.h"

enum {
	SLOT = 64 << 10,
	PAGE = 4096,
	CRC_OFF = 20,
	HEADER = 64,
	ROOM_STEP = 16,
};
static const uint8_t slot_magic[8] = { 'H', 'F', 'W', 'R', 'O', 'T', 'E', '1' };

struct writers_file {
	int fd;	      /* -1: the file does not exist yet */
	uint64_t seq; /* of the last slot written */
	char boot[STATE_BOOT_ID + 1];
	size_t len; /* bytes of buf to write */
	uint8_t *buf;
	char path[];
};

/* ---- the list -------------------------------------------------------------------------------- */

static struct writer *find(const struct writers *w, const struct nexus *n)
{
	for (unsigned i = 0; i < w->n; i++)
		if (nexus_eq(&w->v[i].nexus, n))
			return &w->v[i];
	return NULL;
}

/*
 * Adds an entry behind the others of the same initiator, so that the file has each name only once.
 */
static struct writer *insert(struct writers *w, const struct nexus *n)
{
	unsigned at = w->n;

	if (w->n == WRITERS_MAX)
		return NULL;
	if (w->n == w->room) {
		struct writer *v = realloc(w->v, (w->room + ROOM_STEP) * sizeof(*v));

		if (!v)
			return NULL;
		w->v = v;
		w->room += ROOM_STEP;
	}
	for (unsigned i = 0; i < w->n; i++)
		if (!strcmp(w->v[i].nexus.initiator, n->initiator))
			at = i + 1;
	memmove(&w->v[at + 1], &w->v[at], (w->n - at) * sizeof(*w->v));
	w->n++;
	w->v[at] = (struct writer){ .nexus = *n };
	return &w->v[at];
}

bool writers_add(struct writers *w, const struct nexus *n)
{
	struct writer *e = find(w, n);

	if (!e)
		e = insert(w, n);
	if (e)
		e->flags |= WRITER_NOW;
	return e;
}

bool writers_has(const struct writers *w, const struct nexus *n, uint8_t flag)
{
	const struct writer *e = find(w, n);

	return e && e->flags & flag;
}

/* Removes entries that no longer have a reason. */
static void sweep(struct writers *w)
{
	unsigned n = 0;

	for (unsigned i = 0; i < w->n; i++)
		if (w->v[i].flags & (WRITER_NOW | WRITER_LOST) || w->v[i].telling)
			w->v[n++] = w->v[i];
	w->n = n;
}

void writers_flushed(struct writers *w)
{
	for (unsigned i = 0; i < w->n; i++)
		w->v[i].flags &= (uint8_t)~WRITER_NOW;
	sweep(w);
}

void writers_look(struct writers *w)
{
	for (unsigned i = 0; i < w->n; i++)
		w->v[i].active = false;
}

void writers_active(struct writers *w, const struct nexus *n)
{
	struct writer *e = find(w, n);

	if (e)
		e->active = true;
}

static bool is_idle(const struct writer *e)
{
	return e->flags & WRITER_NOW && !e->active;
}

unsigned writers_idle(const struct writers *w)
{
	unsigned n = 0;

	for (unsigned i = 0; i < w->n; i++)
		n += is_idle(&w->v[i]);
	return n;
}

void writers_idle_flushed(struct writers *w)
{
	for (unsigned i = 0; i < w->n; i++)
		if (is_idle(&w->v[i]))
			w->v[i].flags &= (uint8_t)~WRITER_NOW;
	sweep(w);
}

void writers_power_lost(struct writers *w)
{
	for (unsigned i = 0; i < w->n; i++)
		if (w->v[i].flags & WRITER_NOW)
			w->v[i].flags = WRITER_LOST; /* and not HOST_TOLD */
}

bool writers_tell(struct writers *w, const struct nexus *n)
{
	struct writer *own = find(w, n);
	bool tell = own && own->flags & WRITER_LOST;

	if (own && own->telling)
		return false;
	for (unsigned i = 0; i < w->n && !tell; i++)
		tell = (w->v[i].flags & (WRITER_LOST | WRITER_HOST_TOLD)) == WRITER_LOST &&
		       !strcmp(w->v[i].nexus.initiator, n->initiator);
	if (!tell)
		return false;
	if (!own)
		own = insert(w, n);
	if (own)
		own->telling = true;
	return true;
}

void writers_told(struct writers *w, const struct nexus *n, bool heard)
{
	struct writer *own = find(w, n);

	if (own)
		own->telling = false;
	if (own && heard)
		own->flags &= (uint8_t)~(WRITER_LOST | WRITER_HOST_TOLD);
	for (unsigned i = 0; i < w->n && heard; i++)
		if (w->v[i].flags & WRITER_LOST && !strcmp(w->v[i].nexus.initiator, n->initiator))
			w->v[i].flags |= WRITER_HOST_TOLD;
	sweep(w);
}

void writers_forgive(struct writers *w)
{
	for (unsigned i = 0; i < w->n; i++)
		w->v[i].flags &= WRITER_NOW;
	sweep(w);
}

unsigned writers_lost(const struct writers *w)
{
	unsigned n = 0;

	for (unsigned i = 0; i < w->n; i++)
		n += (w->v[i].flags & WRITER_LOST) != 0;
	return n;
}

void writers_free(struct writers *w)
{
	free(w->v);
	*w = (struct writers){ .n = 0 };
}

/* ---- the image ------------------------------------------------------------------------------- */

bool writers_take(struct writers_file *f, const struct writers *w)
{
	const char *before = "";
	struct wcur c;

	memset(f->buf, 0, SLOT);
	c = wcur_of(f->buf, SLOT);
	wcur_put(&c, slot_magic, sizeof(slot_magic));
	wcur_be64(&c, f->seq + 1);
	wcur_be32(&c, 0);
	wcur_be32(&c, 0);
	wcur_put(&c, f->boot, STATE_BOOT_ID);
	wcur_be32(&c, w->n);
	for (unsigned i = 0; i < w->n; i++) {
		const struct nexus *n = &w->v[i].nexus;
		size_t len = strcmp(before, n->initiator) ? strlen(n->initiator) : 0;

		wcur_u8(&c, w->v[i].flags);
		wcur_be16(&c, n->tpgt);
		wcur_put(&c, n->isid, sizeof(n->isid));
		wcur_u8(&c, (uint8_t)len);
		wcur_put(&c, n->initiator, len);
		before = n->initiator;
	}
	if (c.len > SLOT)
		return false;
	put_be32(f->buf + 16, (uint32_t)c.len);
	put_be32(f->buf + CRC_OFF, state_crc(f->buf, c.len));
	f->len = (c.len + PAGE - 1) & ~(size_t)(PAGE - 1);
	return true;
}

/* Returns the sequence of the slot in buf, or 0 if it is not valid. */
static uint64_t slot_check(uint8_t *buf)
{
	uint32_t len = get_be32(buf + 16), crc = get_be32(buf + CRC_OFF);

	if (memcmp(buf, slot_magic, sizeof(slot_magic)) || len < HEADER || len > SLOT)
		return 0;
	put_be32(buf + CRC_OFF, 0);
	return state_crc(buf, len) == crc ? get_be64(buf + 8) : 0;
}

/* Reads the list from a valid slot. */
static bool slot_list(const uint8_t *buf, struct writers *w)
{
	struct rcur c = rcur_of(buf, get_be32(buf + 16));
	struct nexus n = { .tpgt = 0 };
	uint32_t count;

	rcur_take(&c, HEADER - 4);
	count = rcur_be32(&c);
	for (uint32_t i = 0; i < count; i++) {
		uint8_t flags = rcur_u8(&c), len;
		const uint8_t *p;
		struct writer *e;

		n.tpgt = rcur_be16(&c);
		p = rcur_take(&c, sizeof(n.isid));
		if (!p)
			return false;
		memcpy(n.isid, p, sizeof(n.isid));
		len = rcur_u8(&c);
		p = rcur_take(&c, len);
		if (!p || len > ISCSI_NAME_MAX)
			return false;
		if (len) {
			memset(n.initiator, 0, sizeof(n.initiator));
			memcpy(n.initiator, p, len);
		}
		e = insert(w, &n);
		if (!e)
			return false;
		e->flags = flags;
	}
	return !c.bad;
}

/* ---- the file -------------------------------------------------------------------------------- */

static int file_read(struct writers_file *f, struct writers *w, bool *lost)
{
	uint64_t seq[2];
	bool blank = true;

	for (unsigned i = 0; i < 2; i++) {
		ssize_t got = pread(f->fd, f->buf, SLOT, (off_t)i * SLOT);

		if (got < 0)
			return -errno;
		memset(f->buf + got, 0, SLOT - (size_t)got);
		blank &= !get_be64(f->buf);
		seq[i] = slot_check(f->buf);
	}
	f->seq = seq[seq[1] > seq[0]];
	if (!f->seq)
		return blank ? 0 : -EBADMSG;
	if (pread(f->fd, f->buf, SLOT, (off_t)(f->seq % 2) * SLOT) < HEADER ||
	    slot_check(f->buf) != f->seq || !slot_list(f->buf, w)) {
		writers_free(w);
		return -EBADMSG;
	}
	if (!f->boot[0] || memcmp(f->buf + CRC_OFF + 4, f->boot, STATE_BOOT_ID)) {
		for (unsigned i = 0; i < w->n; i++)
			*lost |= (w->v[i].flags & WRITER_NOW) != 0;
		writers_power_lost(w);
	}
	return 0;
}

int writers_open(const char *dir, const uint8_t uuid[16], struct writers_file **out,
		 struct writers *w, bool *lost)
{
	size_t size = strlen(dir) + 1 + STATE_NAME_MAX;
	struct writers_file *f = calloc(1, sizeof(*f) + size);
	char name[STATE_NAME_MAX];
	int err = 0;

	*w = (struct writers){ .n = 0 };
	*lost = false;
	*out = f;
	if (!f)
		return -ENOMEM;
	f->buf = aligned_alloc(PAGE, SLOT);
	if (!f->buf) {
		free(f);
		*out = NULL;
		return -ENOMEM;
	}
	state_boot_id(f->boot);
	state_name(name, uuid, "writers");
	snprintf(f->path, size, "%s/%s", dir, name);
	f->fd = open(f->path, O_RDWR | O_DSYNC | O_CLOEXEC);
	if (f->fd >= 0)
		err = file_read(f, w, lost);
	else if (errno != ENOENT)
		err = -errno;
	return err;
}

void writers_close(struct writers_file *f)
{
	if (!f)
		return;
	if (f->fd >= 0)
		close(f->fd);
	free(f->buf);
	free(f);
}

/* The file is created when the first list is written. */
static int file_make(struct writers_file *f)
{
	int err;

	f->fd = open(f->path, O_RDWR | O_CREAT | O_DSYNC | O_CLOEXEC, 0600);
	if (f->fd < 0)
		return -errno;
	err = -posix_fallocate(f->fd, 0, 2 * SLOT);
	if (!err && fsync(f->fd))
		err = -errno;
	if (!err)
		err = state_sync_dir(f->path);
	if (err) {
		close(f->fd);
		f->fd = -1;
	}
	return err;
}

int writers_write(struct writers_file *f)
{
	uint64_t seq = get_be64(f->buf + 8);
	int err = f->fd < 0 ? file_make(f) : 0;

	if (!err)
		err = state_write(f->fd, f->buf, f->len, seq % 2 * SLOT);
	if (MUTATION(MUT_WRITERS_UNSTORED))
		err = 0;
	if (!err)
		f->seq = seq;
	return err;
}
