/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The history of each block: its contents, their times, and since when each was promised to be
 * durable.
 */
#include <stdlib.h>
#include <string.h>

#include "tests/sim/copies.h"
#include "tests/sim/medium.h"
#include "tests/sim/oracle.h"

struct entry {
	uint64_t at, hash;
	uint64_t submitted; /* its unit */
	struct cmd *cmd;
};

struct history {
	struct entry *v; /* v[0]: zeroes, from the beginning */
	unsigned n, room;
	unsigned durable; /* this entry, or a later one, survives a loss of power */
};

static struct history *histories[LUNS];
static uint8_t *contents[LUNS];

static uint64_t hash_of(const uint8_t *p)
{
	uint64_t h = 1, w;

	for (unsigned i = 0; i < DISK_BLOCK; i += 8) {
		memcpy(&w, p + i, 8);
		h = (h ^ w) * 0x9e3779b97f4a7c15u;
		h ^= h >> 29;
	}
	return h;
}

static void add(struct history *h, uint64_t hash, const struct unit *u)
{
	if (h->n == h->room) {
		h->room = h->room ? 2 * h->room : 4;
		h->v = realloc(h->v, h->room * sizeof(*h->v));
		if (!h->v)
			abort();
	}
	h->v[h->n++] = (struct entry){ sim_now, hash, u ? u->since : sim_now, u ? u->cmd : NULL };
}

static struct history *history_of(unsigned lun, uint64_t block)
{
	struct history *h = &histories[lun][block];

	if (!h->n) {
		static const uint8_t zeroes[DISK_BLOCK];

		add(h, hash_of(zeroes), NULL);
		h->v[0].at = 0;
	}
	return h;
}

void medium_start(void)
{
	for (unsigned i = 0; i < LUNS; i++) {
		histories[i] = calloc(disk_blocks(i), sizeof(struct history));
		contents[i] = calloc(disk_blocks(i), DISK_BLOCK);
		if (!histories[i] || !contents[i])
			abort();
	}
}

void medium_stop(void)
{
	for (unsigned i = 0; i < LUNS; i++) {
		for (uint64_t b = 0; histories[i] && b < disk_blocks(i); b++)
			free(histories[i][b].v);
		free(histories[i]);
		free(contents[i]);
		histories[i] = NULL;
		contents[i] = NULL;
	}
}

const uint8_t *medium_now(unsigned lun, uint64_t block)
{
	return contents[lun] + block * DISK_BLOCK;
}

void medium_effect(unsigned lun, uint64_t block, const uint8_t *data, const struct unit *u)
{
	struct history *h = history_of(lun, block);

	memcpy(contents[lun] + block * DISK_BLOCK, data, DISK_BLOCK);
	add(h, hash_of(data), u);
}

/* Whether w is newer than u. The pieces of a copy that have not begun are writes that wait. */
static bool is_newer(const struct cmd *w, const struct unit *u)
{
	const struct cmd *c = u->cmd;
	const bool same_session = w->path == c->path && w->session == c->session;

	if (cmd_copies(c) && (same_session || w->kind == K_CAW || w->kind == K_ORW))
		return w->consumed > u->since;
	return w->consumed > c->begun_at;
}

const struct cmd *medium_newer(const struct unit *u, uint64_t block, const uint8_t *data)
{
	const struct cmd *c = u->cmd;
	const struct history *h = history_of(u->lun, block);

	if (!memcmp(medium_now(u->lun, block), data, DISK_BLOCK))
		return NULL;
	for (unsigned i = h->n; i-- > 0 && h->v[i].at > c->begun_at;) {
		const struct cmd *w = h->v[i].cmd;

		if (w && w != c && is_newer(w, u) && cmd_acknowledges(w, block))
			return w;
	}
	return NULL;
}

/* The first entry with this content between two times, or -1. */
static int had(struct history *h, const uint8_t *data, uint64_t from, uint64_t to)
{
	uint64_t hash = hash_of(data);
	int first = -1;

	for (unsigned i = h->n; i-- > 0;) {
		if (h->v[i].at > to)
			continue;
		if (h->v[i].hash == hash)
			first = (int)i;
		if (h->v[i].at < from)
			break;
	}
	return first;
}

bool medium_had(unsigned lun, uint64_t block, const uint8_t *data, uint64_t from, uint64_t to)
{
	return had(history_of(lun, block), data, from, to) >= 0;
}

bool medium_had_begun(unsigned lun, uint64_t block, const uint8_t *data, uint64_t from, uint64_t to)
{
	const struct history *h = history_of(lun, block);
	const uint64_t hash = hash_of(data);

	for (unsigned i = h->n; i-- > 0 && h->v[i].at > to;)
		if (h->v[i].hash == hash && h->v[i].submitted <= to)
			return true;
	return medium_had(lun, block, data, from, to);
}

void medium_read_durable(const struct cmd *c)
{
	for (uint64_t i = 0; i < c->nblocks; i++) {
		struct history *h = history_of(c->lun, c->lba + i);
		int at = had(h, c->in + i * DISK_BLOCK, c->sent, sim_now);

		if (at > (int)h->durable)
			h->durable = (unsigned)at;
	}
}

void medium_durable(struct cmd *c)
{
	for (uint64_t b = c->lba; b < c->lba + c->nblocks; b++) {
		struct history *h = history_of(c->data_lun, b);

		for (unsigned i = h->n; i-- > h->durable;)
			if (h->v[i].cmd == c && cmd_acknowledges(c, b)) {
				h->durable = i;
				break;
			}
	}
}

void medium_flushed(struct cmd *c)
{
	for (uint64_t b = 0; b < disk_blocks(c->lun); b++) {
		struct history *h = &histories[c->lun][b];

		for (unsigned i = h->n; i-- > h->durable;) {
			const struct cmd *w = h->v[i].cmd;

			if (w && cmd_acknowledges(w, b) && w->ended < c->sent) {
				h->durable = i;
				break;
			}
		}
	}
}

void medium_found(unsigned lun, uint64_t block, const uint8_t *data, bool stable)
{
	struct history *h = history_of(lun, block);
	uint64_t hash = hash_of(data);
	unsigned i = h->n;

	while (i-- > h->durable)
		if (h->v[i].hash == hash)
			break;
	for (unsigned k = i + 1; stable && k && k < h->n; k++)
		if (h->v[k].cmd && cmd_acknowledges(h->v[k].cmd, block))
			loss_found(h->v[k].cmd);
	if (i + 1 == h->durable)
		fail("lun %u block %llu: what was promised to be durable is gone", lun,
		     (unsigned long long)block);
	if (h->v[h->n - 1].hash != hash)
		medium_effect(lun, block, data, NULL);
	if (stable)
		h->durable = h->n - 1;
}
