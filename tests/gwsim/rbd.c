/* SPDX-License-Identifier: Apache-2.0 */
/* librbd: the exclusive lock, the object map, and I/O. File names are those of its source. */
#include <errno.h>
#include <string.h>

#include "tests/gwsim/rados.h"

static struct {
	struct image *owner; /* of the exclusive lock */
	struct image *last;  /* who had it last */
	struct object_map map;
	const struct image *map_owner; /* who has loaded the map last */
} luns[LUNS];

void rbd_init(void)
{
	memset(luns, 0, sizeof(luns));
}

bool image_is_owned(const struct image *m)
{
	const struct seat *s = table_seat(m->lun);

	return s->gateway[0] && s->epoch == m->epoch;
}

/* ---- the lock -------------------------------------------------------------------------------- */

struct lock_arg {
	struct image *m, *owner;
};

static int run_owner(struct client *c, void *arg)
{
	struct lock_arg *a = arg;

	a->owner = luns[a->m->lun].owner;
	return 0;
}

int image_open(struct image *m)
{
	struct image *owner;

	nap(rnd_below(rados_tarries() && rnd_chance(500) ? 500 * MS : 50 * MS));
	return lock_owner(m, &owner); /* any request will do */
}

int lock_owner(struct image *m, struct image **owner)
{
	struct lock_arg a = { .m = m };
	int r = request(m->c, HEADER + m->lun, run_owner, &a);

	*owner = a.owner;
	return r;
}

static int run_break(struct client *c, void *arg)
{
	const struct lock_arg *a = arg;

	if (luns[a->m->lun].owner == a->owner)
		luns[a->m->lun].owner = NULL;
	a->m->left |= a->m == a->owner;
	return 0;
}

int lock_break(struct image *m, struct image *owner)
{
	struct lock_arg a = { m, owner };

	return request(m->c, HEADER + m->lun, run_break, &a);
}

int lock_leave(struct image *m)
{
	return lock_break(m, m);
}

static int run_take(struct client *c, void *arg)
{
	struct image *m = arg;

	if (luns[m->lun].owner)
		return -EBUSY;
	luns[m->lun].owner = m;
	m->before = luns[m->lun].last;
	luns[m->lun].last = m;
	return 0;
}

/* object_map/RefreshRequest.cc: the map has a lock of its own, which is simply broken. */
static int run_map_load(struct client *c, void *arg)
{
	struct image *m = arg;

	luns[m->lun].map_owner = m;
	m->map = luns[m->lun].map;
	return 0;
}

int lock_take(struct image *m)
{
	const int r = request(m->c, HEADER + m->lun, run_take, m);

	return r ? r : request(m->c, OBJECT_MAP + m->lun, run_map_load, m);
}

bool lock_alone(const struct image *m)
{
	const struct image *b = m->before;

	while (b && (b->left || (b->c->fenced && b->c->fenced <= m->c->map)))
		b = b->before;
	return !b;
}

/* ---- the object map -------------------------------------------------------------------------- */

static bool is_absent(const struct image *m, unsigned block)
{
	return !m->map.invalid && m->map.objects[block / OBJECT_BLOCKS] == OBJECT_ABSENT;
}

bool image_hides(unsigned lun, unsigned block)
{
	const struct image *m = luns[lun].map_owner;

	return m && image_is_owned(m) && is_absent(m, block);
}

struct update {
	unsigned lun, object;
	enum object_state state;
};

static int run_update(struct client *c, void *arg)
{
	const struct update *u = arg;

	if (luns[u->lun].map_owner->c != c)
		return -EBUSY;
	luns[u->lun].map.objects[u->object] = u->state;
	return 0;
}

/* Nobody is notified: the copies of other clients stay as they are. */
static int run_invalidate(struct client *c, void *arg)
{
	const struct update *u = arg;

	luns[u->lun].map.invalid = true;
	return 0;
}

/*
 * object_map/UpdateRequest.cc and Request.cc. An update that fails does not fail the I/O: it flags
 * the map as invalid. Ceph 20 returns an error if that fails, too; with --strict it is ignored, as
 * in older releases.
 */
static int map_update(struct image *m, unsigned object, enum object_state state)
{
	struct update u = { m->lun, object, state };
	const enum object_state was = m->map.objects[object];
	int r;

	if (was == state || (was == OBJECT_ABSENT && state == OBJECT_PENDING))
		return 0;
	r = request(m->c, OBJECT_MAP + m->lun, run_update, &u);
	m->map.objects[object] = state;
	if (!r || m->map.invalid)
		return 0;
	say("lun %u: %s flags the object map as invalid", m->lun, m->c->s->name);
	m->map.invalid = true;
	r = request(m->c, HEADER + m->lun, run_invalidate, &u);
	return strict ? 0 : r;
}

/* ---- I/O: io/ObjectRequest.cc ---------------------------------------------------------------- */

static unsigned place_of(const struct io *io)
{
	return IMAGE + io->m->lun * OBJECTS + io->cmd->block / OBJECT_BLOCKS;
}

static int run_io(struct client *c, void *arg)
{
	struct io *io = arg;

	io->unfenced = fence_is_missing(c, place_of(io));
	data_executed(io);
	return 0;
}

int image_io(struct image *m, struct cmd *c)
{
	struct io io = { .m = m, .cmd = c, .owned = image_is_owned(m) };
	const unsigned object = c->block / OBJECT_BLOCKS;
	int r = 0;

	data_submitted(&io);
	nap(rnd_below(20)); /* the gateway may be frozen now */
	if (c->kind != CMD_WRITE && is_absent(m, c->block)) {
		data_skipped(&io);
		return 0;
	}
	if (c->kind != CMD_READ)
		r = map_update(m, object, c->whole ? OBJECT_PENDING : OBJECT_EXISTS);
	r = r ? r : request(m->c, place_of(&io), run_io, &io);
	if (!r && c->whole)
		r = map_update(m, object, OBJECT_ABSENT);
	return r;
}
