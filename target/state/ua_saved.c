/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part "owed" of a slot (saved.c), version 1. Big endian, sizes in bytes:
 *
 *	magic "HFOWED1\n" | sequence of the slot (8) | length (4) | CRC32C (4) | entries
 *	entries: ASC (1) | ASCQ (1) | portal group tag (2) | ISID (6) | length of name (1) | name
 *
 * The length is that of the whole part. A name of length 0 is that of the entry before. Unit
 * attentions that this version does not know are skipped.
 */
#include "target/state/ua_saved.h"

#include <isa-l.h>
#include <stdlib.h>
#include <string.h>

#include "scsi/cursor.h"
#include "scsi/ua.h"
#include "target/state/state_file.h"

enum { HEADER = 24, LENGTH_OFF = 16, CRC_OFF = 20, ENTRY = 11, ROOM = 16 };

static const uint8_t magic[8] = { 'H', 'F', 'O', 'W', 'E', 'D', '1', '\n' };

/* Returns false if there is no room for it. */
static bool entry_put(struct wcur *c, const struct nexus *to, enum ua ua, const char **before)
{
	size_t len = *before && !strcmp(*before, to->initiator) ? 0 : strlen(to->initiator);

	if (c->cap - c->len < ENTRY + len)
		return false;
	wcur_be16(c, (uint16_t)ua_sense_code(ua));
	wcur_be16(c, to->tpgt);
	wcur_put(c, to->isid, sizeof(to->isid));
	wcur_u8(c, (uint8_t)len);
	wcur_put(c, to->initiator, len);
	*before = to->initiator;
	return true;
}

/* Writes the unit attentions of these kinds, from the youngest. False: not all of them fit. */
static bool entries_put(struct wcur *c, const struct ua_saved *l, uint32_t kinds,
			const char **before)
{
	bool fits = true;

	for (uint32_t i = l->norders; i-- && fits;)
		if (kinds & 1u << l->orders[i].ua)
			fits = entry_put(c, &l->orders[i].to, l->orders[i].ua, before);
	for (uint32_t i = l->n; i-- && fits;)
		for (uint32_t ua = (l->v[i].waiting | l->v[i].delivered) & kinds; ua && fits;
		     ua &= ua - 1)
			fits = entry_put(c, &l->v[i].to, (enum ua)__builtin_ctz(ua), before);
	return fits;
}

size_t ua_saved_put(const struct ua_saved *l, uint64_t seq, uint8_t *out, size_t cap)
{
	struct wcur c = wcur_of(out, cap);
	const char *before = NULL;

	if (cap <= HEADER)
		return 0;
	wcur_put(&c, magic, sizeof(magic));
	wcur_be64(&c, seq);
	wcur_be64(&c, 0);
	if (entries_put(&c, l, UA_OWN, &before))
		entries_put(&c, l, ~(uint32_t)UA_OWN, &before);
	if (c.len == HEADER)
		return 0;
	wcur_patch_be32(&c, LENGTH_OFF, (uint32_t)c.len);
	wcur_patch_be32(&c, CRC_OFF, state_crc(out, c.len));
	return c.len;
}

static uint32_t ua_of(uint16_t code)
{
	for (unsigned ua = 0; ua < UA_COUNT; ua++)
		if ((uint16_t)ua_sense_code((enum ua)ua) == code)
			return 1u << ua;
	return 0;
}

static bool entries_get(struct rcur *c, struct ua_entry **v, uint32_t *n)
{
	struct nexus to = { .tpgt = 0 };

	while (c->left) {
		uint32_t ua = ua_of(rcur_be16(c));
		const uint8_t *isid, *name;
		uint8_t len;

		to.tpgt = rcur_be16(c);
		isid = rcur_take(c, sizeof(to.isid));
		len = rcur_u8(c);
		name = rcur_take(c, len);
		if (!name || !isid || len > ISCSI_NAME_MAX)
			return false;
		memcpy(to.isid, isid, sizeof(to.isid));
		if (len) {
			memset(to.initiator, 0, sizeof(to.initiator));
			memcpy(to.initiator, name, len);
		}
		if (*n % ROOM == 0) {
			struct ua_entry *more = realloc(*v, (*n + ROOM) * sizeof(**v));

			if (!more)
				return false;
			*v = more;
		}
		if (ua)
			(*v)[(*n)++] = (struct ua_entry){ .to = to, .waiting = ua };
	}
	return true;
}

bool ua_saved_get(const uint8_t *in, size_t len, uint64_t seq, struct ua_entry **v, uint32_t *n)
{
	static const uint8_t zero[4];
	uint32_t whole = len > HEADER ? get_be32(in + LENGTH_OFF) : 0, crc;
	struct rcur c;

	*v = NULL;
	*n = 0;
	if (whole <= HEADER || whole > len || memcmp(in, magic, sizeof(magic)) ||
	    get_be64(in + sizeof(magic)) != seq)
		return false;
	crc = state_crc(in, CRC_OFF);
	crc = crc32_iscsi((unsigned char *)(uintptr_t)zero, sizeof(zero), crc);
	crc = crc32_iscsi((unsigned char *)(uintptr_t)(in + HEADER), (int)(whole - HEADER), crc);
	if (crc != get_be32(in + CRC_OFF))
		return false;
	c = rcur_of(in + HEADER, whole - HEADER);
	if (entries_get(&c, v, n))
		return true;
	free(*v);
	*v = NULL;
	*n = 0;
	return false;
}
