/* SPDX-License-Identifier: Apache-2.0 */
/* Sends single commands for a check, which fails if an answer is not the expected one. */
#include <stdio.h>

#include "scsi/wire.h"
#include "target/tools/doctor/doctor.h"

enum { UNIT_ATTENTIONS_MAX = 4, NOT_READY = 2 };

bool expect(struct node *n, const struct cdb *c, const struct answer *a, enum want want,
	    const char *why)
{
	char text[100];

	if (answer_is(a, want))
		return true;
	if (n->d->foreign_reserved && answer_is(a, CONFLICT) && !c->out) {
		check_skip(n->d, "the reservation of another host forbids %s", c->text);
		return false;
	}
	if (n->d->now && n->d->now->verdict != FAIL)
		n->d->now->untested = a->key == NOT_READY;
	check_fail(n->d, "%s: %s: %s, expected %s%s%s", n->label, c->text, answer_text(a, text),
		   want_text(want), why ? ": " : "", why ? why : "");
	return false;
}

bool node_expect(struct node *n, const struct cdb *c, enum want want, const char *why)
{
	struct answer a = node_do(n, c);

	return expect(n, c, &a, want, why);
}

/* ---- reservations ---------------------------------------------------------------------------- */

uint64_t key_of(const struct doctor *d, char letter)
{
	switch (letter) {
	case 'a':
		return d->nodes[A].key;
	case 'b':
		return d->nodes[B].key;
	case 'c':
		return d->nodes[C].key;
	case 'x':
		return d->mark << 16 | 0xffff;
	default:
		return 0;
	}
}

bool key_is_ours(const struct doctor *d, uint64_t key)
{
	return key >> 16 == d->mark;
}

bool pr_do(struct node *n, enum pr_out sa, uint8_t type, uint64_t key, uint64_t sa_key,
	   enum want want)
{
	struct cdb c = cdb_pr_out(sa, type, key, sa_key, 0);

	return node_expect(n, &c, want, NULL);
}

/*
 * Remembers a key that another initiator registered during this run. From now on checks that could
 * disturb it are skipped.
 */
static void foreign_note(struct doctor *d, uint64_t key)
{
	for (unsigned i = 0; i < d->nforeign; i++)
		if (d->foreign[i] == key)
			return;
	if (d->nforeign < FOREIGN_MAX)
		d->foreign[d->nforeign++] = key;
	check_fail(d,
		   "READ KEYS lists %llx, which is not one of our keys: another initiator "
		   "registered, or the target changes keys",
		   (unsigned long long)key);
}

/*
 * Sends PERSISTENT RESERVE IN. A unit attention says nothing about the reservations, so the command
 * is repeated, with a warning: a node that only reads should not get any.
 */
static struct answer pr_in_do(struct node *n, const struct cdb *c)
{
	struct answer a = node_do(n, c);
	char text[100];

	for (int i = 0; i < UNIT_ATTENTIONS_MAX && answer_is(&a, ATTENTION); i++) {
		check_warn(n->d, "%s: %s: %s, which is not meant for this node", n->label, c->text,
			   answer_text(&a, text));
		a = node_do(n, c);
	}
	return a;
}

int pr_keys(struct node *n, uint64_t *keys, unsigned max, uint32_t *generation)
{
	struct cdb c = cdb_pr_in(PRIN_KEYS, 8 + 8 * 512);
	struct answer a = pr_in_do(n, &c);
	int found = 0;
	uint32_t bytes;

	answer_text(&a, n->d->last_answer);
	if (!answer_is(&a, GOOD) || a.len < 8)
		return -1;
	bytes = get_be32(a.data + 4);
	if (bytes > a.len - 8)
		bytes = a.len - 8;
	if (generation)
		*generation = get_be32(a.data);
	for (uint32_t i = 0; i + 8 <= bytes; i += 8) {
		uint64_t key = get_be64(a.data + 8 + i);

		if (!key_is_ours(n->d, key))
			foreign_note(n->d, key);
		else if ((unsigned)found < max)
			keys[found++] = key;
	}
	return found;
}

bool pr_holder(struct node *n, uint64_t *key, uint8_t *type)
{
	struct cdb c = cdb_pr_in(PRIN_RESERVATION, 24);
	struct answer a = pr_in_do(n, &c);

	*key = *type = 0;
	answer_text(&a, n->d->last_answer);
	if (!answer_is(&a, GOOD) || a.len < 8)
		return false;
	if (get_be32(a.data + 4) >= 16 && a.len >= 24) {
		*key = get_be64(a.data + 8);
		*type = a.data[21] & 0x0f;
	}
	return true;
}
