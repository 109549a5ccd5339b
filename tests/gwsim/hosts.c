/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hosts with a path to each gateway. As dm-multipath they send what was not answered again over
 * another path, and write ever newer numbers to blocks of their own, or discard them.
 */
#include <stdio.h>
#include <string.h>

#include "scsi/wire.h"
#include "tests/gwsim/sim.h"

unsigned nhosts;

struct host {
	unsigned n;
	struct session *sessions[GATEWAYS];
	unsigned path; /* the gateway that answered last */
	uint64_t key;
	uint64_t heard[LUNS]; /* when a read or write got a final answer */
};

static struct host hosts[HOSTS];
static bool reservations;

static uint64_t travel(void)
{
	return rnd_chance(10) ? rnd_below(30 * MS) : rnd_between(50, 300);
}

/* ---- connections ----------------------------------------------------------------------------- */

static void cmd_end(struct cmd *c, enum end end)
{
	if (c->end)
		return;
	c->end = end;
	c->ended = now;
	oracle_ended(c);
	announce(&c->done);
}

bool session_over(const struct session *s)
{
	return s->s->life != s->life || s->s->sessions[s->host] != s;
}

/* The gateway learns that the host has closed the connection. */
static void session_end(void *arg)
{
	struct session *s = arg;

	if (s->s->no_hosts > now)
		later(s->s->no_hosts - now + travel(), session_end, s);
	else if (s->life->frozen > now) /* it first finds the commands that came before */
		later(s->life->frozen - now + travel(), session_end, s);
	else if (!session_over(s))
		s->s->sessions[s->host] = NULL;
}

/* The host closes the connection, or learns that it is closed. */
static void session_close(void *arg)
{
	struct session *s = arg;

	later(travel(), session_end, s);
	s->closed = true;
	for (struct cmd *c = s->cmds; c; c = c->next)
		cmd_end(c, END_LOST);
	s->cmds = NULL;
}

void session_kill(struct session *s)
{
	if (session_over(s))
		return;
	s->s->sessions[s->host] = NULL;
	later(travel(), session_close, s);
}

static void cmd_arrive(void *arg)
{
	struct cmd *c = arg;
	struct session *s = c->session;
	struct server *g = s->s;

	if (s->closed)
		return;
	if (g->no_hosts > now) {
		later(g->no_hosts - now + travel(), cmd_arrive, c);
		return;
	}
	if (!s->here && g->life == s->life) {
		s->here = true;
		g->sessions[s->host] = s;
	}
	if (!g->up || session_over(s))
		later(travel(), session_close, s);
	else
		spawn(g->life, serve_cmd, c);
}

static void answer_arrive(void *arg)
{
	struct cmd *c = arg;

	if (c->session->s->no_hosts > now)
		later(c->session->s->no_hosts - now + travel(), answer_arrive, c);
	else
		cmd_end(c, END_ANSWERED);
}

void cmd_answer(struct cmd *c)
{
	if (!c->session->here || c->session->closed || session_over(c->session))
		return;
	oracle_answer(c);
	later(travel(), answer_arrive, c);
}

/* Sends a command over one path, and waits for its end. */
static struct cmd *cmd_send(struct host *h, unsigned path, struct cmd init)
{
	struct session *s = h->sessions[path];
	struct cmd *c = keep(sizeof(*c));

	if (!s || s->closed) {
		s = h->sessions[path] = keep(sizeof(*s));
		s->host = h->n;
		s->s = &servers[path];
		s->life = servers[path].life;
	}
	*c = init;
	c->session = s;
	c->sent = now;
	oracle_sent(c);
	c->floor = oracle_known(c->lun);
	c->next = s->cmds;
	s->cmds = c;
	later(travel(), cmd_arrive, c);
	if (!await(&c->done, rnd_between(1500, 4000) * MS) && !c->end)
		session_close(s);
	for (struct cmd **at = &s->cmds; *at; at = &(*at)->next)
		if (*at == c) {
			*at = c->next;
			break;
		}
	return c;
}

/* ---- data ------------------------------------------------------------------------------------ */

struct disk {
	struct host *h;
	unsigned lun;
	bool busy;
};

/* Until it is answered, or the host gives up. */
static void cmd_repeat(struct host *h, struct cmd init)
{
	for (unsigned tries = 0; tries < 400; tries++) {
		struct cmd *c = cmd_send(h, h->path, init);

		if (c->end == END_ANSWERED && c->status != SAM_BUSY) {
			h->heard[c->lun] = now;
			return;
		}
		if (c->end == END_LOST || c->standby || rnd_chance(50))
			h->path = (h->path + 1) % nservers;
		nap(rnd_between(1, 40) * MS);
		if (rnd_chance(2))
			break;
	}
}

