/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ceph as far as gateways use it. An object lives at a place, which stands for a placement group:
 * it learns a new osdmap after some time, or at once from a request whose sender has it, and
 * refuses a client only when its own map has that on the blocklist. A request is on its way for a
 * while, also when its sender is dead by then, and is carried out once.
 */
#include <errno.h>
#include <string.h>

#include "tests/gwsim/sim.h"

enum {
	MONITORS,
	TABLE,
	HEADER,
	STATE = HEADER + LUNS,
	IMAGE = STATE + LUNS,
	PLACES = IMAGE + LUNS * BLOCKS
};

struct place {
	uint64_t map, learns; /* when it gets the newest; 0: it has that */
	uint64_t stuck;	      /* until then */
};

static struct place places[PLACES];
static uint64_t newest; /* the monitors' osdmap */
static unsigned slow;	/* so many requests of a thousand take seconds */
static bool tarries;	/* rados_tarry() */
static struct table table;
static struct {
	struct image *owner; /* of the lock of its image */
	struct image *last;  /* who had it last */
	uint64_t guard;	     /* of its state object */
} luns[LUNS];

void rados_init(void)
{
	static const unsigned slows[] = { 0, 0, 1, 3 };

	memset(places, 0, sizeof(places));
	memset(&table, 0, sizeof(table));
	memset(luns, 0, sizeof(luns));
	newest = 1;
	tarries = false;
	slow = slows[rnd_below(4)];
}

void rados_quick(void)
{
	slow = 0;
}

void rados_tarry(void)
{
	tarries = true;
}

void osd_stick(uint64_t for_how_long)
{
	struct place *p = &places[rnd_between(TABLE, PLACES - 1)];

	say("place %u stands still for %u ms", (unsigned)(p - places),
	    (unsigned)(for_how_long / MS));
	p->stuck = now + for_how_long;
}

static uint64_t travel(void)
{
	if (rnd_chance(slow))
		return rnd_below(5 * SEC);
	return rnd_chance(20) ? rnd_below(40 * MS) : rnd_between(100, 600);
}

/* ---- requests -------------------------------------------------------------------------------- */

struct op {
	struct client *c;
	unsigned place;
	uint64_t map; /* the sender's */
	int (*run)(struct client *c, void *arg);
	void *arg; /* stays on the stack of the fiber, also when its gateway is dead */
	int result;
	bool over;
	struct news done;
};

/* Until when nothing passes between a gateway and a place. */
static uint64_t cut_until(const struct op *op)
{
	const struct server *s = op->c->s;
	const bool disk = op->place >= IMAGE || (op->place >= HEADER && op->place < STATE);

	return disk && s->no_disks > s->no_ceph ? s->no_disks : s->no_ceph;
}

static void op_back(void *arg)
{
	struct op *op = arg;

	if (cut_until(op) > now) {
		later(cut_until(op) - now + travel(), op_back, op);
		return;
	}
	if (op->place && places[op->place].map > op->c->map && rnd_chance(500))
		op->c->map = places[op->place].map;
	op->over = true;
	announce(&op->done);
}

static void op_arrive(void *arg)
{
	struct op *op = arg;
	struct place *p = &places[op->place];
	struct client *c = op->c;

	if (cut_until(op) > now) {
		if (!c->life->over || rnd_chance(500)) /* its kernel may still send it */
			later(cut_until(op) - now + travel(), op_arrive, op);
		return;
	}
	if (p->stuck > now) {
		later(p->stuck - now + travel(), op_arrive, op);
		return;
	}
	if (op->place == MONITORS || (p->learns && now >= p->learns)) {
		p->map = newest;
		p->learns = 0;
	}
	if (op->map > p->map)
		p->map = op->map;
	if (op->place != MONITORS && c->fenced && c->fenced <= p->map)
		op->result = -ESHUTDOWN;
	else
		op->result = op->run(c, op->arg);
	later(travel(), op_back, op);
}

static int request(struct client *c, unsigned place, int (*run)(struct client *, void *), void *arg)
{
	struct op *op = keep(sizeof(*op));

	*op = (struct op){ .c = c, .place = place, .map = c->map, .run = run, .arg = arg };
	later(travel() + (place == TABLE && tarries && rnd_chance(200) ? rnd_below(500 * MS) : 0),
	      op_arrive, op);
	while (!op->over)
		await(&op->done, 0);
	return op->result;
}

