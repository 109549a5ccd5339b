/* SPDX-License-Identifier: Apache-2.0 */
/* The data of the images, and the rules for it: README.md, rules 1 and 2. */
#include <string.h>

#include "tests/gwsim/sim.h"

enum { NUMBERS_MAX = 1 << 17 };

struct block {
	uint64_t data;	  /* in the OSD: the number of a write, or 0 */
	bool late;	  /* a late write or discard has left that data */
	uint64_t epoch;	  /* the newest owner that has read or written it */
	uint64_t applied; /* the highest number that was carried out */
	uint64_t known;	  /* the highest number that was acknowledged, or seen by a read */
};

static struct block blocks[LUNS][BLOCKS];
/* By number: librbd was told to discard the block. 0 stands for the new image. */
static bool discards[LUNS][BLOCKS][NUMBERS_MAX];
static uint64_t highest; /* number in this world */

void data_init(void)
{
	memset(blocks, 0, sizeof(blocks));
	for (unsigned i = 0; i < LUNS; i++)
		for (unsigned k = 0; k < BLOCKS; k++) {
			memset(discards[i][k], 0, highest + 1);
			discards[i][k][0] = true;
		}
	highest = 0;
}

static unsigned end_of(const struct cmd *c)
{
	return c->block + (c->whole ? OBJECT_BLOCKS : 1);
}

static const char *name_of(const struct cmd *c)
{
	return c->kind == CMD_WRITE ? "write" : "discard";
}

static void raise_to(uint64_t *value, uint64_t least)
{
	if (*value < least)
		*value = least;
}

void data_sent(struct cmd *c)
{
	if (c->number >= NUMBERS_MAX)
		broken("more writes than there is room for");
	raise_to(&highest, c->number);
	c->oldest = blocks[c->lun][c->block].known;
}

/* ---- in librbd and at the OSDs --------------------------------------------------------------- */

void data_submitted(const struct io *io)
{
	const struct cmd *c = io->cmd;

	for (unsigned i = c->block; i < end_of(c) && c->kind == CMD_DISCARD; i++)
		discards[c->lun][i][c->number] = true;
}

/*
 * No write of a nexus lands after the answer that took its right away. A write of an earlier owner
 * may still do that in a block that no later owner has read or written since: it looks as if it had
 * landed before, because nobody can have seen the block without it. With --strict that is an error,
 * too.
 */
static void right_check(const struct io *io, unsigned block)
{
	const struct image *m = io->m;
	const struct nexus_of who = { io->cmd->session->host, m->c->s->n };
	const uint64_t since = oracle_revoked(m->lun, who);

	if (!since)
		return;
	if (oracle_version(m->lun, since)->promised > m->epoch &&
	    blocks[m->lun][block].epoch <= m->epoch) {
		stats.hidden++;
		if (!strict)
			return;
	}
	broken("lun %u: a %s of host %u through %s lands in block %u, after version %u took its "
	       "right to write",
	       m->lun, name_of(io->cmd), who.host, m->c->s->name, block, (unsigned)since);
}

static void land(const struct io *io, unsigned block, bool late)
{
	const struct cmd *c = io->cmd;
	struct block *b = &blocks[c->lun][block];

	say("lun %u: %s%s %u lands in block %u through %s, epoch %u", c->lun, late ? "late " : "",
	    name_of(c), (unsigned)c->number, block, io->m->c->s->name, (unsigned)io->m->epoch);
	if (!late)
		right_check(io, block);
	if (!late && c->number < b->applied)
		broken("lun %u: %s %u lands in block %u through %s, over the newer %u", c->lun,
		       name_of(c), (unsigned)c->number, block, io->m->c->s->name,
		       (unsigned)b->applied);
	b->data = c->kind == CMD_WRITE ? c->number : 0;
	b->late = late;
	raise_to(&b->applied, c->number);
	raise_to(&b->epoch, io->m->epoch);
}

void data_executed(const struct io *io)
{
	struct cmd *c = io->cmd;
	struct block *b = &blocks[c->lun][c->block];
	/* The one thing that a gateway cannot prevent. */
	const bool late = io->owned && !image_is_owned(io->m) && io->unfenced && !strict;

	if (c->kind == CMD_READ) {
		raise_to(&b->epoch, io->m->epoch);
		c->number = b->data;
		c->late = b->late;
		return;
	}
	for (unsigned i = c->block; i < end_of(c); i++)
		land(io, i, late);
	stats.writes++;
	stats.late += late;
}

void data_skipped(const struct io *io)
{
	struct cmd *c = io->cmd;

	stats.skipped++;
	c->deposed = !image_is_owned(io->m);
	say("lun %u: %s finds block %u absent in its object map", c->lun, io->m->c->s->name,
	    c->block);
	for (unsigned i = c->block; i < end_of(c) && !c->deposed; i++) {
		raise_to(&blocks[c->lun][i].epoch, io->m->epoch);
		raise_to(&blocks[c->lun][i].applied, c->number);
	}
}

/* ---- answers --------------------------------------------------------------------------------- */

/* A read returns what was known when it was sent, or the result of a later write or discard. */
static void read_check(const struct cmd *c)
{
	struct block *b = &blocks[c->lun][c->block];
	uint64_t number = c->number ? c->number : c->oldest;

	while (!c->number && number <= highest && !discards[c->lun][c->block][number])
		number++;
	if (number < c->oldest || number > highest)
		broken("lun %u: host %u reads %u in block %u through %s, after write or discard %u",
		       c->lun, c->session->host, (unsigned)c->number, c->block, c->session->s->name,
		       (unsigned)c->oldest);
	raise_to(&b->known, number);
	stats.reads++;
}

static void write_check(const struct cmd *c, unsigned block)
{
	struct block *b = &blocks[c->lun][block];

	if (!b->late && b->data != (c->kind == CMD_WRITE ? c->number : 0))
		broken("lun %u: %s %u of block %u was answered, and is not there", c->lun,
		       name_of(c), (unsigned)c->number, block);
	if (c->kind == CMD_WRITE && image_hides(c->lun, block))
		broken("lun %u: write %u of block %u was answered, and the owner's object map "
		       "hides it",
		       c->lun, (unsigned)c->number, block);
	raise_to(&b->known, c->number);
}

void data_answer(const struct cmd *c)
{
	if (c->deposed && clocks_lie && !strict)
		stats.deposed++;
	else if (c->late)
		stats.late_reads++;
	else if (c->kind == CMD_READ)
		read_check(c);
	else
		for (unsigned i = c->block; i < end_of(c); i++)
			write_check(c, i);
}