/* Discards are frequent, so that objects are often absent when a LUN changes its owner. */
static void disk_use(void *arg)
{
	struct disk *d = arg;
	const uint64_t pace = rnd_between(2, 60) * MS;
	const unsigned own = d->h->n * OBJECT_BLOCKS;
	uint64_t number = 0;

	for (;;) {
		struct cmd c = { .lun = d->lun, .block = own + (unsigned)rnd_below(OBJECT_BLOCKS) };

		nap(rnd_below(pace));
		if (rnd_chance(300)) {
			c.kind = CMD_READ;
			if (rnd_chance(500))
				c.block = (unsigned)rnd_below(nhosts * OBJECT_BLOCKS);
		} else {
			c.kind = rnd_chance(300) ? CMD_DISCARD : CMD_WRITE;
			c.number = ++number;
			c.whole = c.kind == CMD_DISCARD && rnd_chance(700);
			c.block = c.whole ? own : c.block;
		}
		cmd_repeat(d->h, c);
	}
}

/* ---- reservations ---------------------------------------------------------------------------- */

enum { REGISTER, RESERVE, RELEASE, CLEAR, PREEMPT, PREEMPT_AND_ABORT, REGISTER_AND_IGNORE };

static struct cmd *reserve(struct host *h, unsigned lun, unsigned path, uint8_t sa, uint8_t type,
			   uint64_t key, uint64_t sa_key)
{
	struct cmd c = { .kind = CMD_OUT, .lun = lun, .sa = sa, .type = type };

	put_be64(c.param, key);
	put_be64(c.param + 8, sa_key);
	c.param[20] = 1; /* APTPL */
	return cmd_send(h, path, c);
}

static void register_all(struct host *h, unsigned lun)
{
	for (unsigned i = 0; i < nservers; i++)
		reserve(h, lun, i, REGISTER_AND_IGNORE, 0, 0, h->key);
}

static void cluster_use(void *arg)
{
	static const uint8_t types[] = { 1, 3, 5, 5, 5, 6, 7, 8 };
	struct disk *d = arg;
	struct host *h = d->h;
	const uint64_t pace = d->busy ? 30 * MS : rnd_between(20, 400) * MS;

	if (!reservations)
		return;
	register_all(h, d->lun);
	for (;;) {
		const struct host *other = &hosts[rnd_below(nhosts)];
		const unsigned path = (unsigned)rnd_below(nservers);
		const uint8_t type = types[rnd_below(8)];

		nap(rnd_below(pace));
		switch (rnd_below(12)) {
		case 0:
		case 1:
			register_all(h, d->lun);
			break;
		case 2:
		case 3:
			reserve(h, d->lun, path, RESERVE, type, h->key, 0);
			break;
		case 4:
			reserve(h, d->lun, path, RELEASE, type, h->key, 0);
			break;
		case 5:
			if (rnd_chance(200))
				reserve(h, d->lun, path, CLEAR, 0, h->key, 0);
			break;
		case 6:
		case 7:
			reserve(h, d->lun, path, rnd_chance(500) ? PREEMPT : PREEMPT_AND_ABORT,
				type, h->key, other->key);
			break;
		default:
			cmd_send(h, path, (struct cmd){ .kind = CMD_IN, .lun = d->lun });
		}
	}
}

void hosts_start(bool busy)
{
	reservations = busy || rnd_chance(900);
	memset(hosts, 0, sizeof(hosts));
	for (unsigned i = 0; i < nhosts; i++) {
		struct host *h = &hosts[i];

		h->n = i;
		h->key = 0x1000 + i;
		for (unsigned k = 0; k < nluns; k++) {
			struct disk *d = keep(sizeof(*d));

			d->h = h;
			d->lun = k;
			d->busy = busy;
			spawn(NULL, disk_use, d);
			if (reservations)
				spawn(NULL, cluster_use, d);
		}
	}
}

void hosts_only_io(void)
{
	reservations = false;
}

void hosts_fail_back(void *server)
{
	for (unsigned i = 0; i < nhosts; i++)
		hosts[i].path = ((const struct server *)server)->n;
}

void hosts_check(uint64_t since, const char *what)
{
	for (unsigned i = 0; i < nhosts; i++)
		for (unsigned k = 0; k < nluns; k++)
			if (hosts[i].heard[k] <= since)
				broken("lun %u: host %u has no answer %s", k, i, what);
}