/* ---- monitors -------------------------------------------------------------------------------- */

struct client *client_new(struct server *s)
{
	struct client *c = keep(sizeof(*c));

	c->s = s;
	c->life = s->life;
	return c;
}

static int run_connect(struct client *c, void *arg)
{
	*(uint64_t *)arg = newest;
	return 0;
}

int ceph_connect(struct client *c)
{
	uint64_t map = 0;
	int r = request(c, MONITORS, run_connect, &map);

	if (map > c->map)
		c->map = map;
	return r;
}

static int run_fence(struct client *c, void *arg)
{
	struct client *whom = arg;

	if (whom->fenced)
		return 0;
	whom->fenced = ++newest;
	say("osdmap %u refuses a client of %s", (unsigned)newest, whom->s->name);
	for (unsigned i = TABLE; i < PLACES; i++)
		if (!places[i].learns)
			places[i].learns = now + rnd_below(rnd_chance(500) ? 50 * MS : 10 * SEC);
	return 0;
}

int ceph_fence(struct client *c, struct client *whom)
{
	nap(rnd_chance(700) ? rnd_below(30 * MS) : rnd_below(SEC)); /* until they have agreed */
	return request(c, MONITORS, run_fence, whom);
}

/* ---- the table ------------------------------------------------------------------------------- */

static struct line *line_find(struct table *t, const char *key)
{
	for (unsigned i = 0; i < t->n; i++)
		if (!strcmp(t->lines[i].key, key))
			return &t->lines[i];
	return NULL;
}

const char *table_line(const struct table *t, const char *key)
{
	const struct line *l = line_find((struct table *)t, key);

	return l ? l->text : "";
}

const char *table_stored(const char *key)
{
	return table_line(&table, key);
}

void table_stall(uint64_t for_how_long)
{
	say("the table stalls for %u ms", (unsigned)(for_how_long / MS));
	places[TABLE].stuck = now + for_how_long;
}

static int run_table_read(struct client *c, void *arg)
{
	*(struct table *)arg = table;
	return 0;
}

int table_read(struct client *c, struct table *out)
{
	struct table now_there;
	int r = request(c, TABLE, run_table_read, &now_there);

	*out = now_there;
	return r;
}

/* Copies: the request may outlive the gateway that sent it, and meet the next one of that name. */
struct swap {
	char key[TABLE_KEY_MAX], was[TABLE_TEXT_MAX], text[TABLE_TEXT_MAX];
	char if_key[TABLE_KEY_MAX], if_text[TABLE_TEXT_MAX];
};

static int run_swap(struct client *c, void *arg)
{
	const struct swap *s = arg;
	struct line *l = line_find(&table, s->key);

	if (strcmp(table_line(&table, s->key), s->was) != 0 ||
	    (s->if_key[0] && strcmp(table_line(&table, s->if_key), s->if_text) != 0))
		return -ECANCELED;
	if (!l) {
		l = &table.lines[table.n++];
		strcpy(l->key, s->key);
	}
	strcpy(l->text, s->text);
	return 0;
}

int table_swap(struct client *c, const char *key, const char *was, const char *text,
	       const char *if_key, const char *if_text)
{
	struct swap s;

	strcpy(s.key, key);
	strcpy(s.was, was);
	strcpy(s.text, text);
	strcpy(s.if_key, if_key ? if_key : "");
	strcpy(s.if_text, if_key ? if_text : "");
	return request(c, TABLE, run_swap, &s);
}

/* ---- images ---------------------------------------------------------------------------------- */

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

	nap(rnd_below(tarries && rnd_chance(500) ? 500 * MS : 50 * MS));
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

int lock_take(struct image *m)
{
	return request(m->c, HEADER + m->lun, run_take, m);
}

bool lock_alone(const struct image *m)
{
	const struct image *b = m->before;

	while (b && (b->left || (b->c->fenced && b->c->fenced <= m->c->map)))
		b = b->before;
	return !b;
}

struct data_arg {
	struct image *m;
	unsigned block;
	uint64_t number;
	struct nexus_of who;
};

static int run_write(struct client *c, void *arg)
{
	const struct data_arg *a = arg;

	oracle_landed(a->m, a->block, a->number, a->who);
	return 0;
}

int image_write(struct image *m, unsigned block, uint64_t number, struct nexus_of who)
{
	struct data_arg a = { m, block, number, who };

	return request(m->c, IMAGE + m->lun * BLOCKS + block, run_write, &a);
}

static int run_read(struct client *c, void *arg)
{
	struct data_arg *a = arg;

	oracle_touched(a->m, a->block);
	a->number = oracle_data(a->m->lun, a->block);
	return 0;
}

int image_read(struct image *m, unsigned block, uint64_t *number)
{
	struct data_arg a = { .m = m, .block = block };
	int r = request(m->c, IMAGE + m->lun * BLOCKS + block, run_read, &a);

	*number = a.number;
	return r;
}

/* ---- reservations: target/cluster/objects.c -------------------------------------------------- */

struct state_arg {
	unsigned lun;
	uint64_t epoch, version;
	const struct version *v;
};

static int run_raise(struct client *c, void *arg)
{
	const struct state_arg *a = arg;

	if (a->epoch < luns[a->lun].guard)
		return -ESHUTDOWN;
	if (bug != BUG_NO_GUARD)
		luns[a->lun].guard = a->epoch;
	return 0;
}

int state_raise(struct client *c, unsigned lun, uint64_t epoch)
{
	struct state_arg a = { .lun = lun, .epoch = epoch };

	return request(c, STATE + lun, run_raise, &a);
}

static int run_state_read(struct client *c, void *arg)
{
	struct state_arg *a = arg;

	a->version = oracle_newest(a->lun);
	return 0;
}

int state_read(struct client *c, unsigned lun, uint64_t *version)
{
	struct state_arg a = { .lun = lun };
	int r = request(c, STATE + lun, run_state_read, &a);

	*version = a.version;
	return r;
}

static int run_state_write(struct client *c, void *arg)
{
	const struct state_arg *a = arg;

	if (a->epoch != luns[a->lun].guard && bug != BUG_NO_GUARD)
		return -ESHUTDOWN;
	oracle_stored(a->lun, a->version, a->v);
	return 0;
}

int state_write(struct client *c, unsigned lun, uint64_t epoch, uint64_t base,
		const struct version *v)
{
	struct state_arg a = { lun, epoch, base, v };

	return request(c, STATE + lun, run_state_write, &a);
}

/* ---- messages: target/cluster/post.c --------------------------------------------------------- */

static void letter_arrive(void *arg)
{
	struct letter *l = arg;

	if (l->post->from->no_ceph > now)
		later(l->post->from->no_ceph - now + travel(), letter_arrive, l);
	else if (l->to->no_ceph > now)
		later(l->to->no_ceph - now + travel(), letter_arrive, l);
	else if (l->to->up)
		spawn(l->to->life, serve_letter, l);
}

struct post *post_send(struct server *from, struct server *to, const uint8_t *data, size_t len)
{
	struct letter *l = keep(sizeof(*l) + len);
	struct post *p = keep(sizeof(*p));

	p->from = from;
	if (to->watched > now)
		p->due = now + (POST_MS - 1) * MS;
	l->to = to;
	l->post = p;
	l->len = len;
	memcpy(l->data, data, len);
	if (!rnd_chance(20))
		later(rnd_chance(30) ? rnd_below(6 * SEC) : travel(), letter_arrive, l);
	/* A gateway that watches anew gets what it has not answered again. */
	if (rnd_chance(80))
		later(rnd_below(rnd_chance(700) ? 500 * MS : 6 * SEC), letter_arrive, l);
	return p;
}

struct reply {
	struct post *post;
	size_t len;
	uint8_t data[];
};

static void reply_arrive(void *arg)
{
	struct reply *r = arg;
	struct post *p = r->post;

	if (p->from->no_ceph > now) {
		later(p->from->no_ceph - now + travel(), reply_arrive, r);
	} else if (p->due > now) {
		later(p->due - now, reply_arrive, r);
	} else if (!p->answer) {
		p->answer = r->data;
		p->len = r->len;
		announce(&p->news);
	}
}

void post_answer(struct server *from, const struct letter *l, const uint8_t *data, size_t len)
{
	struct reply *r = keep(sizeof(*r) + len);

	r->post = l->post;
	r->len = len;
	memcpy(r->data, data, len);
	if (!rnd_chance(20))
		later(travel() + (from->no_ceph > now ? from->no_ceph - now : 0), reply_arrive, r);
}
